package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HyphenatedValuesTest {

    private final Shell shell;

    HyphenatedValuesTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        shell.provider.schemaVersion = 2;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-hjOkOTtQAaFZelarQRqqA",
                "-VjOkOTtQAaFZelarQRqqA",
                "-xjOkOTtQAaFZelarQRqqA",
                "--jOkOTtQAaFZelarQRqqA"
            })
    void anIdThatBeginsWithAHyphenIsAValue(String clusterId) {
        shell.cluster(new ClusterRecord(clusterId, ClusterState.READY, 1, Shell.NOW, "bob", "new"));

        shell.runConfigured("topics", "--cluster", clusterId).exits(0);
        shell.runConfigured("state", "set", clusterId, "recovering", "--yes", "--note", "-hush")
                .exits(0);

        assertThat(shell.provider.database.clusters()).singleElement().satisfies(cluster -> {
            assertThat(cluster.state()).isEqualTo(ClusterState.RECOVERING);
            assertThat(cluster.note()).isEqualTo("-hush");
        });
    }

    @Test
    void aMisspeltOptionBesideSuchAnIdIsStillRefused() {
        String clusterId = "-hjOkOTtQAaFZelarQRqqA";

        assertThat(shell.runConfigured("state", "set", clusterId, "recovering", "--yess", "--note", "x")
                        .exits(2)
                        .err())
                .contains("unknown option '--yess'");
    }

    @Test
    void theShortOptionStillShowsTheHelp() {
        assertThat(shell.run("state", "set", "-h").exits(0).out()).contains("Usage: shelfmark state set");
    }
}
