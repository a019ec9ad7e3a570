package dev.shelfmark.tool.backup;

import com.google.common.primitives.Longs;
import dev.shelfmark.tool.restore.files.BackupRuns.Run;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Chooses the runs to delete by their age, because the cluster that they show cannot tell which of them a restore will need.
 *
 * <p>An age is the sum of the steps from each run to the next, and a step counts for at most one period. A timer that
 * has paused, or a clock that has jumped, therefore deletes no more than usual.
 */
final class Thinning {
    private static final int LAST_RUNS = 3;

    /**
     * The last run of each hour stays for a day, and that of each day for a week. Both get two more periods, one because
     * a run may precede the loss by that much, and one for a jump of the clock.
     */
    private static final List<Rule> RULES = List.of(
            new Rule(Duration.ofHours(1), 24 + 2),
            new Rule(Duration.ofDays(1), 7 + 2),
            new Rule(Duration.ofDays(7), 5));

    /** A wrong clock can pass a kept copy's date at once, so the timer must also have run for this long since. */
    private static final Rule LEAST_FOR_COPIES = new Rule(Duration.ofDays(7), 3);

    private record Rule(Duration period, int count) {
        /** Returns the runs that are at most {@code count} periods older than the first. */
        List<Run> within(List<Run> newestFirst) {
            long ageMs = 0;
            for (int i = 1; i < newestFirst.size(); i++) {
                long stepMs =
                        newestFirst.get(i - 1).takenAtMs() - newestFirst.get(i).takenAtMs();
                ageMs += Longs.constrainToRange(stepMs, 0, period.toMillis());
                if (ageMs > count * period.toMillis()) {
                    return newestFirst.subList(0, i);
                }
            }
            return newestFirst;
        }

        List<Run> lastOfEachPeriod(List<Run> newestFirst) {
            List<Run> lasts = new ArrayList<>();
            for (Run run : newestFirst) {
                if (lasts.isEmpty() || !isSamePeriod(run, lasts.get(lasts.size() - 1))) {
                    lasts.add(run);
                }
            }
            return lasts;
        }

        private boolean isSamePeriod(Run one, Run other) {
            return one.series() == other.series()
                    && one.takenAtMs() / period.toMillis() == other.takenAtMs() / period.toMillis();
        }
    }

    private Thinning() {}

    /**
     * Returns the runs and kept copies that are no longer needed. The first run is the one that is being saved.
     *
     * @param isComplete a period's last complete run stays too, because a later one may lack whole groups
     */
    static List<Run> surplus(List<Run> newestFirst, Predicate<Run> isComplete) {
        List<Run> runs = newestFirst.stream().filter(run -> !run.isKeptCopy()).toList();
        List<Run> surplus = new ArrayList<>(runs.stream().skip(LAST_RUNS).toList());
        for (Rule rule : RULES) {
            List<Run> recent = rule.within(runs);
            surplus.removeAll(rule.lastOfEachPeriod(recent));
            surplus.removeAll(
                    rule.lastOfEachPeriod(recent.stream().filter(isComplete).toList()));
        }
        newestFirst.stream().filter(run -> hasExpired(run, runs)).forEach(surplus::add);
        return surplus;
    }

    private static boolean hasExpired(Run copy, List<Run> runs) {
        List<Run> later = runs.stream().filter(run -> run.isAfter(copy)).toList();
        return copy.isKeptCopy()
                && !copy.isKeptAt(runs.get(0).takenAtMs())
                && LEAST_FOR_COPIES.within(later).size() < later.size();
    }
}
