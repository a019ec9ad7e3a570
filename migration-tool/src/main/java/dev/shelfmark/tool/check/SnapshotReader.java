package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/** Reads the snapshots of the selected partitions for one run. Memory holds one large partition, and a set of small ones. */
final class SnapshotReader {

    private static final Comparator<PartitionKey> ORDER =
            Comparator.comparing(PartitionKey::topicId).thenComparingInt(PartitionKey::partition);

    private final ConsistencyChecker checker;
    private final Topics topics;
    private final @Nullable BucketIndex index;
    private final CheckScope scope;
    private final Runnable pageCounter;
    private final Map<String, Map<TopicIdPartition, PartitionLog>> localLogs = new HashMap<>();

    SnapshotReader(ConsistencyChecker checker, CheckScope scope) {
        this.checker = checker;
        this.topics = checker.topics();
        this.index = checker.bucketIndex();
        this.scope = scope;
        this.pageCounter = checker.progressCounter("pages read");
    }

    /**
     * Passes on a snapshot of each selected partition that the catalogue, the brokers or the bucket know.
     *
     * @param tiered gives {@link PartitionSnapshot#tiered}
     */
    void forEach(Function<PartitionKey, @Nullable TieredOffsets> tiered, Consumer<PartitionSnapshot> action) {
        Set<PartitionKey> keys = new LinkedHashSet<>(topics.selected());
        if (index != null) {
            index.partitions().stream().filter(topics::isSelected).forEach(keys::add);
        }
        keys.removeIf(scope.partitions().negate().or(topics::isDeletedCompletely));
        keys.addAll(scope.required());
        Map<PartitionKey, LogRange> logs = topics.logs(keys);
        new PartitionScan(checker.sources().listing(), checker::requireRunning)
                .readAll(keys.stream().sorted(ORDER).toList(), partition -> {
                    PartitionKey key = partition.key();
                    Map<UUID, BucketIndex.Segment> objects = index == null ? null : index.segments(key);
                    action.accept(new PartitionSnapshot(
                            key,
                            topics.topic(
                                    key.topicId(),
                                    () -> topicNameIn(objects)
                                            .or(() -> topics.quarantineStatus().topicNameOf(key))),
                            readRows(partition),
                            logs.getOrDefault(key, LogRange.UNKNOWN),
                            tiered.apply(key),
                            null,
                            objects,
                            modeOf(key),
                            checker.now(),
                            checker.options()));
                });
    }

    private CatalogueMode modeOf(PartitionKey key) {
        return topics.quarantinesOf(key).isEmpty() ? scope.mode() : CatalogueMode.PAUSED;
    }

    private Optional<String> topicNameIn(@Nullable Map<UUID, BucketIndex.Segment> objects) {
        if (index == null || objects == null) {
            return Optional.empty();
        }
        return index.topicName(objects);
    }

    /** Reads the rows of one partition again. */
    PartitionRows readRows(PartitionKey key) {
        return readRows(PartitionScan.Partition.of(checker.sources().listing(), key));
    }

    private PartitionRows readRows(PartitionScan.Partition partition) {
        PartitionRows rows = PartitionRows.read(partition, topics.version(partition.key()), pageCounter);
        if (index != null && modeOf(partition.key()) == CatalogueMode.PAUSED) {
            // Restored rows get the same fields of custom metadata as the surviving rows.
            for (SegmentRecord row : rows.in(COPY_SEGMENT_FINISHED)) {
                index.bucket().inferFieldsFrom(row.customMetadata());
            }
        }
        return rows;
    }

    /** Adds to a snapshot's objects what the rules need to know of them beyond the listing. */
    void readObjects(PartitionSnapshot snapshot) {
        if (index == null) {
            return;
        }
        index.confirmInventory(snapshot);
        if (snapshot.topic().existence().exists() && !snapshot.isTieringOff()) {
            index.readDescriptions(snapshot);
        }
        index.searchLostObjects(snapshot);
        index.checkFormerPrefixes(snapshot);
    }

    Optional<String> whySizesWereNotCompared() {
        return index == null ? Optional.empty() : index.whySizesWereNotCompared();
    }

    boolean listsAnInventory() {
        return index != null && index.bucket().hasInventory();
    }

    /** Asks the leader again where the log begins and ends, and for its size if retention depends on that. */
    PartitionSnapshot withCurrentLog(PartitionSnapshot snapshot) {
        LogRange log = topics.logs(List.of(snapshot.key())).getOrDefault(snapshot.key(), snapshot.log());
        return snapshot.withLog(log).withOnDisk(readLocalLog(snapshot));
    }

    private @Nullable PartitionLog readLocalLog(PartitionSnapshot snapshot) {
        Brokers brokers = checker.sources().brokers();
        TopicInfo topic = snapshot.topic().info();
        if (brokers == null || topic == null || topic.retentionBytes() < 0) {
            return null;
        }
        return localLogs
                .computeIfAbsent(topic.name(), name -> brokers.logs(List.of(name)))
                .get(snapshot.partition());
    }
}
