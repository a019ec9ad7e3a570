package dev.shelfmark.store;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.cluster.Safeguard;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Stores the records of catalogues. A store implements none of Kafka's rules, and simply keeps the records that it is
 * given.
 *
 * <ul>
 *   <li><b>Threads</b>: all methods are thread-safe.
 *   <li><b>Time</b>: every call ends within the store's configured limits, with a result or a {@link StoreException}.
 *   <li><b>Interrupts</b>: a call on an interrupted thread may end with {@link StoreException.Unavailable}, or, if it
 *       is a commit, with {@link StoreException.OutcomeUnknown}. The thread's interrupt flag is then set.
 *   <li><b>Failures</b>: every method may throw {@link StoreException.Unavailable}, {@link StoreException.AccessDenied}
 *       and {@link StoreException.SchemaMismatch}. Each method documents any further exceptions. A failure is never reported as an empty
 *       answer.
 *   <li><b>Clusters</b>: a call for one cluster id never sees or changes another cluster's records.
 * </ul>
 */
public interface CatalogueStore extends AutoCloseable {

    /** The maximum number of partitions in one {@link #readSet}. */
    int MAX_SET_SIZE = 1_000;

    /**
     * Connects if necessary, and checks that the schema exists, has a version that this build supports, and can be read
     * and written. Changes nothing. The cost does not depend on the number of segments.
     */
    void verify();

    /**
     * Returns the safeguards that are off because of the way the server or this login is configured, each with the
     * cause and what to do about it. A broker calls this method only once a minute, so it may query the database.
     */
    default Map<Safeguard, String> safeguardsOff() {
        return Map.of();
    }

    /**
     * Returns a cluster's record, or empty if the store has none. Sees every change that was acknowledged before the
     * call.
     *
     * @throws StoreException.Corrupt if the record cannot be understood, for example because a newer build wrote its
     *     state
     */
    Optional<ClusterRecord> cluster(String clusterId);

