package dev.shelfmark.tool.assess;

import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.outcome.Observations;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.report.Report;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The findings of one run of the checker, counted and kept for the HTML report. */
final class FindingTally {

    private final Map<List<Object>, Assessment.FindingCount> counts = new HashMap<>();
    private final Report report = new Report(Advice.WITHOUT_CATALOGUE);
    private final List<String> notExamined = new ArrayList<>();
    private final Observations observations = Observations.ofSingleRun();

    /** Runs the checker, and collects its findings. */
    static FindingTally of(ConsistencyChecker checker) {
        FindingTally tally = new FindingTally();
        CheckSummary summary = checker.check(tally.observations, found -> found.forEach(tally::add));
        summary.warnings().forEach(tally::omit);
        if (checker.bucketIndex() == null) {
            tally.report.noteMissingBucket();
        }
        return tally;
    }

    private void add(Finding finding) {
        if (finding.kind() == FindingType.NOT_EXAMINED) {
            omit(finding.detail());
            return;
        }
        Finding.Place place = finding.place();
        String where = place.partition() == null ? place.topic() : place.topic() + "-" + place.partition();
        Assessment.FindingCount one = new Assessment.FindingCount(
                finding.kind(),
                finding.cause().severity(),
                1,
                finding.deletableBytes(),
                where + ": " + finding.detail(),
                List.of(place.topic()));
        counts.merge(List.of(one.kind(), one.severity()), one, Assessment.FindingCount::plus);
        report.add(finding);
    }

    private void omit(String reason) {
        notExamined.add(reason);
        report.warn("Not everything was examined: " + reason + ".");
    }

    /** Returns one count for each kind and severity, the most severe first. */
    List<Assessment.FindingCount> counts() {
        return counts.values().stream()
                .sorted(Comparator.comparing(Assessment.FindingCount::severity)
                        .thenComparing(Assessment.FindingCount::kind))
                .toList();
    }

    List<Assessment.LateReplica> lateReplicas() {
        return observations.lateReplicas().stream()
                .map(replica -> new Assessment.LateReplica(
                        replica.partition().topic(), replica.partition().partition(), replica.broker()))
                .toList();
    }

    List<String> notExamined() {
        return List.copyOf(notExamined);
    }

    Report report() {
        return report;
    }
}
