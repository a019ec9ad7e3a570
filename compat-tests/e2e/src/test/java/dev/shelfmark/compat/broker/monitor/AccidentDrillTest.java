package dev.shelfmark.compat.broker.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.monitor.Accident.Reach;
import dev.shelfmark.compat.broker.monitor.WatchedCluster.Checks;
import dev.shelfmark.compat.broker.monitor.WatchedCluster.Manager;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.releases.PreviousRelease;
import dev.shelfmark.servers.PgBouncer;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Follows each of the {@link Accidents} all the way to the person on call, and back: {@code shelfmark monitor} makes
 * an alert fire in a real Prometheus, the commands agree on the topic and the cause, and the advised cure ends the alert. Meanwhile a busy, healthy cluster must
 * fire nothing.
 */
@Tag("long-commands")
@Order(1) // It takes longest, and would otherwise run on its own at the end.
@Timeout(1800)
final class AccidentDrillTest {

    private static final Duration LIMIT = Duration.ofMinutes(3);

    /** A run takes minutes, so it goes on after a mistake and reports them all. */
    private final SoftAssertions softly = new SoftAssertions();

    AccidentDrillTest() {
        SkippedBackEnds.abortIfNamed("postgres");
        Prometheus.abortIfMissing();
    }

    @ParameterizedTest
    @EnumSource(Manager.class)
    void accidentsOfTopicsFireAlertsAndAHealthyClusterFiresNone(Manager manager, @TempDir Path directory)
            throws Exception {
        try (WatchedCluster healthy = new WatchedCluster(manager, directory.resolve("healthy"));
                WatchedCluster watched = new WatchedCluster(manager, directory.resolve("accidents"));
                HealthyLoad load = new HealthyLoad(healthy)) {
            Accident bySize = manager == Manager.KAFKA ? Accidents.LOSS_BY_SIZE : Accidents.REFUSED_DELETIONS_BY_SIZE;
            drill(
                    watched,
                    Stream.concat(Accidents.OF_TOPICS.stream(), Stream.of(bySize))
                            .toList());
            drill(watched, List.of(Accidents.COPY_QUOTA));
            if (manager == Manager.KAFKA) {
                outliveALoginAndTheStartOfTheMetadata(watched);
            }
            load.assertQuiet(softly);
        }
        softly.assertAll();
    }

    /** A monitor that follows the metadata topic must see what a new process would see. Nothing cures the loss. */
    private void outliveALoginAndTheStartOfTheMetadata(WatchedCluster watched) {
        watched.renewLogin();
        String newRound = "shelfmark_monitor_last_success_timestamp_seconds{scope='round'} > "
                + Instant.now().getEpochSecond();
        eventually(
                watched, () -> assertThat(watched.prometheus().query(newRound)).hasSize(1));

        Map<TopicPartition, RecordsToDelete> all = IntStream.range(0, 3)
                .mapToObj(number -> new TopicPartition(MetadataTopic.NAME, number))
                .collect(Collectors.toMap(partition -> partition, unused -> RecordsToDelete.beforeOffset(-1)));
        Kafka.answer(watched.cluster().admin().deleteRecords(all).all(), "deleting the metadata");
        eventually(
                watched,
                () -> assertThat(watched.prometheus().firing())
                        .contains(new Prometheus.Signal("ShelfmarkCheckFoundLoss", "GAP", "untouched")));
    }

    @Test
    void aBrokerThatUploadsElsewhereHidesNoOtherAccident(@TempDir Path directory) throws Exception {
        try (WatchedCluster watched = new WatchedCluster(Manager.SHELFMARK, 2, directory)) {
            drill(watched, Accidents.OF_TWO_BROKERS);
        }
        softly.assertAll();
    }

    @Test
    void safeguardsThatAreOffFireAlerts(@TempDir Path directory) throws Exception {
        PgBouncer.abortIfMissing();
        try (WatchedCluster watched = new WatchedCluster(Manager.SHELFMARK, directory)) {
            drill(watched, Accidents.OF_THE_PLUGIN);
            drill(watched, Accidents.WITH_A_RESTART);
        }
        softly.assertAll();
    }

    @Test
    void outagesFireAlertsAndTheMonitorOutlivesThem(@TempDir Path directory) throws Exception {
        try (WatchedCluster watched = new WatchedCluster(Manager.SHELFMARK, directory)) {
            for (Accident accident : Accidents.ONE_AT_A_TIME) {
                drill(watched, List.of(accident));
            }
        }
        softly.assertAll();
    }

