package dev.shelfmark.tool.check.rules;

import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentCoverage;
import dev.shelfmark.tool.check.snapshot.TopicExistence;
import dev.shelfmark.tool.support.cluster.StaleOffsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Runs the rules that compare one partition's rows with its objects and with the brokers' log. These rules, and
 * everything they call, are pure functions of a snapshot.
 */
public final class SegmentRules {

    /** The findings of one group of rules, and the segments that can be read once those findings are repaired. */
    record Step(List<Finding> findings, SegmentCoverage coverage) {}

    private SegmentRules() {}

    public static List<Finding> evaluate(PartitionSnapshot snapshot) {
        if (snapshot.isLeftOut()) {
            return List.of();
        }
        if (snapshot.topic().existence() == TopicExistence.DELETED) {
            return evaluateDeletedTopic(snapshot);
        }
        if (snapshot.topic().existence() == TopicExistence.RECENTLY_DELETED) {
            // No consumer needs the topic's segments, but Kafka may still be deleting them.
            return List.of();
        }
        if (snapshot.topic().existence() == TopicExistence.DELETION_ABANDONED) {
            String detail = "the segment's topic no longer exists, but its rows are more recent than --age";
            return snapshot.rows().live().stream()
                    .map(row -> snapshot.leftover(FindingCause.DELETED_TOPIC, row, detail))
                    .toList();
        }
        if (snapshot.isTieringOff()) {
            return evaluateUntieredTopic(snapshot);
        }
        Step finishedRows = FinishedRowRules.evaluate(snapshot);
        Step missingRows = MissingRowRules.evaluate(snapshot, finishedRows.coverage());
        SegmentCoverage coverage = missingRows.coverage();
        List<Finding> damaged = FinishedRowRules.damagedObjects(snapshot, coverage);
        long firstRetained = snapshot.firstRetained(coverage);
        List<Finding> gaps = GapRules.evaluate(snapshot, coverage, firstRetained);
        List<Finding> dangling = DanglingRowRules.evaluate(snapshot, coverage);
        List<Finding> orphans = OrphanRules.evaluate(snapshot, coverage, gaps);
        List<Finding> findings = new ArrayList<>();
        List.of(finishedRows.findings(), missingRows.findings(), damaged, gaps, dangling, orphans)
                .forEach(findings::addAll);
        // Do not report missing objects if the segment has expired anyway. Kafka's retention will remove the row, and
        // move the log start offset past it.
        findings.removeIf(finding -> finding.cause() == FindingCause.ROW_WITHOUT_OBJECT
                && Objects.requireNonNull(finding.endOffset()) < firstRetained);
        return findings;
    }

    private static List<Finding> evaluateDeletedTopic(PartitionSnapshot snapshot) {
        List<Finding> findings = new ArrayList<>();
        for (SegmentRecord row : snapshot.rows().live()) {
            findings.add(snapshot.leftover(FindingCause.DELETED_TOPIC, row, "the segment's topic no longer exists")
                    .withAction(snapshot.retirementOf(row)));
        }
        findings.addAll(OrphanRules.evaluate(snapshot, SegmentCoverage.EMPTY, List.of()));
        return findings;
    }

    private static List<Finding> evaluateUntieredTopic(PartitionSnapshot snapshot) {
        long stalledMs = snapshot.now().minus(snapshot.options().stalledAfter).toEpochMilli();
        List<Finding> findings = new ArrayList<>();
        for (SegmentRecord row : snapshot.rows().live()) {
            String detail = "the topic's tiering was turned off (remote.storage.enable is false)";
            if (!snapshot.isInFlight(row)) {
                boolean isDeleted = !row.finished() && snapshot.isPaused() && snapshot.hasNoObjects(row);
                FindingCause cause = isDeleted ? FindingCause.DELETED_WITH_TIERING : FindingCause.TIERING_OFF;
                findings.add(snapshot.leftover(cause, row, detail).withAction(snapshot.retirementOf(row)));
            } else if (row.state() != SegmentState.DELETE_SEGMENT_STARTED || row.eventTimestampMs() < stalledMs) {
                findings.add(snapshot.leftover(
                        FindingCause.TIERING_OFF, row, detail + "; the segment is more recent than --age"));
            } else if (!snapshot.rows().summary().highestOffsets().isEmpty()) {
                findings.add(snapshot.leftover(
                        FindingCause.DELETING_WITH_OFFSETS, row, detail + ", but its offsets still count as tiered"));
            }
        }
        staleOffsets(snapshot).ifPresent(findings::add);
        findings.addAll(OrphanRules.evaluate(snapshot, SegmentCoverage.EMPTY, List.of()));
        return findings;
    }

    /** Offsets below the log start offset do no harm. They remain if retention has deleted all segments. */
    private static Optional<Finding> staleOffsets(PartitionSnapshot snapshot) {
        PartitionSummary summary = snapshot.rows().summary();
        if (!StaleOffsets.existIn(summary) || !snapshot.rows().live().isEmpty()) {
            return Optional.empty();
        }
        long first = snapshot.goneBefore();
        long last = Collections.max(summary.highestOffsets().values());
        if (last < first) {
            return Optional.empty();
        }
        String detail = "the topic's tiering is off, but offsets " + first + " to " + last + " still count as tiered";
        return Optional.of(Finding.of(FindingCause.STALE_OFFSETS, snapshot.place(), detail)
                .withOffsets(first, last, null)
                .withAction(new Finding.WithdrawOffsets(snapshot.now())));
    }
}
