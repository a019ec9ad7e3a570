package dev.shelfmark.compat.broker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.compat.broker.Accident.Reach;
import dev.shelfmark.compat.broker.WatchedCluster.Checks;
import dev.shelfmark.compat.broker.WatchedCluster.Manager;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.PgBouncer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Follows each of the {@link Accidents} all the way to the person on call, and back: the alert fires in a real Prometheus,
 * the commands agree on the topic and the cause, and the advised cure ends the alert. Meanwhile a busy, healthy cluster must
 * fire nothing.
 */
@Tag("long")
@Timeout(1800)
final class AccidentDrillTest {

    private static final Duration LIMIT = Duration.ofMinutes(3);

    /** A run takes minutes, so it goes on after a mistake and reports them all. */
    private final SoftAssertions softly = new SoftAssertions();

    @ParameterizedTest
    @EnumSource(Manager.class)
    void everyAccidentFiresAnAlertThatItsCureEnds(Manager manager, @TempDir Path directory) throws Exception {
        SkippedBackEnds.abortIfNamed("postgres");
        Prometheus.abortIfMissing();
        PgBouncer.abortIfMissing();
        try (WatchedCluster healthy = new WatchedCluster(manager, directory.resolve("healthy"));
                WatchedCluster watched = new WatchedCluster(manager, directory.resolve("accidents"));
                HealthyLoad load = new HealthyLoad(healthy)) {
            if (manager == Manager.KAFKA) {
                drill(watched, Accidents.OF_TOPICS);
            } else {
                drill(
                        watched,
                        Stream.concat(Accidents.OF_TOPICS.stream(), Accidents.OF_THE_PLUGIN.stream())
                                .toList());
                for (Accident accident : Accidents.ONE_AT_A_TIME) {
                    drill(watched, List.of(accident));
                }
                drill(watched, Accidents.WITH_A_RESTART);
            }
            load.assertQuiet(softly);
        }
        softly.assertAll();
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
        Checks checks =
                eventually(watched, now -> accidents.forEach(accident -> assertNoticed(accident, now, watched)));
        softly.assertThat(Stream.concat(checks.quick().stream(), checks.full().stream()))
                .as("the findings that no accident explains")
                .allMatch(finding -> accidents.stream().anyMatch(accident -> explains(accident, finding)));
        List<JsonNode> assessed = watched.hasCatalogue() ? List.of() : watched.assess();
        for (Accident accident : accidents) {
            assertDocumented(accident);
            softly.check(() -> assertAgreement(accident, watched, assessed));
        }

        for (Map.Entry<Accident, TieredTopic> each : topics.entrySet()) {
            each.getKey().cure().on(watched, each.getValue());
        }
        eventually(watched, now -> {
            assertThat(now).as("after the cure").isEqualTo(new Checks(List.of(), List.of(), ""));
            assertThat(watched.prometheus().firing()).as("after the cure").isEmpty();
        });
    }

    /** Runs the checks until an assertion holds, and returns their last result. */
    private Checks eventually(WatchedCluster watched, Consumer<Checks> assertion) {
        AtomicReference<Checks> last = new AtomicReference<>();
        try {
            Awaitility.await()
                    .atMost(LIMIT)
                    .pollInterval(Duration.ofSeconds(2))
                    .pollInSameThread()
                    .untilAsserted(() -> {
                        last.set(watched.checkAll());
                        assertion.accept(last.get());
                    });
        } catch (ConditionTimeoutException e) {
            softly.fail(e.getMessage());
        }
        System.out.println("firing: " + watched.prometheus().firing() + "\n" + last.get());
        return Objects.requireNonNull(last.get());
    }

    private static void assertNoticed(Accident accident, Checks checks, WatchedCluster watched) {
        if (accident.reach() == Reach.NONE) {
            assertThat(checks.failure()).as(accident.name()).contains(accident.words());
        } else {
            assertThat(checks.full())
                    .as("%s in the full check", accident.name())
                    .anyMatch(accident::isReportedBy);
        }
        if (accident.reach() == Reach.ALL || accident.reach() == Reach.CLUSTER) {
            assertThat(checks.quick())
                    .as("%s in the quick check", accident.name())
                    .anyMatch(accident::isReportedBy);
        }
        assertThat(watched.prometheus().firing()).as(accident.name()).contains(accident.alert());
    }

    private static boolean explains(Accident accident, JsonNode finding) {
        return accident.isReportedBy(finding)
                || (accident.concerns(finding)
                        && accident.consequences().contains(finding.path("kind").asText()));
    }

    private static void assertAgreement(Accident accident, WatchedCluster watched, List<JsonNode> assessed) {
        Predicate<JsonNode> hasKind = row -> row.path("kind").asText().equals(accident.kind());
        List<Boolean> bucketChoices = switch (accident.reach()) {
            case ALL, NOT_QUICK -> List.of(false, true);
            case BUCKET -> List.of(true);
            case CLUSTER, NONE -> List.of();
        };
        for (boolean withBucket : bucketChoices) {
            assertThat(watched.explain(accident.name(), withBucket))
                    .as("explain %s, with the bucket: %s", accident.name(), withBucket)
                    .anyMatch(hasKind.and(
                            statement -> statement.path("text").asText().contains(accident.words())));
        }
        if (!watched.hasCatalogue()) {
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
        softly.assertThat(Files.readAllLines(Checkout.root().resolve("docs/guides/monitoring.md")))
                .as("the row for %s", names)
                .anyMatch(row -> row.startsWith("| <a ") && names.stream().allMatch(row::contains));
    }
}
