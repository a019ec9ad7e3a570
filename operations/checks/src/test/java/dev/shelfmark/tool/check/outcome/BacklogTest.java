package dev.shelfmark.tool.check.outcome;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

final class BacklogTest {

    private static final Duration LIMIT = Duration.ofMinutes(10);

    private static Instant minute(long minute) {
        return Instant.EPOCH.plus(Duration.ofMinutes(minute));
    }

    @Test
    void theWaitIsThatOfTheOldestOffsetThatIsLeft() {
        Backlog backlog = Backlog.NONE.seen(0, 99, minute(0)).seen(50, 199, minute(5));

        assertThat(backlog.seen(99, 199, minute(10)).since()).contains(minute(0));
        assertThat(backlog.seen(100, 199, minute(10)).since()).contains(minute(5));
        assertThat(backlog.seen(200, 299, minute(10)).since()).contains(minute(10));
        assertThat(backlog.seen(200, -1, minute(10)).since()).isEmpty();
    }

    @Test
    void forgettingSightingsNeverMakesAWaitLonger() {
        Backlog backlog = Backlog.NONE;
        for (int round = 0; round < 1_000; round++) {
            backlog = backlog.seen(0, round, minute(round));
        }

        assertThat(backlog.since()).contains(minute(0));
        for (int first = 1; first < 1_000; first++) {
            assertThat(backlog.seen(first, 999, minute(1_000)).since().orElseThrow())
                    .isBetween(minute(first), minute(999));
        }
    }

    @Test
    void aBacklogThatIsNewInEachRoundIsNotBeingWorkedOff() {
        Backlog backlog = Backlog.NONE.seen(0, 99, minute(0));

        assertThat(backlog.seen(100, 199, minute(5)).isMoving(minute(5), LIMIT)).isFalse();
        assertThat(backlog.seen(50, 199, minute(5)).isMoving(minute(5), LIMIT)).isTrue();
    }

    @Test
    void rareProgressStillCountsInALongWait() {
        Backlog backlog = Backlog.NONE.seen(0, 99, minute(0)).seen(1, 99, minute(60));

        assertThat(backlog.isMoving(minute(119), LIMIT)).isTrue();
        assertThat(backlog.isMoving(minute(120), LIMIT)).isFalse();
    }
}
