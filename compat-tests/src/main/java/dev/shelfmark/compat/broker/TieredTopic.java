package dev.shelfmark.compat.broker;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** A topic of a {@link TestCluster}: its offsets in each tier, and administrative operations. */
public record TieredTopic(TestCluster cluster, String name, Uuid id) {

    private static final Duration TIER_LIMIT = Duration.ofSeconds(90);
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Pattern MANIFEST = Pattern.compile("^\\d{20}-(.+)\\.rsm-manifest$");

    static TieredTopic create(TestCluster cluster, TopicSpec spec) {
        Map<Integer, List<Integer>> assignment = new HashMap<>();
        for (int partition = 0; partition < spec.replicas().size(); partition++) {
            assignment.put(partition, spec.replicas().get(partition));
        }
        NewTopic topic = new NewTopic(spec.name(), assignment).configs(spec.config());
        Uuid id = Kafka.answer(
                cluster.admin().createTopics(List.of(topic)).topicId(spec.name()), "creating topic " + spec.name());
        TieredTopic tiered = new TieredTopic(cluster, spec.name(), id);
        assignment.keySet().forEach(tiered::leader);
        return tiered;
    }

    public TopicPartition partition(int number) {
        return new TopicPartition(name, number);
    }

    /** Returns a partition's current offsets. */
    public TierOffsets offsets(int partition) {
        return new TierOffsets(
                offset(partition, OffsetSpec.earliest()),
                offset(partition, OffsetSpec.earliestLocal()),
                offset(partition, OffsetSpec.latestTiered()),
                offset(partition, OffsetSpec.latest()));
    }

    private long offset(int partition, OffsetSpec spec) {
        Admin admin = cluster.admin();
        return Kafka.answer(
                        admin.listOffsets(Map.of(partition(partition), spec)).partitionResult(partition(partition)),
                        "the " + spec.getClass().getSimpleName() + " of " + partition(partition))
                .offset();
    }

    /** Waits until a partition's offsets meet a condition. A failure reports the last offsets. */
    public TierOffsets await(int partition, String what, Predicate<TierOffsets> condition) {
        return polling(partition(partition) + " to be " + what)
                // The leader may learn of a new topic later than the broker that named it as leader.
                .ignoreExceptionsMatching(e -> e.getCause() instanceof UnknownTopicOrPartitionException)
                .until(() -> offsets(partition), condition);
    }

    private static ConditionFactory polling(String what) {
        return Awaitility.await(what).atMost(TIER_LIMIT).pollInterval(POLL);
    }

    /** Waits until all but the active segment is in the remote tier, and there only. */
    public TierOffsets awaitTiered(int partition) {
        return await(
                partition,
                "tiered and gone locally",
                now -> now.latestTiered() >= 0
                        && now.localStart() == now.latestTiered() + 1
                        && leader(partition).baseOffsets(partition(partition)).equals(List.of(now.localStart())));
    }

    public Broker leader(int partition) {
        return awaitLeader(partition, leader -> true);
    }

    /** Waits for a leader that meets a condition. */
    public Broker awaitLeader(int partition, Predicate<Broker> condition) {
        return polling("a leader of " + partition(partition))
                .until(
                        () -> leaderNow(partition),
                        leader -> leader.filter(condition).isPresent())
                .orElseThrow();
    }

    private Optional<Broker> leaderNow(int partition) {
        return description()
                .map(topic -> topic.partitions().get(partition).leader())
                .filter(node -> node.id() >= 0)
                .map(node -> cluster.broker(node.id()));
    }

    private Optional<TopicDescription> description() {
        try {
            return Optional.ofNullable(
                    Kafka.answer(cluster.admin().describeTopics(List.of(name)).allTopicNames(), "describing " + name)
                            .get(name));
        } catch (IllegalStateException notYet) {
            return Optional.empty();
        }
    }

    /** Waits until exactly these brokers are in sync. */
    public void awaitInSync(int partition, Set<Integer> brokers) {
        polling("the in-sync replicas of " + partition(partition) + " to be " + brokers)
                .until(() -> inSync(partition), brokers::equals);
    }

    private Set<Integer> inSync(int partition) {
        return description().stream()
                .flatMap(topic -> topic.partitions().get(partition).isr().stream())
                .map(Node::id)
                .collect(Collectors.toSet());
    }

    /** Moves a partition to these brokers and waits until they are in sync. */
    public void moveTo(int partition, List<Integer> brokers) {
        var move = Map.of(partition(partition), Optional.of(new NewPartitionReassignment(brokers)));
        Kafka.answer(
                cluster.admin().alterPartitionReassignments(move).all(),
                "moving " + partition(partition) + " to " + brokers);
        awaitInSync(partition, Set.copyOf(brokers));
    }

    /** Moves the leadership to a broker, which must be the first of the replicas. */
    public void lead(int partition, int leader, List<Integer> replicas) {
        moveTo(partition, replicas);
        if (leader(partition).id() == leader) {
            return;
        }
        var election = cluster.admin().electLeaders(ElectionType.PREFERRED, Set.of(partition(partition)));
        Kafka.answer(election.all(), "electing the preferred leader of " + partition(partition));
        awaitLeader(partition, broker -> broker.id() == leader);
    }

    /** Changes the topic's configuration. */
    public void configure(String key, String value) {
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
        AlterConfigOp change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        Kafka.answer(
                cluster.admin()
                        .incrementalAlterConfigs(Map.of(topic, List.of(change)))
                        .all(),
                "setting " + key + " of " + name);
    }

    /** Deletes the topic. The brokers delete its remote segments asynchronously. */
    public void delete() {
        Kafka.answer(cluster.admin().deleteTopics(List.of(name)).all(), "deleting topic " + name);
    }

    /** The ids of the complete segments in the remote tier. */
    public Set<String> remoteSegments(int partition) {
        return FileTrees.names(cluster.remoteTier().resolve(name + "-" + id + "/" + partition)).stream()
                .flatMap(file -> MANIFEST.matcher(file).results())
                .map(match -> match.group(1))
                .collect(Collectors.toSet());
    }

    @Override
    public String toString() {
        return name + " (" + id + ")";
    }
}
