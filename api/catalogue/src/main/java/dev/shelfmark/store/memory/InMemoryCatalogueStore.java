package dev.shelfmark.store.memory;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.ZeroPadded;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.memory.InMemoryCluster.Partition;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reference implementation of the SPI, for tests and for commands that run without a database, such as
 * {@code shelfmark assess}. Several stores on one {@link Database} behave like several brokers on one server. The data
 * is lost with the {@link Database}, so brokers cannot be configured to use this store.
 */
public final class InMemoryCatalogueStore implements CatalogueStore, CatalogueListing {

    private static final int MAX_SEGMENTS_PER_COMMIT = 100;

    private final Database database;
    private final Retention retention;
    private final StoreListener listener;
    private volatile boolean closed;

    /** Opens a store on an in-memory database, which several stores may share. */
    public InMemoryCatalogueStore(Database database, Retention retention, StoreListener listener) {
        this.database = database;
        this.retention = retention;
        this.listener = listener;
    }

    /** The "server" that several stores share. */
    public static final class Database {
        final Map<String, InMemoryCluster> clusters = new ConcurrentSkipListMap<>();
        final Clock clock;

        /** Creates an empty database. The clock is used for deletion times, the history and claims. */
        public Database(Clock clock) {
            this.clock = clock;
        }

        InMemoryCluster of(String clusterId) {
            return clusters.computeIfAbsent(clusterId, unused -> new InMemoryCluster());
        }

        /** See {@link StoreAdministration#putCluster}. */
        public boolean putCluster(ClusterRecord next) {
            return of(next.clusterId()).putRecord(next);
        }

        /** See {@link StoreAdministration#clusters}. */
        public List<ClusterRecord> clusters() {
            return clusters.values().stream()
                    .flatMap(each -> each.record.stream())
                    .toList();
        }

        /** See {@link StoreAdministration#heartbeats}. */
        public List<BrokerHeartbeat> heartbeats(String clusterId) {
            return List.copyOf(of(clusterId).heartbeats.values());
        }

        /** Restores an earlier record of a cluster, to simulate a failover that loses the later ones. */
        public void setBack(ClusterRecord earlier) {
            synchronized (of(earlier.clusterId())) {
                of(earlier.clusterId()).record = Optional.of(earlier);
            }
        }

        /** Removes a partition's summary and leaves its segments, to simulate an incomplete restore. */
        public void loseSummary(PartitionKey key) {
            synchronized (of(key.clusterId())) {
                of(key.clusterId()).partition(key).summary = PartitionSummary.NEW;
            }
        }
    }

    /** Simulates a request: fails if the store is closed, notifies the listener, and returns the database. */
    private Database request(String operation, long rows) {
        if (closed) {
            throw new StoreException.Unavailable("the store is closed", null);
        }
        listener.requested(operation, rows, 0);
        return database;
    }

    @Override
    public void verify() {
        request("verify", 0);
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        return request("cluster", 1).of(clusterId).record;
    }

    @Override
    public String historyPosition(long version) {
        return sortable(version);
    }

