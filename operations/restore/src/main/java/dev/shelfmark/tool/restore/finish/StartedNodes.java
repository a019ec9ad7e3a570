package dev.shelfmark.tool.restore.finish;

import dev.shelfmark.tool.restore.cluster.KafkaHome;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** Checks that the nodes have started from the restored metadata, and waits for their leaders. */
final class StartedNodes {

    private final NewCluster cluster;
    private final Plan plan;
    private final String forKafkasTools;

    /** @param forKafkasTools the options with which Kafka's own tools reach the cluster */
    StartedNodes(NewCluster cluster, Plan plan, String forKafkasTools) {
        this.cluster = cluster;
        this.plan = plan;
        this.forKafkasTools = forKafkasTools;
    }

    /**
     * Waits until the cluster answers, checks that it has the planned id, and returns the names of the planned topics
     * that are missing.
     */
    SortedSet<String> findMissingTopics() {
        String clusterId = cluster.call(
                "read the cluster's id", () -> cluster.admin().describeCluster().clusterId());
        if (!clusterId.equals(plan.clusterId())) {
            throw CommandException.refused("the brokers belong to cluster " + clusterId + ", not the restored cluster "
                    + plan.clusterId() + ", whose nodes run Kafka " + KafkaHome.SUPPORTED
                    + "; correct --bootstrap-server or --from");
        }
        Set<String> ids = cluster
                .call("list the topics", () -> cluster.admin().listTopics().listings())
                .stream()
                .map(topic -> topic.topicId().toString())
                .collect(Collectors.toSet());
        return plan.topics().stream()
                .filter(topic -> !ids.contains(topic.id()))
                .map(Plan.Topic::name)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Fails unless the cluster has every planned topic. */
    void requireAllTopics() {
        Set<String> missing = findMissingTopics();
        if (!missing.isEmpty()) {
            throw CommandException.refused(
                            "the cluster lacks the topics " + Formats.some(missing)
                                    + ". Unless they were deleted or are hidden from this login, a controller did not start from its restored directory")
                    .withSteps(NewCluster.START_AGAIN);
        }
    }

    /** Waits until every partition has a leader. */
    void awaitLeaders() {
        if (!cluster.await(
                "waiting for the partitions' leaders", () -> leaderless().isEmpty())) {
            List<Plan.Partition> waiting = leaderless();
            if (!waiting.isEmpty()) {
                throw noLeader(waiting);
            }
        }
    }

    /**
     * Explains why partitions have no leader. Each broker is removed from the ISR when it first registers, except for
     * the last one, so only the broker that registered last can become the leader.
     */
    private CommandException noLeader(List<Plan.Partition> partitions) {
        String noLeader = "no broker leads "
                + Formats.some(partitions.stream().map(Plan.Partition::name).toList());
        Set<Integer> absent = new TreeSet<>();
        partitions.forEach(partition -> absent.addAll(partition.replicas()));
        absent.removeAll(cluster.runningBrokers());
        if (absent.isEmpty()) {
            return CommandException.refused(
                            noLeader
                                    + ", although all of their brokers are running. This means that the broker that started"
                                    + " last was formatted, had incomplete directories, or could not register at its first start")
                    .withSteps(NewCluster.START_AGAIN);
        }
        return CommandException.refused(noLeader + ", because these brokers are not running: " + Formats.some(absent))
                .withSteps(List.of(
                        "Start them from their restored directories. If you cannot, elect other replicas:\nkafka-leader-election.sh "
                                + forKafkasTools + " --election-type unclean --all-topic-partitions",
                        "Run this command again."));
    }

    private List<Plan.Partition> leaderless() {
        List<String> names = plan.topics().stream().map(Plan.Topic::name).toList();
        var described = cluster.call(
                "describe the topics",
                () -> cluster.admin().describeTopics(names).allTopicNames());
        Set<TopicPartition> led = KafkaClients.led(described.values());
        return plan.partitions().stream()
                .filter(partition -> !led.contains(partition.name()))
                .toList();
    }
}
