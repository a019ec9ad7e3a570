package dev.shelfmark.plugin.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.config.RlmmConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigException;
import org.junit.jupiter.api.Test;

class StateDirectoryCheckTest {

    private static final Duration LONG = Duration.ofMinutes(1);

    private final RlmmConfig config = new RlmmConfig(
            Map.of(
                    "store",
                    "switchable",
                    "switchable.server",
                    "s",
                    "cluster.id",
                    "c",
                    "broker.id",
                    1,
                    "log.dir",
                    "/logs",
                    "state.directory",
                    "/state"),
            StateDirectoryCheckTest.class.getClassLoader());

    @Test
    void aDirectoryThatLeadsIntoALogDirectoryIsRefused() {
        assertThatThrownBy(() -> StateDirectoryCheck.require(config, path -> Optional.of(Path.of("/logs")), LONG))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("inside the log directory /logs");
    }

    @Test
    void theStartGoesOnIfTheDiskHangs() {
        CompletableFuture<Optional<Path>> disk = new CompletableFuture<>();
        try {
            assertThat(CompletableFuture.runAsync(
                            () -> StateDirectoryCheck.require(config, path -> disk.join(), Duration.ofMillis(10)),
                            task -> new Thread(task).start()))
                    .succeedsWithin(LONG);
        } finally {
            disk.complete(Optional.empty());
        }
    }
}
