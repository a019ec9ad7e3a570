package dev.shelfmark.tool.explain;

import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.explain.Statement.Subject;
import dev.shelfmark.tool.support.console.Formats;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Words the findings of {@code check} as statements of {@code explain}. */
final class FindingExplainer {

    private final Advice advice;

    FindingExplainer(Advice advice) {
        this.advice = advice;
    }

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
                .map(finding -> statement(finding, 1))
                .toList();
    }

    private PartitionNote note(List<Finding> same) {
        Finding first = same.get(0);
        Instant since = first.since();
        return new PartitionNote(
                first.place().key().partition(),
                statement(first, same.size()),
                since == null ? 0 : since.toEpochMilli(),
                "");
    }

    private Statement statement(Finding finding, int count) {
        FindingType kind = finding.kind();
        String more = count == 1 ? "" : "; and " + Formats.count(count - 1L) + " more like it";
        String next = advice.nextStep(finding)
                + (advice.command(finding.cause()).isEmpty() ? "" : " 'shelfmark check' shows the command.");
        return Statement.ofFinding(subjectOf(kind), kind, finding.detail() + more + ". " + advice.meaning(kind), next);
    }

    private static Subject subjectOf(FindingType kind) {
        return switch (kind) {
            case DAMAGED_ROW, OUTDATED_ROWS -> Subject.CATALOGUE;
            case STALLED_DELETION, OVERDUE_RETENTION, LEFTOVER_SEGMENT -> Subject.RETENTION;
            default -> Subject.TIERING;
        };
    }
}
