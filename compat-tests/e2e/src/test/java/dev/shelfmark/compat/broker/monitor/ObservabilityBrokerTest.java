package dev.shelfmark.compat.broker.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.tools.attach.VirtualMachine;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.Events;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.PatientConsumer;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.retention.StaleLeaderBrokerTest;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.servers.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the released alerts and dashboard with a real Prometheus, broker and JMX exporter. Each alert about brokers must
 * fire, and each query must return data. {@link AccidentDrillTest} fires the alerts about topics.
 */
@Tag("long-commands")
final class ObservabilityBrokerTest {

    private static final Path FOLDER = Checkout.root().resolve("distribution/observability");
    private static final Path RULES = FOLDER.resolve("prometheus-alerts.yml");
    private static final Path AGENT =
            Path.of("target/observability/jmx_prometheus_javaagent.jar").toAbsolutePath();
    private static final Pattern ALERT = Pattern.compile("- alert: (\\w+)");

    /** These appear only after a deadlock within the store, which a test cannot provoke, and after a read at a gap. */
    private static final List<String> RARE = List.of("shelfmark_store_retries_total", "shelfmark_gap_passes_total");

    @TempDir
    private Path directory;

    @Test
    void everyAlertAboutBrokersFiresAndEveryDashboardQueryReturnsData() throws Exception {
        SkippedBackEnds.abortIfNamed("postgres");
        Prometheus.abortIfMissing();
        String rules = Files.readString(RULES);
        Set<String> alerts = ALERT.matcher(rules.substring(rules.indexOf("  - name: shelfmark\n")))
                .results()
                .map((MatchResult found) -> found.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
        int exporter = Ports.free();
        int monitorPort = Ports.free();
        JdbcCatalogue catalogue = JdbcCatalogue.start();
        try (SingleBroker single = new SingleBroker(
                        () -> catalogue,
                        Map.of(
                                "rlmm.config.cache.max.segments", "1000",
                                "rlmm.config.cache.leader.max.staleness.ms", "200",
                                "rlmm.config.cache.outage.max.staleness.ms", "15000",
                                "rlmm.config.write.timeout.ms", "15000"));
                Prometheus prometheus = Prometheus.start(directory, RULES, List.of(exporter, monitorPort))) {
            eventually(
                    "a broker without the exporter, and no monitor",
                    () -> assertThat(prometheus.fired())
                            .containsExactlyInAnyOrder(
                                    "ShelfmarkBrokerMetricsAbsent",
                                    "ShelfmarkKafkaMetricsAbsent",
                                    "ShelfmarkMonitorAbsent"));
            attach(single.broker(), exporter);
            eventually(
                    "a broker that is not registered",
                    () -> assertThat(prometheus.fired()).contains("ShelfmarkNotReady"));
            catalogue.register(single.cluster().clusterId());
            single.cluster().writeCutoverMarker();
            assertAlertsOnKafkasCounters(single.cluster(), KafkaDistribution.locate(), prometheus);
            damageAPartition(single, catalogue);
            eventually(
                    "the quarantine", () -> assertThat(prometheus.fired()).contains("ShelfmarkPartitionsQuarantined"));
            watchWithMonitor(single, prometheus, monitorPort);
            overfillTheCache(single, prometheus);
            breakJournal(single.broker());
            provoke(single, prometheus);
            eventually("every alert", () -> assertThat(prometheus.fired()).containsAll(alerts));
            prometheus.assertConventionalNames(exporter, directory);
            for (String query : queries(true)) {
                assertThat(prometheus.query(query.replace("$__rate_interval", "1m")))
                        .as(query)
                        .hasSizeGreaterThanOrEqualTo(RARE.stream().anyMatch(query::contains) ? 0 : 1);
            }
        }
    }

    @Test
    void theCountersOfKafka39FireAlertsWithoutThePluginOrTheMonitor() throws Exception {
        Prometheus.abortIfMissing();
        KafkaDistribution kafka = KafkaDistribution.release("3.9.2");
        int exporter = Ports.free();
        try (TestCluster cluster = TestCluster.builder().kafka(kafka).start();
                Prometheus prometheus = Prometheus.start(directory, RULES, List.of(exporter))) {
            attach(cluster.broker(1), exporter);
            assertAlertsOnKafkasCounters(cluster, kafka, prometheus);
        }
    }

    /** Without idle records, a broker waits for half a minute after its start, which is long for the shortened rules. */
    @Test
    void aWaitForTheControllerFiresAWarningThatEndsByItself() throws Exception {
        SkippedBackEnds.abortIfNamed("postgres");
        Prometheus.abortIfMissing();
        Prometheus.Signal warning = new Prometheus.Signal("ShelfmarkCallsFail", "", "");
        int exporter = Ports.free();
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .catalogue(catalogue.brokerProperties())
                        .brokerConfig("metadata.max.idle.interval.ms", "0")
                        .startAfter(catalogue::register);
                Prometheus prometheus = Prometheus.start(directory, RULES, List.of(exporter))) {
            attach(cluster.broker(1), exporter);

            cluster.create(TopicSpec.named("quiet", 1));

            eventually("the warning", () -> assertThat(prometheus.firing()).contains(warning));
            StaleLeaderBrokerTest.awaitReport(cluster.broker(1), "cannot tell whether it is cut off");
            eventually("its end", () -> assertThat(prometheus.firing()).doesNotContain(warning));
        }
    }

