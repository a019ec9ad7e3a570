package dev.shelfmark.tool.migrate.preflight;

import com.google.common.collect.Maps;
import dev.shelfmark.tool.migrate.run.Goal;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.MigrationOptions;
import dev.shelfmark.tool.migrate.run.TopicRules;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacle.Kind;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.migrate.strimzi.KafkaResource;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Assignment;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.ClusterLayout.Topic;
import dev.shelfmark.tool.support.kafka.KafkaRelease;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Finds obstacles in a cluster's layout, such as missing ACLs, unsuitable settings of the metadata topic, partitions
 * without a leader, and brokers that are down.
 */
public final class KafkaRules {
    private static final String TOPIC = "the topic " + MetadataTopic.NAME;

    private final ClusterLayout layout;
    private final Goal goal;
    private final MigrationOptions options;

    public KafkaRules(ClusterLayout layout, Goal goal, MigrationOptions options) {
        this.layout = layout;
        this.goal = goal;
        this.options = options;
    }

    public List<Obstacle> evaluate() {
        List<Obstacle> found = new ArrayList<>();
        Topic topic = layout.metadataTopic().orElse(null);
        if (topic == null) {
            missingTopic().ifPresent(found::add);
        } else {
            found.addAll(acls(topic));
            found.addAll(leaders(topic));
            singleReplica(topic).ifPresent(found::add);
            if (topic.settings() != null) {
                found.addAll(settings(topic.settings()));
            }
        }
        found.addAll(otherTopics());
        found.addAll(brokers());
        return found;
    }

    /** Downgrades an obstacle to a warning if it affects only the cutover, and this run is just an import. */
    private Obstacle afterTheImport(Obstacle obstacle) {
        return goal == Goal.IMPORT ? obstacle.asWarning() : obstacle;
    }

    private Optional<Obstacle> missingTopic() {
        if (layout.metadataTopicPresence() == Presence.HIDDEN) {
            return Optional.of(lacks(Kind.NO_READ_ACL, "Describe, DescribeConfigs and Read on " + TOPIC));
        }
        String problem = "the cluster has no topic " + MetadataTopic.NAME;
        if (goal == Goal.IMPORT || goal == Goal.CUTOVER) {
            return Optional.of(Obstacle.error(
                    Kind.NO_METADATA_TOPIC,
                    problem + ", so it does not tier with Kafka's own manager",
                    "If the cluster has never used tiered storage, register it with 'shelfmark init'. If the"
                            + " topic was deleted, follow " + Migration.RECOVERY_GUIDE));
        }
        if (options.metadataTopicPartitions != null) {
            return Optional.empty();
        }
        return Optional.of(Obstacle.error(
                Kind.NO_METADATA_TOPIC,
                problem,
                "Create it with --metadata-topic-partitions N, using the brokers'"
                        + " remote.log.metadata.topic.num.partitions (50 by default)"));
    }

    /** Finds brokers that are too old for the plugin. They cannot say which offsets are tiered either. */
    public static Optional<Obstacle> oldBrokers(Brokers kafka, ClusterLayout layout) {
        return KafkaRelease.whyTooOldFor("a migration", kafka, layout)
                .map(why -> Obstacle.error(
                        Kind.OLD_KAFKA, why, "Upgrade Kafka before you install the plugin on any broker"));
    }

    /** Returns an obstacle unless Strimzi's resource configures the plugin, has been fully rolled out, and is ready. */
    public static Optional<Obstacle> unfinishedRoll(KafkaResource resource) {
        if (!resource.hasPlugin()) {
            return Optional.of(Obstacle.error(
                    Kind.ROLL_INCOMPLETE,
                    resource + " does not set " + BrokerInstructions.CLASS_NAME
                            + " to the plugin, so Strimzi runs the brokers without it, or is about to",
                    "Apply the resource with Shelfmark's lines, and wait until it is ready"));
        }
        if (resource.isRolledOut() && resource.isReady()) {
            return Optional.empty();
        }
        return Optional.of(Obstacle.error(
                Kind.ROLL_INCOMPLETE,
                resource.isRolledOut()
                        ? resource + " is not ready"
                        : "Strimzi has not finished applying the latest change of " + resource,
                "Wait until the resource is ready. If that does not happen, 'kubectl describe kafka " + resource.name()
                        + "' shows why"));
    }

    /** Returns the obstacle for a login that needs to create the metadata topic, but lacks the permission. */
    static Obstacle noCreateAcl() {
        return lacks(Kind.NO_CREATE_ACL, "Create on " + TOPIC + ", which --metadata-topic-partitions needs");
    }

    private static Obstacle lacks(Kind kind, String acl) {
        return Obstacle.error(kind, "this login lacks " + acl, Acls.ADVICE);
    }

    /** Finds the ACLs that this login lacks on the metadata topic. */
    List<Obstacle> acls(Topic topic) {
        List<Obstacle> found = new ArrayList<>();
        if (!topic.allowed().contains(AclOperation.READ)) {
            found.add(lacks(Kind.NO_READ_ACL, "Read on " + TOPIC));
        }
        if (!topic.allowed().contains(AclOperation.WRITE)) {
            found.add(afterTheImport(
                    lacks(Kind.NO_WRITE_ACL, "Write on " + TOPIC + ", which a cutover and a rollback need")));
        }
        if (!topic.allowed().contains(AclOperation.DELETE)) {
            Obstacle delete = lacks(Kind.NO_DELETE_ACL, "Delete on " + TOPIC + ", which a rollback needs");
            found.add(goal == Goal.ROLLBACK ? delete : delete.asWarning());
        }
        return found;
    }

