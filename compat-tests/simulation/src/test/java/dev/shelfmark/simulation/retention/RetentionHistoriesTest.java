package dev.shelfmark.simulation.retention;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mockito.Mockito;

/** Runs random {@link RetentionHistory histories}. {@code -Dsimulation.seed=N} begins the short run with that one. */
final class RetentionHistoriesTest {

    private final String threadName = Thread.currentThread().getName();

    @TempDir
    private Path directory;

    @AfterEach
    void restoreThreadName() {
        Thread.currentThread().setName(threadName);
    }

    @Test
    void aHundredHistories() throws Exception {
        run(Long.getLong("simulation.seed", 0), 100);
    }

    @Test
    @Tag("long-plugin")
    void aThousandMoreHistories() throws Exception {
        run(100, 1_000);
    }

    private void run(long firstSeed, int histories) throws Exception {
        int cyclesThatSavedRecords = 0;
        for (long seed = firstSeed; seed < firstSeed + histories; seed++) {
            cyclesThatSavedRecords += run(seed);
        }
        assertThat(cyclesThatSavedRecords).isGreaterThan(histories);
    }

    private int run(long seed) throws Exception {
        RetentionHistory history = new RetentionHistory(seed, directory);
        try (history) {
            return history.run();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(
                    "replay with -Dsimulation.seed=" + seed + ": " + e.getMessage() + "\n"
                            + String.join("\n", history.notes()),
                    e);
        } finally {
            // The stubs refer to themselves, so Mockito would keep them for ever.
            Mockito.framework().clearInlineMocks();
        }
    }
}
