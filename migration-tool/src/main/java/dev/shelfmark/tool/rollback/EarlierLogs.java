package dev.shelfmark.tool.rollback;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.migrate.run.Migration;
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

    private final Migration run;
    private final Map<TopicPartition, LeaderLog> logs;
    private final List<String> found = new ArrayList<>();

    /** Leaves out the partitions without a leader, for which other checks stop the command. */
    EarlierLogs(Migration run, List<TopicIdPartition> tiered) {
        this.run = run;
        Brokers kafka = run.kafka();
        Set<TopicIdPartition> leaderless = kafka.leaderlessTieredPartitions();
        this.logs = LeaderLog.require(
                kafka,
                tiered.stream()
                        .filter(partition -> !leaderless.contains(partition))
                        .map(TopicIdPartition::topicPartition)
                        .collect(Collectors.toSet()));
    }

    void add(TopicIdPartition partition, List<SegmentRecord> segments) {
        LeaderLog log = logs.get(partition.topicPartition());
        if (log == null || segments.stream().noneMatch(EarlierLog.mayHave(log))) {
            return;
        }
        // A copy of the metadata topic drops deleted segments, so even after the switch, these come from the catalogue.
        List<SegmentRecord> rows = new ArrayList<>(segments);
        run.store()
                .listing()
                .segments(KafkaMapping.key(run.clusterId(), partition), CatalogueListing.Kept.DELETED)
                .beforeEachPage(run.cancellation()::check)
                .forEach(rows::add);
        EarlierLog.among(rows, log)
                .map(earlier -> EarlierLog.describeSize(earlier.segments()))
                .ifPresent(size -> found.add(partition.topicPartition() + " (" + size + ")"));
    }

    Optional<Obstacle> obstacle() {
        if (found.isEmpty()) {
            return Optional.empty();
        }
        boolean isTopicInUse = run.state()
                .stored()
                .filter(state -> state == ClusterState.BRIDGED || state == ClusterState.IMPORTING)
                .isPresent();
        String first = isTopicInUse
                ? "First run 'shelfmark migrate', because the next steps need the catalogue to be the source of truth. "
                : "";
        return Optional.of(Obstacle.error(
                Obstacle.Kind.EARLIER_LOG,
                "without the plugin, Kafka would at once delete the earlier log of " + Obstacles.some(found)
                        + ", which holds records from before a loss of disks or an unclean election",
                first + "Bring those records back if you need them (" + EarlierLog.GUIDE
                        + "), give them up with 'shelfmark repair --retire TOPIC --include EARLIER_LOG', and then"
                        + " roll back again"));
    }
}
