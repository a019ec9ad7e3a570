package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.BackupRuns.Run;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToIntFunction;

/** Chooses the runs to delete. Only periods that have a run count, so a timer that has paused deletes no more than usual. */
final class Thinning {
    /** Of how many periods of each length the first run stays. Every run has a millisecond of its own. */
    private static final Map<Duration, Integer> PERIODS =
            Map.of(Duration.ofMillis(1), 3, Duration.ofHours(1), 3, Duration.ofDays(1), 3, Duration.ofDays(7), 5);

    private static final int KEPT_COPIES = 3;

    private Thinning() {}

    /**
     * Runs from after {@code nowMs}, which a wrong clock leaves behind, neither count nor go.
     *
     * @param shorterLogs how many logs are shorter now than in a kept copy, which is highest in those from before a loss
     */
    static List<Run> surplus(List<Run> newestFirst, long nowMs, ToIntFunction<Run> shorterLogs) {
        List<Run> past =
                newestFirst.stream().filter(run -> run.takenAtMs() <= nowMs).toList();
        List<Run> surplus = new ArrayList<>(past);
        // Copies expire by the previous run's time, so that a single run with a wrong clock deletes none.
        long previousMs = past.stream().skip(1).mapToLong(Run::takenAtMs).max().orElse(nowMs);
        List<Run> kept = past.stream().filter(run -> run.isKeptAt(previousMs)).toList();
        ToIntFunction<Run> worth = run ->
                kept.size() <= KEPT_COPIES || run.equals(kept.get(0)) ? Integer.MAX_VALUE : shorterLogs.applyAsInt(run);
        kept.stream()
                .map(run -> Map.entry(run, worth.applyAsInt(run)))
                .sorted(Map.Entry.<Run, Integer>comparingByValue().reversed())
                .limit(KEPT_COPIES)
                .forEach(copy -> surplus.remove(copy.getKey()));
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
