package dev.shelfmark.audit;

import dev.shelfmark.audit.internal.ListingCatalogue;
import dev.shelfmark.audit.internal.SettingsFile;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Reads Shelfmark's catalogue, on PostgreSQL or DynamoDB. It needs only the auditor's privileges, and has no method
 * that changes anything.
 *
 * <pre>{@code
 * try (Catalogue catalogue = Catalogue.open(Path.of("auditor.properties"))) {
 *     Filter old = Filter.all().topic("orders").olderThan(Instant.parse("2026-01-01T00:00:00Z"));
 *     catalogue.segments(old).forEach(segment -> System.out.println(segment.id()));
 * }
 * }</pre>
 *
 * <h2>While brokers write</h2>
 *
 * The catalogue is read in many small requests, so an answer is not a snapshot of one moment. A segment that matches
 * the filter throughout a call is returned, or counted, exactly once, unless the filter combines
 * {@link Segment.State#DELETE_SEGMENT_FINISHED} with other states: a segment that is deleted during the call may then
 * be included once in each state. In general, a segment that is uploaded or deleted during the call may or may not be
 * included. To leave capacity for the brokers, the catalogue pauses between its requests.
 *
 * <h2>Outdated rows</h2>
 *
 * Before a cluster's cutover, after a rollback and during a recovery, the catalogue is not its
 * {@linkplain Cluster#sourceOfTruth source of truth}. Rows may also be missing while brokers refuse the catalogue, or have
 * quarantined a partition. A question whose filter has such {@linkplain #warnings warnings} fails with
 * {@link AuditException.Kind#OUTDATED}, because an old or empty answer would look like a current one, but you can still ask
 * about other clusters and partitions. {@link #history} first delivers what was recorded. So does {@link #changesAfter},
 * which fails in this way only for a cluster with another source of truth. {@link #clusters}, {@link #warnings} and the two
 * methods that return a position always work.
 *
 * <h2>Deleted topics</h2>
 *
 * When a topic is deleted or its tiering is turned off, a broker may mark a whole partition as being deleted before it
 * changes the row of each segment. All methods apply this <em>deletion mark</em>, and so show such segments as
 * {@link Segment.State#DELETE_SEGMENT_STARTED}.
 *
 * <h2>Questions about time</h2>
 *
 * The catalogue knows only the timestamp of each segment's newest record, and forgets deleted segments and the history
 * after a few days. It can therefore neither certify that old records are gone, nor tell how large a topic was last month.
 *
 * <h2>Failures</h2>
 *
 * Every method, and every stream while you consume it, throws an {@link AuditException} if it cannot give a complete
 * answer. That includes a row that cannot be read, unless you have registered a handler for such rows with
 * {@link #onUnreadable}. Each request has the time limits that are configured for the store. A stream that has failed
 * keeps failing, so to retry, call the method again.
 *
 * <p>A catalogue is thread-safe, and holds a pool of connections until you close it. A later release may add methods to
 * this interface, so do not implement it outside your tests.
 */
public interface Catalogue extends AutoCloseable {

    /**
     * Connects to the catalogue that a properties file describes. This is the file that the {@code shelfmark} command takes
     * as {@code --config}, so it may also be a broker's {@code server.properties}.
     *
     * @throws AuditException if the file cannot be used, or if the store cannot be reached or read
     * @see #open(Map)
     */
    static Catalogue open(Path propertiesFile) {
        return ListingCatalogue.open(SettingsFile.read(propertiesFile));
    }

    /**
     * Connects to a catalogue with the given settings. The setting {@code store} is {@code jdbc} or {@code dynamodb},
     * and the jar of that store must be on the class path. The store's own settings, such as {@code jdbc.url} or
     * {@code dynamodb.table}, are the same as for a broker, with or without the prefix {@code rlmm.config.}. Values may
     * use Kafka's config providers. Other settings are ignored.
     *
     * @throws AuditException if the settings are wrong, or if the store cannot be reached or read
     */
    static Catalogue open(Map<String, String> settings) {
        return ListingCatalogue.open(new SettingsFile("the configuration", Map.copyOf(settings)));
    }

    /**
     * Returns a view of this catalogue that passes each unreadable row to a handler, and then continues with
     * the next row. The handler runs on the thread that calls the method or consumes the stream. A
     * {@linkplain #lookUp(Partition, long) lookup} still fails on such a row, as it does in a broker. The view shares
     * this catalogue's connections, so closing either closes both.
     */
    Catalogue onUnreadable(Consumer<UnreadableRow> handler);

    /**
     * Returns a view of this catalogue that also answers from rows that may be out of date or incomplete, instead of failing
     * with {@link AuditException.Kind#OUTDATED}. {@link #warnings} says which. The view shares this catalogue's
     * connections, so closing either closes both.
     */
    Catalogue allowingOutdated();

    /** Returns the Kafka clusters that are registered in this catalogue, ordered by id. */
    List<Cluster> clusters();

    /**
     * Returns the reasons why answers about the filter's partitions may be out of date or incomplete, as sentences that
     * you can show to a user. The list is empty in normal operation. It has an entry for each outdated
     * cluster, and whenever brokers have noticed that the database has lost commits or rows. The other methods then fail,
     * unless you {@linkplain #allowingOutdated allow such answers}.
     */
    List<String> warnings(Filter filter);

    /**
     * Returns the partitions that the filter selects by cluster, topic and number. This method reads no segments, and
     * ignores the filter's conditions on segments. The catalogue knows a partition from its first upload, and may still list
     * it after its topic has been deleted.
     *
     * @return the partitions, ordered by topic name, cluster, topic id and number; empty if none matches
     */
    List<Partition> partitions(Filter filter);

    /**
     * Returns the topics of the selected {@linkplain #partitions partitions}, with the totals of the segments that match the
     * filter. Unless the filter names states, only {@link Segment.State#COPY_SEGMENT_FINISHED} counts. A partition in which
     * no segment matches is included, with totals of zero. A record that {@linkplain Segment#standsForGap stands for a gap}
     * never counts.
     *
     * <p>PostgreSQL adds up the segments itself. On DynamoDB, this method reads every live segment of the partitions.
     *
     * @return the topics, ordered by name, cluster and id
     */
    List<Topic> topics(Filter filter);

    /**
     * Does the same as {@link #topics(Filter)}, and also passes you each segment that it counts, so that you can compute
     * figures of your own that agree with the totals. This method reads the individual segments, even on PostgreSQL.
     */
    List<Topic> topics(Filter filter, Consumer<Segment> counted);

    /**
     * Returns the segments that match the filter. Unless the filter names states, these are the <em>live</em> segments,
     * whose objects may exist: all except those that are {@link Segment.State#DELETE_SEGMENT_FINISHED}.
     *
     * <p>The list of partitions is read immediately, and the segments as you consume the stream, a few thousand at a
     * time. The stream holds no connection between its requests, so you need not close it, but you must consume it
     * before you close the catalogue. The segments come in the order of their {@linkplain #partitions partitions}.
     * Within a partition, the live segments come first, ordered by start offset. If you ask for deleted segments too, a
     * segment that is deleted while you read may appear twice, once in each state.
     */
    Stream<Segment> segments(Filter filter);

    /**
     * Finds the segment from which a broker would read an offset. This reads only a few rows, however many segments the
     * partition has.
     *
     * <p>A record counts as abandoned by an unclean election, and its segment is not the answer, if a later leader epoch
     * began at or before its offset. The catalogue learns of an epoch only from uploads, so a broker may answer differently
     * until the new leader has uploaded a segment, or if a second unclean election has returned to the earlier log. If you
     * know the offset's epoch in the leader's log, pass it to {@link #lookUp(Partition, long, int)}.
     *
     * @throws IllegalArgumentException if the offset is negative
     */
    Lookup lookUp(Partition partition, long offset);

    /**
     * Finds the segment from which a broker would read an offset, given that the offset has this leader epoch in the
     * leader's log.
     *
     * @throws IllegalArgumentException if the offset or the epoch is negative
     */
    Lookup lookUp(Partition partition, long offset, int leaderEpoch);

    /**
     * Finds the first segment that has a record with this timestamp or a later one, as a broker does for
     * {@code offsetsForTimes}. Like a broker, it passes over a segment whose last record
     * {@linkplain #lookUp(Partition, long) was abandoned}. The store examines the segments up to the answer.
     *
     * @param fromOffset segments that end before this offset are ignored. Pass the log start offset if you know it, or 0
     */
    Lookup lookUpTime(Partition partition, Instant time, long fromOffset);

    /**
     * Returns the recorded changes that match the filter, oldest first within each {@linkplain #partitions partition}.
     * As with {@link #segments}, rows are read as you consume the stream. Brokers keep each change for
     * {@code history.retention.ms}, which is 7 days by default, and imported segments start without a history. The
     * deletion mark is not recorded, so the deletion of a topic's segments appears only as their rows are changed.
     *
     * <p>To follow the history, use {@link #changesAfter}. Repeating this call with {@link Filter#since(Instant)} loses
     * changes, because they do not become visible in the order of their times.
     *
     * @throws IllegalArgumentException if the filter has {@link Filter#olderThan(Instant)} or
     *     {@link Filter#fromOffset(long)}, because the history outlives the rows that these conditions need
     */
    Stream<Change> history(Filter filter);

    /**
     * Returns a position for {@link #changesAfter} that lies before the oldest changes that the history still has. The
     * position remembers the filter, and also covers matching partitions that appear later.
     *
     * @throws IllegalArgumentException if the filter selects by anything other than cluster, topic and partition
     */
    String oldestPosition(Filter filter);

    /**
     * Does the same as {@link #oldestPosition}, but the position lies after the newest change of each partition. This takes
     * one request for each partition.
     */
    String newestPosition(Filter filter);

    /**
     * Returns the changes that follow a position, and the next position. If you always continue from the position of the
     * last answer, you get every change exactly once, in each partition's order, or else an exception. The deletion mark
     * and a cluster's first migration have no history, and are not gaps. What has changed after a rollback is a gap, which is
     * reported when the next migration imports it. Until then, a call fails with
     * {@link AuditException.Kind#OUTDATED} once it has no more changes of that cluster, and the position stays valid.
     *
     * <p>Call this more often than {@code history.retention.ms}. After a longer pause, the deletion of a segment can go
     * unnoticed if its partition was also imported, repaired or deleted.
     *
     * <p>A position is opaque ASCII text, of up to about 50 bytes for each partition. It stays valid across restarts, and
     * you can use it more than once. A call reads a row for each partition, and the new entries of the partitions that have
     * changed. An unreadable partition summary fails the call even if you have {@linkplain #onUnreadable a handler}.
     *
     * @param position from {@link #oldestPosition}, {@link #newestPosition}, {@link Changes#position} or
     *     {@link HistoryGapException#position}
     * @throws HistoryGapException if changes are missing, for example because they have expired, or if the database has lost
     *     changes that you already have
     * @throws IllegalArgumentException if the text is not a complete position
     */
    Changes changesAfter(String position);

    /** Closes the connections. It is safe to call this method twice. */
    @Override
    void close();
}
