package dev.shelfmark.tool.migrate.importing;

import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.Table;
import dev.shelfmark.tool.kafka.SkipReason;
import dev.shelfmark.tool.migrate.importing.ImportCounters.TopicCounters;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The result of an import.
 *
 * @param clusterId the cluster's id
 * @param ending how the import ended
 * @param dryRun whether nothing was written
 * @param counters the counters, including those of earlier runs
 * @param existing the ids of the cluster's topics
 * @param seconds the duration of this run
 */
public record ImportReport(
        String clusterId,
        ImportEnd ending,
        boolean dryRun,
        ImportCounters counters,
        Set<UUID> existing,
        double seconds) {

    public static final List<Column> TOPICS = List.of(
            Column.of("topic"),
            Column.of("topicId").onlyWide(),
            Column.count("partitions").onlyWide(),
            Column.count("events"),
            Column.count("segments"),
            Column.count("unfinished"),
            Column.count("inDeletion"),
            Column.count("deleted").onlyWide(),
            Column.count("dropped"),
            Column.of("exists"));

    private static final List<Column> DROPPED =
            List.of(Column.count("events"), Column.of("reason"), Column.of("harmless"), Column.note("meaning"));

    /** One row per topic. */
    public Table topics() {
        Table table = new Table(TOPICS);
        counters.topics().entrySet().stream()
                .sorted(Comparator.comparingLong((Map.Entry<String, TopicCounters> entry) ->
                                entry.getValue().liveSegments())
                        .reversed()
                        .thenComparing(entry -> entry.getValue().name()))
                .forEach(entry -> row(table, entry.getKey(), entry.getValue()));
        return table;
    }

    private void row(Table table, String id, TopicCounters topic) {
        table.row(
                topic.name(),
                id,
                topic.partitions(),
                topic.events(),
                topic.liveSegments(),
                topic.segments(SegmentState.COPY_SEGMENT_STARTED),
                topic.segments(SegmentState.DELETE_SEGMENT_STARTED),
                topic.segments(SegmentState.DELETE_SEGMENT_FINISHED),
                topic.dropped().values().stream().mapToLong(Long::longValue).sum(),
                existing.contains(TextualId.parse(id)));
    }

    /** One row per reason for which events were skipped. */
    public Table dropped() {
        Map<SkipReason, Long> sum = new TreeMap<>(counters.unusable());
        counters.topics()
                .values()
                .forEach(topic -> topic.dropped().forEach((reason, count) -> sum.merge(reason, count, Long::sum)));
        Table table = new Table(DROPPED);
        sum.forEach((reason, count) -> table.row(count, reason, reason.harmless(), "the event " + reason.meaning()));
        return table;
    }

    /** What the operator should check: messages with their counts. */
    public Map<String, Long> attention() {
        Map<String, Long> lines = new LinkedHashMap<>();
        long unfinished = sum(SegmentState.COPY_SEGMENT_STARTED) + sum(SegmentState.DELETE_SEGMENT_STARTED);
        put(
                lines,
                "segments whose copy or deletion was never finished: kept, brokers finish or delete them",
                unfinished);
        long orphaned = counters.topics().entrySet().stream()
                .filter(entry -> !existing.contains(TextualId.parse(entry.getKey())))
                .mapToLong(entry -> entry.getValue().liveSegments())
                .sum();
        put(
                lines,
                "segments of topics that the cluster does not have, or hides from this login: no broker deletes them",
                orphaned);
        put(
                lines,
                "events in a metadata partition from which Kafka does not read them: imported, unknown to Kafka",
                counters.topics().values().stream()
                        .mapToLong(TopicCounters::misplaced)
                        .sum());
        return lines;
    }

    private long sum(SegmentState state) {
        return counters.topics().values().stream()
                .mapToLong(topic -> topic.segments(state))
                .sum();
    }

    private static void put(Map<String, Long> lines, String line, long count) {
        if (count > 0) {
            lines.put(line, count);
        }
    }

    /** The whole report, for JSON. */
    public Map<String, @Nullable Object> object() {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("cluster", clusterId);
        object.put("ending", ending.name());
        object.put("dryRun", dryRun);
        object.put("seconds", seconds);
        object.put(
                "segments",
                counters.topics().values().stream()
                        .mapToLong(TopicCounters::liveSegments)
                        .sum());
        object.put("topics", topics().objects());
        object.put("dropped", dropped().objects());
        object.put("attention", attention());
        return object;
    }
}
