package dev.shelfmark.tool.explain;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.check.BucketComparison;
import dev.shelfmark.tool.check.run.Checkers;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.check.snapshot.ProbeOption;
import dev.shelfmark.tool.explain.Statement.Subject;
import dev.shelfmark.tool.explain.TopicExplanation.Preview;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ClusterOption;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.log.UploadProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code shelfmark explain}: tells whether a topic is tiered, where its data is, and what retention deletes. */
@Command(
        name = "explain",
        description = {
            "Explains whether a topic is being tiered and, if not, why. It also shows how much data"
                    + " is in remote storage and on disk, and what retention will delete next. Use --retention"
                    + " or --retention-bytes to preview a different retention.",
            "It also reports what 'check' finds in the topic. Lost objects are only found if the configuration"
                    + " file names a bucket, in which the command then lists the topic's objects.",
            "If no store is configured, the command reads __remote_log_metadata from the brokers, so"
                    + " it also works on a cluster without Shelfmark.",
            "This command is read-only. With a store it needs the auditor's privileges, and most"
                    + " answers also need access to the brokers."
        },
        footer = {
            "",
            "Example: why is orders not tiered? What would a retention of 7 days delete?",
            "  shelfmark explain orders",
            "  shelfmark explain orders --retention 7d"
        })
public final class ExplainCommand extends ToolCommand {

    private static final List<Column<Statement>> STATEMENTS = List.of(
            Column.of("subject", Statement::subject),
            Column.of("text", Statement::text),
            Column.of("next", Statement::next),
            Column.of("partitions", Statement::partitions),
            Column.of("situation", Statement::situation),
            Column.of("kind", Statement::kind));
    private static final List<Column<Preview>> PREVIEW = List.of(
            Column.of("partition", row -> row.cycle().partition()),
            Column.of("deletedSegments", row -> row.cycle().segments(), Form.COUNT),
            Column.titled("deletedBytes", "DELETED", row -> row.cycle().bytes(), Form.BYTES),
            Column.titled("keptBytes", "KEPT", row -> row.cycle().keptBytes(), Form.BYTES),
            Column.of("firstKeptOffset", row -> row.cycle().firstKeptOffset()),
            Column.of("exact", Preview::exact, Form.WIDE),
            Column.of("warnings", Preview::warnings, Form.WIDE));

    @Parameters(paramLabel = "TOPIC", description = "The topic's name, or its id if several topics have had that name.")
    private String topic = "";

    @Mixin
    private final ClusterOption cluster = new ClusterOption();

    @Option(names = "--retention", paramLabel = "DURATION", description = "Preview this retention.ms, such as 7d.")
    private @Nullable Duration retention;

    @Option(
            names = "--retention-bytes",
            paramLabel = "BYTES",
            description = "Preview this retention.bytes, which applies to each partition.")
    private @Nullable Long retentionBytes;

    @Option(
            names = "--stalled-after",
            paramLabel = "DURATION",
            description = "Treat uploads and deletions as stalled after this time. The default is 10m.")
    private Duration stalledAfter = UploadProgress.DEFAULT_STALLED_AFTER;

    @Mixin
    private final ProbeOption probe = new ProbeOption();

    @Mixin
    private final BrokerOptions brokerOptions = new BrokerOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    @Override
    protected boolean onlyReads() {
        return true;
    }

    @Override
    protected void run() {
        RetentionForecast.Overrides overrides = new RetentionForecast.Overrides(retention, retentionBytes);
        TopicExplanation explanation = explain(overrides);
        progress().end();
        if (!overrides.equals(RetentionForecast.Overrides.NONE)) {
            printPreview(explanation);
        } else if (output.isTable()) {
            printText(explanation.statements());
        } else {
            output.print(STATEMENTS, explanation.statements(), out());
        }
    }

    private TopicExplanation explain(RetentionForecast.Overrides overrides) {
        if (cluster.isAll()) {
            throw CommandException.usage("a topic belongs to one cluster, so give --cluster its id");
        }
        Brokers brokers = chooseCluster(cluster, brokerOptions);
        useSourceOfTruth(cluster, brokers);
        // This comes first, because it may take minutes, after which the leaders' answers would be old.
        Optional<List<String>> problemsOfCopy = target().copy().map(TopicCopy::problems);
        if (!problemsOfCopy.orElse(List.of()).isEmpty()) {
            exitWith(ExitCode.REFUSED.code());
        }
        TopicLookup lookup = new TopicLookup(target().pacedListing(), brokers, cluster.id());
        if (brokers != null) {
            // We ask only for the note, because the checker decides for itself.
            probe.isOn(brokers, err()::note);
        }
        TopicExplanation explanation = explain(lookup, lookup.find(topic), overrides);
        return problemsOfCopy.map(explanation::fromMetadataTopic).orElse(explanation);
    }

    /** A failure of the bucket does not end the command, because an operator needs the other answers most when the storage is down. */
    private TopicExplanation explain(
            TopicLookup lookup, TopicLookup.Topic found, RetentionForecast.Overrides overrides) {
        List<String> omissions = new ArrayList<>();
        try (BucketComparison bucket = cluster.excludesBrokers() ? null : BucketComparison.ofFile(spec(), context())) {
            if (bucket != null) {
                ConsistencyChecker checker = newChecker(lookup, found);
                if (checker.isInUse()) {
                    bucket.listFor(checker);
                }
                // Listing may have taken minutes, so we ask the leaders again.
                return explainer(lookup, checker, lookup.find(topic))
                        .explain(checker, overrides, () -> bucket.doubtAboutTopic(checker));
            }
        } catch (CommandException e) {
            omissions.add(BucketComparison.whyNotExamined(e));
        }
        ConsistencyChecker checker = newChecker(lookup, found);
        return explainer(lookup, checker, found)
                .explain(checker, overrides, Optional::empty)
                .withOmissions(omissions);
    }

    private ConsistencyChecker newChecker(TopicLookup lookup, TopicLookup.Topic found) {
        CheckOptions options = CheckOptions.stalledAfter(stalledAfter).probing(probe);
        options.forReadingOnly();
        PartitionFilter filter = new PartitionFilter(
                found.clusterId(), TextualId.of(found.keys().get(0).topicId()), Set.of());
        return new Checkers(filter, lookup.brokers(), options, context(), progress())
                .of(found.clusterId(), target(), lookup.listing());
    }

    private TopicExplainer explainer(TopicLookup lookup, ConsistencyChecker checker, TopicLookup.Topic found) {
        Instant now = context().now();
        ClusterStatus ofPlugin =
                checker.statusOfPlugin().orElse(checker.topics().status());
        CatalogueStatus status = CatalogueStatus.of(ofPlugin, lookup.listing(), found);
        if (status.mayLackRows()) {
            exitWith(ExitCode.REFUSED.code());
        }
        return new TopicExplainer(found, status, lookup.brokers(), now, stalledAfter);
    }

    private void printPreview(TopicExplanation explanation) {
        if (output.isTable()) {
            printText(explanation.withPreviewTotal().statements());
        }
        output.print(PREVIEW, explanation.preview(), out());
    }

    private void printText(List<Statement> statements) {
        Subject last = null;
        for (Statement statement : statements) {
            print(statement.subject() == last ? "" : statement.subject().toString(), statement.text());
            print("", statement.next().isEmpty() ? "" : "Next: " + statement.next());
            last = statement.subject();
        }
    }

    private void print(String label, String text) {
        Formats.wrap(out(), "%-11s".formatted(label), 11, " ", text);
    }
}
