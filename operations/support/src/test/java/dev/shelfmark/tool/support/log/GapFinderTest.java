package dev.shelfmark.tool.support.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Range;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Logs whose leaders do not know their epochs as the uploading leader did. {@link LeaderLogTest} has the others. */
final class GapFinderTest {

    private static final TopicIdPartition ORDERS = new TopicIdPartition(Uuid.ONE_UUID, 0, "orders");

    @Test
    void anAbandonedSegmentHidesNoGapBeforeTheFirstEpochOfALateLeader() {
        LeaderLog late = new LeaderLog(ORDERS.topicPartition(), 0, 900, new TreeMap<>(Map.of(0, 900L, 1, 1000L)));
        SegmentRecord cut = segment(0, 299, Map.of(0, 0L));
        SegmentRecord before = segment(100, 199, Map.of(1, 100L));
        SegmentRecord after = segment(300, 899, Map.of(1, 300L));

        assertThat(gaps(late, 900, cut, before, after)).containsExactly(Range.closedOpen(200L, 300L));
        assertThat(gaps(late, 900, cut, before, segment(200, 299, Map.of(1, 200L)), after))
                .isEmpty();
    }

    @Test
    void offsetsThatCompactionHasEmptiedWithinASegmentAreNoGap() {
        LeaderLog copied = new LeaderLog(ORDERS.topicPartition(), 0, 0, new TreeMap<>(Map.of(2, 120L, 3, 300L)));

        assertThat(gaps(copied, 200, segment(0, 199, Map.of(2, 0L, 3, 100L)))).isEmpty();
    }

    private static SegmentRecord segment(long start, long end, Map<Integer, Long> epochs) {
        return SegmentRecord.builder(UUID.randomUUID(), start, end, LeaderEpochs.of(new TreeMap<>(epochs)))
                .build();
    }

    private static List<Range<Long>> gaps(LeaderLog log, long localStart, SegmentRecord... segments) {
        return new GapFinder(ORDERS, List.of())
                .inLog(log, new TieredOffsets(localStart, localStart - 1), Map.of(), List.of(segments)).stream()
                        .map(Gap::offsets)
                        .toList();
    }
}
