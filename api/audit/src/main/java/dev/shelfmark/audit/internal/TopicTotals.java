package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.Partition;
import dev.shelfmark.audit.PartitionTotals;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.audit.Topic;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.SegmentSum;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Adds up the selected segments by partition and by topic, for one call. */
final class TopicTotals {

    private final CatalogueRows rows;
    private final Conditions conditions;
    private final long newSinceMs;
    private final List<ListedPartition> partitions;
    private final Map<ListedPartition, SegmentSum> sums = new HashMap<>();

    TopicTotals(CatalogueRows rows, Filter filter, Instant now) {
        this.rows = rows;
        this.conditions = new Conditions(filter, Set.of(SegmentState.COPY_SEGMENT_FINISHED));
        this.newSinceMs = now.minus(Duration.ofDays(1)).toEpochMilli();
        this.partitions = rows.partitions(filter);
    }

    /** Lets the store compute the totals where it can, and reads the rows of the remaining partitions. */
    List<Topic> fromStore() {
        Map<Boolean, List<ListedPartition>> byStore = partitions.stream()
                .collect(Collectors.partitioningBy(each -> conditions.fitTotalsOfStore() && !each.isMarked()));
        rows.addUp(byStore.getOrDefault(true, List.of()), conditions.criteria(), newSinceMs, this::add);
        addRows(byStore.getOrDefault(false, List.of()), (partition, record) -> {});
        return topics();
    }

    List<Topic> fromRows(Consumer<Segment> counted) {
        addRows(partitions, (partition, record) -> counted.accept(Values.segment(partition, record)));
        return topics();
    }

    private void addRows(List<ListedPartition> some, BiConsumer<Partition, SegmentRecord> counted) {
        rows.segments(some, conditions).forEachRemaining(found -> {
            Partition partition = Values.partition(found.partition());
            found.segments().filter(record -> !record.standsForGap()).forEach(record -> {
                add(found.partition(), SegmentSum.of(record, newSinceMs));
                counted.accept(partition, record);
            });
        });
    }

    private void add(ListedPartition partition, SegmentSum sum) {
        sums.merge(partition, sum, SegmentSum::plus);
    }

    private List<Topic> topics() {
        Map<List<?>, List<ListedPartition>> byTopic = partitions.stream()
                .collect(Collectors.groupingBy(
                        each -> List.of(each.key().clusterId(), each.key().topicId()),
                        LinkedHashMap::new,
                        Collectors.toList()));
        return byTopic.values().stream().map(this::topic).toList();
    }

    private Topic topic(List<ListedPartition> ofTopic) {
        Partition first = Values.partition(ofTopic.get(0));
        SegmentSum sum = ofTopic.stream().map(this::sumOf).reduce(SegmentSum.ZERO, SegmentSum::plus);
        List<PartitionTotals> each = ofTopic.stream()
                .sorted(Comparator.comparingInt(listed -> listed.key().partition()))
                .map(listed -> new PartitionTotals(
                        Values.partition(listed), Values.totals(sumOf(listed)), listed.liveSegments()))
                .toList();
        return new Topic(first.cluster(), first.topic(), first.topicId(), Values.totals(sum), each);
    }

    private SegmentSum sumOf(ListedPartition partition) {
        return sums.getOrDefault(partition, SegmentSum.ZERO);
    }
}
