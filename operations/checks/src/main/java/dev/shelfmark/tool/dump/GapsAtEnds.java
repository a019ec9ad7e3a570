package dev.shelfmark.tool.dump;

import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.storage.reader.TieredLogReader;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the offsets that are missing before a partition's first segment, or between its last segment and the leader's
 * local log. Brokers keep uploading and deleting while we read. So that neither looks like a gap, we ask where the
 * local logs begin before the rows are read, and where a log starts after that.
 */
final class GapsAtEnds {

    private final TolerantLeaders leaders;
    private final Map<TopicPartition, Answer<ListOffsetsResultInfo>> localStarts;
    private final Consumer<String> doubts;

    /** Must be called before the rows of these partitions are read. */
    GapsAtEnds(TolerantLeaders leaders, Set<TopicPartition> partitions, Consumer<String> doubts) {
        this.leaders = leaders;
        this.localStarts = leaders.offsets(partitions, OffsetKind.LOCAL_START);
        this.doubts = doubts;
    }

    /**
     * Returns the gaps that the leader confirms.
     *
     * @param earlierLogStart the log start offset from before the rows were read
     * @param reader has returned its last record
     */
    List<OffsetRange> of(TopicPartition name, long earlierLogStart, TieredLogReader reader) {
        Answer<List<OffsetRange>> gaps = Objects.requireNonNull(localStarts.get(name))
                .flatMap(local ->
                        reader.gapsAtEnds(earlierLogStart, local.offset()).isEmpty()
                                ? Answer.of(List.of())
                                : Objects.requireNonNull(leaders.offsets(Set.of(name), OffsetKind.START)
                                                .get(name))
                                        .map(start -> reader.gapsAtEnds(start.offset(), local.offset())));
        gaps.unknown()
                .ifPresent(unknown -> doubts.accept("cannot tell whether segments are missing at either end of " + name
                        + ", because " + unknown.why()));
        return gaps.orElse(List.of());
    }
}
