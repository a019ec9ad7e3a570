package dev.shelfmark.tool.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.restore.files.BackupRuns.Run;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which runs stay when the rule is applied after each of them. */
final class ThinningTest {
    private static final long DAY_MS = Duration.ofDays(1).toMillis();

    private final List<Run> runs = new ArrayList<>();

    private void runAt(long timeMs) {
        runs.add(0, new Run(Path.of("run"), timeMs, null));
        runs.removeAll(Thinning.surplus(runs, timeMs, run -> 0));
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 60, 1_440})
    void aboutADozenRunsReachBackAMonth(int minutes) {
        for (long now = 0; now < 60 * DAY_MS; now += minutes * 60_000L) {
            runAt(now);

            assertThat(runs).hasSizeLessThanOrEqualTo(14);
            assertThat(runs.get(0).takenAtMs()).isEqualTo(now);
            assertThat(now - runs.get(runs.size() - 1).takenAtMs())
                    .isBetween(Math.min(now, 28 * DAY_MS - minutes * 60_000L), 35 * DAY_MS);
        }
    }

    @Test
    void aClockThatJumpsAheadAndBackDeletesLittle() {
        for (long day = 0; day < 40; day++) {
            runAt(day * DAY_MS);
        }
        int before = runs.size();

        runAt(4_000 * DAY_MS);

        assertThat(runs).hasSizeGreaterThanOrEqualTo(before - 1);
        assertThat(Thinning.surplus(runs, 40 * DAY_MS, run -> 0)).isEmpty();
    }

    @Test
    void theNewestCopyStaysAndThenThoseWithTheMostLogsThatAreShorterNow() {
        for (long time = 4; time > 0; time--) {
            runs.add(new Run(Path.of("copy"), time, "1970-02-01"));
        }

        assertThat(Thinning.surplus(runs, 5, run -> 0)).map(Run::takenAtMs).containsExactly(1L);
        assertThat(Thinning.surplus(runs, 5, run -> 4 - (int) run.takenAtMs()))
                .map(Run::takenAtMs)
                .containsExactly(3L);
    }
}
