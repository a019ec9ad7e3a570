package dev.shelfmark.tool.mend.rebuild;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.bucket.SegmentDescription;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.Table;
import dev.shelfmark.tool.mend.rebuild.plan.PlannedSegment;
import dev.shelfmark.tool.mend.rebuild.plan.SegmentAction;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Counts the actions of a rebuild by partition. */
final class RebuildReport {

    /** One column per action. Text output shows those that add or keep a segment, and the sum of the others. */
    static final List<Column> COLUMNS = columns();

    private final Map<Partition, Counts> partitions = new LinkedHashMap<>();
    private final Map<SegmentAction, Long> totals = new EnumMap<>(SegmentAction.class);
    private long overlaps;

    private record Partition(String topic, UUID topicId, int number) {}

    private static final class Counts {
        private final Map<SegmentAction, Long> actions = new EnumMap<>(SegmentAction.class);
        private long bytes;
        private long first = Long.MAX_VALUE;
        private long last = -1;
    }

    void add(String topic, PlannedSegment planned) {
        Counts counts = partitions.computeIfAbsent(
                new Partition(
                        topic,
                        planned.found().name().topicId(),
                        planned.found().name().partition()),
                unused -> new Counts());
        counts.actions.merge(planned.action(), 1L, Long::sum);
        totals.merge(planned.action(), 1L, Long::sum);
        overlaps += planned.notes().isEmpty() ? 0 : 1;
        SegmentDescription description = planned.found().description();
        if (description != null && planned.action().bringsIn()) {
            counts.bytes += description.sizeInBytes();
            counts.first = Math.min(counts.first, description.startOffset());
            counts.last = Math.max(counts.last, description.endOffset());
        }
    }

    long count(SegmentAction action) {
        return totals.getOrDefault(action, 0L);
    }

    long segments() {
        return totals.values().stream().mapToLong(Long::longValue).sum();
    }

    /**
     * The number of added segments that overlap others. Which of them finished last is only as certain as their
     * objects' times.
     */
    long overlaps() {
        return overlaps;
    }

    /** Whether a segment needs an operator's attention. */
    boolean trouble() {
        return totals.keySet().stream().anyMatch(SegmentAction::trouble);
    }

    /** One row per partition. */
    Table table() {
        Table table = new Table(COLUMNS);
        partitions.entrySet().stream()
                .sorted(Map.Entry.comparingByKey(Comparator.comparing(Partition::topic)
                        .thenComparing(Partition::topicId)
                        .thenComparingInt(Partition::number)))
                .forEach(entry -> table.row(row(entry.getKey(), entry.getValue())));
        return table;
    }

    private static List<Column> columns() {
        List<Column> columns =
                new ArrayList<>(List.of(Column.of("topic"), Column.of("topicId").onlyWide(), Column.of("partition")));
        for (SegmentAction action : SegmentAction.values()) {
            Column column = Column.count(action.column());
            columns.add(action.bringsIn() || action == SegmentAction.KEEP ? column : column.onlyWide());
        }
        columns.addAll(List.of(
                Column.count("leftOut"),
                Column.of("fromOffset").titled("FROM"),
                Column.of("toOffset").titled("TO"),
                Column.bytes("bytes").titled("SIZE")));
        return List.copyOf(columns);
    }

    private static @Nullable Object[] row(Partition partition, Counts counts) {
        List<@Nullable Object> row = new ArrayList<>();
        row.add(partition.topic());
        row.add(TextualId.of(partition.topicId()));
        row.add(partition.number());
        for (SegmentAction action : SegmentAction.values()) {
            row.add(counts.actions.getOrDefault(action, 0L));
        }
        row.add(counts.actions.entrySet().stream()
                .filter(entry -> !entry.getKey().changes() && entry.getKey() != SegmentAction.KEEP)
                .mapToLong(Map.Entry::getValue)
                .sum());
        boolean none = counts.last < 0;
        row.add(none ? null : counts.first);
        row.add(none ? null : counts.last);
        row.add(counts.bytes);
        return row.toArray(new @Nullable Object[0]);
    }
}
