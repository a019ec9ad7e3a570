package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.cluster.Choices.Loss;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup.Position;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.support.groups.SkipOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Stops a plan that lacks tiered records, since their segments may be archived, and cannot be added later. */
final class AbsentSegments {
    private static final String BRING_BACK =
            "If their objects are archived, or missing from a copy of the bucket, bring them back and run 'shelfmark repair'"
                    + " again. ";
    private static final String ADVICE = "(docs/guides/repair.md#move-consumers-past-a-gap)";

    private AbsentSegments() {}

    static void remark(Plan plan, List<Proposal.Row> rows, Choices choices, Remarks remarks) {
        List<String> atStart = new ArrayList<>();
        List<String> later = new ArrayList<>();
        for (Proposal.Row row : rows) {
            row.lost().missingStart().ifPresent(offsets -> atStart.add(describe(row, offsets)));
            row.lost().missingLater().forEach(offsets -> later.add(describe(row, offsets)));
        }
        if (choices.accepted().contains(Loss.LATER_START)) {
            atStart.forEach(offsets -> remarks.note("given up before the first segment", offsets));
        } else {
            remarks.stop(
                    "No segment holds these tiered records, and the saved retention does not explain that",
                    atStart,
                    BRING_BACK + "If they are gone for good, add:\n--accept-later-start");
        }
        if (choices.accepted().contains(Loss.GAPS)) {
            later.forEach(offsets -> remarks.note("given up after the first segment", offsets));
            remarkGroups(groupsBeforeAGap(plan, rows), choices, remarks);
        } else {
            remarks.stop(
                    "No segment holds these tiered records",
                    later,
                    BRING_BACK + "If they are gone for good, add:\n--accept-gaps");
        }
    }

    /** Accepting a gap gives up only its own records, whereas such a group would lose all later ones too. */
    private static void remarkGroups(Set<String> beforeAGap, Choices choices, Remarks remarks) {
        beforeAGap.stream()
                .filter(choices.maySkip())
                .forEach(group -> remarks.note("groups that must be moved when they reach a gap " + ADVICE, group));
        List<String> atRisk =
                beforeAGap.stream().filter(choices.maySkip().negate()).toList();
        remarks.stop(
                "At a gap, these groups would skip intact records up to the end of the log",
                atRisk,
                "Give their consumers auto.offset.reset=none, so that they fail there and can be moved " + ADVICE
                        + ". When you have done so, or if a group is no longer used, add:\n"
                        + SkipOption.accepting(atRisk));
    }

    private static Set<String> groupsBeforeAGap(Plan plan, List<Proposal.Row> rows) {
        Map<TopicPartition, Long> lastGapEnds = new HashMap<>();
        for (Proposal.Row row : rows) {
            row.lost().gaps().forEach(gap -> lastGapEnds.merge(row.partition().name(), gap.end(), Math::max));
        }
        Set<String> groups = new TreeSet<>();
        Stream.of(plan.groups(), plan.shareGroups())
                .forEach(ofOneKind -> ofOneKind.forEach((group, positions) -> {
                    for (Position at : positions) {
                        if (at.offset()
                                < lastGapEnds.getOrDefault(new TopicPartition(at.topic(), at.partition()), 0L)) {
                            groups.add(group);
                        }
                    }
                }));
        return groups;
    }

    private static String describe(Proposal.Row row, OffsetRange offsets) {
        return row.partition().name() + " (offsets " + offsets + ")";
    }
}
