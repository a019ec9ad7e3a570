package dev.shelfmark.tool.migrate.comparison;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;
import dev.shelfmark.catalogue.index.IndexEditor;
import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Selection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicIdPartition;

/**
 * Reads many partitions from the catalogue in batches, called <em>sets</em>, using the same requests as a broker, so
 * that the comparison sees what a broker would. A store leaves a damaged partition out of a set, so we then read that
 * partition separately to get its error.
 */
public final class PartitionSets {

    /** The maximum number of segments in a set, according to the summaries. A larger partition is read alone. */
    private static final int MAX_SEGMENTS = 10_000;

    private final CatalogueStore store;
    private final Runnable beforeEachRequest;

    /** @param beforeEachRequest may throw to abort the read */
    public PartitionSets(CatalogueStore store, Runnable beforeEachRequest) {
        this.store = store;
        this.beforeEachRequest = beforeEachRequest;
    }

    /**
     * Passes a consistent snapshot of each partition to the consumer, in order.
     *
     * @return the partitions that changed while they were being read or processed
     */
    public List<TopicIdPartition> readEach(
            String clusterId, List<TopicIdPartition> wanted, BiConsumer<TopicIdPartition, PartitionIndex> each) {
        Function<TopicIdPartition, PartitionKey> keyOf = partition -> KafkaMapping.key(clusterId, partition);
        // The events may refer to one partition under two different topic names.
        ListMultimap<PartitionKey, TopicIdPartition> byKey = Multimaps.index(wanted, keyOf::apply);
        BiConsumer<PartitionKey, PartitionIndex> underEachName =
                (key, index) -> byKey.get(key).forEach(partition -> each.accept(partition, index));
        Set<PartitionKey> changed = new HashSet<>();
        for (List<PartitionKey> batch : Lists.partition(List.copyOf(byKey.keySet()), CatalogueStore.MAX_SET_SIZE)) {
            Map<PartitionKey, PartitionSummary> before = summaries(batch);
            setsBySize(before).forEach(set -> readSegments(set, underEachName));
            summaries(batch).forEach((key, after) -> {
                if (after.version() != Objects.requireNonNull(before.get(key)).version()) {
                    changed.add(key);
                }
            });
        }
        return wanted.stream()
                .filter(partition -> changed.contains(keyOf.apply(partition)))
                .toList();
    }

    /** Returns the summary of each partition, in the order of the keys. */
    public Map<PartitionKey, PartitionSummary> summaries(List<PartitionKey> keys) {
        Map<PartitionKey, PartitionSummary> summaries = new LinkedHashMap<>();
        for (List<PartitionKey> set : Lists.partition(keys, CatalogueStore.MAX_SET_SIZE)) {
            beforeEachRequest.run();
            Map<PartitionKey, PartitionSummary> found =
                    store.readSet(Maps.toMap(set, key -> new Selection.SummaryOnly()), (key, segment) -> {});
            for (PartitionKey key : set) {
                PartitionSummary summary = found.get(key);
                summaries.put(
                        key, summary != null ? summary : store.read(key, new Selection.SummaryOnly(), segment -> {}));
            }
        }
        return summaries;
    }

    private static List<List<PartitionKey>> setsBySize(Map<PartitionKey, PartitionSummary> summaries) {
        List<List<PartitionKey>> sets = new ArrayList<>();
        long segmentsOfLastSet = 0;
        for (Map.Entry<PartitionKey, PartitionSummary> partition : summaries.entrySet()) {
            long segments = partition.getValue().liveSegments();
            if (sets.isEmpty() || segmentsOfLastSet + segments > MAX_SEGMENTS) {
                sets.add(new ArrayList<>());
                segmentsOfLastSet = 0;
            }
            sets.get(sets.size() - 1).add(partition.getKey());
            segmentsOfLastSet += segments;
        }
        return sets;
    }

    private void readSegments(List<PartitionKey> set, BiConsumer<PartitionKey, PartitionIndex> each) {
        if (set.size() == 1) {
            // A store may hold a whole set in memory, whereas it streams the segments of a single partition.
            each.accept(set.get(0), readAlone(set.get(0)));
            return;
        }
        beforeEachRequest.run();
        Map<PartitionKey, IndexEditor> segments = new HashMap<>();
        Map<PartitionKey, PartitionSummary> summaries = store.readSet(
                Maps.toMap(set, key -> new Selection.All()),
                (key, segment) -> segments.computeIfAbsent(key, unused -> new IndexEditor())
                        .put(segment));
        for (PartitionKey key : set) {
            PartitionSummary summary = summaries.get(key);
            each.accept(
                    key,
                    summary != null
                            ? segments.getOrDefault(key, new IndexEditor()).index(summary)
                            : readAlone(key));
        }
    }

    private PartitionIndex readAlone(PartitionKey key) {
        beforeEachRequest.run();
        IndexEditor segments = new IndexEditor();
        PartitionSummary summary = store.read(key, new Selection.All(), segments::put);
        return segments.index(summary);
    }
}