    /** The broker runs the previous release, which knows nothing about the record of a gap, and purges as it always has. */
    @Test
    void givingUpASegmentEndsItsAlertButNoLaterOne(@TempDir Path directory) throws Exception {
        String previousPlugin = PreviousRelease.pluginDirectory("jdbc") + "/*";
        try (WatchedCluster watched = new WatchedCluster(Manager.SHELFMARK, directory)) {
            watched.broker().configure("rlmm.config.deleted.segments.retention.ms", "60000");
            watched.broker().configure("rlmm.config.purge.interval.ms", "1000");
            watched.restartWith("remote.log.metadata.manager.class.path", previousPlugin);
            TieredTopic orders = watched.cluster().create(TopicSpec.named("orders", 1));
            Accidents.write(orders);
            orders.awaitTiered(0);
            Path bucket = Accidents.objectsOf(orders);
            Path attic = Files.createDirectory(directory.resolve("attic"));
            String lost = Accidents.segment(orders, 4);
            Supplier<List<SegmentRecord>> deletedRows =
                    () -> watched.catalogue().records(watched.cluster().clusterId(), orders.id(), 0).stream()
                            .filter(row -> !row.state().live())
                            .toList();

            moveObjects(lost, bucket, attic);
            awaitLoss(watched, "MISSING_OBJECT");
            watched.mend("repair --retire orders");
            eventually(watched, () -> assertAllIsWell(watched));

            eventually(
                    watched, () -> assertThat(deletedRows.get()).singleElement().matches(SegmentRecord::isGivenUpGap));
            String newCheck = "shelfmark_monitor_last_success_timestamp_seconds > "
                    + Instant.now().getEpochSecond();
            eventually(
                    watched,
                    () -> assertThat(watched.prometheus().query(newCheck)).hasSize(2));
            softly.check(() -> assertAllIsWell(watched));

            Accidents.deleteBehindTheLeader(watched.catalogue(), orders, 6);
            awaitLoss(watched, "GAP");
            watched.mend("repair --retire orders");
            eventually(watched, () -> assertAllIsWell(watched));

            moveObjects(lost, attic, bucket);
            watched.mend("repair");
            softly.assertThat(deletedRows.get())
                    .filteredOn(SegmentRecord::isGivenUpGap)
                    .hasSize(1);
            eventually(watched, () -> assertAllIsWell(watched));
            Accidents.deleteBehindTheLeader(watched.catalogue(), orders, 4);
            awaitLoss(watched, "GAP");
        }
        softly.assertAll();
    }

    private static void moveObjects(String segment, Path from, Path to) throws IOException {
        for (String suffix : List.of(".log", ".indexes", ".rsm-manifest")) {
            Files.move(from.resolve(segment + suffix), to.resolve(segment + suffix));
        }
    }

    private void awaitLoss(WatchedCluster watched, String kind) {
        Prometheus.Signal alert = new Prometheus.Signal("ShelfmarkCheckFoundLoss", kind, "orders");
        eventually(watched, () -> assertThat(watched.prometheus().firing()).contains(alert));
    }

    private void drill(WatchedCluster watched, List<Accident> accidents) throws Exception {
        Map<Accident, TieredTopic> topics = new LinkedHashMap<>();
        accidents.forEach(accident ->
                topics.put(accident, watched.cluster().create(TopicSpec.named(accident.name(), 1))));
        topics.values().forEach(Accidents::write);
        topics.values().forEach(topic -> topic.awaitTiered(0));
        for (Map.Entry<Accident, TieredTopic> each : topics.entrySet()) {
            each.getKey().cause().on(watched, each.getValue());
        }

        eventually(watched, () -> assertAlerts(accidents, watched));
        eventually(watched, () -> assertFoundByHand(accidents, watched.checkAll()));
        List<JsonNode> assessed = watched.hasCatalogue() ? List.of() : watched.assess();
        for (Accident accident : accidents) {
            assertDocumented(accident);
            softly.check(() -> assertAgreement(accident, watched, assessed));
        }

        for (Map.Entry<Accident, TieredTopic> each : topics.entrySet()) {
            each.getKey().cure().on(watched, each.getValue());
            if (each.getKey().equals(accidents.get(0)) && !each.getKey().befallsCluster()) {
                eventually(watched, () -> assertOnlyTheFirstHasEnded(accidents, watched.prometheus()));
            }
        }
        eventually(watched, () -> assertAllIsWell(watched));
    }

    /** Waits until an assertion holds, and notes a failure if it never does. */
    private void eventually(WatchedCluster watched, ThrowingRunnable assertion) {
        try {
            Awaitility.await()
                    .atMost(LIMIT)
                    .pollInterval(Duration.ofSeconds(2))
                    .pollInSameThread()
                    .untilAsserted(assertion);
        } catch (ConditionTimeoutException e) {
            softly.fail(e.getMessage());
            System.out.println("failed: " + e.getMessage());
        }
        System.out.println(Instant.now() + " firing: " + watched.prometheus().firing());
    }

