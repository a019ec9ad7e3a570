package dev.shelfmark.tool.rollback;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Which records a leader's log has. The rows cannot tell, because they still include what an unclean election has
 * abandoned.
 *
 * @param start the log start offset
 * @param epochEnds the offset after the last record of some leader epochs. An epoch that the log lacks ends where the
 *     previous one does
 */
record LeaderLog(long start, NavigableMap<Integer, Long> epochEnds) {

    /** Asks the leaders about these epochs, and leaves out the partitions that have been deleted. */
    static Map<TopicPartition, LeaderLog> ask(Brokers kafka, Map<TopicPartition, Set<Integer>> epochs) {
        Map<TopicPartition, LeaderLog> logs = new HashMap<>();
        if (epochs.isEmpty()) {
            return logs;
        }
        // A request can name only one epoch of each partition.
        List<Map<TopicPartition, OffsetAndMetadata>> requests = new ArrayList<>();
        kafka.logRanges(epochs.keySet()).forEach((partition, range) -> {
            logs.put(partition, new LeaderLog(range.start(), new TreeMap<>()));
            int request = 0;
            for (int epoch : epochs.getOrDefault(partition, Set.of())) {
                if (request == requests.size()) {
                    requests.add(new HashMap<>());
                }
                requests.get(request++).put(partition, new OffsetAndMetadata(Long.MAX_VALUE, Optional.of(epoch), ""));
            }
        });
        for (Map<TopicPartition, OffsetAndMetadata> request : requests) {
            Map<TopicPartition, Long> ends = kafka.earlierEpochEnds(request);
            logs.forEach((partition, log) -> {
                OffsetAndMetadata asked = request.get(partition);
                Long end = ends.get(partition);
                if (asked != null && end != null) {
                    log.epochEnds.put(asked.leaderEpoch().orElseThrow(), end);
                }
            });
        }
        return logs;
    }

    /** Returns the first offset of an epoch that the log may still have. */
    long startOf(int epoch) {
        Map.Entry<Integer, Long> previous = epochEnds.lowerEntry(epoch);
        return previous == null ? start : Math.max(start, previous.getValue());
    }

    /** Returns the offset after the last one of an epoch. */
    long endOf(int epoch) {
        return epochEnds.getOrDefault(epoch, Long.MAX_VALUE);
    }

    /** Whether a segment has not expired, and has none but the log's records from the log start offset on. */
    boolean contains(SegmentRecord segment) {
        return segment.endOffset() >= start
                && segment.epochRanges().stream()
                        .filter(range -> range.end() >= start)
                        .allMatch(range -> Math.max(start, range.start()) >= startOf(range.epoch())
                                && range.end() < endOf(range.epoch()));
    }
}
