package dev.shelfmark.compat.broker.assumptions;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.NodeRuntime;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.servers.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.RecordsToDelete;

/** Follows what troubleshooting.md says about the trail, on a new cluster with two brokers. */
final class TrailWalk {

    private static final String LOGGER = " dev.shelfmark.trail - ";

    private final TestCluster cluster;
    private final KafkaDistribution kafka;
    private final String page;

    TrailWalk(TestCluster cluster, KafkaDistribution kafka) throws IOException {
        this.cluster = cluster;
        this.kafka = kafka;
        this.page = Files.readString(Checkout.root().resolve("docs/guides/troubleshooting.md"));
    }

    void run() {
        Broker leader = cluster.broker(2);
        runCommandOfThePage("DEBUG", leader);
        TieredTopic topic = cluster.create(kafka.suiting(TopicSpec.named("orders", 2)));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(600);
        }
        topic.awaitTiered(0);
        assertTheExampleHappens(topic, leader);
        runCommandOfThePage("INFO", leader);
        int lines = leader.logLines(LOGGER).size();
        leader.storage().release(StoragePoint.BEFORE_DELETE);

        assertAReplicaStartsOnAnUnknownThread(topic, cluster.broker(1));
        assertThat(leader.logLines(LOGGER))
                .as("the trail after it was switched off")
                .hasSize(lines);
    }

    private void assertTheExampleHappens(TieredTopic topic, Broker leader) {
        leader.storage().failAt(StoragePoint.BEFORE_DELETE);
        Kafka.answer(
                cluster.admin()
                        .deleteRecords(Map.of(topic.partition(0), RecordsToDelete.beforeOffset(200)))
                        .all(),
                "deleting records");
        List<String> example = page.lines()
                .filter(line -> line.startsWith("orders-0: "))
                .map(TrailWalk::withoutNumbers)
                .toList();
        TwoBrokers.eventually(
                "the lines of the page's example",
                () -> assertThat(leader.logLines(LOGGER))
                        .map(line -> withoutNumbers(line.substring(line.indexOf(LOGGER) + LOGGER.length())))
                        .containsAll(example));
        assertThat(example).isNotEmpty();
    }

    /** The offsets and ids differ from run to run. */
    private static String withoutNumbers(String line) {
        return line.replaceAll("\\(segment \\S+\\)", "").replaceAll("\\d+", "N");
    }

    /** On a thread that the plugin knows by name, the journal would not be synced before the replica relies on a segment. */
    private void assertAReplicaStartsOnAnUnknownThread(TieredTopic topic, Broker newReplica) {
        runCommandOfThePage("DEBUG", newReplica);

        topic.moveTo(0, List.of(2, 1));

        assertThat(newReplica.baseOffsets(topic.partition(0)).get(0)).isGreaterThan(200);
        assertThat(newReplica.logLines(LOGGER + topic.partition(0)))
                .as("the new replica's trail. BrokerThread.mayStartAReplica must hold for the thread that starts it")
                .anyMatch(line -> line.endsWith("as the start of a replica"));
    }

    private void runCommandOfThePage(String level, Broker broker) {
        String arguments = Pattern.compile("(?m)^kafka-configs.sh (.*=" + level + ")$")
                .matcher(page)
                .results()
                .findFirst()
                .orElseThrow()
                .group(1)
                .replace("broker:9092", cluster.bootstrapServers())
                .replace("--entity-name 2", "--entity-name " + broker.id());
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(NodeRuntime.SMALL);
        // This class is all that kafka-configs.sh runs.
        String main = kafka.isBefore("4.4") ? "kafka.admin.ConfigCommand" : "org.apache.kafka.tools.ConfigCommand";
        command.addAll(List.of("-cp", kafka.classPath(), main));
        command.addAll(List.of(arguments.split(" ", -1)));
        ChildProcess.run(cluster.directory().resolve("kafka-configs.log"), command);
    }
}
