package dev.shelfmark.compat.broker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import com.sun.tools.attach.VirtualMachine;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.Ports;
import dev.shelfmark.store.SegmentState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the released alerts and dashboard with a real Prometheus, broker and JMX exporter. Each alert must fire, and
 * each query must return data.
 */
@Tag("long")
final class ObservabilityBrokerTest {

    private static final Path FOLDER = Checkout.root().resolve("observability");
    private static final Path RULES = FOLDER.resolve("prometheus-alerts.yml");
    private static final Path AGENT =
            Path.of("target/observability/jmx_prometheus_javaagent.jar").toAbsolutePath();
    private static final Pattern ALERT = Pattern.compile("- alert: (\\w+)");
    /** Counted only after a deadlock within the store, which a test cannot provoke. */
    private static final String AFTER_A_DEADLOCK = "shelfmark_store_retries_total";

    /** The tests of the rules in {@code observability/tests} fire these, which do not depend on a broker's metrics. */
    private static final Set<String> FIRED_ELSEWHERE = Set.of("ShelfmarkFullCheckAbsent", "ShelfmarkCheckFoundRisk");

    private static final long LONG_AGO =
            System.currentTimeMillis() - Duration.ofDays(30).toMillis();

    @TempDir
    private Path directory;

    @Test
    void everyAlertFiresAndEveryDashboardQueryReturnsData() throws Exception {
        SkippedBackEnds.abortIfNamed("postgres");
        Prometheus.abortIfMissing();
        Set<String> alerts = ALERT.matcher(Files.readString(RULES))
                .results()
                .map((MatchResult found) -> found.group(1))
                .filter(Predicate.not(FIRED_ELSEWHERE::contains))
                .collect(Collectors.toCollection(TreeSet::new));
        int exporter = Ports.free();
        HttpServer checked = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        JdbcCatalogue catalogue = JdbcCatalogue.start();
        try (SingleBroker single = new SingleBroker(
                        () -> catalogue,
                        Map.of(
                                "rlmm.config.cache.leader.max.staleness.ms", "200",
                                "rlmm.config.cache.outage.max.staleness.ms", "15000",
                                "rlmm.config.write.timeout.ms", "15000"));
                Prometheus prometheus = Prometheus.start(
                        directory, RULES, List.of(exporter, checked.getAddress().getPort()))) {
            eventually(
                    "a broker without the exporter, and no check",
                    () -> assertThat(prometheus.fired())
                            .containsExactlyInAnyOrder("ShelfmarkBrokerMetricsAbsent", "ShelfmarkCheckMetricsAbsent"));
            attach(single.broker(), exporter);
            eventually(
                    "a broker that is not registered",
                    () -> assertThat(prometheus.fired()).contains("ShelfmarkNotReady"));
            catalogue.register(single.cluster().clusterId());
            damageAPartition(single, catalogue);
            eventually(
                    "the quarantine", () -> assertThat(prometheus.fired()).contains("ShelfmarkPartitionsQuarantined"));
            serve(checked, check(single));
            breakJournal(single.broker());
            provoke(single, prometheus);
            eventually("every alert", () -> assertThat(prometheus.fired()).containsAll(alerts));
            for (String query : new ObjectMapper()
                    .readTree(FOLDER.resolve("grafana-dashboard.json").toFile())
                    .findValuesAsText("expr")) {
                assertThat(prometheus.query(query.replace("$__rate_interval", "1m")))
                        .as(query)
                        .hasSizeGreaterThanOrEqualTo(query.contains(AFTER_A_DEADLOCK) ? 0 : 1);
            }
        } finally {
            checked.stop(0);
        }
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

    /** Serves the check's metrics as node exporter would, hours after the check ended. */
    private static void serve(HttpServer server, String written) {
        byte[] late = written.replaceFirst(
                        "(?m)^(shelfmark_check_completed_timestamp_seconds\\S*) .*", "$1 " + LONG_AGO / 1000)
                .getBytes(StandardCharsets.UTF_8);
        server.createContext("/metrics", exchange -> {
            try (exchange) {
                exchange.getResponseHeaders().add("Content-Type", "text/plain; version=0.0.4");
                exchange.sendResponseHeaders(200, late.length);
                exchange.getResponseBody().write(late);
            }
        });
        server.start();
    }

    private static void writeGap(SingleBroker single) {
        TopicIdPartition gapped = new TopicIdPartition(Uuid.randomUuid(), new TopicPartition("gapped", 0));
        for (long start : List.of(0L, 20L)) {
            UUID id = UUID.randomUUID();
            single.catalogue()
                    .write(
                            single.cluster().clusterId(),
                            gapped,
                            List.of(
                                    Events.added(id, start, start + 9, LONG_AGO),
                                    Events.updated(id, SegmentState.COPY_SEGMENT_FINISHED, LONG_AGO)));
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

    /** The check's metrics for a catalogue with an unfinished upload, an overdue purge, a gap and a quarantine. */
    private String check(SingleBroker single) throws IOException {
        String cluster = single.cluster().clusterId();
        TopicIdPartition elsewhere = new TopicIdPartition(Uuid.randomUuid(), new TopicPartition("elsewhere", 0));
        UUID deleted = UUID.randomUUID();
        single.catalogue()
                .write(
                        cluster,
                        elsewhere,
                        List.of(
                                Events.added(deleted, 10, 19, LONG_AGO),
                                Events.updated(deleted, SegmentState.DELETE_SEGMENT_STARTED, LONG_AGO),
                                Events.updated(deleted, SegmentState.DELETE_SEGMENT_FINISHED, LONG_AGO),
                                Events.added(UUID.randomUUID(), 0, 9, LONG_AGO)));
        writeGap(single);
        Path file = directory.resolve("shelfmark.prom");
        ShelfmarkCommand command = ShelfmarkCommand.in(
                directory,
                single.catalogue().auditorSettings(),
                single.cluster().bootstrapServers());
        command.ask("check", "--metrics", file.toString()).exits(1);
        String written = Files.readString(file);
        assertThat(written)
                .contains("shelfmark_findings{cluster=\"" + cluster
                        + "\",kind=\"STALLED_UPLOAD\",severity=\"error\",scope=\"full\"} 1\n")
                .contains("shelfmark_oldest_finding_timestamp_seconds{cluster=\"" + cluster
                        + "\",kind=\"STALLED_UPLOAD\",severity=\"error\",scope=\"full\"} " + LONG_AGO / 1000 + "\n");
        return withLeftovers(written, command);
    }

    /** Adds the finding that only a check with brokers has: they know neither of the made-up topics, whose segments have leaked. */
    private String withLeftovers(String metrics, ShelfmarkCommand command) throws IOException {
        Path file = directory.resolve("with-brokers.prom");
        command.run("check", "--metrics", file.toString()).exits(1);
        Predicate<String> isLeftover = line -> line.contains("kind=\"LEFTOVER_SEGMENT\"");
        return Stream.concat(
                        metrics.lines().filter(isLeftover.negate()),
                        Files.readAllLines(file).stream().filter(isLeftover))
                .collect(Collectors.joining("\n", "", "\n"));
    }
}
