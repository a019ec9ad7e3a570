package dev.shelfmark.compat.broker.monitor;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.GuideShell;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.KafkaVersionsBrokerTest;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.servers.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The brokers return with empty disks, twice. The bucket keeps every segment, the alert fires, and the steps of the guide
 * and of {@code check} save the logs that have a surviving replica, bring the other records back and end the alert.
 */
@Tag("long-commands")
final class LostDisksBrokerTest {

    private static final Pattern RESTORE = Pattern.compile("shelfmark (restore topic --.*)");
    private static final Pattern RETIRE = Pattern.compile("'shelfmark (repair --retire (?!TOPIC)[^']*)'");
    private static final String GROUP = "billing";
    private static final long COMMITTED = 50;

    private final Path directory;

    LostDisksBrokerTest(@TempDir Path directory) {
        this.directory = directory;
    }

    static Stream<KafkaDistribution> kafkas() {
        return KafkaVersionsBrokerTest.namedOr("3.9.2,4.4.0");
    }

    @ParameterizedTest
    @MethodSource("kafkas")
    void onPostgres(KafkaDistribution kafka) throws IOException {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start()) {
            run(kafka, catalogue);
        }
    }

    @Test
    void onDynamoDb() throws IOException {
        try (DynamoDbCatalogue catalogue = DynamoDbCatalogue.start()) {
            run(KafkaDistribution.locate(), catalogue);
        }
    }

    private void run(KafkaDistribution kafka, CatalogueServer catalogue) throws IOException {
        Prometheus.abortIfMissing();
        try (TestCluster cluster = TestCluster.builder()
                .kafka(kafka)
                .brokers(2)
                .catalogue(catalogue.brokerProperties())
                .startAsNew(catalogue)) {
            FileTrees.writeProperties(directory.resolve("owner.properties"), catalogue.ownerSettings());
            new Incident(kafka, cluster).run();
        }
    }

    private final class Incident {
        private final KafkaDistribution kafka;
        private final TestCluster cluster;
        private final String access;

        /** The values and times of the tiered records of each lost log, the oldest log first. */
        private final Map<TieredTopic, List<List<String>>> lostLogs = new HashMap<>();

        private final Map<TieredTopic, Set<String>> lostSegments = new HashMap<>();
        private int copies;

        Incident(KafkaDistribution kafka, TestCluster cluster) {
            this.kafka = kafka;
            this.cluster = cluster;
            this.access = " --config " + directory.resolve("owner.properties") + " --bootstrap-server "
                    + cluster.bootstrapServers();
        }

        void run() throws IOException {
            TieredTopic idle = tiered("idle");
            TieredTopic busy = tiered("busy");
            TieredTopic trimmed = tiered("trimmed");
            trim(trimmed);
            List<TieredTopic> topics = List.of(idle, busy, trimmed);
            topics.forEach(this::remember);

            cluster.brokers().forEach(Broker::stop);
            cluster.brokers().forEach(this::empty);
            start(cluster.brokers(), topics);
            tierMore(busy, 150);
            remember(busy);

            TieredTopic rescued = tiered("rescued");
            List<String> records = values(rescued, rescued.offsets(0).end());
            var position = Map.of(busy.partition(0), new OffsetAndMetadata(COMMITTED));
            Kafka.answer(
                    cluster.admin().alterConsumerGroupOffsets(GROUP, position).all(), "committing");

            // This time the follower keeps its disk, but it has left the in-sync replicas. The empty broker therefore
            // leads, except where the follower is elected first.
            cluster.broker(2).stop();
            topics.forEach(topic -> topic.awaitInSync(0, Set.of(1)));
            rescued.awaitInSync(0, Set.of(1));
            cluster.broker(1).stop();
            empty(cluster.broker(1));
            cluster.broker(2).start();
            cluster.awaitUp(cluster.broker(2));
            followGuide("kafka-leader-election.sh", rescued.name());
            followGuide("kafka-leader-election.sh", "__consumer_offsets");
            start(List.of(cluster.broker(1)), topics);
            followGuide("kafka-configs.sh", busy.name());
            // As the guide says, because Kafka never lowers the offset up to which a running broker takes its log for
            // tiered.
            cluster.broker(2).stop();
            start(List.of(cluster.broker(2)), topics);
            busy.lead(0, 2, List.of(2, 1));
            tierMore(busy, 100);
            tierMore(trimmed, 100);

            rescued.awaitInSync(0, Set.of(1, 2));
            assertThat(values(rescued, records.size())).isEqualTo(records);
            assertThat(committed(busy))
                    .as("an offset of the lost log, within the new one")
                    .isEqualTo(COMMITTED);
            followGuide("kafka-consumer-groups.sh", busy.name());
            assertThat(committed(busy)).isZero();

            watchAndMend(topics);
        }

        /** Uses the newest Kafka's tools with any brokers, because Kafka 3 has some of them in other packages. */
        private void followGuide(String tool, String topic) throws IOException {
            new GuideShell(cluster, KafkaDistribution.locate(), directory.resolve("guide"))
                    .run(GuideShell.block("lost-disks.md", tool).replace("orders", topic));
        }

        private long committed(TieredTopic topic) {
            var offsets = cluster.admin().listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata();
            return Objects.requireNonNull(
                            Kafka.answer(offsets, "reading the offsets").get(topic.partition(0)))
                    .offset();
        }

        private void watchAndMend(List<TieredTopic> topics) throws IOException {
            int port = Ports.free();
            Path rules = Checkout.root().resolve("distribution/observability/prometheus-alerts.yml");
            Path files = Files.createDirectory(directory.resolve("prometheus"));
            try (RunningMonitor monitor = new RunningMonitor(port, access + " --bucket none");
                    Prometheus prometheus = Prometheus.start(files, rules, List.of(port))) {
                Awaitility.await("the alert")
                        .atMost(Duration.ofMinutes(3))
                        .untilAsserted(() -> assertThat(alertsOfLoss(prometheus))
                                .as(monitor.log())
                                .containsExactlyInAnyOrder(
                                        "EARLIER_LOG idle", "EARLIER_LOG busy", "EARLIER_LOG trimmed"));
                lostSegments.forEach(
                        (topic, ids) -> assertThat(topic.remoteSegments(0)).containsAll(ids));
                assertThat(shelfmark("rollback --dry-run").exits(1).output()).contains("lost-disks.md");

                topics.forEach(this::bringBack);
                giveUp();

                eventually(
                        "the end of the alert",
                        () -> assertThat(alertsOfLoss(prometheus)).isEmpty());
            }
        }

        private static List<String> alertsOfLoss(Prometheus prometheus) {
            return prometheus.firing().stream()
                    .filter(alert -> alert.name().equals("ShelfmarkCheckFoundLoss"))
                    .map(alert -> alert.kind() + " " + alert.topic())
                    .toList();
        }

        private TieredTopic tiered(String name) {
            TieredTopic topic = cluster.create(kafka.suiting(TopicSpec.named(name, 1, 2)));
            tierMore(topic, 400);
            return topic;
        }

        private static void tierMore(TieredTopic topic, int records) {
            // A leader that refuses a producer's first batch and takes the second would refuse the first for good.
            topic.await(0, "served", any -> true);
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(records);
            }
            topic.awaitTiered(0);
        }

        /** Deletes whole segments, because the restore would also bring back the deleted records of a partial one. */
        private void trim(TieredTopic topic) {
            long start = topic.offsets(0).localStart();
            Set<String> deleted = topic.remoteSegments(0);
            tierMore(topic, 200);
            var before = Map.of(topic.partition(0), RecordsToDelete.beforeOffset(start));
            Kafka.answer(cluster.admin().deleteRecords(before).all(), "deleting records");
            eventually(
                    "the oldest segments to go",
                    () -> assertThat(topic.remoteSegments(0)).doesNotContainAnyElementsOf(deleted));
        }

        private void remember(TieredTopic topic) {
            lostLogs.computeIfAbsent(topic, unused -> new ArrayList<>())
                    .add(values(topic, topic.offsets(0).latestTiered() + 1));
            lostSegments.computeIfAbsent(topic, unused -> new HashSet<>()).addAll(topic.remoteSegments(0));
        }

        private void empty(Broker broker) {
            FileTrees.delete(broker.data());
            broker.format(cluster.clusterId(), List.of());
        }

        private void start(List<Broker> brokers, List<TieredTopic> topics) {
            brokers.forEach(Broker::start);
            brokers.forEach(cluster::awaitUp);
            for (TieredTopic topic : topics) {
                // An unclean election could choose the follower that has kept its disk.
                topic.electIfLeaderless(0, ElectionType.PREFERRED);
                topic.awaitInSync(0, Set.of(1, 2));
                topic.await(0, "empty", now -> now.end() == 0);
            }
        }

        /** Runs the last command that {@code check} prints, or those that this command prints if there are several logs. */
        private void bringBack(TieredTopic topic) {
            List<List<String>> logs = lostLogs.getOrDefault(topic, List.of());
            String report =
                    shelfmark("check --quick --topic " + topic.name()).exits(1).output();
            int offsets = logs.stream().mapToInt(List::size).sum();
            assertThat(report.replaceAll("\\s+", " ")).contains("its earlier log has " + offsets + " offsets");

            String settings = cluster.broker(1).propertiesFile().toString();
            List<String> commands = List.of(restoreCommands(report).get(0).replace("FILE", settings) + access);
            if (logs.size() > 1) {
                commands = restoreCommands(exactly(commands.get(0)).exits(1).output());
            }
            assertThat(commands).hasSameSizeAs(logs);
            for (int i = 0; i < logs.size(); i++) {
                TieredTopic copy = cluster.create(
                        new TopicSpec("copy-" + copies++, List.of(List.of(1)), Map.of("retention.ms", "-1")));
                exactly(commands.get(i).replaceFirst("--to \\S+", "--to " + copy.name()) + " --yes")
                        .exits(0);
                assertThat(values(copy, copy.offsets(0).end())).isEqualTo(logs.get(i));
            }
        }

        private static List<String> restoreCommands(String output) {
            return RESTORE.matcher(output)
                    .results()
                    .map(match -> match.group(1))
                    .toList();
        }

        /** The objects are only minutes old, so the commands need a shorter {@code --age}. */
        private void giveUp() {
            String bucket = " --bucket " + cluster.remoteTier().toAbsolutePath()
                    + " --aiven-custom-metadata REMOTE_SIZE,OBJECT_KEY";
            Map<TieredTopic, Set<String>> newSegments = new HashMap<>();
            lostSegments.forEach((topic, lost) -> {
                Set<String> rest = new HashSet<>(topic.remoteSegments(0));
                rest.removeAll(lost);
                newSegments.put(topic, rest);
            });
            String kept = shelfmark("repair --retire idle,busy,trimmed --yes" + bucket)
                    .exits(1)
                    .output();
            List<String> advised =
                    RETIRE.matcher(kept).results().map(match -> match.group(1)).toList();
            assertThat(advised).hasSameSizeAs(lostSegments.keySet());
            for (String command : advised) {
                assertThat(shelfmark(command + " --yes" + bucket).output()).contains("gave up the earlier log of");
            }
            assertThat(shelfmark("check --age 0s" + bucket).exits(1).output())
                    .contains("command: shelfmark clean --include OUTSIDE_LOG");
            String clean = "clean --include OUTSIDE_LOG --age 0s --plan " + directory.resolve("plan.jsonl") + bucket;
            shelfmark(clean).exits(0);
            shelfmark(clean + " --yes").exits(0);

            newSegments.forEach(
                    (topic, ids) -> assertThat(topic.remoteSegments(0)).isEqualTo(ids));
            shelfmark("check --compare" + bucket).exits(0);
        }

        private ShelfmarkCommand.Result shelfmark(String arguments) {
            return exactly(arguments + access);
        }

        private static ShelfmarkCommand.Result exactly(String arguments) {
            ShelfmarkCommand.Result result = ShelfmarkCommand.inProcess(Clock.systemUTC(), arguments.split(" +", -1));
            System.out.println("$ shelfmark " + arguments + "\n" + result.output());
            return result;
        }

        /** Reads a partition from its start up to an offset, which is excluded. */
        private List<String> values(TieredTopic topic, long end) {
            TopicPartition partition = topic.partition(0);
            List<String> values = new ArrayList<>();
            Map<String, Object> settings = Map.copyOf(cluster.clientSettings());
            try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
                consumer.assign(List.of(partition));
                consumer.seekToBeginning(List.of(partition));
                Awaitility.await("the records of " + topic)
                        .atMost(Duration.ofMinutes(2))
                        .pollInSameThread()
                        .until(() -> {
                            consumer.poll(Duration.ofMillis(200)).forEach(record -> {
                                if (record.offset() < end) {
                                    values.add(record.value() + " at " + record.timestamp());
                                }
                            });
                            return consumer.position(partition) >= end;
                        });
            }
            return values;
        }
    }
}
