package dev.shelfmark.tool.explain;

import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.explain.Statement.Situation;
import dev.shelfmark.tool.explain.Statement.Subject;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * What {@code explain} says about a topic.
 *
 * @param preview what a retention would delete of each partition
 */
record TopicExplanation(List<Statement> statements, List<Preview> preview) {

    /**
     * The preview of one partition.
     *
     * @param exact false if the brokers may delete more
     * @param warnings the texts of the statements that call for action
     */
    record Preview(RetentionForecast cycle, boolean exact, List<String> warnings) {}

    TopicExplanation {
        statements = statements.stream()
                .sorted(Comparator.comparing(Statement::subject))
                .toList();
    }

    /** Returns this explanation with statements about Kafka's metadata topic as its source. */
    TopicExplanation fromMetadataTopic(List<String> problems) {
        List<Statement> all = new ArrayList<>(statements);
        all.add(Statement.of(
                Situation.METADATA_TOPIC, "Read from " + MetadataTopic.NAME + ", which is the source of truth."));
        problems.forEach(
                problem -> all.add(Statement.ofFinding(Subject.SOURCE, FindingType.NOT_EXAMINED, problem + ".", "")));
        return new TopicExplanation(all, preview);
    }

    /** Returns this explanation with a statement for each of these clauses, which say what could not be examined. */
    TopicExplanation withOmissions(List<String> reasons) {
        List<Statement> all = new ArrayList<>(statements);
        reasons.forEach(
                reason -> all.add(Statement.ofFinding(Subject.UNKNOWN, FindingType.NOT_EXAMINED, reason + ".", "")));
        return new TopicExplanation(all, preview);
    }

    /** Returns this explanation with a statement that sums up the preview. */
    TopicExplanation withPreviewTotal() {
        long bytes = preview.stream().mapToLong(row -> row.cycle().bytes()).sum();
        String bound = preview.stream().allMatch(Preview::exact) ? "" : "at least ";
        List<Statement> all = new ArrayList<>(statements);
        all.add(Statement.of(
                Situation.PREVIEW,
                "That retention would delete " + bound + Formats.bytes(bytes)
                        + " from the remote storage now. Nothing was changed.",
                "To apply it, use kafka-configs.sh. local.retention.ms and local.retention.bytes must"
                        + " not exceed the new limits."));
        return new TopicExplanation(all, preview);
    }
}
