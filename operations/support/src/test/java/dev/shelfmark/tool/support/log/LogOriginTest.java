package dev.shelfmark.tool.support.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** In each case, the leader's log starts at offset 400, in epoch 5. */
final class LogOriginTest {

    private static SegmentRecord row(long start, long end, Map<Integer, Long> epochs) {
        return SegmentRecord.builder(UUID.randomUUID(), start, end, LeaderEpochs.of(new TreeMap<>(epochs)))
                .state(SegmentState.COPY_SEGMENT_FINISHED)
                .build();
    }

    private static SegmentRecord row(long start, long end, int epoch) {
        return row(start, end, Map.of(epoch, start));
    }

    private static int oldestEpoch(SegmentRecord... rows) {
        return new LogOrigin(400, 5).tracedThrough(List.of(rows)).epoch();
    }

    @Test
    void aSegmentLeadsBackPastAnEpochThatTheLogNeverHad() {
        assertThat(oldestEpoch(row(200, 899, Map.of(0, 200L, 1, 300L)), row(200, 399, Map.of(0, 200L, 5, 250L))))
                .isZero();
    }

    @Test
    void anEpochWithoutAnUploadContinuesTheOneThatEndsAtTheLogsStart() {
        assertThat(oldestEpoch(row(200, 899, 0), row(200, 399, Map.of(0, 200L, 1, 250L))))
                .isZero();
    }

    @Test
    void anElectionWithinTheEarlierLogShowsNothingAboutTheServedOne() {
        assertThat(oldestEpoch(row(200, 899, 0), row(200, 349, Map.of(0, 200L, 1, 250L)), row(0, 499, 5)))
                .isEqualTo(5);
    }

    @Test
    void anEpochOfTheEarlierLogMayEndByChanceWhereTheServedLogsRowsBegin() {
        assertThat(oldestEpoch(row(300, 899, Map.of(0, 300L, 1, 400L)), row(400, 499, 5)))
                .isEqualTo(5);
    }

    @Test
    void theServedLogMayHaveLostItsFirstRows() {
        assertThat(oldestEpoch(row(0, 899, 0), row(900, 999, 5))).isEqualTo(5);
    }
}
