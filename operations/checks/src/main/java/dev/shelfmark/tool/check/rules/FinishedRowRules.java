package dev.shelfmark.tool.check.rules;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentCoverage;
import dev.shelfmark.tool.check.snapshot.SegmentObjects;
import dev.shelfmark.tool.support.log.LeaderLog.Membership;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Decides which finished rows consumers can read. It reports the rows that are not part of the brokers' log, and the expired
 * ones of a paused partition, and compares the others with their objects. {@link ObjectRules} judges missing objects.
 */
final class FinishedRowRules {

    private FinishedRowRules() {}

    static RuleStep evaluate(PartitionSnapshot snapshot) {
        List<Finding> findings = new ArrayList<>();
        List<SegmentRecord> readable = new ArrayList<>();
        Map<UUID, String> earlierLog = detailsOfEarlierLog(snapshot);
        for (SegmentRecord row : snapshot.rows().in(COPY_SEGMENT_FINISHED)) {
            boolean isAbandoned = snapshot.membershipOf(row) == Membership.ABANDONED;
            boolean isTrusted = !isAbandoned && ObjectRules.isTooRecentToJudge(snapshot, row);
            if (!isAbandoned && !isTrusted && snapshot.isLost(row)) {
                continue;
            }
            Optional<Finding> finding = isTrusted ? Optional.empty() : whyUnreadable(snapshot, row, earlierLog);
            if (finding.isEmpty()) {
                readable.add(row);
                finding = compareWithObjects(snapshot, row);
            }
            finding.ifPresent(findings::add);
        }
        List<SegmentRecord> intact = new ArrayList<>(readable);
        intact.removeIf(row -> snapshot.objects() != null && !snapshot.hasIntactObjects(row));
        return new RuleStep(findings, new SegmentCoverage(readable, intact));
    }

    /** Each of its segments has a finding, so that a repair can retire it, but all describe the whole earlier log. */
    private static Map<UUID, String> detailsOfEarlierLog(PartitionSnapshot snapshot) {
        Map<UUID, String> bySegment = new HashMap<>();
        snapshot.earlierLog().ifPresent(earlier -> {
            String detail = earlier.describe();
            earlier.segments().forEach(row -> bySegment.put(row.segmentId(), detail));
        });
        return bySegment;
    }

    private static Optional<Finding> whyUnreadable(
            PartitionSnapshot snapshot, SegmentRecord row, Map<UUID, String> earlierLog) {
        if (snapshot.isPaused() && snapshot.isBelowLogStart(row)) {
            return Optional.of(expired(snapshot, row));
        }
        Optional<String> whyOutside = snapshot.whyOutsideLog(row);
        if (whyOutside.isEmpty() || isWrong(snapshot, row)) {
            return Optional.empty();
        }
        String detail = earlierLog.get(row.segmentId());
        if (detail != null) {
            return Optional.of(
                    snapshot.finding(FindingCause.EARLIER_LOG, row, detail).withAction(snapshot.retirementOf(row)));
        }
        FindingCause cause = snapshot.isOvertaken(row) ? FindingCause.ABANDONED_ROW : FindingCause.ROW_OUTSIDE_LOG;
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

    private static Finding expired(PartitionSnapshot snapshot, SegmentRecord row) {
        String detail = "the segment has expired, because the log starts at offset " + snapshot.goneBefore();
        return snapshot.finding(FindingCause.EXPIRED_ROW, row, detail).withAdvice(ExpiredRows.advice(snapshot.topic()));
    }

    private static Optional<Finding> compareWithObjects(PartitionSnapshot snapshot, SegmentRecord row) {
        SegmentObjects objects = snapshot.objectsOf(row);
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
