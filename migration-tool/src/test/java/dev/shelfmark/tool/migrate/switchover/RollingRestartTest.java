package dev.shelfmark.tool.migrate.switchover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.MigrationOptions;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Broker 1 has the plugin and is well. The test restarts broker 2. */
final class RollingRestartTest {

    private static final String GO_ON = "next: all replicas are in sync, so restart the next broker";
    private static final String WAIT = "next: wait for broker 2 before you restart another broker";
    private static final Map<Integer, String> TWO_ARE_LEFT = Map.of(2, "objection to 2", 3, "objection to 3");

    private final Shell shell;
    private final RollingRestart restart;

    RollingRestartTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        shell.registered(ClusterState.IMPORTING);
        shell.brokers.registered = new TreeMap<>(Map.of(1, true, 2, true, 3, true));
        heartbeat(1, TopicManagerStatus.RUNNING);
        runs(2, "kafka.OwnManager");
        runs(3, "kafka.OwnManager");
        ToolContext context = new ToolContext(
                List.of(),
                unused -> shell.brokers,
                Clock.systemUTC(),
                Map.of(),
                "ada",
                false,
                () -> false,
                Optional.empty());
        ProgressDisplay progress = new ProgressDisplay(new PrintWriter(new StringWriter()), false, System::nanoTime);
        Migration run = new Migration(
                shell.brokers,
                shell.store(),
                shell.store().administration(),
                new MigrationOptions(),
                progress,
                context);
        restart = new RollingRestart(run, new ReplicaGuard(run));
    }

    @Test
    void theNextRestartIsAdvisedOnlyWhenTheLastBrokerServesAndIsInTheIsr() {
        assertThat(show(TWO_ARE_LEFT)).contains("restarted: 1; not yet restarted: 2, 3", GO_ON);

        shell.brokers.registered.put(2, false);
        assertThat(show(TWO_ARE_LEFT)).endsWith(WAIT);

        shell.brokers.registered.put(2, true);
        Map<Integer, String> oneIsLeft = Map.of(3, "objection to 3");
        heartbeat(2, TopicManagerStatus.LOADING);
        assertThat(show(oneIsLeft)).contains("broker 2 is still reading").endsWith(WAIT);

        heartbeat(2, TopicManagerStatus.RUNNING);
        shell.brokers.topics.put(Uuid.randomUuid(), MemoryBrokers.tiered("orders"));
        shell.brokers.replicas = List.of(1, 2);
        shell.brokers.outOfSync.add(2);
        assertThat(show(oneIsLeft))
                .contains("broker 2 has replicas that are not in the ISR")
                .endsWith(WAIT);

        shell.brokers.outOfSync.clear();
        assertThat(show(oneIsLeft)).contains("restarted: 1, 2; not yet restarted: 3", GO_ON);
    }

    /** Broker 4 was given with --absent, so it has no objection. */
    @Test
    void aRestartBesideAnAbsentBrokerIsAdvisedOnlyIfEnoughReplicasStayInSync() {
        shell.brokers.registered.put(4, false);
        shell.brokers.outOfSync.add(4);
        shell.brokers.topics.put(Uuid.randomUuid(), MemoryBrokers.tiered("orders", "min.insync.replicas=2"));

        shell.brokers.replicas = List.of(1, 2, 4);
        assertThat(show(TWO_ARE_LEFT))
                .contains("next: start broker 4 or reassign its replicas", "restart of broker 2 would leave orders");

        shell.brokers.replicas = List.of(1, 2, 3, 4);
        assertThat(show(TWO_ARE_LEFT)).contains("next: all running replicas are in sync, so restart the next broker");
    }

    @Test
    void aBrokerWhoseOwnListenerIsNotUpYetIsStillStarting() {
        runs(2, BrokerInstructions.PLUGIN_CLASS);
        heartbeat(2, TopicManagerStatus.NO_CONNECTION);
        Map<Integer, String> objections = Map.of(2, "broker 2 cannot start Kafka's own manager");

        for (int look = 0; look < 3; look++) {
            assertThat(show(objections))
                    .contains("broker 2 is still starting", "wait for brokers 2, 3")
                    .doesNotContain(objections.values());
        }

        assertThat(show(objections)).contains("cannot start", "until you have fixed broker 2");
    }

    @Test
    void aBrokerThatCannotReachTheCatalogueStopsTheAdvice() {
        runs(2, BrokerInstructions.PLUGIN_CLASS);

        assertThat(show(TWO_ARE_LEFT))
                .contains("not yet restarted: 3; waiting: 2\n", "Unless it is still starting")
                .endsWith(WAIT);
        assertThat(show(TWO_ARE_LEFT))
                .contains("not yet restarted: 3; trouble: 2", "has not reached the catalogue")
                .endsWith("next: do not restart another broker until you have fixed broker 2");
    }

    @Test
    void withoutTheAclNoBrokerIsCalledUntouched() {
        shell.brokers.settings.clear();

        assertThat(show(TWO_ARE_LEFT)).contains("unknown: 2, 3").endsWith(Acls.ADVICE);
    }

    private String show(Map<Integer, String> objections) {
        return String.join("\n", restart.describe(objections));
    }

    private void runs(int broker, String className) {
        shell.brokers.settings.put(broker, Map.of(BrokerInstructions.CLASS_NAME, className));
    }

    private void heartbeat(int broker, TopicManagerStatus manager) {
        shell.store()
                .heartbeat(new BrokerHeartbeat(
                        Shell.CLUSTER,
                        broker,
                        "start",
                        1,
                        BrokerHeartbeat.Mode.BRIDGE,
                        "1",
                        ClusterState.IMPORTING,
                        1,
                        Duration.ZERO,
                        Instant.now(),
                        "",
                        manager,
                        Map.of()));
    }
}
