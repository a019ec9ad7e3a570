package dev.shelfmark.tool.check.rules;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentCoverage;
import dev.shelfmark.tool.check.snapshot.SegmentObjects;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.log.EarlierLog;
import dev.shelfmark.tool.support.log.LeaderLog.Membership;
import dev.shelfmark.tool.support.log.RecordSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Finds the finished rows that consumers cannot read, because their segments have expired, have lost their objects or
 * are not part of the brokers' log. The remaining finished rows are compared with their objects.
 */
final class FinishedRowRules {

    private FinishedRowRules() {}

    static SegmentRules.Step evaluate(PartitionSnapshot snapshot) {
        List<Finding> findings = new ArrayList<>();
        List<SegmentRecord> readable = new ArrayList<>();
        // Each of its segments has a finding, so that a repair can retire it, but all describe the whole earlier log.
        String earlierLog = snapshot.earlierLog().map(EarlierLog::describe).orElse("");
        for (SegmentRecord row : snapshot.rows().in(COPY_SEGMENT_FINISHED)) {
            Optional<Finding> finding = whyUnreadable(snapshot, row, earlierLog);
            if (finding.isEmpty()) {
                readable.add(row);
                finding = compareWithObjects(snapshot, row);
            }
            if (finding.isPresent()) {
                findings.add(finding.get());
            }
        }
        List<SegmentRecord> intact = new ArrayList<>(readable);
        intact.removeIf(row -> snapshot.objects() != null && !snapshot.hasIntactObjects(row));
        return new SegmentRules.Step(findings, new SegmentCoverage(readable, intact));
    }

    /**
     * Finds the rows whose objects all exist but cannot be read.
     *
     * @param coverage the segments that can be read once the partition is repaired
     */
    static List<Finding> damagedObjects(PartitionSnapshot snapshot, SegmentCoverage coverage) {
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

    private static Optional<Finding> whyUnreadable(PartitionSnapshot snapshot, SegmentRecord row, String earlierLog) {
        if (snapshot.isPaused() && snapshot.isBelowLogStart(row)) {
            return Optional.of(expired(snapshot, row));
        }
        if (snapshot.membershipOf(row) != Membership.ABANDONED) {
            if (snapshot.isInFlight(row) && !isLostForLeader(snapshot, row)) {
                return Optional.empty();
            }
            if (snapshot.isLost(row)) {
                return Optional.of(withoutObjects(snapshot, row, "").withAction(snapshot.retirementOf(row)));
            }
        }
        Optional<String> whyOutside = snapshot.whyOutsideLog(row);
        if (whyOutside.isEmpty() || isWrong(snapshot, row)) {
            return Optional.empty();
        }
        if (snapshot.isOfEarlierLog(row)) {
            return Optional.of(
                    snapshot.finding(FindingCause.EARLIER_LOG, row, earlierLog).withAction(snapshot.retirementOf(row)));
        }
        FindingCause cause = snapshot.isSuperseded(row) ? FindingCause.ABANDONED_ROW : FindingCause.ROW_OUTSIDE_LOG;
        return Optional.of(snapshot.finding(cause, row, whyOutside.get()).withAction(snapshot.retirementOf(row)));
    }

    /** A row that contradicts its objects says nothing about the segment, so it is rewritten rather than given up. */
    private static boolean isWrong(PartitionSnapshot snapshot, SegmentRecord row) {
        return Optional.ofNullable(snapshot.objectsOf(row))
                .filter(objects -> !objects.hasProblem())
                .flatMap(objects -> objects.row(snapshot.now()))
                .flatMap(described -> ContradictionRule.evaluate(snapshot, row, described))
                .isPresent();
    }

    /** Whether the leader has to read a lost segment from the bucket, so that a repair can ask it instead of waiting. */
    private static boolean isLostForLeader(PartitionSnapshot snapshot, SegmentRecord row) {
        TieredOffsets tiered = snapshot.leaderOffsets();
        return snapshot.isLost(row) && tiered != null && row.startOffset() < tiered.localStart();
    }

    private static Finding expired(PartitionSnapshot snapshot, SegmentRecord row) {
        String detail = "the segment has expired, because the log starts at offset " + snapshot.goneBefore();
        return snapshot.finding(FindingCause.EXPIRED_ROW, row, detail).withAdvice(ExpiredRows.advice(snapshot.topic()));
    }

    private static Finding withoutObjects(PartitionSnapshot snapshot, SegmentRecord row, String remark) {
        SegmentObjects objects = snapshot.objectsOf(row);
        String detail = objects == null ? "none of the segment's objects exists" : objects.problem();
        return snapshot.finding(FindingCause.ROW_WITHOUT_OBJECT, row, detail + remark);
    }

    private static Optional<Finding> compareWithObjects(PartitionSnapshot snapshot, SegmentRecord row) {
        SegmentObjects objects = snapshot.objectsOf(row);
        if (snapshot.isLost(row)) {
            // This row was changed within --age, or whyUnreadable would have caught it. Do not retire it yet, because
            // we may be looking at a replica of the bucket that is lagging behind.
            return Optional.of(withoutObjects(snapshot, row, "; the segment is more recent than --age"));
        }
        if (objects == null || objects.hasProblem() || snapshot.isBelowLogStart(row)) {
            return Optional.empty();
        }
        return objects.row(snapshot.now())
                .flatMap(described -> ContradictionRule.evaluate(snapshot, row, described)
                        .or(() -> missingCustomMetadata(snapshot, row, described)));
    }

    private static Optional<Finding> missingCustomMetadata(
            PartitionSnapshot snapshot, SegmentRecord row, SegmentRecord described) {
        if (row.customMetadata() != null || described.customMetadata() == null) {
            return Optional.empty();
        }
        SegmentRecord filled =
                row.toBuilder().customMetadata(described.customMetadata()).build();
        return Optional.of(snapshot.finding(FindingCause.MISSING_CUSTOM_METADATA, row, "the row has no custom metadata")
                .withAction(new Finding.PutRow(row, filled)));
    }
}
