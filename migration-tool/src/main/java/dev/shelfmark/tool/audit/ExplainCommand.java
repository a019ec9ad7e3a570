package dev.shelfmark.tool.audit;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.audit.Statement.Subject;
import dev.shelfmark.tool.audit.TopicExplanation.Preview;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.SelectionOptions;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.cluster.UploadProgress;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code shelfmark explain}: tells whether a topic is tiered, where its data is, and what retention deletes. */
@Command(
        name = "explain",
        description = {
            "Tells whether a topic is tiered, and if not, why; how much of it is in the remote storage and on disk; and"
                    + " what retention deletes next. With --retention or --retention-bytes it shows what that would delete.",
            "Without a store it reads __remote_log_metadata from the brokers, and needs neither a database nor the plugin.",
            "Changes nothing. With a store it needs an auditor's privileges, and the brokers for most answers."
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
            Column.of("situation", Statement::situation));
    private static final List<Column<Preview>> PREVIEW = List.of(
            Column.of("partition", row -> row.pass().partition()),
            Column.of("deletedSegments", row -> row.pass().segments(), Form.COUNT),
            Column.titled("deletedBytes", "DELETED", row -> row.pass().bytes(), Form.BYTES),
            Column.titled("keptBytes", "KEPT", row -> row.pass().keptBytes(), Form.BYTES),
            Column.of("firstKeptOffset", row -> row.pass().firstKeptOffset()),
            Column.of("exact", Preview::exact, Form.WIDE),
            Column.of("warnings", Preview::warnings, Form.WIDE));

    @Parameters(paramLabel = "TOPIC", description = "The topic's name, or its id if the name was used again.")
    private String topic = "";

    @Option(
            names = "--cluster",
            paramLabel = "ID",
            description = "The Kafka cluster; the default is that of the brokers.")
    private @Nullable String cluster;

    @Option(names = "--retention", paramLabel = "DURATION", description = "Preview this retention.ms, such as 7d.")
    private @Nullable Duration retention;

    @Option(
            names = "--retention-bytes",
            paramLabel = "BYTES",
            description = "Preview this retention.bytes, which is for each partition.")
    private @Nullable Long retentionBytes;

    @Option(
            names = "--stalled-after",
            paramLabel = "DURATION",
            description = "How long an upload may take. The default is 10m.")
    private Duration stalledAfter = UploadProgress.DEFAULT_STALLED_AFTER;

    @Mixin
    private final BrokerOptions brokerOptions = new BrokerOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    @Override
    protected void run() {
        RetentionPass.Overrides overrides = new RetentionPass.Overrides(retention, retentionBytes);
        TopicExplanation explanation = explain(overrides);
        progress().end();
        if (!overrides.equals(RetentionPass.Overrides.NONE)) {
            printPreview(explanation);
        } else if (output.isTable()) {
            printText(explanation.statements());
        } else {
            output.print(STATEMENTS, explanation.statements(), out());
        }
    }

    private TopicExplanation explain(RetentionPass.Overrides overrides) {
        useMetadataTopicIfNoStore(brokerOptions);
        CatalogueListing listing = SelectionOptions.paced(target().listing(), SelectionOptions.ROWS_PER_SECOND);
        listing.verify();
        target().warnOfRefusals();
        try (Brokers brokers = brokerOptions.connect(context(), cluster)) {
            // Asked first, because reading the topic may take minutes, after which the leaders' answers would be old.
            Optional<List<String>> problemsOfCopy = TopicCopy.of(listing).map(TopicCopy::problems);
            Instant now = context().now();
            TopicLookup.Topic found = new TopicLookup(listing, brokers, cluster).find(topic, now);
            CatalogueStatus status = problemsOfCopy.isPresent()
                    ? CatalogueStatus.UNHINDERED
                    : CatalogueStatus.read(target().administration(), listing, found, brokers, now);
            TopicExplanation explanation = new TopicExplainer(found, status, brokers, now, stalledAfter)
                    .explain(listing, overrides, key -> showProgress(key, found));
            return problemsOfCopy.map(explanation::fromMetadataTopic).orElse(explanation);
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
