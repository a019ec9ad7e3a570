package dev.shelfmark.tool.audit;

import dev.shelfmark.tool.audit.Statement.Situation;
import dev.shelfmark.tool.check.Advice;
import dev.shelfmark.tool.check.Finding;
import dev.shelfmark.tool.check.FindingType;
import dev.shelfmark.tool.support.console.Formats;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Words the findings of {@code check} as statements of {@code explain}. */
record FindingExplainer(Advice advice) {

    /** Returns one note for each kind of finding in each partition. */
    List<PartitionNote> notes(List<Finding> findings) {
        Map<List<Object>, List<Finding>> groups = new LinkedHashMap<>();
        for (Finding finding : findings) {
            Integer partition = finding.place().partition();
            if (partition != null) {
                groups.computeIfAbsent(List.of(partition, finding.kind()), unused -> new ArrayList<>())
                        .add(finding);
            }
        }
        return groups.values().stream().map(this::note).toList();
    }

    /** Returns a statement for each finding about the whole topic. */
    List<Statement> ofTopic(List<Finding> findings) {
        return findings.stream()
                .filter(finding -> finding.place().partition() == null)
                .map(finding -> new Statement(
                        situationOf(finding.kind()), text(finding, 1), next(finding), List.of(), finding.kind()))
                .toList();
    }

    private PartitionNote note(List<Finding> same) {
        Finding first = same.get(0);
        Instant since = first.since();
        return new PartitionNote(
                first.place().key().partition(),
                situationOf(first.kind()),
                since == null ? 0 : since.toEpochMilli(),
                text(first, same.size()),
                next(first),
                first.kind().name(),
                first.kind());
    }

    private String text(Finding finding, int count) {
        String more = count == 1 ? "" : " (and " + Formats.count(count - 1L) + " more)";
        return finding.kind() + more + ": " + finding.detail() + ". " + advice.meaning(finding.kind());
    }

    private String next(Finding finding) {
        return advice.nextStep(finding)
                + (advice.command(finding.cause()).isEmpty() ? "" : " 'shelfmark check' shows the command.");
    }

    /** Scripts know these codes from the time before statements had a kind. */
    private static Situation situationOf(FindingType kind) {
        return switch (kind) {
            case DAMAGED_ROW, OUTDATED_ROWS -> Situation.DAMAGED;
            case ONLY_LOCAL -> Situation.ONLY_LOCAL;
            case GAP -> Situation.NOT_COVERED;
            case STALLED_DELETION -> Situation.DELETION_UNFINISHED;
            // A single run finds overdue retention only behind such a timestamp.
            case OVERDUE_RETENTION -> Situation.REMOTE_FUTURE_TIMESTAMP;
            case LEFTOVER_SEGMENT -> Situation.LEFT_BEHIND;
            default -> Situation.FINDING;
        };
    }
}
