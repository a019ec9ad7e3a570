package dev.shelfmark.tool.setup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StateOfBrokersTest extends TieredCluster {

    StateOfBrokersTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        whole(segment(0, 99));
    }

    @Test
    void duplicateBrokerProcessIsReported() {
        shell.store().initCatalogueId(Shell.CLUSTER, "catalogue");
        shell.store().putRegistration(Shell.CLUSTER, 3, Shell.refusing(Shell.NOW, "another process is running"));
        shell.store().putRegistration(Shell.CLUSTER, 4, Shell.refusing(Shell.NOW.minusSeconds(600), "long ago"));

        assertThat(shell.runConfigured("state").exits(0).err())
                .contains("paused in a process of broker 3")
                .doesNotContain("long ago");
    }

    @Test
    void aCommandWhoseClockIsAheadAgesRefusalsAndHeartbeatsByTheStore() {
        shell.provider.clockOffset = Duration.ofHours(-2);
        Instant storeTime = Shell.NOW.plus(shell.provider.clockOffset);
        shell.store().initCatalogueId(Shell.CLUSTER, "id");
        shell.store().putRegistration(Shell.CLUSTER, 1, Shell.refusing(storeTime, "it is a copy"));
        heartbeat(9, 1, storeTime);

        assertThat(kinds()).contains("BROKER_NOT_TIERING", "FOREIGN_BROKER");
        assertThat(shell.runConfigured("state").err()).contains("it is a copy");
        assertThat(shell.runConfigured("state forget-broker " + Shell.CLUSTER + " 9" + BROKERS)
                        .exits(1)
                        .err())
                .contains("may still be running");
    }
}
