package dev.shelfmark.tool.check.rules;

import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.support.log.Gap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * What the rules say about one snapshot.
 *
 * @param findings ordered by cause, which is the order in which they are repaired
 * @param givenUp the gaps that are no findings, because they were given up, and the plugin passes them
 */
public record Verdict(PartitionSnapshot snapshot, List<Finding> findings, List<Gap> givenUp) {

    public Verdict {
        findings =
                findings.stream().sorted(Comparator.comparing(Finding::cause)).toList();
    }

    static Verdict withoutGaps(PartitionSnapshot snapshot, List<Finding> findings) {
        return new Verdict(snapshot, findings, List.of());
    }

    /** Returns a verdict that has these findings too. */
    public Verdict and(List<Finding> more) {
        List<Finding> all = new ArrayList<>(findings);
        all.addAll(more);
        return new Verdict(snapshot, all, givenUp);
    }

    public boolean has(FindingCause cause) {
        return findings.stream().anyMatch(finding -> finding.cause() == cause);
    }

    public boolean hasLoss() {
        return findings.stream().anyMatch(finding -> finding.cause().severity() == FindingCause.Severity.LOSS);
    }
}
