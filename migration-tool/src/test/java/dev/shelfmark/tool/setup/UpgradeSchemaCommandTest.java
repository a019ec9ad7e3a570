package dev.shelfmark.tool.setup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.tool.Shell;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UpgradeSchemaCommandTest {

    private final Shell shell;

    UpgradeSchemaCommandTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
    }

    @Test
    void dryRunShowsWhatIsPendingAndChangesNothing() {
        assertThat(shell.runConfigured("upgrade-schema", "--dry-run").exits(0).out())
                .contains("pending: V1 segments", "pending: V2 audit views", "nothing was changed");
        assertThat(shell.provider.schemaVersion).isZero();
    }

    private void heartbeat(int broker, String version, Duration age) {
        shell.store()
                .heartbeat(new BrokerHeartbeat(
                        Shell.CLUSTER,
                        broker,
                        "start",
                        1,
                        BrokerHeartbeat.Mode.CATALOGUE,
                        version,
                        null,
                        0,
                        Duration.ZERO,
                        Shell.NOW.minus(age),
                        ""));
    }

    @Test
    void commandsRefuseWhileABrokerOfAnOlderReleaseRuns() {
        shell.registered();
        heartbeat(1, "0.7.0", Duration.ofMinutes(1));

        for (String command : List.of("upgrade-schema", "state", "check", "repair --yes")) {
            assertThat(shell.runConfigured(command).exits(1).err())
                    .as(command)
                    .hasLineCount(1)
                    .contains(
                            "0.7.0, which runs on broker 1",
                            "roll back with that release",
                            "versions.md#if-you-have-tried-070");
        }

        heartbeat(1, "0.7.0", Duration.ofMinutes(6));
        heartbeat(2, "0.8.0", Duration.ZERO);
        assertThat(shell.runConfigured("state").exits(1).err())
                .contains("0.8.0, which runs on broker 2", "First upgrade the brokers to Shelfmark 0.9.0");

        heartbeat(2, "0.9.0", Duration.ZERO);
        heartbeat(3, "0.70.0", Duration.ZERO);
        heartbeat(4, "0.9.10", Duration.ZERO);
        heartbeat(5, "0.10.0", Duration.ZERO);
        shell.runConfigured("state").exits(0);
    }

    @Test
    void aServerThatIsNotVerifiedGetsOneWarning() throws IOException {
        shell.providers.add(new JdbcStoreProvider());
        shell.configure(
                "rlmm.config.store=jdbc",
                "rlmm.config.jdbc.url=jdbc:postgresql://0.0.0.0:1/kafka",
                "rlmm.config.jdbc.pool.wait.timeout.ms=250");

        assertThat(shell.runConfigured("upgrade-schema").warnings())
                .singleElement()
                .asString()
                .contains("is not verified");
    }

    @Test
    void upgradesTheSchemaAndRegistersNoCluster() {
        assertThat(shell.runConfigured("upgrade-schema").exits(0).out())
                .startsWith("done: ")
                .endsWith("the schema is at version 2\n");
        assertThat(shell.provider.schemaVersion).isEqualTo(2);
        assertThat(shell.provider.database.clusters()).isEmpty();
        assertThat(shell.runConfigured("upgrade-schema", "--dry-run").out()).contains("nothing is pending");
    }
}
