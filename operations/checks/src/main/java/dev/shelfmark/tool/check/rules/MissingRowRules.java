package dev.shelfmark.tool.check.rules;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;

import com.google.common.collect.Lists;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentCoverage;
import dev.shelfmark.tool.check.snapshot.TopicExistence;
import dev.shelfmark.tool.support.log.Actor;
import dev.shelfmark.tool.support.log.RecordSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds segments that are complete in the bucket and belong to the brokers' log, but have no finished row. */
public final class MissingRowRules {

    /** The order in which the uploads finished, as far as we can tell from their objects. */
    private static final Comparator<SegmentRecord> UPLOAD_ORDER = Comparator.comparingLong(
                    SegmentRecord::eventTimestampMs)
            .thenComparingLong(SegmentRecord::startOffset)
            .thenComparingLong(SegmentRecord::endOffset)
            .thenComparing(SegmentRecord::segmentId);

    /**
     * The result for segments that already have an unfinished or retired row: the segments to rebuild, and a finding
     * for each row that contradicts its objects.
     */
    private record ExistingRows(List<SegmentRecord> rebuilt, List<Finding> contradictions) {}

    private MissingRowRules() {}

    /**
     * Whether a segment may be made readable again. Never, once a broker has begun to delete it.
     *
     * @param row the segment's row, or null if it has none
     */
    public static boolean isRebuildable(@Nullable SegmentRecord row) {
        return row == null
                || row.state() == COPY_SEGMENT_STARTED
                || (row.state() == DELETE_SEGMENT_FINISHED && row.brokerId() == Actor.REPAIR);
    }

    /**
     * Finds the rows to rebuild, and the unfinished rows that contradict their objects. The rows to rebuild are listed
     * in upload order, because a lookup prefers the row that finished last.
     *
     * @param finishedRows the segments that consumers can read now
     */
    static RuleStep evaluate(PartitionSnapshot snapshot, SegmentCoverage finishedRows) {
        List<SegmentRecord> candidates = candidates(snapshot);
        if (candidates.isEmpty()) {
            return new RuleStep(List.of(), finishedRows);
        }
        List<SegmentRecord> withoutRow = selectWithoutRow(snapshot, candidates, finishedRows);
        ExistingRows withRow = selectWithRow(snapshot, candidates, finishedRows.with(withoutRow));
        List<SegmentRecord> rebuilt = Stream.concat(withoutRow.stream(), withRow.rebuilt().stream())
                .sorted(UPLOAD_ORDER)
                .toList();

        List<Finding> findings = new ArrayList<>(withRow.contradictions());
        rebuilt.forEach(segment -> findings.add(missingRow(snapshot, segment)));
        return new RuleStep(findings, finishedRows.with(rebuilt));
    }

    /** The rebuildable segments that belong to the brokers' log, as their objects describe them, oldest upload first. */
    private static List<SegmentRecord> candidates(PartitionSnapshot snapshot) {
        if (!snapshot.hasObjects() || snapshot.topic().existence() == TopicExistence.UNKNOWN) {
            return List.of();
        }
        return snapshot.decidableObjects().stream()
                .filter(objects -> isRebuildable(snapshot.rows().find(objects.id())))
                .flatMap(objects -> objects.row(snapshot.now()).stream())
                .filter(segment -> !snapshot.isBelowLogStart(segment))
                .filter(segment -> snapshot.whyOutsideLog(segment).isEmpty())
                .sorted(UPLOAD_ORDER)
                .toList();
    }

