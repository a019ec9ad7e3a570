package dev.shelfmark.plugin.join;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.MoreExecutors;
import dev.shelfmark.compat.releases.Releases;
import dev.shelfmark.plugin.config.PluginEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker remembers the joins that an earlier release has noted. */
final class RecordedJoinsTest {

    @Test
    void theFileOfEachReleaseOpens(@TempDir Path directory) throws IOException {
        for (Path recorded : Releases.recorded("jdbc/broker/shelfmark-joins")) {
            Path state = Files.createTempDirectory(directory, "broker");
            Files.copy(recorded, state.resolve("shelfmark-joins"));
            JoinNotes notes = new JoinNotes(
                    PluginEnvironment.SYSTEM.stateDirectory(state, state),
                    MoreExecutors.newDirectExecutorService(),
                    System::nanoTime);

            notes.sync();

            assertThat(notes.problem()).isEmpty();
            assertThat(notes.of(new TopicIdPartition(new Uuid(9, -9), 1, "joining"))
                            .map(JoinNote::offset))
                    .contains(500L);
        }
    }
}