    private static void assertAlertsOnKafkasCounters(
            TestCluster cluster, KafkaDistribution kafka, Prometheus prometheus) {
        List<TieredTopic> topics = Stream.of("denied", "slow", "kept")
                .map(name -> cluster.create(kafka.suiting(TopicSpec.named(name, 1))))
                .toList();
        topics.forEach(Accidents::write);
        topics.forEach(topic -> topic.awaitTiered(0));
        StorageControl storage = cluster.broker(1).storage();
        storage.of("denied").failAt(StoragePoint.BEFORE_READ);
        storage.of("denied").failAt(StoragePoint.BEFORE_COPY);
        storage.of("slow").slowAt(StoragePoint.BEFORE_READ, Duration.ofMillis(700));
        storage.of("kept").failAt(StoragePoint.BEFORE_DELETE);
        Accidents.write(topics.get(0));
        Accidents.deleteRecordsBefore(topics.get(2), 200);
        List<PatientConsumer> consumers =
                topics.stream().limit(2).map(PatientConsumer::new).toList();
        try {
            eventually("the alerts on Kafka's counters", () -> {
                assertThat(prometheus.query("shelfmark:keeps_failing").findValuesAsText("operation"))
                        .containsExactlyInAnyOrder("fetch", "copy", "delete");
                assertThat(prometheus.firing())
                        .contains(
                                new Prometheus.Signal("ShelfmarkTopicUnreadable", "", "denied"),
                                new Prometheus.Signal("ShelfmarkTopicNotUploaded", "", "denied"),
                                new Prometheus.Signal("ShelfmarkTopicDeletionsFail", "", "kept"),
                                new Prometheus.Signal("ShelfmarkRemoteFetchesExpire", "", ""));
            });
            assertThat(prometheus.query("last_over_time(process_start_time_seconds[1m])"))
                    .hasSize(1);
        } finally {
            consumers.forEach(PatientConsumer::close);
        }
        storage.of("kept").release(StoragePoint.BEFORE_DELETE);
    }

    /** Returns the dashboard's queries in the plugin's collapsed row, or else the others. */
    private static List<String> queries(boolean ofPlugin) throws IOException {
        List<String> queries = new ArrayList<>();
        for (JsonNode panel : new ObjectMapper()
                .readTree(FOLDER.resolve("grafana-dashboard.json").toFile())
                .path("panels")) {
            if (panel.path("collapsed").asBoolean() == ofPlugin) {
                panel.findValuesAsText("expr").forEach(query -> queries.add(query.replace("$cluster", ".+")));
            }
        }
        assertThat(queries).isNotEmpty();
        return queries;
    }

