package dev.shelfmark.tool.rollback;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/** Finds the partitions that have second copies. Of each partition, it keeps only the segments that overlap. */
final class OverlapSearch {
    private final Map<TopicIdPartition, List<SegmentRecord>> overlapping = new LinkedHashMap<>();

    /** @param segments a tiered partition's {@link CountedSegments} */
    void add(TopicIdPartition partition, List<SegmentRecord> segments) {
        List<SegmentRecord> found = new ArrayList<>();
        long highest = -1;
        for (int i = 0; i < segments.size(); i++) {
            SegmentRecord segment = segments.get(i);
            if (segment.startOffset() <= highest
                    || (i + 1 < segments.size() && segments.get(i + 1).startOffset() <= segment.endOffset())) {
                found.add(segment);
            }
            highest = Math.max(highest, segment.endOffset());
        }
        if (!found.isEmpty()) {
            overlapping.put(partition, found);
        }
    }

    /** Asks the leaders which of the segments belong to their logs. */
    List<Overlap> finish(Brokers kafka) {
        Map<TopicPartition, LeaderLog> logs = LeaderLog.require(
                kafka,
                overlapping.keySet().stream()
                        .map(TopicIdPartition::topicPartition)
                        .collect(Collectors.toSet()));
        List<Overlap> found = new ArrayList<>();
        overlapping.forEach((partition, segments) -> {
            LeaderLog log = logs.get(partition.topicPartition());
            if (log != null) {
                found.add(new Overlap(partition, log, segments).keeping(log::contains));
            }
        });
        found.removeIf(overlap -> overlap.bytesOfSecondCopies() == 0);
        return found;
    }
}