    private List<Obstacle> leaders(Topic topic) {
        List<TopicPartition> leaderless = partitions(topic, partition -> !partition.hasLeader());
        if (!leaderless.isEmpty()) {
            String otherwise = goal == Goal.IMPORT || goal == Goal.CUTOVER
                    ? "follow " + Migration.RECOVERY_GUIDE
                    : "replace the topic (docs/guides/blocked-migration.md#replace-the-topic)";
            return List.of(Obstacle.error(
                    Kind.TOPIC_WITHOUT_LEADER,
                    "there is no leader for " + Obstacles.some(leaderless),
                    "Start a broker that has a replica. If all replicas are lost, " + otherwise));
        }
        long minimum = topic.settings() == null ? 1 : topic.settings().minInSyncReplicas();
        // Brokers cap min.insync.replicas at the partition's number of replicas.
        List<TopicPartition> tooFew = partitions(
                topic,
                partition -> partition.inSync().size()
                        < Math.min(minimum, partition.replicas().size()));
        if (tooFew.isEmpty()) {
            return List.of();
        }
        return List.of(afterTheImport(Obstacle.error(
                Kind.TOPIC_UNDER_MIN_ISR,
                "fewer than min.insync.replicas=" + minimum + " replicas are in sync for " + Obstacles.some(tooFew),
                "Start the missing brokers, and wait until they are in the ISR")));
    }

    /**
     * Warns before a rollback if the metadata topic is not replicated. This can happen if the topic was created for the
     * cutover marker while only one broker was running.
     */
    private Optional<Obstacle> singleReplica(Topic topic) {
        List<TopicPartition> single =
                partitions(topic, partition -> partition.replicas().size() == 1);
        if (goal != Goal.ROLLBACK || single.isEmpty() || layout.knownBrokers().size() == 1) {
            return Optional.empty();
        }
        return Optional.of(Obstacle.warning(
                Kind.TOPIC_NOT_REPLICATED,
                "there is only one replica of " + Obstacles.some(single)
                        + ", so after the rollback the loss of a disk would lose metadata",
                "Add replicas with kafka-reassign-partitions.sh"));
    }

    private static List<TopicPartition> partitions(Topic topic, Predicate<Assignment> such) {
        return List.copyOf(Maps.filterValues(topic.partitions(), such::test).keySet());
    }

    private List<Obstacle> settings(TopicInfo settings) {
        List<Obstacle> found = new ArrayList<>();
        TopicRules.compaction(settings).ifPresent(found::add);
        TopicRules.retention(settings).map(this::afterTheImport).ifPresent(found::add);
        TopicRules.messageSize(settings).map(this::afterTheImport).ifPresent(found::add);
        if (settings.allowsUncleanElection()) {
            found.add(Obstacle.warning(
                    Kind.TOPIC_UNCLEAN_ELECTION,
                    TOPIC + " has unclean.leader.election.enable=true, so it can lose records",
                    "Set it to false for this topic"));
        }
        return found;
    }

    private List<Obstacle> otherTopics() {
        List<Obstacle> found = new ArrayList<>();
        List<String> unreadable = layout.topics().stream()
                .filter(topic -> topic.settings() == null && !topic.internal())
                .map(Topic::name)
                .toList();
        if (!unreadable.isEmpty()) {
            found.add(lacks(Kind.NO_READ_ACL, "DescribeConfigs on " + Obstacles.some(unreadable)));
        }
        if (!layout.seesAllTopics()) {
            found.add(Obstacle.warning(
                    Kind.HIDDEN_TOPICS,
                    "this login may not describe every topic, so the command cannot detect missing segments"
                            + " or brokers for the hidden topics",
                    Acls.ADVICE));
        }
        List<TopicPartition> leaderless = layout.topics().stream()
                .filter(Topic::tiered)
                .flatMap(topic -> partitions(topic, partition -> !partition.hasLeader()).stream())
                .toList();
        if (!leaderless.isEmpty() && goal != Goal.MARKER) {
            found.add(Obstacle.error(
                    Kind.PARTITION_WITHOUT_LEADER,
                    "there is no leader for " + Obstacles.some(leaderless)
                            + ", so it is unknown which offsets are tiered",
                    "Start a broker that had an in-sync replica. Electing any other replica would be an unclean"
                            + " election, which can lose records, including tiered ones"));
        }
        return found;
    }

    private List<Obstacle> brokers() {
        return layout.knownBrokers().stream()
                .filter(broker -> !layout.isRunning(broker) && !options.absent.contains(broker))
                .map(KafkaRules::brokerDown)
                .map(this::afterTheImport)
                .toList();
    }

    /**
     * Returns the obstacle for a broker that is down. We cannot know whether that broker will come back with the
     * plugin.
     */
    public static Obstacle brokerDown(int broker) {
        return Obstacle.error(
                Kind.BROKER_DOWN,
                "broker " + broker + " is down or frozen, and might come back without the plugin",
                "Start it with the plugin, or confirm with --absent " + broker + " that its process has ended");
    }
}