    private static void assertAlerts(List<Accident> accidents, WatchedCluster watched) {
        Prometheus prometheus = watched.prometheus();
        assertThat(prometheus.firing())
                .containsAll(accidents.stream().map(Accident::signal).toList());
        for (Accident accident : accidents) {
            if (accident.reach() == Reach.CONSUMER) {
                continue;
            }
            if (!accident.befallsCluster() && accident.consequences().isEmpty()) {
                assertThat(prometheus.firing())
                        .filteredOn(alert -> alert.topic().equals(accident.name()))
                        .containsExactly(accident.signal());
            }
            String event = accident.reach() == Reach.NONE
                    ? "failed: "
                    : "found " + accident.kind() + " in " + accident.signal().topic();
            // The log has only the first example of each kind, so we look for the cause there only if no check can show
            // it.
            String words = accident.reach() == Reach.MONITOR || accident.reach() == Reach.NONE ? accident.words() : "";
            assertThat(watched.monitor().log().lines())
                    .as("%s in the monitor's log", accident.name())
                    .anyMatch(line -> line.contains(event) && line.contains(words));
        }
        assertThat(prometheus.findings())
                .as("the monitor's findings that no accident explains")
                .allMatch(finding ->
                        accidents.stream().anyMatch(accident -> accident.explains(finding.kind(), finding.topic())));
    }

    private static void assertFoundByHand(List<Accident> accidents, Checks checks) {
        for (Accident accident : accidents) {
            if (accident.reach() == Reach.NONE) {
                assertThat(checks.failure()).as(accident.name()).contains(accident.words());
            } else if (accident.reach() != Reach.MONITOR && accident.reach() != Reach.CONSUMER) {
                assertThat(checks.full())
                        .as("%s in the full check", accident.name())
                        .anyMatch(accident::isReportedBy);
            }
            if (accident.reach() == Reach.ALL || accident.reach() == Reach.CLUSTER) {
                assertThat(checks.quick())
                        .as("%s in the quick check", accident.name())
                        .anyMatch(accident::isReportedBy);
            }
        }
        assertThat(Stream.concat(checks.quick().stream(), checks.full().stream()))
                .as("the findings that no accident explains")
                .allMatch(finding -> accidents.stream()
                        .anyMatch(accident -> accident.explains(
                                finding.path("kind").asText(),
                                finding.path("topic").asText())));
    }

    /** Each topic has its own alert, even if another topic suffers from the same kind of accident. */
    private static void assertOnlyTheFirstHasEnded(List<Accident> accidents, Prometheus prometheus) {
        List<Prometheus.Signal> signals =
                accidents.stream().map(Accident::signal).toList();
        assertThat(prometheus.firing().stream().filter(signals::contains).distinct())
                .as("after the first cure")
                .containsExactlyInAnyOrderElementsOf(signals.subList(1, signals.size()));
    }

    private static void assertAllIsWell(WatchedCluster watched) {
        Prometheus prometheus = watched.prometheus();
        assertThat(prometheus.firing()).as("the alerts after the cure").isEmpty();
        assertThat(prometheus.findings()).as("the findings after the cure").isEmpty();
        assertThat(prometheus.query("shelfmark_monitor_success == 1"))
                .as("the round and the full check")
                .hasSize(2);
        assertThat(watched.checkAll()).as("after the cure").isEqualTo(new Checks(List.of(), List.of(), ""));
    }

    private static void assertAgreement(Accident accident, WatchedCluster watched, List<JsonNode> assessed) {
        Predicate<JsonNode> hasKind = row -> row.path("kind").asText().equals(accident.kind());
        List<Boolean> bucketChoices = switch (accident.reach()) {
            case ALL, NOT_QUICK, PROBE -> List.of(false, true);
            case BUCKET -> List.of(true);
            case MONITOR, CONSUMER, CLUSTER, CLUSTERS_BUCKET, NONE -> List.of();
        };
        for (boolean withBucket : bucketChoices) {
            assertThat(watched.explain(accident.name(), withBucket))
                    .as("explain %s, with the bucket: %s", accident.name(), withBucket)
                    .anyMatch(hasKind.and(
                            statement -> statement.path("text").asText().contains(accident.words())));
        }
        if (!watched.hasCatalogue() && !bucketChoices.isEmpty() && accident.reach() != Reach.PROBE) {
            assertThat(assessed)
                    .as("%s in assess", accident.name())
                    .anyMatch(hasKind.and(
                            finding -> finding.path("topics").toString().contains('"' + accident.name() + '"')));
        }
    }

    private void assertDocumented(Accident accident) throws IOException {
        List<String> names = Stream.of(accident.alert().split(" ", -1))
                .map(name -> '`' + name + '`')
                .toList();
        String tables = Files.readString(Checkout.root().resolve("docs/reference/findings.md"))
                + Files.readString(Checkout.root().resolve("docs/reference/metrics.md"));
        softly.assertThat(tables.lines().toList())
                .as("the row for %s", names)
                .anyMatch(row -> row.contains("<a id=") && names.stream().allMatch(row::contains));
    }
}
