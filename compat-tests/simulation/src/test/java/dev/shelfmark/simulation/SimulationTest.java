package dev.shelfmark.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs random {@link History histories}. {@code -Dsimulation.seed=N} replays one. */
class SimulationTest {

    private static final Long REPLAYED_SEED = Long.getLong("simulation.seed");

    private final String threadName = Thread.currentThread().getName();

    @AfterEach
    void restoreThreadName() {
        Thread.currentThread().setName(threadName);
    }

    @Test
    void aHundredHistories() {
        if (REPLAYED_SEED != null) {
            run(REPLAYED_SEED);
            return;
        }
        int withGaps = 0;
        for (long seed = 0; seed < 100; seed++) {
            withGaps += run(seed).hasPassedAGap() ? 1 : 0;
        }

        assertThat(withGaps).as("histories in which a consumer passes a gap").isGreaterThan(2);
    }

    @Test
    @Tag("integration")
    void nineHundredMoreHistories() {
        int repairs = 0;
        int earlyTruncations = 0;
        int lateTruncations = 0;
        for (long seed = 100; seed < 1_000; seed++) {
            History history = run(seed);
            repairs += history.neededRepair() ? 1 : 0;
            earlyTruncations += history.hasTruncatedAtAStart() ? 1 : 0;
            lateTruncations += history.hasRestartedAfterATruncation() ? 1 : 0;
        }
        assertThat(repairs).as("histories that end in a repair").isBetween(3, 100);
        assertThat(earlyTruncations)
                .as("histories in which a follower truncates tiered offsets right after its start")
                .isGreaterThan(10);
        assertThat(lateTruncations)
                .as("histories in which a running follower does so, and is restarted")
                .isGreaterThan(10);
    }

    @Test
    @Tag("long-plugin")
    void tenThousandMoreHistories() {
        for (long seed = 1_000; seed < 11_000; seed++) {
            run(seed);
        }
    }

    @Test
    void aDozenLongOutages() {
        if (REPLAYED_SEED != null) {
            runWithALongOutage(REPLAYED_SEED);
            return;
        }
        long served = LongStream.range(0, 12)
                .filter(seed -> runWithALongOutage(seed).servedAfterTheLease() > 0)
                .count();

        assertThat(served).as("histories with answers after the lease").isPositive();
    }

    @Test
    @Tag("long-plugin")
    void threeHundredMoreLongOutages() {
        LongStream.range(12, 312).forEach(SimulationTest::runWithALongOutage);
    }

    @Test
    @Tag("integration")
    void aSeedGivesTheSameHistory() {
        for (long seed = 0; seed < 20; seed++) {
            assertThat(run(seed).notes()).isEqualTo(run(seed).notes());
        }
    }

    private static History run(long seed) {
        return run(seed, Function.identity());
    }

    private static LongOutage runWithALongOutage(long seed) {
        return run(seed, History::continueWithALongOutage);
    }

    private static <T> T run(long seed, Function<History, T> sequel) {
        History history = new History(seed);
        try {
            history.run();
            return sequel.apply(history);
        } catch (AssertionError | RuntimeException e) {
            List<String> notes = history.notes();
            throw new AssertionError(
                    "replay with -Dsimulation.seed=" + seed + ": " + e.getMessage() + "\n" + String.join("\n", notes),
                    e);
        }
    }
}
