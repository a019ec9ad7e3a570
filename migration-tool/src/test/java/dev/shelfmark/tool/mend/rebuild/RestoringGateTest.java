package dev.shelfmark.tool.mend.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One rebuild at a time, however long it reads before it writes. */
final class RestoringGateTest {

    private static final Duration TERM = Duration.ofSeconds(60);

    private final Shell shell;

    RestoringGateTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        shell.runConfigured("upgrade-schema").exits(0);
    }

    private RestoringGate open(String user, Duration renewEvery) {
        return RestoringGate.open(
                shell.provider.administration(), Shell.CLUSTER, Clock.systemUTC(), user, unused -> {}, renewEvery);
    }

    private LoadClaim claim() {
        return shell.provider.administration().claimLoad(Shell.CLUSTER, ClusterState.RESTORING, "eve", TERM);
    }

    @Test
    @Timeout(60)
    void nobodyElseCanStartWhileItReadsForLongerThanTheClaimLasts() {
        try (RestoringGate gate = open("ada", Duration.ofMillis(5))) {
            for (int i = 0; i < 4; i++) {
                shell.provider.ahead = shell.provider.ahead.plusSeconds(40);
                Instant renewed = Instant.now().plus(shell.provider.ahead).plusSeconds(50);
                LoadClaim other = Awaitility.await()
                        .until(
                                this::claim,
                                claim -> !(claim instanceof LoadClaim.Held held)
                                        || !held.until().isBefore(renewed));
                assertThat(other).as("after %d s", 40 * (i + 1)).isInstanceOf(LoadClaim.Held.class);
            }
            gate.check();
        }
        assertThat(claim()).as("once it is closed").isInstanceOf(LoadClaim.Granted.class);
    }

    @Test
    void aRebuildThatWasPausedForTooLongWritesNothingMore() {
        try (RestoringGate paused = open("ada", Duration.ofDays(1))) {
            shell.provider.ahead = TERM.plusSeconds(1);
            assertThat(claim()).isInstanceOf(LoadClaim.Granted.class);
            // It asks at most once a second.
            Awaitility.await()
                    .untilAsserted(() -> assertThatThrownBy(paused::check)
                            .isInstanceOf(ToolFailure.class)
                            .hasMessageContaining("someone else took over"));
        }
    }
}
