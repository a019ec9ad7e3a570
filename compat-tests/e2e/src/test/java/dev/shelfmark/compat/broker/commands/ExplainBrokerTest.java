package dev.shelfmark.compat.broker.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.tool.Shelfmark;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code explain}, {@code check} and {@code history} on one broker whose topics are not tiered for different reasons. */
@Tag("long-commands")
final class ExplainBrokerTest {

    private static final List<String> SEVERITY_LABELS = List.of("warning:", "error:");

    @TempDir
    private Path directory;

    private String bootstrapServers = "";

    @Test
    void eachTopicGetsItsOwnReason() {
        SkippedBackEnds.abortIfNamed("postgres");
        try (SingleBroker single =
                new SingleBroker(JdbcCatalogue::start, Map.of("remote.log.manager.copier.thread.pool.size", "1"))) {
            TestCluster cluster = single.cluster();
            bootstrapServers = cluster.bootstrapServers();
            ShelfmarkCommand.in(directory, single.catalogue().auditorSettings(), bootstrapServers);

            TieredTopic orders = written(cluster, TopicSpec.named("orders", 1).with("retention.ms", "604800000"), 200);
            says("explain orders", "the cluster is not registered");
            single.catalogue().register(cluster.clusterId());
            cluster.writeCutoverMarker();

            written(cluster, TopicSpec.named("off", 1).with("remote.storage.enable", "false"), 5);
            written(cluster, onDisk("paused").with("remote.log.copy.disable", "true"), 100);
            written(cluster, onDisk("slow").partitions(3), 5);
            says("explain off", "OFF: remote.storage.enable is false");
            says("explain paused", "PAUSED: remote.log.copy.disable is true");
            says(
                    "explain slow --stalled-after 0s",
                    "has not rolled",
                    "segment.ms with the first record that arrives in 6 d 23 h");

            orders.awaitTiered(0);
            says("explain orders --retention-bytes 8192", "will be deleted in 6 d 23 h", "KiB from the remote storage");
            deletions(orders);
            stalls(cluster, single.broker().storage());
        }
    }

    private void deletions(TieredTopic orders) {
        orders.cluster().admin().deleteRecords(Map.of(orders.partition(0), RecordsToDelete.beforeOffset(100)));
        says("history --topic orders --state delete_segment_finished --broker 1", "delete-records, an earlier");
        orders.delete();
        says("history --topic orders --state delete_segment_finished", "topic deletion");
        says("topics --columns topic,status", "orders deleted");
        says("explain orders", "DELETED");
    }

    private void stalls(TestCluster cluster, StorageControl storage) {
        storage.failAt(StoragePoint.BEFORE_COPY);
        written(cluster, TopicSpec.named("stuck", 1), 100);
        says("explain stuck --stalled-after 2s", "STALLED_UPLOAD: since", ", most recently on broker 1");
        says("history --topic stuck --state delete_segment_finished", "failed upload");

        storage.pauseAt(StoragePoint.AFTER_COPY);
        storage.release(StoragePoint.BEFORE_COPY);
        says("explain stuck --stalled-after 1s", "is hanging on broker 1", "restart the broker or move the leader");

        // The broker's only copy thread hangs, so no upload of this topic begins.
        written(cluster, onDisk("large"), 200);
        says(
                "check --stalled-after 1s",
                "1 x STALLED_UPLOAD",
                "is hanging on broker 1",
                "closed segments are waiting for their upload in large-0");
        storage.release(StoragePoint.AFTER_COPY);
    }

    private static TopicSpec onDisk(String name) {
        return TopicSpec.named(name, 1).with("local.retention.bytes", "-2");
    }

    private static TieredTopic written(TestCluster cluster, TopicSpec spec, int records) {
        TieredTopic topic = cluster.create(spec);
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(records);
        }
        return topic;
    }

    private void says(String command, String... words) {
        String output = Awaitility.await(command)
                .atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> run(command), text -> Stream.of(words).allMatch(text.replaceAll("\\s+", " ")::contains));
        System.out.println("$ shelfmark " + command + "\n" + output);
        assertThat(output).doesNotContain(SEVERITY_LABELS);
    }

    private String run(String command) {
        StringWriter output = new StringWriter();
        PrintWriter printer = new PrintWriter(output);
        ToolContext context = new ToolContext(
                List.of(new JdbcStoreProvider()),
                connection -> new KafkaBrokers(connection, printer::println),
                Clock.systemUTC(),
                Map.of(),
                "test",
                false,
                () -> false,
                Optional.empty());
        List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
        arguments.addAll(List.of(
                "--config=" + directory.resolve(ShelfmarkCommand.CONFIG), "--bootstrap-server=" + bootstrapServers));
        Shelfmark.commandLine(context, printer, printer).execute(arguments.toArray(String[]::new));
        return output.toString();
    }
}
