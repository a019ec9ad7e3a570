package dev.shelfmark.tool.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.TieredCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Advice to give up records deals with the consumer groups first, because they would skip intact records too. */
final class GroupsFirstTest extends TieredCluster {

    private static final String READ_UP = "once it has read up to";
    private static final String NO_RESET = "auto.offset.reset=none";

    GroupsFirstTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        whole(segment(0, 99));
        whole(segment(200, 299));
        localStart(300);
    }

    private static String unwrapped(String text) {
        return text.replaceAll("\\s+", " ");
    }

    @Test
    void beforeARowIsRetired() {
        row(segment(100, 199));

        assertThat(unwrapped(check("").exits(1).err())).containsSubsequence(READ_UP, NO_RESET, "--retire");
        assertThat(unwrapped(repair("").exits(1).err()))
                .containsSubsequence("marked 'needs --retire'", "move the consumer groups", "--retire orders");
        assertThat(unwrapped(repair(" --retire orders").exits(1).err()))
                .containsSubsequence(READ_UP, NO_RESET, "--to-offset 200");
    }

    @Test
    void beforeARecoveryRetiresARow() {
        row(segment(100, 199));
        shell.registered(ClusterState.RECOVERING);

        assertThat(unwrapped(repair(" --yes").exits(1).err()))
                .containsSubsequence("tiered storage remains paused", NO_RESET, "--retire");
    }

    @Test
    void beforeARecoveryAcceptsAGap() {
        shell.registered(ClusterState.RECOVERING);

        assertThat(unwrapped(repair(" --yes").exits(1).err()))
                .containsSubsequence("tiered storage remains paused", NO_RESET, "--accept-data-loss");
    }
}
