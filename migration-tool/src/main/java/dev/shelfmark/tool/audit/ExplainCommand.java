package dev.shelfmark.tool.audit;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.audit.Statement.Subject;
import dev.shelfmark.tool.audit.TopicExplanation.Preview;
import dev.shelfmark.tool.check.BucketComparison;
import dev.shelfmark.tool.check.BucketFindings;
import dev.shelfmark.tool.check.CheckOptions;
import dev.shelfmark.tool.check.ConsistencyChecker;
import dev.shelfmark.tool.check.Sources;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.SelectionOptions;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.cluster.UploadProgress;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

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

    @Option(
            names = "--cluster",
            paramLabel = "ID",
            description = "The id of the Kafka cluster. The default is the cluster that the brokers belong to.")
    private @Nullable String cluster;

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
    private final BrokerOptions brokerOptions = new BrokerOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    @Spec
    private CommandSpec command = CommandSpec.create();

    @Override
    protected boolean onlyReads() {
        return true;
    }

    @Override
    protected void run() {
        RetentionCycle.Overrides overrides = new RetentionCycle.Overrides(retention, retentionBytes);
        TopicExplanation explanation = explain(overrides);
        progress().end();
        if (!overrides.equals(RetentionCycle.Overrides.NONE)) {
            printPreview(explanation);
        } else if (output.isTable()) {
            printText(explanation.statements());
        } else {
            output.print(STATEMENTS, explanation.statements(), out());
        }
    }

    private TopicExplanation explain(RetentionCycle.Overrides overrides) {
        useMetadataTopicIfNoStore(brokerOptions);
        CatalogueListing listing = SelectionOptions.paced(target().listing());
        listing.verify();
        target().warnOfRefusals();
        try (Brokers brokers = brokerOptions.connect(context(), cluster)) {
            CheckOptions options = CheckOptions.stalledAfter(stalledAfter);
            options.expect(target().retention());
            options.listSelectedTopicsOnly();
            // These two come first, because they may take minutes, after which the leaders' answers would be old.
            Optional<List<String>> problemsOfCopy = TopicCopy.of(listing).map(TopicCopy::problems);
            BucketFindings withBucket = compareBucket(listing, brokers, options);
            Instant now = context().now();
            TopicLookup.Topic found = new TopicLookup(listing, brokers, cluster).find(topic, now);
            CatalogueStatus status = problemsOfCopy.isPresent()
                    ? CatalogueStatus.UNHINDERED
                    : CatalogueStatus.of(
                            Statuses.read(target().administration(), found.clusterId(), brokers, now),
                            listing,
                            found,
                            now);
            TopicExplanation explanation = new TopicExplainer(found, status, brokers, now, stalledAfter)
                    .explain(listing, withBucket, options, overrides, key -> showProgress(key, found))
                    .withOmissions(withBucket.notExamined());
            return problemsOfCopy.map(explanation::fromMetadataTopic).orElse(explanation);
        }
    }

    /** A failure does not end the command, because an operator needs the other answers most when the storage is down. */
    private BucketFindings compareBucket(CatalogueListing listing, @Nullable Brokers brokers, CheckOptions options) {
        try (BucketComparison bucket = BucketComparison.ofFile(command, context())) {
            if (bucket == null) {
                return BucketFindings.NONE;
            }
            TopicLookup.Topic found = new TopicLookup(listing, brokers, cluster)
                    .find(topic, context().now());
            String topicId = TextualId.of(found.keys().get(0).topicId());
            PartitionFilter filter = new PartitionFilter(found.clusterId(), topicId, Set.of());
            Sources sources = new Sources(found.clusterId(), filter, listing, target().administration(), brokers);
            return BucketFindings.of(new ConsistencyChecker(sources, options, context(), progress()), bucket);
        } catch (CommandException e) {
            return BucketFindings.after(e);
        }
    }

    private void showProgress(PartitionKey key, TopicLookup.Topic found) {
        context().requireRunning();
        progress()
                .showStatus(() -> "reading partition " + key.partition() + " of "
                        + found.keys().size());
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
