package dev.shelfmark.bench;

import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.audit.Changes;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.Partition;
import dev.shelfmark.audit.Segment.State;
import java.time.Instant;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * A question that a command and the audit API can both answer, with the plain SQL for the same rows.
 *
 * @param command the command's arguments, separated by spaces
 * @param api asks the API, and returns the number of rows
 */
record AuditQuestion(String name, String command, ToLongFunction<Catalogue> api, String plain) {

    private static final String SEGMENTS =
            "select cluster_id, topic_name, topic_id, partition, s.* from shelfmark.topic_partition p"
                    + " join shelfmark.segment s using (partition_id) where ";
    private static final String HISTORY =
            "select cluster_id, topic_name, topic_id, partition, c.*, start_offset, end_offset"
                    + " from shelfmark.state_change c join shelfmark.topic_partition p using (partition_id)"
                    + " left join shelfmark.segment s using (partition_id, segment_id) where expires_at > now() and ";
    private static final String ORDERS_7 = "topic_name = 'orders' and partition = 7";
    private static final Filter ORDERS = Filter.all().topic("orders").partition(7);

    static final AuditQuestion STATE =
            new AuditQuestion("state", "state", api -> api.clusters().size(), "select * from shelfmark.cluster");

    static final AuditQuestion TOPICS = new AuditQuestion(
            "topics", "topics", api -> api.topics(Filter.all()).size(), """
            select cluster_id, topic_name, topic_id, count(*), sum(size_in_bytes), min(max_timestamp_ms), max(max_timestamp_ms)
            from shelfmark.topic_partition p join shelfmark.segment s using (partition_id)
            where state = 1 group by 1, 2, 3""");

    static final AuditQuestion ALL_SEGMENTS = new AuditQuestion(
            "all segments",
            "segments",
            api -> api.segments(Filter.all()).count(),
            SEGMENTS + "deleted_at is null order by partition_id, start_offset");

    /** The feed has no command. */
    static final AuditQuestion FEED = new AuditQuestion(
            "feed of one partition", "", AuditQuestion::follow, HISTORY + ORDERS_7 + " order by c.version");

    /** The names of the questions about one segment or a rare state. */
    static final List<String> NARROW = List.of(
            "unfinished uploads",
            "deleted segments",
            "lookup by offset",
            "lookup by time",
            "history of one segment",
            "history of a rare state");

    /** Returns the questions that select a few rows. */
    static List<AuditQuestion> selective(AuditedCatalogue.Wanted wanted) {
        Instant time = Instant.ofEpochMilli(wanted.timestampMs());
        return List.of(
                new AuditQuestion(
                        "unfinished uploads",
                        "segments --state copy_segment_started",
                        api -> api.segments(Filter.all().states(State.COPY_SEGMENT_STARTED))
                                .count(),
                        SEGMENTS + "state = 0 and deleted_at is null"),
                new AuditQuestion(
                        "deleted segments",
                        "segments --state delete_segment_finished",
                        api -> api.segments(Filter.all().states(State.DELETE_SEGMENT_FINISHED))
                                .count(),
                        SEGMENTS + "deleted_at is not null"),
                new AuditQuestion(
                        "no segment is old",
                        "segments --older-than 1970-01-02",
                        api -> api.segments(Filter.all().olderThan(Instant.ofEpochSecond(86_400)))
                                .count(),
                        SEGMENTS + "deleted_at is null and max_timestamp_ms < 86400000"),
                new AuditQuestion(
                        "lookup by offset",
                        "segments --topic orders --partition 7 --offset " + wanted.offset(),
                        api -> api.lookUp(orders(api), wanted.offset()).segment().stream()
                                .count(),
                        SEGMENTS + ORDERS_7 + " and state = 1 and end_offset >= " + wanted.offset()
                                + " and start_offset between " + wanted.offset() + " - max_offset_span and "
                                + wanted.offset()),
                new AuditQuestion(
                        "lookup by time",
                        "segments --topic orders --partition 7 --timestamp " + time,
                        api -> api.lookUpTime(orders(api), time, 0).segment().stream()
                                .count(),
                        SEGMENTS + ORDERS_7 + " and state = 1 and max_timestamp_ms >= " + wanted.timestampMs()
                                + " order by start_offset limit 1"),
                new AuditQuestion(
                        "history of one segment",
                        "history --segment=" + wanted.textualId(),
                        api -> api.history(Filter.all().segment(wanted.textualId()))
                                .count(),
                        HISTORY + "segment_id = '" + wanted.id() + "'"),
                new AuditQuestion(
                        "history of a rare state",
                        "history --state delete_segment_started",
                        api -> api.history(Filter.all().states(State.DELETE_SEGMENT_STARTED))
                                .count(),
                        HISTORY + "to_state = 2"),
                new AuditQuestion(
                        "history of one partition",
                        "history --topic orders --partition 7",
                        api -> api.history(ORDERS).count(),
                        FEED.plain()));
    }

    private static Partition orders(Catalogue api) {
        return api.partitions(ORDERS).get(0);
    }

    private static long follow(Catalogue api) {
        Changes next = api.changesAfter(api.oldestPosition(ORDERS));
        long count = next.changes().size();
        while (next.hasMore()) {
            next = api.changesAfter(next.position());
            count += next.changes().size();
        }
        return count;
    }
}
