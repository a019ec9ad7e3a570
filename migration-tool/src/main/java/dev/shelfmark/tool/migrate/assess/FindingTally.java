package dev.shelfmark.tool.migrate.assess;

import dev.shelfmark.tool.audit.report.Report;
import dev.shelfmark.tool.check.CheckSummary;
import dev.shelfmark.tool.check.ConsistencyChecker;
import dev.shelfmark.tool.check.Finding;
import dev.shelfmark.tool.check.FindingCause;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The findings of one pass of the checker, counted by cause and kept for the HTML report. */
final class FindingTally {

    private final Map<FindingCause, Assessment.FindingCount> counts = new EnumMap<>(FindingCause.class);
    private final Report report = new Report();
    private final List<String> notExamined = new ArrayList<>();

    /** What identifies a finding in a later pass. The end of a range moves on a partition that is being written. */
    private record Identity(
            FindingCause cause,
            Finding.Place place,
            @Nullable String segmentId,
            @Nullable Long startOffset) {
        static Identity of(Finding finding) {
            return new Identity(finding.cause(), finding.place(), finding.segmentId(), finding.startOffset());
        }
    }

    /**
     * Checks the imported copy. Brokers upload and delete meanwhile, which looks like damage. So a serious finding counts
     * only if it is still there after the copy has caught up.
     */
    static FindingTally of(ConsistencyChecker checker, Runnable catchUp) {
        catchUp.run();
        Set<Identity> suspects = new HashSet<>();
        FindingTally first = pass(checker, finding -> {
            if (isSerious(finding)) {
                suspects.add(Identity.of(finding));
            }
            return true;
        });
        if (suspects.isEmpty()) {
            return first;
        }
        catchUp.run();
        return pass(checker, finding -> !isSerious(finding) || suspects.contains(Identity.of(finding)));
    }

    private static boolean isSerious(Finding finding) {
        return finding.cause().severity() != FindingCause.Severity.WARNING;
    }

    private static FindingTally pass(ConsistencyChecker checker, Predicate<Finding> counted) {
        FindingTally tally = new FindingTally();
        CheckSummary summary =
                checker.checkPartitions(found -> found.stream().filter(counted).forEach(tally::add));
        summary.warnings().forEach(tally::omit);
        return tally;
    }

    private void add(Finding finding) {
        Finding.Place place = finding.place();
        String where = place.partition() == null ? place.topic() : place.topic() + "-" + place.partition();
        Assessment.FindingCount one = new Assessment.FindingCount(
                finding.kind(),
                finding.cause(),
                finding.cause().severity(),
                1,
                finding.deletableBytes(),
                where + ": " + finding.detail());
        counts.merge(finding.cause(), one, Assessment.FindingCount::plus);
        report.add(finding);
    }

    private void omit(String reason) {
        notExamined.add(reason);
        report.warn("Not everything was examined: " + reason + ".");
    }

    List<Assessment.FindingCount> counts() {
        return List.copyOf(counts.values());
    }

    List<String> notExamined() {
        return List.copyOf(notExamined);
    }

    Report report() {
        return report;
    }
}
