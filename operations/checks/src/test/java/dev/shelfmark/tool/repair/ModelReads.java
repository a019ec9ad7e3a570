package dev.shelfmark.tool.repair;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.repair.ModelBucket.Upload;
import dev.shelfmark.tool.repair.ModelLog.Message;
import dev.shelfmark.tool.support.kafka.FetchProbe;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What consumers can read of a {@link ModelCluster}, with the rows as they were when this object was created. */
final class ModelReads {

    private final ModelLog log;
    private final ModelBucket bucket;

    /** The one that finished last comes first, because a lookup prefers it. */
    private final List<SegmentRecord> finishedRows;

    ModelReads(ModelLog log, ModelBucket bucket, ModelCatalogue catalogue) {
        this.log = log;
        this.bucket = bucket;
        this.finishedRows = catalogue.backup().rows().values().stream()
                .filter(SegmentRecord::finished)
                .sorted(Comparator.comparingLong(SegmentRecord::finishedVersion).reversed())
                .toList();
    }

    /** Whether any finished row leads to an intact copy of a record. */
    boolean isInReadableSegment(Message message) {
        return rowsOf(message).anyMatch(row -> hasIntactCopy(row, message));
    }

    /** Whether the row that a lookup returns leads to an intact copy of a record. */
    boolean isServedFromBucket(Message message) {
        return rowsOf(message).limit(1).anyMatch(row -> hasIntactCopy(row, message));
    }

    /** Answers as the leader does, whose plugin passes a gap unless the next segment starts after its first local record. */
    FetchProbe.Result fetch(int offset) {
        if (offset < log.start || offset >= log.end()) {
            return FetchProbe.Result.OUT_OF_RANGE;
        }
        if (offset >= log.localStart) {
            return FetchProbe.Result.SERVED;
        }
        OptionalInt next = firstOffsetWithRow(offset);
        if (next.isEmpty() || next.getAsInt() > log.localStart) {
            return FetchProbe.Result.OUT_OF_RANGE;
        }
        if (!isServedFromBucket(log.at(next.getAsInt()))) {
            return FetchProbe.Result.FAILED;
        }
        return next.getAsInt() == offset ? FetchProbe.Result.SERVED : FetchProbe.Result.PASSED;
    }

    OptionalInt firstOffsetWithRow(int from) {
        return IntStream.range(from, log.end())
                .filter(offset -> rowsOf(log.at(offset)).findAny().isPresent())
                .findFirst();
    }

    private Stream<SegmentRecord> rowsOf(Message message) {
        return finishedRows.stream()
                .filter(row -> row.holds(message.offset())
                        && epochIn(row, message.offset()).equals(Optional.of(message.epoch())));
    }

    private static Optional<Integer> epochIn(SegmentRecord row, int offset) {
        return row.leaderEpochs().toMap().entrySet().stream()
                .filter(start -> start.getValue() <= offset)
                .map(Map.Entry::getKey)
                .max(Comparator.naturalOrder());
    }

    private boolean hasIntactCopy(SegmentRecord row, Message message) {
        return bucket.uploads.stream()
                .filter(upload -> upload.id().equals(row.segmentId()) && upload.records.contains(message))
                .anyMatch(Upload::isIntact);
    }
}
