package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.BackupRuns.Run;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Chooses the runs to delete. Only periods that have a run count, so a timer that has paused deletes no more than usual. */
final class Thinning {
    /** Of how many periods of each length the first run stays. Every run has a millisecond of its own. */
    private static final Map<Duration, Integer> PERIODS =
            Map.of(Duration.ofMillis(1), 3, Duration.ofHours(1), 3, Duration.ofDays(1), 3, Duration.ofDays(7), 5);

    private static final int KEPT_COPIES = 3;

    private Thinning() {}

    /** Runs from after {@code nowMs}, which a wrong clock leaves behind, neither count nor go. */
    static List<Run> surplus(List<Run> newestFirst, long nowMs) {
        List<Run> past =
                newestFirst.stream().filter(run -> run.takenAtMs() <= nowMs).toList();
        List<Run> surplus = new ArrayList<>(past);
        past.stream().filter(run -> run.isKeptAt(nowMs)).limit(KEPT_COPIES).forEach(surplus::remove);
        PERIODS.forEach((length, count) -> {
            TreeMap<Long, Run> firsts = new TreeMap<>();
            past.stream()
                    .filter(run -> run.keptUntil() == null)
                    .forEach(run -> firsts.put(run.takenAtMs() / length.toMillis(), run));
            firsts.descendingMap().values().stream().limit(count).forEach(surplus::remove);
        });
        return surplus;
    }
}
