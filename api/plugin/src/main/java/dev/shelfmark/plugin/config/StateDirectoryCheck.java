package dev.shelfmark.plugin.config;

import dev.shelfmark.config.RlmmConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigException;

/** Refuses a state directory inside a log directory, without letting a disk that hangs hold up the broker's start. */
public final class StateDirectoryCheck {

    /** Following links needs the disk. One that takes longer is no log directory, or Kafka would not have got this far. */
    public static final Duration LIMIT = Duration.ofSeconds(5);

    private StateDirectoryCheck() {}

    /**
     * Throws a {@link ConfigException} if the search finds a log directory in time.
     *
     * @param search returns the log directory that contains a path
     */
    public static void require(RlmmConfig config, Function<Path, Optional<Path>> search, Duration limit) {
        if (config.stateDirectory().equals(config.logDirectory())) {
            return;
        }
        PluginThreads threads = new PluginThreads(config.brokerId(), "state-directory");
        CompletableFuture.supplyAsync(
                        () -> search.apply(config.stateDirectory()),
                        task -> threads.newThread(task).start())
                .completeOnTimeout(Optional.empty(), limit.toMillis(), TimeUnit.MILLISECONDS)
                .join()
                .ifPresent(logs -> {
                    throw config.stateDirectoryInside(logs);
                });
    }
}
