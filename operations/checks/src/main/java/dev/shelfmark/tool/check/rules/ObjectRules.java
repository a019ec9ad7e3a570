package dev.shelfmark.tool.check.rules;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentCoverage;
import dev.shelfmark.tool.check.snapshot.SegmentObjects;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.log.LeaderLog.Membership;
import dev.shelfmark.tool.support.log.RecordSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Finds the finished segments whose objects are missing or damaged. */
final class ObjectRules {

    private ObjectRules() {}

    /**
     * Finds the segments of the log that lack objects. An expired segment needs no finding, because Kafka's retention
     * will remove its row, and move the log start offset past it.
     *
     * @param firstRetained the offset before which everything has expired
     */
    static List<Finding> missing(PartitionSnapshot snapshot, long firstRetained) {
        return snapshot.lostRows().stream()
                .filter(row -> row.endOffset() >= firstRetained && snapshot.membershipOf(row) != Membership.ABANDONED)
                .map(row -> withoutObjects(snapshot, row))
                .toList();
    }

    private static Finding withoutObjects(PartitionSnapshot snapshot, SegmentRecord row) {
        SegmentObjects objects = snapshot.objectsOf(row);
        String detail = objects == null ? "none of the segment's objects exists" : objects.problem();
        if (isTooRecentToJudge(snapshot, row)) {
            return snapshot.finding(
                    FindingCause.ROW_WITHOUT_OBJECT, row, detail + "; the segment is more recent than --age");
        }
        return snapshot.finding(FindingCause.ROW_WITHOUT_OBJECT, row, detail).withAction(snapshot.retirementOf(row));
    }

    /**
     * Whether it is too early to retire a row that lacks objects, or to count it as a gap, because we may be looking at a
     * replica of the bucket that is lagging behind. It is still reported. If the leader has to read the segment from the
     * bucket, a repair can ask it instead of waiting.
     */
    static boolean isTooRecentToJudge(PartitionSnapshot snapshot, SegmentRecord row) {
        if (!snapshot.isInFlight(row)) {
            return false;
        }
        TieredOffsets tiered = snapshot.leaderOffsets();
        return !(snapshot.isLost(row) && tiered != null && row.startOffset() < tiered.localStart());
    }

    /**
     * Finds the rows whose objects all exist but cannot be read.
     *
     * @param coverage the segments that can be read once the partition is repaired
     */
    static List<Finding> damaged(PartitionSnapshot snapshot, SegmentCoverage coverage) {
        List<SegmentRecord> damaged = new ArrayList<>(coverage.segments());
        damaged.removeIf(row -> !isDamaged(snapshot, row));
        if (damaged.isEmpty()) {
            return List.of();
        }
        RecordSet intact = coverage.intactRecords();
        List<Finding> findings = new ArrayList<>();
        for (SegmentRecord row : damaged) {
            String problem = Objects.requireNonNull(snapshot.objectsOf(row)).problem();
            if (intact.covers(row, snapshot.goneBefore())) {
                findings.add(snapshot.finding(
                                FindingCause.CONTRADICTION, row, problem + "; other segments contain the same records")
                        .withAdvice("The objects are at fault, not the row. " + FindingType.DAMAGED_SEGMENT.advice()));
            } else {
                findings.add(snapshot.finding(FindingCause.DAMAGED_OBJECT, row, problem));
            }
        }
        return findings;
    }

    private static boolean isDamaged(PartitionSnapshot snapshot, SegmentRecord row) {
        SegmentObjects objects = snapshot.objectsOf(row);
        return objects != null && objects.complete() && objects.hasProblem() && !snapshot.isBelowLogStart(row);
    }
}