    /**
     * Selects the segments that have no row and should get one. Segments that have probably expired are left out, as
     * are old duplicates.
     */
    private static List<SegmentRecord> selectWithoutRow(
            PartitionSnapshot snapshot, List<SegmentRecord> candidates, SegmentCoverage coverage) {
        long lastKnownUploadMs = coverage.segments().stream()
                .mapToLong(SegmentRecord::eventTimestampMs)
                .max()
                .orElse(-1);
        long firstOffset = firstOffsetWorthRebuilding(snapshot);
        RecordSet covered = coverage.intactRecords();
        List<SegmentRecord> selected = new ArrayList<>();
        for (SegmentRecord segment : candidates) {
            if (snapshot.rows().find(segment.segmentId()) != null || segment.endOffset() < firstOffset) {
                continue;
            }
            // A duplicate normally gets a row too, because it may have had a row that was lost. We can rule that out
            // only if the catalogue is in use and has recorded later uploads.
            boolean oldDuplicate = !snapshot.isPaused()
                    && segment.eventTimestampMs() < lastKnownUploadMs
                    && covered.covers(segment, snapshot.goneBefore());
            if (!oldDuplicate) {
                selected.add(segment);
                covered.add(segment);
            }
        }
        return selected;
    }

    /**
     * Returns the offset below which segments have probably expired. If we cannot ask the brokers, the first row shows
     * how much retention has deleted. That does not work for a paused catalogue, which may have lost its first rows.
     */
    private static long firstOffsetWorthRebuilding(PartitionSnapshot snapshot) {
        if (snapshot.isPaused() || snapshot.topic().existence() == TopicExistence.PRESENT) {
            return 0;
        }
        List<SegmentRecord> finished = snapshot.rows().in(COPY_SEGMENT_FINISHED);
        if (finished.isEmpty()) {
            return snapshot.rows().highestOffset() + 1;
        }
        return finished.get(0).startOffset();
    }

    /**
     * Selects the unfinished and retired rows that should become finished, because they hold records that no other
     * intact segment holds.
     */
    private static ExistingRows selectWithRow(
            PartitionSnapshot snapshot, List<SegmentRecord> candidates, SegmentCoverage coverage) {
        RecordSet covered = coverage.intactRecords();
        List<SegmentRecord> selected = new ArrayList<>();
        List<Finding> contradictions = new ArrayList<>();
        // If the same records were uploaded several times, prefer the last attempt.
        for (SegmentRecord segment : Lists.reverse(candidates)) {
            SegmentRecord row = snapshot.rows().find(segment.segmentId());
            if (row == null
                    || snapshot.isInFlight(row)
                    || covered.covers(segment, snapshot.goneBefore())
                    || mayHaveExpired(snapshot, row)) {
                continue;
            }
            Optional<Finding> contradiction = ContradictionRule.evaluate(snapshot, row, segment);
            // A retired row may contradict its objects, because --rewrite retires wrong rows precisely so that their
            // objects replace them here.
            if (row.state().live() && contradiction.isPresent()) {
                contradictions.add(contradiction.get());
            } else {
                selected.add(withCustomMetadataOf(row, segment));
                covered.add(segment);
            }
        }
        return new ExistingRows(selected, contradictions);
    }

    /**
     * Whether this unfinished upload was replaced by a later upload that may since have expired. We can rule out expiry
     * only if we know the log start offset.
     */
    private static boolean mayHaveExpired(PartitionSnapshot snapshot, SegmentRecord row) {
        long highestFinished = snapshot.rows()
                .summary()
                .highestOffsets()
                .getOrDefault(row.leaderEpochs().lastEpoch(), -1L);
        return snapshot.log() == null && row.finishedVersion() == 0 && highestFinished >= row.endOffset();
    }

    /** Prefers the custom metadata in the existing row, because that is the original value from the storage plugin. */
    private static SegmentRecord withCustomMetadataOf(SegmentRecord row, SegmentRecord segment) {
        if (row.customMetadata() == null) {
            return segment;
        }
        return segment.toBuilder().customMetadata(row.customMetadata()).build();
    }

    private static Finding missingRow(PartitionSnapshot snapshot, SegmentRecord segment) {
        SegmentRecord row = snapshot.rows().find(segment.segmentId());
        return snapshot.finding(FindingCause.MISSING_ROW, segment, describe(row))
                .withAction(new Finding.PutRow(row, segment));
    }

    private static String describe(@Nullable SegmentRecord row) {
        if (row == null) {
            return "the segment is in the bucket, but has no row";
        }
        return row.state().live()
                ? "the segment is complete in the bucket, but its row is unfinished"
                : "the segment is in the bucket, but its row was retired";
    }
}