    /** Runs the monitor until its panels have data. The cluster has a damaged topic by now, and gets a healthy one. */
    private void watchWithMonitor(SingleBroker single, Prometheus prometheus, int port) throws IOException {
        TieredTopic healthy = single.cluster().create(TopicSpec.named("healthy", 1));
        Accidents.write(healthy);
        healthy.awaitTiered(0);
        Path config = directory.resolve("auditor.properties");
        FileTrees.writeProperties(config, single.catalogue().auditorSettings());
        try (RunningMonitor monitor = new RunningMonitor(
                port,
                " --config " + config + " --bootstrap-server "
                        + single.cluster().bootstrapServers())) {
            for (String query : queries(false)) {
                eventually(
                        query,
                        () -> assertThat(prometheus.query(query))
                                .as(monitor.log())
                                .isNotEmpty());
            }
        }
    }

    private static void overfillTheCache(SingleBroker single, Prometheus prometheus) {
        TieredTopic topic = single.cluster().create(TopicSpec.named("large", 1));
        List<MetadataEvent> uploads = LongStream.range(0, 1_100)
                .<MetadataEvent>mapToObj(offset -> Events.added(UUID.randomUUID(), offset, offset))
                .toList();
        single.catalogue()
                .write(single.cluster().clusterId(), new TopicIdPartition(topic.id(), topic.partition(0)), uploads);
        eventually("the full cache", () -> assertThat(prometheus.fired()).contains("ShelfmarkCacheTooSmall"));
        topic.delete();
    }

    /** Writes without the leader's knowledge until an alert fires, then causes an outage. */
    private static void provoke(SingleBroker single, Prometheus prometheus) {
        TieredTopic topic = single.cluster().create(TopicSpec.named("watched", 1));
        TopicIdPartition partition = new TopicIdPartition(topic.id(), topic.partition(0));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(300);
            topic.awaitTiered(0);
            assertThat(ledger.verify().records()).isEqualTo(300);
            UUID segment = UUID.randomUUID();
            eventually("conflicts", () -> {
                single.catalogue()
                        .write(
                                single.cluster().clusterId(),
                                partition,
                                List.of(Events.added(segment, 1_000_000, 1_000_009)));
                ledger.write(50);
                assertThat(prometheus.fired()).contains("ShelfmarkCommitConflicts");
            });
            // The other writer's last change made the leader's cache stale. A read reloads it.
            ledger.verify();
            single.catalogue().stop();
            // The cache is now older than 200 ms, so a lookup tries the store and then answers from memory.
            assertThat(ledger.attempt(0, Duration.ofSeconds(10)))
                    .as("records read without the database")
                    .isPositive();
            ledger.write(300);
        }
    }

    private static void eventually(String what, ThrowingRunnable assertion) {
        Awaitility.await(what)
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(200))
                .untilAsserted(assertion);
    }

    /** Attaches the JMX exporter to a running broker. */
    private static void attach(Broker broker, int port) throws Exception {
        VirtualMachine machine = VirtualMachine.attach(Long.toString(broker.pid()));
        try {
            machine.loadAgent(AGENT.toString(), "127.0.0.1:" + port + ":" + FOLDER.resolve("jmx-exporter.yml"));
        } finally {
            machine.detach();
        }
    }

    /** Nothing can be appended to a directory, and no file replaces it. */
    private static void breakJournal(Broker broker) throws IOException {
        Files.delete(broker.journal());
        Files.createDirectory(broker.journal());
    }

    /** Makes a summary count a segment that has no row. No journal replays that. */
    private static void damageAPartition(SingleBroker single, JdbcCatalogue catalogue) {
        TieredTopic topic = single.cluster().create(TopicSpec.named("damaged", 1));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(300);
            topic.awaitTiered(0);
            catalogue.server().execute(JdbcCatalogue.DATABASE, """
                    update shelfmark.topic_partition set live_segments = live_segments + 1, version = version + 1
                    where topic_name = 'damaged'
                    """);
            ledger.write(100);
        }
    }
}
