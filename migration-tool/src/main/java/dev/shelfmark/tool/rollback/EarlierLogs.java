package dev.shelfmark.tool.rollback;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.log.EarlierLog;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/** Finds the partitions that have an {@link EarlierLog}, which only the plugin keeps from Kafka's retention. */
final class EarlierLogs {

    private final Map<TopicPartition, LeaderLog> logs;
    private final List<String> found = new ArrayList<>();

    /** Leaves out the partitions without a leader, for which other checks stop the command. */
    EarlierLogs(Brokers kafka, List<TopicIdPartition> tiered) {
        Set<TopicIdPartition> leaderless = kafka.leaderlessTieredPartitions();
        this.logs = LeaderLog.require(
                kafka,
                tiered.stream()
                        .filter(partition -> !leaderless.contains(partition))
                        .map(TopicIdPartition::topicPartition)
                        .collect(Collectors.toSet()));
    }

    void add(TopicIdPartition partition, List<SegmentRecord> segments) {
        Optional.ofNullable(logs.get(partition.topicPartition()))
                .flatMap(log -> EarlierLog.among(segments, log))
                .ifPresent(earlier -> found.add(partition.topicPartition() + " (" + earlier.describeSize() + ")"));
    }

    Optional<Obstacle> obstacle() {
        if (found.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(Obstacle.error(
                Obstacle.Kind.EARLIER_LOG,
                "without the plugin, Kafka would at once delete the earlier log of " + Obstacles.some(found)
                        + ", which holds the records from before the partition started again",
                "Bring those records back first, and then give the earlier log up (" + EarlierLog.GUIDE + ")"));
    }
}
