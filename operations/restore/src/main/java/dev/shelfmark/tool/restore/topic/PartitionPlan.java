package dev.shelfmark.tool.restore.topic;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.storage.bucket.SegmentLayout;
import dev.shelfmark.tool.storage.bucket.SegmentName;
import dev.shelfmark.tool.storage.reader.BatchReader;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.storage.reader.ReconstructedLog;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.storage.reader.SegmentFault;
import dev.shelfmark.tool.storage.reader.SegmentIndexes;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * Describes which of a partition's deleted segments are available in the remote storage.
 *
 * @param missing the segments whose objects must be undeleted first
 * @param skipsMissing whether the operator has given up the missing segments
 * @param oldestTimestampMs the lowest timestamp among the first batches of the available segments
 */
record PartitionPlan(DeletedLog log, Set<SegmentRecord> missing, boolean skipsMissing, long oldestTimestampMs) {

    private static final int READERS = 8;

    /**
     * Opens each segment that contains deleted records, to find out whether its objects exist.
     *
     * @throws CommandException if a segment exists, but cannot be read
     */
    static PartitionPlan probe(DeletedLog log, boolean skipsMissing, RemoteStorage storage, BooleanSupplier stopped) {
        Set<SegmentRecord> missing = new LinkedHashSet<>();
        LongSummaryStatistics timestamps = new LongSummaryStatistics();
        try (Workers workers = new Workers(READERS, 4 * READERS, stopped)) {
            for (ReconstructedLog.Slice slice : log.deleted()) {
                workers.start(
                        () -> firstTimestamp(storage, RemoteStorage.metadata(log.partition(), slice.segment())),
                        first -> first.ifPresentOrElse(timestamps, () -> missing.add(slice.segment())));
            }
            workers.finish();
        }
        return new PartitionPlan(log, missing, skipsMissing, timestamps.getMin());
    }

    /**
     * Returns the timestamp of a segment's first batch, or empty if one of the segment's objects is missing. A batch
     * without a timestamp counts as {@code Long.MAX_VALUE}, because its records get the current time when copied.
     */
    private static OptionalLong firstTimestamp(RemoteStorage storage, RemoteLogSegmentMetadata segment) {
        try (BatchReader batches = new BatchReader(storage, segment)) {
            new SegmentIndexes(storage, segment).leaderEpochs();
            RecordBatch first = Objects.requireNonNull(batches.next());
            return OptionalLong.of(first.maxTimestamp() < 0 ? Long.MAX_VALUE : first.maxTimestamp());
        } catch (SegmentFault e) {
            if (e.kind() == SegmentFault.Kind.NOT_FOUND) {
                return OptionalLong.empty();
            }
            throw e.toFailure(segment);
        }
    }

    /** Returns the log without the missing segments. */
    DeletedLog available() {
        return log.without(missing);
    }

    /** Returns the offsets that the copy would lack. Missing segments count only once they have been given up. */
    List<OffsetRange> gaps() {
        return (skipsMissing ? available() : log).gapsIn(log.offsets());
    }

    long offsetsInGaps() {
        return gaps().stream().mapToLong(OffsetRange::size).sum();
    }

    /** Returns the keys of the missing segments' objects. */
    Stream<String> missingKeys(SegmentLayout layout, String prefix) {
        PartitionKey key = log.partition().key();
        return missing.stream()
                .map(row -> layout.segmentPrefix(
                        log.partition().topicName(),
                        new SegmentName(key.topicId(), key.partition(), row.segmentId()),
                        row.startOffset()))
                .flatMap(path -> layout.required().stream().map(file -> prefix + path + file));
    }
}