    @Override
    public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        PartitionSummary summary;
        List<SegmentRecord> selected;
        InMemoryCluster cluster = database.of(key.clusterId());
        synchronized (cluster) {
            summary = cluster.partition(key).summary;
            selected = select(cluster.partition(key).segments, selection).toList();
        }
        request("read", selected.size());
        selected.forEach(segments);
        return summary;
    }

    private static Stream<SegmentRecord> select(Map<UUID, SegmentRecord> byIds, Selection selection) {
        Stream<SegmentRecord> all = byIds.values().stream();
        if (selection instanceof Selection.SummaryOnly) {
            return Stream.empty();
        } else if (selection instanceof Selection.All) {
            return all.filter(segment -> segment.state().live());
        } else if (selection instanceof Selection.ChangedSince changed) {
            return all.filter(segment -> segment.version() > changed.version());
        } else if (selection instanceof Selection.ById byId) {
            return byId.segmentIds().stream().filter(byIds::containsKey).map(byIds::get);
        } else if (selection instanceof Selection.Holding holding) {
            return all.filter(segment -> segment.state().live() && segment.holds(holding.offset()))
                    .filter(segment -> segment.finished() || !holding.finishedOnly());
        } else if (selection instanceof Selection.Overlapping range) {
            return all.filter(range::selects);
        }
        Selection.WithTxnIndex page = (Selection.WithTxnIndex) selection;
        return all.filter(SegmentRecord::finished)
                .filter(segment -> !segment.txnIndexEmpty() && segment.endOffset() >= page.offset())
                .filter(segment -> page.after() == null || position(segment).compareTo(page.after()) > 0)
                .sorted(Comparator.comparing(InMemoryCatalogueStore::position))
                .limit(page.limit());
    }

    private static Selection.Position position(SegmentRecord segment) {
        return new Selection.Position(segment.startOffset(), segment.segmentId());
    }

    @Override
    public CommitResult commit(PartitionKey key, PartitionCommit commit) {
        int size = commit.segments().size();
        commit.requireAtMost(MAX_SEGMENTS_PER_COMMIT, key);
        List<StateChange> history = retention.keepsHistory() ? commit.changes() : List.of();
        InMemoryCluster cluster = request("commit", size + history.size()).of(key.clusterId());
        synchronized (cluster) {
            if (commit.newSegments().stream().anyMatch(cluster.partition(key).segments::containsKey)
                    || !cluster.write(key, commit.expected(), commit.summary(), commit.segments())) {
                return new CommitResult.VersionConflict();
            }
            Partition partition = cluster.partition(key);
            Instant now = database.clock.instant();
            for (SegmentRecord segment : commit.segments()) {
                if (segment.state().live() || segment.isGivenUpGap()) {
                    partition.deletedAt.remove(segment.segmentId());
                } else {
                    partition.deletedAt.putIfAbsent(segment.segmentId(), now);
                }
            }
            history.forEach(
                    change -> partition.history.put(new RecordedChange(change, now), now.plus(retention.history())));
            return new CommitResult.Committed();
        }
    }

    @Override
    public int maxSegmentsPerCommit() {
        return MAX_SEGMENTS_PER_COMMIT;
    }

    @Override
    public int purgeDeleted(String clusterId, int limit) {
        Instant before = database.clock.instant().minus(retention.deletedSegments());
        int purged = 0;
        InMemoryCluster cluster = request("purge", 0).of(clusterId);
        synchronized (cluster) {
            for (Partition partition : cluster.partitions.values()) {
                List<UUID> due = removeDue(partition.deletedAt, before, limit - purged);
                due.forEach(partition.segments::remove);
                purged += due.size();
            }
        }
        return purged;
    }

    @Override
    public int purgeHistory(int limit) {
        Instant now = database.clock.instant();
        int purged = 0;
        for (InMemoryCluster cluster : request("purge.history", 0).clusters.values()) {
            synchronized (cluster) {
                for (Partition partition : cluster.partitions.values()) {
                    purged += removeDue(partition.history, now, limit - purged).size();
                }
            }
        }
        return purged;
    }

    private static <K> List<K> removeDue(Map<K, Instant> times, Instant before, int limit) {
        List<K> due = times.keySet().stream()
                .filter(key -> before.isAfter(times.get(key)))
                .limit(limit)
                .toList();
        due.forEach(times::remove);
        return due;
    }

    @Override
    public void heartbeat(BrokerHeartbeat beat) {
        request("heartbeat", 1).of(beat.clusterId()).heartbeats.put(beat.brokerId(), beat);
    }

    @Override
    public Optional<CoordinationState> coordination(String clusterId) {
        return request("coordination", 1).of(clusterId).coordination();
    }

    @Override
    public void initCatalogueId(String clusterId, String catalogueId) {
        request("coordination.begin", 1).of(clusterId).replaceCatalogueId(Optional.empty(), catalogueId, Set.of());
    }

    @Override
    public void putBrokerRecord(String clusterId, BrokerRecord brokerRecord) {
        request("coordination.put", 1).of(clusterId).putBrokerRecord(brokerRecord);
    }

    @Override
    public void putRegistration(String clusterId, int brokerId, BrokerRegistration registration) {
        request("coordination.registration", 1).of(clusterId).putRegistration(brokerId, registration);
    }

    @Override
    public List<ClusterRecord> clusters() {
        return request("clusters", database.clusters().size()).clusters();
    }

    @Override
    public Page<ListedPartition> partitions(String clusterId, @Nullable String after, int limit) {
        // Fetch one extra row, to see whether another page follows.
        NavigableMap<String, ListedPartition> next =
                database.of(clusterId).partitionsAfter(after, Math.min(limit, MAX_PAGE) + 1);
        return page("list.partitions", next, after, limit);
    }

    @Override
    public Page<SegmentRecord> segments(PartitionKey key, Kept kept, @Nullable String after, int limit) {
        InMemoryCluster cluster = database.of(key.clusterId());
        NavigableMap<String, SegmentRecord> all;
        synchronized (cluster) {
            all = kept == Kept.LIVE
                    ? cluster.liveInOrder(key, () -> inOrder(cluster.partition(key), kept))
                    : inOrder(cluster.partition(key), kept);
        }
        return page("list.segments", all, after, limit);
    }

    private static NavigableMap<String, SegmentRecord> inOrder(Partition partition, Kept kept) {
        NavigableMap<String, SegmentRecord> all = new TreeMap<>();
        partition.segments.values().stream()
                .filter(segment -> segment.state().live() == (kept == Kept.LIVE))
                .forEach(segment -> all.put(sortable(segment.startOffset()) + segment.segmentId(), segment));
        return all;
    }

    @Override
    public Page<RecordedChange> history(PartitionKey key, @Nullable String after, int limit) {
        return historySince(key, Long.MIN_VALUE, after, limit);
    }

    @Override
    public Page<RecordedChange> historySince(PartitionKey key, long sinceMs, @Nullable String after, int limit) {
        NavigableMap<String, RecordedChange> all = new TreeMap<>();
        InMemoryCluster cluster = database.of(key.clusterId());
        synchronized (cluster) {
            cluster.partition(key).history.forEach((recorded, until) -> {
                if (until.isAfter(database.clock.instant())
                        && recorded.recordedAt().toEpochMilli() >= sinceMs) {
                    all.put(sortable(recorded.change().version()), recorded);
                }
            });
        }
        return page("list.history", all, after, limit);
    }

    private static String sortable(long number) {
        return ZeroPadded.of(number, ZeroPadded.LONG);
    }

    private <T> Page<T> page(String operation, NavigableMap<String, T> all, @Nullable String after, int limit) {
        Iterator<Map.Entry<String, T>> rest =
                (after == null ? all : all.tailMap(after, false)).entrySet().iterator();
        List<Listed<T>> items = new ArrayList<>();
        String last = null;
        while (rest.hasNext() && items.size() < Math.min(limit, MAX_PAGE)) {
            Map.Entry<String, T> next = rest.next();
            last = next.getKey();
            items.add(new Found<>(next.getValue()));
        }
        request(operation, items.size());
        return new Page<>(items, rest.hasNext() ? last : null);
    }

    @Override
    public String address() {
        return "memory-" + System.identityHashCode(database);
    }

    @Override
    public CatalogueListing listing() {
        return this;
    }

    @Override
    public StoreAdministration administration() {
        return new InMemoryAdministration(database);
    }

    @Override
    public void close() {
        closed = true;
    }
}
