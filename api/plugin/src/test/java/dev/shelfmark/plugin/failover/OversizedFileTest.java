package dev.shelfmark.plugin.failover;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.plugin.config.PluginEnvironment;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A file that has taken the journal's place must not use up the broker's heap. */
final class OversizedFileTest {

    @Test
    void aFilePastTheLimitCountsAsUnreadable(@TempDir Path state) throws IOException {
        try (RandomAccessFile file =
                new RandomAccessFile(state.resolve("shelfmark-journal").toFile(), "rw")) {
            file.setLength(4L << 30);
        }

        assertThatThrownBy(() ->
                        PluginEnvironment.SYSTEM.stateDirectory(state, state).read("shelfmark-journal"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("limit of 256 MiB");
    }
}
