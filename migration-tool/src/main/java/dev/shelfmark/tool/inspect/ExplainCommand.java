package dev.shelfmark.tool.inspect;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PacedListing;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.PartitionFilter;
import dev.shelfmark.tool.cli.SelectionOptions;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.Column.Form;
import dev.shelfmark.tool.cli.console.Formats;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.failure.CommandException;
import dev.shelfmark.tool.cluster.Heartbeats;
import dev.shelfmark.tool.cluster.StateMeaning;
import dev.shelfmark.tool.cluster.UploadProgress;
import dev.shelfmark.tool.inspect.PartitionFacts.RetentionPass;
import dev.shelfmark.tool.inspect.TopicExplanation.Statement;
import dev.shelfmark.tool.inspect.TopicExplanation.Subject;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.PartitionLog;
import dev.shelfmark.tool.kafka.TopicInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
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
            "Changes nothing. Needs an auditor's rights, and --bootstrap-server for most answers."
        },
        footer = {
            "",
            "Example: what would a retention of 7 days delete?",
            "  shelfmark explain orders --config auditor.properties \\",
            "      --bootstrap-server kafka:9092 --retention 7d"
        })
public final class ExplainCommand extends ToolCommand {

    private static final List<Column<Statement>> STORY = List.of(
            Column.of("subject", Statement::subject),
            Column.of("text", Statement::text),
            Column.of("next", Statement::next),
            Column.of("partitions", Statement::partitions));
    private static final List<Column<RetentionPass>> PREVIEW = List.of(
            Column.of("partition", RetentionPass::partition),
            Column.of("deletedSegments", RetentionPass::segments, Form.COUNT),
            Column.titled("deletedBytes", "SAVED", RetentionPass::bytes, Form.BYTES),
            Column.titled("keptBytes", "KEPT", RetentionPass::keptBytes, Form.BYTES),
            Column.of(
                    "firstKeptOffset",
                    pass -> pass.oldestKept() == null ? null : pass.oldestKept().startOffset()));

    @Parameters(paramLabel = "TOPIC", description = "The topic's name, or its id if the name was used again.")
    private String topic = "";

    @Option(
            names = "--cluster",
            paramLabel = "ID",
            description = "The Kafka cluster; the default is that of the brokers.")
    private @Nullable String cluster;

    @Option(names = "--retention", paramLabel = "AGE", description = "Preview this retention.ms, such as 7d.")
    private @Nullable Duration retention;

    @Option(
            names = "--retention-bytes",
            paramLabel = "BYTES",
            description = "Preview this retention.bytes, which is for each partition.")
    private @Nullable Long retentionBytes;

    @Option(
            names = "--stalled-after",
            paramLabel = "AGE",
            description = "How long an upload may take. The default is 10m.")
    private Duration patience = UploadProgress.PATIENCE;

    @Mixin
    private final BrokerOptions brokerOptions = new BrokerOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    @Override
    protected void run() {
        CatalogueListing listing = PacedListing.of(target().listing(), SelectionOptions.ROWS_PER_SECOND);
        listing.verify();
        target().warnOfRefusals();
        try (Brokers brokers = brokerOptions.connect(context(), cluster)) {
            explain(listing, brokers);
        }
    }

    private void explain(CatalogueListing listing, @Nullable Brokers brokers) {
        Map<PartitionKey, PartitionLog> logs = logs(brokers);
        Collection<PartitionKey> found = logs.keySet();
        if (logs.isEmpty()) {
            found = inCatalogue(listing, brokers);
            // The argument may be the id of a topic that still exists.
            Map<PartitionKey, PartitionLog> ofName = logs(brokers);
            if (found.stream().anyMatch(ofName::containsKey)) {
                logs = ofName;
                found = ofName.keySet();
            }
        }
        List<PartitionKey> keys = found.stream()
                .sorted(Comparator.comparingInt(PartitionKey::partition))
                .toList();
        Instant now = context().now();
        TopicInfo info =
                logs.values().stream().map(PartitionLog::topic).findAny().orElse(null);
        TopicExplanation story = new TopicExplanation(info, now, patience);
        PartitionKey first = keys.get(0);
        boolean deleted = brokers != null && info == null;
        story.say(
                Subject.TOPIC,
                topic + ", id " + TextualId.of(first.topicId()) + ", cluster " + first.clusterId() + ", partitions: "
                        + keys.size(),
                "");
        if (brokers == null) {
            story.say(
                    Subject.UNKNOWN,
                    "The brokers were not asked: whether the topic exists and is tiered, its retention, what is on disk.",
                    "Add --bootstrap-server HOST:PORT.");
        } else if (deleted) {
            story.say(
                    Subject.TOPIC,
                    "DELETED: the brokers no longer have it, and delete nothing more.",
                    "If segments remain, see UNKNOWN_TOPIC in docs/repair.md.");
        }
        Predicate<@Nullable PartitionLog> open = catalogue(first.clusterId(), logs.values(), story);

        List<RetentionPass> preview = new ArrayList<>();
        for (PartitionKey key : keys) {
            context().requireRunning();
            progress().soFar(() -> "reading partition " + key.partition() + " of " + keys.size());
            PartitionFacts partition = PartitionFacts.read(listing, key, logs.get(key));
            story.add(partition, !deleted && open.test(partition.log()), brokers);
            preview.add(partition.retention(retention, retentionBytes, now));
        }
        boolean previews = retention != null || retentionBytes != null;
        if (previews) {
            long saved = preview.stream().mapToLong(RetentionPass::bytes).sum();
            story.say(
                    Subject.PREVIEW,
                    "That retention would delete " + Formats.bytes(saved)
                            + " from the remote storage now. Nothing was changed.",
                    "Set it with kafka-configs.sh. The local retention must not be greater.");
        }
        progress().end();
        List<Statement> statements = story.end();
        if (output.isTable()) {
            print(statements);
        }
        if (previews) {
            output.print(PREVIEW, preview, out());
        } else if (!output.isTable()) {
            output.print(STORY, statements, out());
        }
    }

