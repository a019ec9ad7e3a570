package dev.shelfmark.tool.check.rules;

import static java.util.function.Predicate.not;

import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentCoverage;
import dev.shelfmark.tool.check.snapshot.TopicExistence;
import dev.shelfmark.tool.support.cluster.StaleOffsets;
import dev.shelfmark.tool.support.log.Gap;
import dev.shelfmark.tool.support.log.GivenUpGaps;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Runs the rules that compare one partition's rows with its objects and with the brokers' log. These rules, and
 * everything they call, are pure functions of a snapshot.
 */
public final class SegmentRules {

    private SegmentRules() {}

    public static Verdict judge(PartitionSnapshot snapshot) {
        TopicExistence existence = snapshot.topic().existence();
        // No consumer needs the segments of a topic that has just been deleted, and Kafka may still be deleting them.
        if (snapshot.isLeftOut() || existence == TopicExistence.RECENTLY_DELETED) {
            return Verdict.withoutGaps(snapshot, List.of());
        }
        if (existence == TopicExistence.DELETED) {
            return Verdict.withoutGaps(snapshot, evaluateDeletedTopic(snapshot));
        }
        if (existence == TopicExistence.DELETION_ABANDONED) {
            return Verdict.withoutGaps(snapshot, evaluateAbandonedDeletion(snapshot));
        }
        if (snapshot.isTieringOff()) {
            return Verdict.withoutGaps(snapshot, evaluateUntieredTopic(snapshot));
        }
        return judgeTieredTopic(snapshot);
    }

    /** First works out which segments can be read once the rows are repaired, and then judges the rest by them. */
    private static Verdict judgeTieredTopic(PartitionSnapshot snapshot) {
        RuleStep finishedRows = FinishedRowRules.evaluate(snapshot);
        RuleStep missingRows = MissingRowRules.evaluate(snapshot, finishedRows.coverage());
        SegmentCoverage coverage = missingRows.coverage();
        long firstRetained = snapshot.firstRetained(coverage);
        List<Gap> gaps = GapRules.find(snapshot, coverage, firstRetained);
        GivenUpGaps recorded = snapshot.rows().givenUp();
        List<Gap> givenUp = gaps.stream().filter(recorded::accepts).toList();
        List<Gap> lost = gaps.stream().filter(not(recorded::accepts)).toList();

        List<Finding> findings = new ArrayList<>(finishedRows.findings());
        findings.addAll(missingRows.findings());
        findings.addAll(ObjectRules.damaged(snapshot, coverage));
        // A lost segment also leaves a gap, unless other segments hold its records, or it is too recent to judge.
        // A repair needs both findings, but ShownFindings spares the operator a GAP that missing objects explain
        // in full.
        findings.addAll(ObjectRules.missing(snapshot, firstRetained));
        findings.addAll(GapRules.evaluate(snapshot, coverage, lost));
        findings.addAll(DanglingRowRules.evaluate(snapshot, coverage));
        findings.addAll(OrphanRules.evaluate(snapshot, coverage, gaps));
        return new Verdict(snapshot, findings, givenUp);
    }

    private static List<Finding> evaluateAbandonedDeletion(PartitionSnapshot snapshot) {
        String detail = "the segment's topic no longer exists, but its rows are more recent than --age";
        return snapshot.rows().live().stream()
                .map(row -> snapshot.leftover(FindingCause.DELETED_TOPIC, row, detail))
                .toList();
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
