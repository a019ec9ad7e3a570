package dev.shelfmark.tool.migrate.comparison;

import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.metadata.storage.KafkaCache;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.jspecify.annotations.Nullable;

/**
 * Compares the answers that Kafka's cache and the catalogue give for one partition. It tries every query on which they
 * could disagree, and ignores the deliberate differences that docs/reference/differences.md describes.
 */
final class PartitionComparison {

    /** The first difference found, or null. */
    @Nullable
    String difference;

    final List<ReadHole> readHoles = new ArrayList<>();

    /** The number of answers compared. */
    long questions;

    private final KafkaCache kafka;
    private final PartitionIndex catalogue;
    private final TopicIdPartition partition;
    private final PartitionKey key;

    PartitionComparison(KafkaCache kafka, PartitionIndex catalogue, TopicIdPartition partition, PartitionKey key) {
        this.kafka = kafka;
        this.catalogue = catalogue;
        this.partition = partition;
        this.key = key;
    }

    void compare() {
        PartitionSummary summary = catalogue.summary();
        boolean deleted = summary.deletion() == PartitionDeletion.DELETE_PARTITION_FINISHED;
        if (deleted || kafka.deleted()) {
            expectSame("deleted", kafka.deleted(), deleted);
            return;
        }
        if (DeletionMark.isOn(summary)) {
            // The rows may still match, but brokers would delete every segment.
            recordDifference("all segments in deletion", false, true);
            return;
        }
        summary.requireNotLost(key);
        catalogue.requireAllSegments(key);
        Map<Uuid, RemoteLogSegmentMetadata> theirs = kafka.segments();
        Set<Integer> epochs = new TreeSet<>(summary.highestOffsets().keySet());
        Map<Integer, LongStream.Builder> boundaries = new TreeMap<>();
        catalogue.list(this::mapped).forEachRemaining(ours -> {
            expectSame("a segment", theirs.remove(id(ours)), ours);
            epochs.addAll(ours.segmentLeaderEpochs().keySet());
            addBoundaries(ours, boundaries);
        });
        boundaries.forEach(
                (epoch, offsets) -> compareLookups(epoch, offsets.build().toArray()));
        theirs.values().forEach(missing -> expectSame("a segment", missing, null));
        for (int epoch : epochs) {
            expectSame(
                    "highest offset of epoch " + epoch,
                    kafka.highestOffset(epoch).orElse(null),
                    catalogue.highestOffsets().get(epoch));
            compareLists(epoch);
        }
    }

    /**
     * Checks that an import has stored each of Kafka's highest offsets. The catalogue's answers can hide a wrong one
     * for now, because they also take it from the finished segments, until retention deletes those. A withdrawn offset
     * differs on purpose.
     */
    void compareStoredOffsets() {
        kafka.highestOffsets().forEach((epoch, theirs) -> {
            Long ours = catalogue.summary().storedOffsets().get(epoch);
            if (ours == null || (!ours.equals(theirs) && ours != PartitionSummary.WITHDRAWN)) {
                recordDifference("highest offset of epoch " + epoch, theirs, ours);
            }
        });
    }

    /**
     * Compares the segment lists of an epoch. The catalogue may list more segments, because Kafka's cache can lose a
     * segment from an epoch's list.
     */
    private void compareLists(int epoch) {
        questions++;
        String question = "list of epoch " + epoch;
        Set<Uuid> listed = new HashSet<>();
        long start = Long.MIN_VALUE;
        for (RemoteLogSegmentMetadata ours : Utils.toList(catalogue.list(epoch, this::mapped))) {
            if (ours.startOffset() < start) {
                recordDifference(question, "ascending", "not in order at " + id(ours));
            }
            start = ours.startOffset();
            listed.add(id(ours));
        }
        for (RemoteLogSegmentMetadata theirs : kafka.list(epoch)) {
            // If a segment is added twice with different epochs, Kafka's cache still lists it under the original
            // epochs. Such stale entries are not a difference.
            if (!listed.contains(id(theirs)) && theirs.segmentLeaderEpochs().containsKey(epoch)) {
                recordDifference(question, id(theirs), "lacks it");
            }
        }
    }

    /**
     * Notes the offsets at which an answer can change: both ends of the segment's range in each epoch, and the offsets
     * just outside it.
     */
    private static void addBoundaries(RemoteLogSegmentMetadata segment, Map<Integer, LongStream.Builder> byEpoch) {
        LeaderEpochs epochs = LeaderEpochs.of(segment.segmentLeaderEpochs());
        for (int i = 0; i < epochs.size(); i++) {
            long start = epochs.startOffset(i);
            long end = epochs.endOffset(i, segment.endOffset());
            byEpoch.computeIfAbsent(epochs.epoch(i), unused -> LongStream.builder())
                    .add(start - 1)
                    .add(start)
                    .add(end)
                    .add(end + 1);
        }
    }

    /** Asks for each offset once, although neighbours share their boundaries, and joins consecutive misses to a hole. */
    private void compareLookups(int epoch, long[] offsets) {
        Arrays.sort(offsets);
        long previous = -1;
        boolean isInHole = false;
        for (long offset : offsets) {
            if (offset > previous) {
                previous = offset;
                boolean isMissed = compareLookup(epoch, offset);
                if (isMissed) {
                    long start =
                            isInHole ? readHoles.remove(readHoles.size() - 1).start() : offset;
                    readHoles.add(new ReadHole(partition, epoch, start, offset + 1));
                }
                isInHole = isMissed;
            }
        }
    }

    /**
     * Returns whether only the catalogue finds the offset. If several finished segments hold it, the two sides may return
     * different ones, which is fine.
     */
    private boolean compareLookup(int epoch, long offset) {
        questions++;
        RemoteLogSegmentMetadata theirs = kafka.lookup(epoch, offset).orElse(null);
        RemoteLogSegmentMetadata ours =
                catalogue.lookup(epoch, offset, this::mapped).orElse(null);
        if (Objects.equals(theirs, ours)) {
            return false;
        }
        if (ours == null
                || !answers(ours, epoch, offset)
                || (theirs != null && id(theirs).equals(id(ours)))) {
            recordDifference("lookup of offset " + offset + " in epoch " + epoch, theirs, ours);
            return false;
        }
        return theirs == null;
    }

    private static boolean answers(RemoteLogSegmentMetadata segment, int epoch, long offset) {
        LeaderEpochs epochs = LeaderEpochs.of(segment.segmentLeaderEpochs());
        return segment.state() == RemoteLogSegmentState.COPY_SEGMENT_FINISHED
                && epochs.holds(epochs.position(epoch), offset, segment.endOffset());
    }

    private void expectSame(String question, @Nullable Object theirs, @Nullable Object ours) {
        questions++;
        if (!Objects.equals(theirs, ours)) {
            recordDifference(question, theirs, ours);
        }
    }

    private void recordDifference(String question, @Nullable Object theirs, @Nullable Object ours) {
        if (difference == null) {
            difference = partition.topicPartition() + ", " + question + ": Kafka says "
                    + Objects.toString(theirs, "none") + ", the catalogue " + Objects.toString(ours, "none");
        }
    }

    private RemoteLogSegmentMetadata mapped(SegmentRecord segment) {
        return KafkaMapping.segment(partition, segment);
    }

    private static Uuid id(RemoteLogSegmentMetadata segment) {
        return segment.remoteLogSegmentId().id();
    }
}