    /**
     * Reads a partition's summary and some of its segments, all as of one version.
     *
     * <p>The read is strongly consistent: it sees every commit that any process had acknowledged before the call. A
     * partition that was never written has the summary {@link PartitionSummary#NEW} and no segments.
     *
     * <p>Segments are passed to the consumer as they are read, so that a large partition is not in memory twice. If the
     * consumer receives a segment more than once, the last record wins, and a DELETE_SEGMENT_FINISHED record cancels
     * the earlier ones. If the call throws, the consumer must discard everything that it has received.
     *
     * @param key the partition
     * @param selection which segments to read
     * @param segments receives the segments on the calling thread; must not call the store
     * @return the summary
     * @throws StoreException.Corrupt if the stored data cannot be understood
     */
    PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments);

    /**
     * Reads a set of partitions, each with all the guarantees of {@link #read}. Different partitions may be read at
     * different moments. A broker does this for all its partitions when it starts, so a store should use a single
     * request, or several in parallel. The default reads one partition at a time.
     *
     * <p>A damaged partition must not keep the others from being read. So a partition for which {@link #read} would
     * throw {@link StoreException.Corrupt} or {@link StoreException.PartialCommit} is left out of the result, and the
     * caller must discard any segments that it has received for that partition.
     *
     * @param selections what to read from each partition, for at most {@link #MAX_SET_SIZE} partitions, all of one
     *     cluster. The caller selects few enough segments that a store may hold them in memory
     * @param segments receives the segments on the calling thread, with the partitions in any order; must not call the
     *     store
     * @return the summary of each partition, which is {@link PartitionSummary#NEW} if it was never written
     */
    default Map<PartitionKey, PartitionSummary> readSet(
            Map<PartitionKey, Selection.InSet> selections, BiConsumer<PartitionKey, SegmentRecord> segments) {
        Map<PartitionKey, PartitionSummary> summaries = new HashMap<>();
        selections.forEach((key, selection) -> {
            try {
                summaries.put(key, read(key, selection, segment -> segments.accept(key, segment)));
            } catch (StoreException.Corrupt | StoreException.PartialCommit damaged) {
                // The caller will read this partition separately, and get the failure then.
            }
        });
        return summaries;
    }

    /**
     * Applies a change atomically: the summary, the raised highest offsets, the segment records, and the history unless
     * {@link Retention#history()} is zero. The change is applied only if the partition is at the expected commit and
     * the store has no record of the segments that the change declares new.
     *
     * <p>Of several commits with the same expected version, at most one is applied, whichever processes they come from.
     * After {@link CommitResult.Committed} the change is durable, and every later read sees it. Repeating an applied
     * commit results in a conflict, so nothing is applied twice.
     *
     * @param key the partition
     * @param commit the change, with at most {@link #maxSegmentsPerCommit()} segments
     * @return whether the change was applied
     * @throws StoreException.Unavailable if the change was not applied and never will be
     * @throws StoreException.OutcomeUnknown if the change may have been applied, or may be applied shortly, but never
     *     in part
     * @throws StoreException.Unsupported if a record, or the change as a whole, exceeds the store's limits. Nothing was
     *     applied, and the caller may send the segments one by one
     */
    CommitResult commit(PartitionKey key, PartitionCommit commit);

    /** Returns how many segments one {@link #commit} can change: at least 1, and constant for the life of the store. */
    int maxSegmentsPerCommit();

    /**
     * Removes the records of segments that have been DELETE_SEGMENT_FINISHED for longer than
     * {@link Retention#deletedSegments()}, by the store's clock. Versions, summaries, live segments and the
     * {@linkplain SegmentRecord#isGivenUpGap records of given-up gaps} do not change. Brokers may call this at the same
     * time; they share the work. A store whose records expire by themselves returns 0.
     *
     * @param clusterId the cluster to purge
     * @param limit the maximum number of records to remove, which bounds the cost of the call
     * @return how many records were removed; less than {@code limit} if no expired records remain
     */
    int purgeDeleted(String clusterId, int limit);

    /**
     * Removes the expired history entries of all clusters, which listings already leave out. Each entry's expiry time
     * is fixed when the entry is written. Brokers may call this at the same time; they share the work. A store whose
     * records expire by themselves returns 0.
     *
     * @param limit the maximum number of entries to remove, which bounds the cost of the call. A store that keeps the
     *     entries of a commit together may count them as one
     * @return how many entries were removed, counted in the same way; less than {@code limit} if no expired entries
     *     remain
     */
    int purgeHistory(int limit);

    /**
     * Replaces a broker's last heartbeat. Idempotent.
     *
     * @throws StoreException.OutcomeUnknown if the heartbeat may have been written, or may be written shortly
     */
    void heartbeat(BrokerHeartbeat beat);

    /**
     * Returns a cluster's coordination state, or empty before {@link #initCatalogueId}. Sees every change that was acknowledged
     * before the call.
     */
    Optional<CoordinationState> coordination(String clusterId);

    /** Gives a cluster's catalogue an id. Changes nothing if it already has one. Idempotent. */
    void initCatalogueId(String clusterId, String catalogueId);

    /**
     * Replaces a broker's counter and status, unless the stored counter is higher. This condition matters because a
     * delayed write may arrive after later ones, and must not undo them. Leaves the {@link BrokerRecord#registration}
     * as it is. Idempotent.
     *
     * @throws StoreException.OutcomeUnknown if the record may have been written, or may be written shortly
     */
    void putBrokerRecord(String clusterId, BrokerRecord brokerRecord);

    /**
     * Replaces a broker's {@link BrokerRecord#registration} and nothing else. Idempotent.
     *
     * @throws StoreException.OutcomeUnknown if the registration may have been written, or may be written shortly
     */
    void putRegistration(String clusterId, int brokerId, BrokerRegistration registration);

    /**
     * Returns how many times this store has found itself connected to a different {@link DatabaseServer}, for example
     * after a failover. The plugin calls this method for every answer, so it must not query the database. The count
     * rises before any request runs on the new server, and the request that detected the change fails with
     * {@link StoreException.Unavailable}. A store that cannot detect failovers returns 0.
     */
    default long serverChanges() {
        return 0;
    }

    /**
     * Returns how far the store's clock was ahead of the local clock when a cluster's record was last read; negative if
     * it was behind. The times and ages of heartbeats and refusals are based on the store's clock, so that it does not
     * matter if a broker's clock is wrong. This method does not query the database, and its result may be off by a few
     * seconds. It returns zero before the first read, and if the store has no clock of its own.
     */
    default Duration clockOffset() {
        return Duration.ZERO;
    }

    /**
     * Returns where the records are kept, such as {@code db-1:5432/shelfmark}. A broker uses the address to detect that
     * it was pointed at another database. The address must not contain secrets.
     */
    String address();

    /**
     * Returns a warning if the settings let somebody on the network pose as the database. Does not connect. Whoever opens
     * the store shows the warning once.
     */
    default Optional<String> connectionWarning() {
        return Optional.empty();
    }

    /** Returns a listing that uses this store's connections. Closing either may close both. */
    CatalogueListing listing();

    /**
     * Returns the administrative operations, which share this store's connections and login. Closing either object may
     * close both.
     */
    StoreAdministration administration();

    /**
     * Closes all connections and threads. Calls under way end with {@link StoreException.Unavailable}. Safe to call
     * twice.
     */
    @Override
    void close();
}
