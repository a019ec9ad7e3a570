package dev.shelfmark.tool.rollback;

import dev.shelfmark.tool.migrate.comparison.ReadHole;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** Decides which of the lookups that fail in Kafka's cache a consumer can make. Nobody asks for expired or abandoned records. */
final class HiddenOffsets {

    private HiddenOffsets() {}

    static Optional<Obstacle> find(Brokers kafka, List<ReadHole> holes, String cure) {
        Map<TopicPartition, LeaderLog> logs = LeaderLog.require(
                kafka,
                holes.stream().map(hole -> hole.partition().topicPartition()).collect(Collectors.toSet()));
        List<String> hidden = new ArrayList<>();
        for (ReadHole hole : holes) {
            LeaderLog log = logs.get(hole.partition().topicPartition());
            if (log != null) {
                long start = Math.max(hole.start(), log.startOf(hole.epoch()));
                long end = Math.min(hole.end(), log.endOf(hole.epoch()));
                if (start < end) {
                    hidden.add(start + " to " + (end - 1) + " of "
                            + hole.partition().topicPartition());
                }
            }
        }
        if (hidden.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(Obstacle.error(
                Obstacle.Kind.HIDDEN_OFFSETS,
                "Kafka's own manager would not find offsets " + Obstacles.some(hidden)
                        + ", because a segment that finished later hides them, so consumers would skip records",
                List.of(cure)));
    }
}
