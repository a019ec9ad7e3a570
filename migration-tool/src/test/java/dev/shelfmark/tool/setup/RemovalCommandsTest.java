package dev.shelfmark.tool.setup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code state forget-broker} and {@code state delete} refuse. */
class RemovalCommandsTest {

    private static final String DELETE = "state delete " + Shell.CLUSTER;

    private final Shell shell;

    RemovalCommandsTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        shell.registered();
    }

    private void heartbeat(int broker, int minutesAgo) {
        shell.store()
                .heartbeat(new BrokerHeartbeat(
                        Shell.CLUSTER,
                        broker,
                        "1@host",
                        1,
                        BrokerHeartbeat.Mode.CATALOGUE,
                        "1.0",
                        null,
                        0,
                        Duration.ZERO,
                        Shell.NOW.minus(Duration.ofMinutes(minutesAgo)),
                        ""));
    }

    private Shell.Result forget(String cluster, String more) {
        return shell.runConfigured("state forget-broker --bootstrap-server b:9092 " + cluster + " " + more);
    }

    @Test
    void onlyABrokerThatIsGoneIsForgotten() {
        heartbeat(1, 600);
        heartbeat(2, 1);
        heartbeat(3, 6);
        assertThat(forget(Shell.CLUSTER, "1 --yes").exits(1).err()).contains("registered with Kafka");
        assertThat(forget(Shell.CLUSTER, "2 --yes").exits(1).err()).contains("may still be running");
        assertThat(forget(Shell.CLUSTER, "4 --yes").exits(1).err()).contains("no record of broker 4");
        assertThat(forget("other", "3 --yes").exits(1).err()).contains("not other");
        forget(Shell.CLUSTER, "3").exits(0);
        assertThat(shell.provider.database.heartbeats(Shell.CLUSTER)).hasSize(3);

        forget(Shell.CLUSTER, "3 --yes").exits(0);
        assertThat(shell.provider.database.heartbeats(Shell.CLUSTER))
                .extracting(BrokerHeartbeat::brokerId)
                .containsExactly(1, 2);
    }

    @Test
    void aClusterThatMayComeBackIsNotDeleted() {
        heartbeat(1, 6000);
        heartbeat(2, 600);
        assertThat(shell.runConfigured(DELETE, "--yes").exits(1).err())
                .contains("broker 2", "again after 2026-05-04 00:15:30");
        shell.registered(ClusterState.RECOVERING);
        shell.runConfigured(DELETE).exits(0);
        heartbeat(2, 1);
        assertThat(shell.runConfigured(DELETE, "--yes").exits(1).err())
                .contains("broker 2", "again after 2026-05-03 10:19:30");
        assertThat(shell.provider.database.clusters()).hasSize(1);
    }

    @Test
    void aDeletionThatIsStoppedLeavesTheClusterPaused() {
        shell.stopped = true;
        shell.runConfigured(DELETE, "--yes").exits(1);
        assertThat(shell.provider.database.clusters())
                .extracting(ClusterRecord::state)
                .containsExactly(ClusterState.RECOVERING);
        shell.stopped = false;
        shell.runConfigured(DELETE, "--yes").exits(0);
        assertThat(shell.provider.database.clusters()).isEmpty();
    }

    @Test
    void anOptionBeforeItsCommandIsNotIgnored() {
        assertThat(shell.run("state --config F set c recovering --note n")
                        .exits(2)
                        .err())
                .contains("write 'shelfmark state set ... --config ...'");
        shell.runConfigured("state --user other delete " + Shell.CLUSTER).exits(2);
        shell.runConfigured("state --debug delete " + Shell.CLUSTER).exits(0);
    }
}
