package dev.shelfmark.tool.assess;

import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.run.RecentLeftovers;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.report.Report;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Formats an assessment as text, both for the terminal and for the HTML report. */
final class AssessmentPrinter {

    private static final int LABEL_WIDTH = 14;
    private static final int SHOWN_BROKERS = 3;

    private final Assessment assessment;

    AssessmentPrinter(Assessment assessment) {
        this.assessment = assessment;
    }

    void print(PrintWriter out) {
        // The cost of a database only matters if we recommend one.
        for (Report.Section section : sections(!assessment.defaultSuffices())) {
            String label = section.title();
            for (String line : section.lines()) {
                Formats.wrap(out, label + " ".repeat(LABEL_WIDTH - label.length()), LABEL_WIDTH + 2, " ", line);
                label = "";
            }
        }
    }

    /** Returns the sections, beginning with what is wrong. */
    List<Report.Section> sections(boolean withCosts) {
        List<Report.Section> sections = new ArrayList<>(List.of(
                new Report.Section("Findings", findings()),
                new Report.Section("Verdict", verdict()),
                new Report.Section("Migration", migration()),
                new Report.Section("Cluster", List.of(assessment.clusterId())),
                new Report.Section("Metadata", metadata()),
                new Report.Section("Largest", largestTopics()),
                new Report.Section("Heap", heaps())));
        if (withCosts) {
            sections.add(new Report.Section("Catalogue", catalogue()));
        }
        return sections;
    }

    private List<String> largestTopics() {
        return assessment.largestTopics().stream()
                .map(topic -> topic.topic() + ": " + Formats.bytes(topic.bytes()) + " in "
                        + Formats.count(topic.segments(), "segment"))
                .toList();
    }

    private List<String> metadata() {
        Assessment.Counts counts = assessment.counts();
        return List.of(
                Formats.count(counts.events(), "event") + " in " + MetadataTopic.NAME + ", read in "
                        + Formats.duration(counts.readMs()),
                Formats.count(counts.liveSegments(), "live segment") + " in "
                        + Formats.count(counts.partitions(), "partition") + "; "
                        + Formats.count(counts.finishedSegments()) + " are finished, with "
                        + Formats.bytes(counts.finishedBytes())
                        + (counts.expiredSegments() == 0
                                ? ""
                                : ", but " + Formats.count(counts.expiredSegments())
                                        + " of those lie below the log start offset and cannot be read"),
                Formats.count(counts.deadSegments(), "deleted segment")
                        + ", whose events brokers still replay at each start");
    }

    private List<String> heaps() {
        List<String> lines = new ArrayList<>();
        assessment.brokers().stream()
                .sorted(Comparator.comparingLong(Assessment.BrokerHeap::defaultHeapBytes)
                        .reversed())
                .limit(SHOWN_BROKERS)
                .forEach(heap -> lines.add("broker " + heap.broker() + ": about "
                        + Formats.bytes(heap.defaultHeapBytes()) + " with Kafka's own manager, up to "
                        + Formats.bytes(heap.shelfmarkHeapBytes()) + " with Shelfmark"));
        if (assessment.brokers().size() > SHOWN_BROKERS) {
            lines.add("the other brokers need the same or less; --output json lists all "
                    + assessment.brokers().size());
        }
        return lines;
    }

    private List<String> catalogue() {
        Assessment.CatalogueNeeds needs = assessment.catalogue();
        return List.of(
                "at " + Formats.count(needs.segmentsPerDay(), "new segment") + " a day:",
                "PostgreSQL (recommended): " + Formats.bytes(needs.postgresBytes()) + " of disk without WAL, and up to "
                        + needs.postgresConnections() + " connections",
                String.format(
                        Locale.ROOT,
                        "DynamoDB (experimental): %s, about $%,.2f a month on demand",
                        Formats.bytes(needs.dynamoDbBytes()),
                        needs.dynamoDbDollarsPerMonth()));
    }

    private List<String> findings() {
        List<String> lines = new ArrayList<>();
        for (Assessment.FindingCount found : assessment.findings()) {
            lines.add(found.severity().name().toLowerCase(Locale.ROOT) + ": " + Formats.count(found.count()) + " "
                    + found.kind() + inBucket(found.bytes()) + " in " + topicsOf(found) + ", such as "
                    + found.example());
            if (isSerious(found)) {
                lines.add("Next: " + Advice.WITHOUT_CATALOGUE.nextStep(found.kind()));
            }
        }
        assessment.lateReplicas().stream()
                .collect(Collectors.groupingBy(
                        Assessment.LateReplica::broker,
                        TreeMap::new,
                        Collectors.mapping(late -> late.topic() + "-" + late.partition(), Collectors.joining(", "))))
                .forEach((broker, partitions) -> lines.add("late on broker " + broker + ": " + partitions));
        assessment.notExamined().forEach(reason -> lines.add("not examined: " + reason));
        lines.add(
                lines.isEmpty() ? "none" : "'shelfmark check' with the same options lists and explains every finding");
        RecentLeftovers recent = assessment.recent();
        if (recent.segments() > 0) {
            lines.add(Formats.count(recent.segments(), "unfinished segment") + inBucket(recent.bytes())
                    + ", more recent than --age: these uploads or deletions are still in progress, or have failed");
        }
        if (!assessment.bucketCompared()) {
            lines.add("the bucket was not compared; add --bucket to look for orphaned and missing objects");
        }
        return lines;
    }

    private static boolean isSerious(Assessment.FindingCount found) {
        return found.severity() != FindingCause.Severity.WARNING;
    }

    private static String topicsOf(Assessment.FindingCount found) {
        boolean isCut = found.topics().size() == Assessment.FindingCount.MOST_TOPICS;
        return String.join(", ", found.topics()) + (isCut ? " and possibly more topics" : "");
    }

    private static String inBucket(long bytes) {
        return bytes == 0 ? "" : " (" + Formats.bytes(bytes) + " in the bucket)";
    }

    private List<String> migration() {
        List<String> lines = new ArrayList<>();
        assessment
                .obstacles()
                .forEach(each -> lines.add((each.blocks() ? "error: " : "warning: ") + each.text() + "."));
        if (assessment.obstacles().stream().noneMatch(Obstacle::blocks)) {
            lines.add("no obstacles in Kafka. 'shelfmark migrate --dry-run' also tests the database and the"
                    + " Write and Delete ACLs");
        }
        return lines;
    }

    private List<String> verdict() {
        String advice = assessment.defaultSuffices()
                ? verdictForSmallCluster()
                : "Shelfmark would reduce the brokers' heap use or their startup time. See"
                        + " docs/guides/migration.md for the steps.";
        if (assessment.findings().stream().anyMatch(AssessmentPrinter::isSerious)) {
            advice = "Tiered storage needs attention now, so deal with the findings above first. " + advice;
        }
        if (assessment.topicsWithRetentionBytes() == 0) {
            return List.of(advice);
        }
        return List.of(
                advice,
                "Risk: retention.bytes is set on "
                        + Formats.count(assessment.topicsWithRetentionBytes(), "tiered topic")
                        + ". If remote deletions keep failing, Kafka with its own manager can delete all of their tiered records. Shelfmark"
                        + " prevents that (docs/design/kafka-retention-bug.md).");
    }

    private String verdictForSmallCluster() {
        String size = assessment.findings().stream().anyMatch(AssessmentPrinter::isSerious)
                ? "The cluster's size is no reason to migrate."
                : "Kafka's own manager is sufficient at this size.";
        return size + " Migrate only if you want queries, audits, or the ability to restore from the bucket.";
    }
}
