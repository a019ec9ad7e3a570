package dev.shelfmark.tool.dump;

import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.storage.reader.TieredLogReader;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the offsets that are missing before a partition's first segment, or between its last segment and the leader's
 * local log. Brokers keep uploading and deleting while we read. So that neither looks like a gap, we ask where the
 * local logs begin before the rows are read, and where a log starts after that.
 */
final class GapsAtEnds {

    private final TolerantLeaders leaders;
    private final Map<TopicPartition, Long> localStarts;
    private final Consumer<String> doubts;

    /** Must be called before the rows of these partitions are read. */
    GapsAtEnds(TolerantLeaders leaders, Set<TopicPartition> partitions, Consumer<String> doubts) {
        this.leaders = leaders;
        this.localStarts = leaders.localStarts(partitions);
        this.doubts = doubts;
    }

    /**
     * Returns the gaps that the leader confirms.
     *
     * @param earlierLogStart the log start offset from before the rows were read
     * @param reader has returned its last record
     */
    List<OffsetRange> of(TopicPartition name, long earlierLogStart, TieredLogReader reader) {

        long localStart = localStarts.getOrDefault(name, -1L);
        long logStart = reader.gapsAtEnds(earlierLogStart, localStart).isEmpty()
                ? earlierLogStart
                : leaders.logStarts(Set.of(name)).getOrDefault(name, -1L);
        if (logStart < 0 || localStart < 0) {
            doubts.accept("cannot tell whether segments are missing at either end of " + name
                    + ", because its leader has not reported its offsets");
            return List.of();
        }
        return reader.gapsAtEnds(logStart, localStart);
    }
}
