package dev.shelfmark.tool.rollback;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.log.CountedLog;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds rows below the log start offset, such as those that a database backup has revived. Without the plugin, Kafka
 * counts them towards {@code retention.bytes}, and deletes as many live records.
 *
 * <p>Every expiry looks the same for a moment, so a row counts only if the brokers do not delete it while we wait.
 */
final class RevivedRows {
    private static final Duration BETWEEN_LOOKS = Duration.ofSeconds(1);

    private final Migration run;
    private final CountedSegments counted;
    private final Map<TopicPartition, LogRange> logs;
    private final Map<TopicIdPartition, List<SegmentRecord>> expired = new LinkedHashMap<>();

    /** @param limited the partitions of the topics that have a {@code retention.bytes} */
    RevivedRows(Migration run, CountedSegments counted, List<TopicIdPartition> limited) {
        this.run = run;
        this.counted = counted;
        this.logs = run.kafka()
                .logRanges(
                        limited.stream().map(TopicIdPartition::topicPartition).collect(Collectors.toSet()));
    }

    void add(TopicIdPartition partition, List<SegmentRecord> segments) {
        LogRange log = logs.get(partition.topicPartition());
        List<SegmentRecord> below = segments.stream()
                .filter(row -> log != null && row.endOffset() < log.start())
                .toList();
        if (!below.isEmpty()) {
            expired.put(partition, below);
        }
    }

    /**
     * Waits for the brokers to delete the rows, and returns a loss if some are left.
     *
     * @param catchUp runs before each look, because a copy of the metadata topic does not see new deletions by itself
     */
    Optional<Obstacle> await(Duration patience, Runnable catchUp) {
        Deadline deadline = Deadline.in(patience);
        if (!expired.isEmpty() && !deadline.passed()) {
            run.progress().line("waiting: brokers have yet to delete " + describe());
        }
        deadline.await(() -> {
            if (!expired.isEmpty()) {
                run.cancellation().pause(BETWEEN_LOOKS);
                catchUp.run();
                counted.readEach(
                        List.copyOf(expired.keySet()),
                        (partition, rows) -> expired.computeIfPresent(partition, (same, earlier) -> {
                            Set<UUID> ids = earlier.stream()
                                    .map(SegmentRecord::segmentId)
                                    .collect(Collectors.toSet());
                            return rows.stream()
                                    .filter(row -> ids.contains(row.segmentId()))
                                    .toList();
                        }));
                expired.values().removeIf(List::isEmpty);
            }
            return expired.isEmpty();
        });
        if (expired.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(Obstacle.error(
                Obstacle.Kind.EXPIRED_ROWS,
                "brokers have not deleted " + describe() + ". Without the plugin, Kafka would count them towards"
                        + " retention.bytes, and delete live records",
                "After a database backup was restored, wait until the brokers have caught up. Otherwise, run"
                        + " 'shelfmark check' to see why deletions fail"));
    }

    private String describe() {
        List<SegmentRecord> all =
                expired.values().stream().flatMap(List::stream).toList();
        return Formats.count(all.size(), "expired segment") + " (" + Formats.bytes(CountedLog.bytesOf(all)) + ") of "
                + Obstacles.some(expired.keySet().stream()
                        .map(TopicIdPartition::topicPartition)
                        .toList());
    }
}
