package dev.shelfmark.compat.broker.commands;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.monitor.RunningMonitor;
import dev.shelfmark.servers.Ports;
import dev.shelfmark.tool.restore.files.BackupRuns;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the commands do while a broker is down that has the only replica of some partitions. */
@Tag("long-commands")
@Timeout(900)
final class LeaderlessBrokerTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int GROUPS = 20;
    private static final String FAILED_ROUND = "the round failed";

    @TempDir
    private Path directory;

    /** Counts the requests of all clients that name this class in {@code metric.reporters}. */
    public static final class RequestCounter implements MetricsReporter {
        private static final List<KafkaMetric> TOTALS = new CopyOnWriteArrayList<>();

        static long total() {
            return TOTALS.stream()
                    .mapToLong(metric -> ((Number) metric.metricValue()).longValue())
                    .sum();
        }

        @Override
        public void init(List<KafkaMetric> metrics) {
            metrics.forEach(this::metricChange);
        }

        @Override
        public void metricChange(KafkaMetric metric) {
            if (metric.metricName().name().equals("request-total")
                    && !metric.metricName().tags().containsKey("node-id")) {
                TOTALS.add(metric);
            }
        }

        @Override
        public void metricRemoval(KafkaMetric metric) {}

        @Override
        public void configure(Map<String, ?> settings) {}

        @Override
        public void close() {}
    }

    private static TestCluster start() {
        return TestCluster.builder()
                .brokers(2)
                .brokerConfig("offsets.topic.num.partitions", "4")
                .brokerConfig("offsets.topic.replication.factor", "1")
                .start();
    }

    private static TieredTopic tier(TestCluster cluster, int broker) {
        TieredTopic topic = cluster.create(TopicSpec.named("orders", broker));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(200);
        }
        topic.awaitTiered(0);
        return topic;
    }

    private static void stopSecondBroker(TestCluster cluster) {
        cluster.broker(2).stop();
        cluster.awaitDown(cluster.broker(2));
    }

    @Test
    void aBackupDuringTheOutageLeavesTheGoodOneAlone() throws IOException {
        try (TestCluster cluster = start()) {
            TopicPartition orders = tier(cluster, 2).partition(0);
            var deleted = cluster.admin().deleteRecords(Map.of(orders, RecordsToDelete.beforeOffset(150)));
            Kafka.answer(deleted.all(), "deleting records");
            for (int group = 0; group < GROUPS; group++) {
                var committed = cluster.admin()
                        .alterConsumerGroupOffsets("group" + group, Map.of(orders, new OffsetAndMetadata(160)));
                Kafka.answer(committed.all(), "committing offsets");
            }
            Path file = directory.resolve("settings.json");
            backUp(cluster, file).exits(0);
            byte[] good = Files.readAllBytes(file);

            stopSecondBroker(cluster);

            assertThat(backUp(cluster, file).exits(1).output())
                    .contains(
                            "lacks the log start offset of orders-0", "groups that are stored in __consumer_offsets-");
            assertThat(file).hasBinaryContent(good);
            Path incomplete = new BackupRuns(file).dated().get(0).path();
            assertThat(JSON.readTree(incomplete.toFile()).path("groups").size()).isBetween(1, GROUPS - 1);

            cluster.broker(2).start();
            Awaitility.await("a complete backup")
                    .atMost(Duration.ofMinutes(3))
                    .until(() -> backUp(cluster, file).exit() == 0);

            JsonNode after = JSON.readTree(file.toFile());
            assertThat(after.path("takenAtMs")).isNotEqualTo(JSON.readTree(good).path("takenAtMs"));
            assertThat(after.path("groups")).hasSize(GROUPS);
            assertThat(after.findValuesAsText("start")).containsExactly("150");
        }
    }

    private static ShelfmarkCommand.Result backUp(TestCluster cluster, Path file) {
        return ShelfmarkCommand.inProcess(
                Clock.systemUTC(),
                "backup-settings",
                "--file=" + file,
                "--bootstrap-server=" + cluster.bootstrapServers());
    }

    @Test
    void aMonitorWithoutADatabaseWaitsWithFewRequests() throws IOException {
        Path settings = Files.writeString(
                directory.resolve("client.properties"), "metric.reporters=" + RequestCounter.class.getName());
        try (TestCluster cluster = start()) {
            tier(cluster, 1);
            // The topic may have been created before the second broker was up.
            TieredTopic metadata = new TieredTopic(cluster, MetadataTopic.NAME, Uuid.ZERO_UUID);
            metadata.moveTo(0, List.of(2));
            metadata.awaitInSync(0, Set.of(2));
            String options = " --command-config " + settings + " --bootstrap-server " + cluster.bootstrapServers();
            try (RunningMonitor monitor = new RunningMonitor(Ports.free(), options)) {
                awaitLog(monitor, "a round over", 1);
                stopSecondBroker(cluster);
                // The first round that fails may have been asking the leader at the moment when it stopped.
                awaitLog(monitor, FAILED_ROUND, 1);
                long before = RequestCounter.total();

                awaitLog(monitor, FAILED_ROUND, 2);

                // This includes the monitor's other jobs. Without pauses, there are hundreds of thousands.
                assertThat(RequestCounter.total() - before).isBetween(1L, 3_000L);
                assertThat(monitor.log()).contains("because there is no leader for __remote_log_metadata-");
                cluster.broker(2).start();
                awaitLog(monitor, "a round over", 2);
            }
        }
    }

    private static void awaitLog(RunningMonitor monitor, String text, int times) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(3))
                .untilAsserted(() -> assertThat(monitor.log().lines())
                        .filteredOn(line -> line.contains(text))
                        .hasSizeGreaterThanOrEqualTo(times));
    }
}