    private Map<PartitionKey, PartitionLog> logs(@Nullable Brokers brokers) {
        Map<PartitionKey, PartitionLog> logs = new HashMap<>();
        if (brokers != null) {
            String clusterId = brokers.clusterId();
            brokers.logs(List.of(topic)).forEach((id, log) -> logs.put(KafkaMapping.key(clusterId, id), log));
        }
        return logs;
    }

    /** Returns the topic's partitions in the catalogue, and replaces an id in {@link #topic} by the name. */
    private List<PartitionKey> inCatalogue(CatalogueListing listing, @Nullable Brokers brokers) {
        PartitionFilter filter = new PartitionFilter(brokers == null ? cluster : brokers.clusterId(), topic, Set.of());
        List<PartitionSummary> found = new ArrayList<>();
        Set<String> names = new HashSet<>();
        Set<String> ids = new TreeSet<>();
        for (String clusterId : filter.clusters(listing)) {
            for (PartitionSummary partition : listing.partitions(clusterId)) {
                names.add(partition.topicName());
                if (filter.passes(partition.key(), partition.topicName())) {
                    found.add(partition);
                    ids.add(TextualId.of(partition.key().topicId()) + " --cluster " + clusterId);
                }
            }
        }
        if (ids.size() > 1) {
            throw CommandException.usage(
                    "several topics match '" + topic + "'; give one of: " + String.join(", ", ids));
        } else if (ids.isEmpty()) {
            String hint =
                    brokers == null ? "; add --bootstrap-server to learn why" : ", and the brokers have no such topic";
            throw CommandException.refused("nothing of topic '" + topic + "' was ever uploaded"
                    + hint
                    + CommandException.didYouMean(topic, names, ""));
        }
        topic = found.get(0).topicName();
        return found.stream().map(PartitionSummary::key).toList();
    }

    /** Tells which leaders do not use the catalogue, and returns a test for the logs of the others. */
    private Predicate<@Nullable PartitionLog> catalogue(
            String clusterId, Collection<PartitionLog> logs, TopicExplanation story) {
        ClusterState state =
                target().clusters().find(clusterId).map(ClusterRecord::state).orElse(null);
        if (state != ClusterState.READY) {
            String why = state == null
                    ? "not registered in it"
                    : StateMeaning.name(state) + ", so " + StateMeaning.forBrokers(state);
            story.say(
                    Subject.CATALOGUE,
                    "CLOSED: the cluster is " + why + ". The remote figures below may be incomplete.",
                    "Run 'shelfmark state'.");
            return log -> false;
        }
        Map<Integer, String> closed = new TreeMap<>();
        logs.stream()
                .filter(log -> log.leader() >= 0 && log.topic().tiered())
                .forEach(log -> closed.put(log.leader(), "has not reported to it yet"));
        for (BrokerHeartbeat beat : target().administration().heartbeats(clusterId)) {
            if (beat.at().isBefore(context().now().minus(Heartbeats.SILENT))) {
                closed.replace(beat.brokerId(), "has not reported to it since " + Formats.time(beat.at()));
            } else if (!beat.waitingFor().isEmpty()) {
                closed.replace(beat.brokerId(), "waits for " + beat.waitingFor());
            } else {
                closed.remove(beat.brokerId());
            }
        }
        closed.forEach(
                (broker, why) -> story.say(
                        Subject.CATALOGUE,
                        "CLOSED on broker " + broker + ", which leads partitions of this topic and " + why + ".",
                        "Run 'shelfmark check', and search the broker's log for 'catalogue'. Do not restart it before you know why."));
        return log -> log == null || !closed.containsKey(log.leader());
    }

    private void print(List<Statement> statements) {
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
