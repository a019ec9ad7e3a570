package dev.shelfmark.tool.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.restore.files.BackupRuns.Run;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which runs stay when the rule is applied at each of them. */
final class ThinningTest {
    private static final long HOUR_MS = Duration.ofHours(1).toMillis();
    private static final long DAY_MS = 24 * HOUR_MS;

    private final List<Run> runs = new ArrayList<>();

    private void runAt(long timeMs) {
        runs.add(0, new Run(Path.of("run"), Run.FIRST_SERIES, timeMs, null));
        runs.removeAll(Thinning.surplus(runs, run -> true));
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 10, 45, 60, 360, 1_440})
    void theLastThreeRunsStayAndTheLastOf24HoursSevenDaysAndFiveWeeks(int minutes) {
        List<Long> all = new ArrayList<>();
        for (long now = 0; now < 60 * DAY_MS; now += minutes * 60_000L) {
            runAt(now);
            all.add(now);

            assertThat(runs.size()).isLessThanOrEqualTo(45);
            assertThat(now - runs.get(runs.size() - 1).takenAtMs()).isLessThanOrEqualTo(36 * DAY_MS);
        }

        Map.of(1L, 3, HOUR_MS, 24, DAY_MS, 7, 7 * DAY_MS, 5).forEach((period, count) -> {
            TreeMap<Long, Long> lasts = new TreeMap<>();
            all.forEach(time -> lasts.put(time / period, time));
            assertThat(runs)
                    .map(Run::takenAtMs)
                    .containsAll(
                            lasts.descendingMap().values().stream().limit(count).toList());
        });
    }

    @Test
    void aLongPauseCostsOneRunOfEachKindAtMost() {
        for (long hour = 0; hour < 40 * 24; hour++) {
            runAt(hour * HOUR_MS);
        }
        int before = runs.size();

        runAt(4_000 * DAY_MS);

        assertThat(runs).hasSizeGreaterThanOrEqualTo(before + 1 - 3);
    }
}
