package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import dev.shelfmark.tool.Shell;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Every safeguard that can be off shows in {@code check} and in {@code state}, for as long as it is off. A new
 * {@link Safeguard} does not compile here until it has a row.
 */
final class SafeguardsTest extends TieredCluster {

    private static final String REASON = "the cause and the cure";

    /**
     * A safeguard, and how the commands show that it is off.
     *
     * @param finding null if it is only a note, which leaves the exit code alone
     * @param words what both commands must say
     */
    private record Row(
            String name,
            @Nullable FindingCause finding,
            String words,
            Consumer<SafeguardsTest> switchOff,
            Consumer<SafeguardsTest> switchOn) {
        @Override
        public String toString() {
            return name;
        }
    }

    SafeguardsTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.READY, 1, MONTH_AGO, "bob", ""));
        shell.store().initCatalogueId(Shell.CLUSTER, "catalogue");
        whole(segment(0, 99));
        localStart(100);
        report(1, Shell.NOW, Map.of());
    }

    static Stream<Row> safeguards() {
        return Stream.of(Safeguard.values()).map(SafeguardsTest::ofBroker);
    }

    private static Row ofBroker(Safeguard safeguard) {
        FindingCause finding = switch (safeguard) {
            case JOURNAL, CHECKPOINT -> FindingCause.UNPROTECTED_BROKER;
            case LOG_COMPARISON, THREAD_NAMES, DURABLE_COMMITS, STATEMENT_TIMEOUT, UNKNOWN ->
                FindingCause.DEGRADED_BROKER;
            case TESTED_KAFKA, LEAST_PRIVILEGE -> null;
        };
        return new Row(
                safeguard.name(),
                finding,
                "broker 1: " + REASON,
                test -> test.report(1, Shell.NOW, Map.of(safeguard, REASON)),
                test -> test.report(1, Shell.NOW, Map.of()));
    }

    @ParameterizedTest
    @MethodSource("safeguards")
    void bothCommandsShowItForAsLongAsItIsOff(Row row) {
        assertNeitherShows(row.words());

        row.switchOff().accept(this);

        boolean isNote = row.finding() == null;
        if (isNote) {
            assertThat(check("").exits(0).err().lines())
                    .anySatisfy(line -> assertThat(line).startsWith("note:").contains(row.words()));
        } else {
            assertThat(check("").exits(1).out().lines())
                    .anySatisfy(line ->
                            assertThat(line).endsWith("," + row.finding()).contains(row.words()));
        }
        assertThat(warningsOfState().lines())
                .anySatisfy(line -> assertThat(line)
                        .startsWith(isNote ? "note " : "warning ")
                        .contains(row.words()));

        row.switchOn().accept(this);

        assertNeitherShows(row.words());
    }

    @Test
    void brokersWithTheSameReasonShareALineUnlessTheyAreGone() {
        Map<Safeguard, String> off = Map.of(Safeguard.JOURNAL, REASON);
        Stream.of(1, 2, 3).forEach(broker -> report(broker, Shell.NOW, off));
        report(4, MONTH_AGO, off);
        shell.store().putRegistration(Shell.CLUSTER, 3, BrokerRegistration.stopped(""));

        assertThat(warningsOfState()).containsOnlyOnce(REASON).contains("brokers 1, 2: " + REASON);
    }

    @Test
    void theSafeguardOfANewerReleaseIsShownToo() {
        report(1, Shell.NOW, Safeguard.fromLines(List.of("NEW_ONE: " + REASON)));

        assertThat(check("").exits(1).out()).contains("broker 1: NEW_ONE: " + REASON);
    }

    private void assertNeitherShows(String words) {
        assertThat(check("").exits(0).err()).doesNotContain(words);
        assertThat(warningsOfState()).doesNotContain(words, "warning");
    }

    private String warningsOfState() {
        return shell.runConfigured("state").exits(0).err();
    }

    private void report(int broker, Instant at, Map<Safeguard, String> off) {
        shell.store()
                .heartbeat(new BrokerHeartbeat(
                        Shell.CLUSTER,
                        broker,
                        "a start",
                        1,
                        BrokerHeartbeat.Mode.CATALOGUE,
                        "0.4.0",
                        ClusterState.READY,
                        1,
                        Duration.ofSeconds(30),
                        at,
                        "",
                        TopicManagerStatus.NOT_REPORTED,
                        off));
    }
}
