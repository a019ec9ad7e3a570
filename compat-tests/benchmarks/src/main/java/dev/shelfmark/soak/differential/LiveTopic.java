package dev.shelfmark.soak.differential;

import static dev.shelfmark.compat.broker.Kafka.unlessRepeated;

import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.TopicSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterReplicaLogDirsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DeleteRecordsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** Applies a history to a topic of a real cluster. Each operation is repeated until the cluster has accepted it. */
final class LiveTopic implements TopicOperations {

    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration ELECTION_LIMIT = Duration.ofSeconds(5);
    private static final Duration CONSUMING = Duration.ofSeconds(3);

    /** Longer than the interval of Kafka's tasks. */
    private static final Duration QUIET = Duration.ofMillis(2500);

    private final Side side;
    private final Admin admin;
    private final String name;
    private final List<Uuid> ids = new CopyOnWriteArrayList<>();
    private final List<LivePartition> partitions = new ArrayList<>();
    private final Set<String> discarded = new HashSet<>();

    LiveTopic(Side side, String name) {
        this.side = side;
        this.admin = side.cluster().admin();
        this.name = name;
    }

    KafkaDistribution kafka() {
        return side.kafka();
    }

    /** Returns the manifests that existed at a time when tiering was turned off. */
    Set<String> discarded() {
        return Set.copyOf(discarded);
    }

    /** Returns the partitions whose replicas on both brokers are in sync. */
    List<TopicPartition> replicated() {
        return description().partitions().stream()
                .filter(partition -> partition.isr().size() == 2)
                .map(partition -> new TopicPartition(name, partition.partition()))
                .toList();
    }

    List<LivePartition> partitions() {
        return List.copyOf(partitions);
    }

    LivePartition partition(int number) {
        return partitions.get(number);
    }

    /** Returns the directory with a partition's objects. The incarnation counts the topic's creations, from 0. */
    Path objects(int incarnation, int partition) {
        return side.cluster().remoteTier().resolve(name + "-" + ids.get(incarnation) + "/" + partition);
    }

    /** Returns the directory with the objects of a partition of the topic that exists now. */
    Path objects(int partition) {
        return objects(ids.size() - 1, partition);
    }

    /** Returns the names of the objects that the topic has now. */
    List<List<String>> objectNames() {
        return IntStream.range(0, partitions.size())
                .mapToObj(partition -> StoredSegment.manifests(objects(partition)))
                .toList();
    }

    /** Returns the id of a partition's leader, or -1. */
    int leader(int partition) {
        Node leader = description().partitions().get(partition).leader();
        return leader == null ? -1 : leader.id();
    }

    private TopicDescription description() {
        return Patience.answer(
                "describing " + name,
                () -> admin.describeTopics(List.of(name)).allTopicNames().thenApply(topics -> topics.get(name)));
    }

    @Override
    public void create(List<Integer> replicas, Settings settings) {
        TopicSpec spec = new TopicSpec(name, List.of(replicas), settings.config(kafka()))
                .with("internal.segment.bytes", Integer.toString(SEGMENT_BYTES))
                .with("file.delete.delay.ms", "1000");
        NewTopic topic = new NewTopic(name, Map.of(0, replicas))
                .configs(kafka().suiting(spec).config());
        Patience.answer(
                "creating " + name,
                () -> unlessRepeated(admin.createTopics(List.of(topic)).all(), TopicExistsException.class));
        if (!ids.isEmpty()) {
            // A broker that lags behind would put new records into the deleted topic.
            side.awaitMetadata();
        }
        ids.add(description().topicId());
        partitions.clear();
        partitions.add(new LivePartition(side.cluster(), new TopicPartition(name, 0)));
    }

    @Override
    public void delete() {
        Patience.answer(
                "deleting " + name,
                () -> unlessRepeated(admin.deleteTopics(List.of(name)).all(), UnknownTopicOrPartitionException.class));
    }

    @Override
    public void addPartition(int leader) {
        Patience.answer("adding a partition to " + name, () -> {
            int count = description().partitions().get(0).replicas().size();
            List<Integer> replicas = List.of(leader, leader == 1 ? 2 : 1).subList(0, count);
            var increase = Map.of(name, NewPartitions.increaseTo(partitions.size() + 1, List.of(replicas)));
            return unlessRepeated(admin.createPartitions(increase).all(), InvalidPartitionsException.class);
        });
        partitions.add(new LivePartition(side.cluster(), new TopicPartition(name, partitions.size())));
    }

    @Override
    public void produce(int partition, int records, int ageDays, Delivery delivery) {
        partitions.get(partition).produce(records, ageDays, delivery);
    }

    @Override
    public void produceDoomed(int partition, int records, int ageDays) {
        LivePartition log = partitions.get(partition);
        if (side.willElectUncleanly(log.id())) {
            log.produceDoomed(records, ageDays);
        }
    }

    @Override
    public void consume(int partition, int broker) {
        partitions.get(partition).consume(broker, CONSUMING);
    }

    /** Asks for the log start offset instead of trusting the answer, which waits for followers that may be stuck. */
    @Override
    public void deleteRecords(int partition, int lastRecord) {
        LivePartition log = partitions.get(partition);
        long offset = log.offsetOf(lastRecord) + 1;
        var request = Map.of(log.id(), RecordsToDelete.beforeOffset(offset));
        boolean deleted = Patience.until(Patience.LIMIT, POLL, () -> {
            var options = new DeleteRecordsOptions().timeoutMs(5000);
            return succeeds(admin.deleteRecords(request, options).all()) || log.logStartOffset() >= offset;
        });
        if (!deleted) {
            throw new IllegalStateException("the log start offset of " + log.id() + " does not move to " + offset);
        }
    }

    @Override
    public void configure(Settings settings) {
        if (!settings.tiered()) {
            objectNames().forEach(discarded::addAll);
        }
        List<AlterConfigOp> changes = settings.config(kafka()).entrySet().stream()
                .map(each ->
                        new AlterConfigOp(new ConfigEntry(each.getKey(), each.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
        Patience.answer(
                "configuring " + name,
                () -> admin.incrementalAlterConfigs(Map.of(topic, changes)).all());
    }

    @Override
    public void move(int partition, List<Integer> replicas) {
        TopicPartition id = partitions.get(partition).id();
        var move = Map.of(id, Optional.of(new NewPartitionReassignment(replicas)));
        Patience.answer(
                "moving " + id, () -> admin.alterPartitionReassignments(move).all());
        Patience.until(
                ELECTION_LIMIT,
                POLL,
                () -> succeeds(admin.electLeaders(ElectionType.PREFERRED, Set.of(id))
                                .all())
                        || leader(partition) == replicas.get(0));
    }

    /** Makes one attempt, because the broker may be down or the partition may be on its way to the other broker. */
    @Override
    public void moveToOtherDirectory(int partition) {
        int leader = leader(partition);
        if (leader < 0) {
            return;
        }
        TopicPartition id = partitions.get(partition).id();
        var replica = new TopicPartitionReplica(name, partition, leader);
        side.cluster().broker(leader).logDirectories().stream()
                .filter(directory -> !Files.exists(directory.resolve(id.toString())))
                .findFirst()
                .ifPresent(other -> succeeds(admin.alterReplicaLogDirs(
                                Map.of(replica, other.toString()), new AlterReplicaLogDirsOptions().timeoutMs(5000))
                        .all()));
    }

    private static boolean succeeds(Future<?> request) {
        try {
            Kafka.answer(request, "a request that is repeated");
            return true;
        } catch (IllegalStateException notYet) {
            return false;
        }
    }

    @Override
    public void lockNextUpload() {
        side.cluster().brokers().forEach(broker -> broker.storage().of(name).lockNextUpload());
    }

    @Override
    public void leaveStrayLog(long logStartOffset) {
        side.cluster().brokers().forEach(broker -> broker.leaveStrayLog(new TopicPartition(name, 0), logStartOffset));
    }

    @Override
    public void pause(Duration length) {
        Patience.sleep(length);
    }

    @Override
    public void settle(Duration limit) {
        Patience.untilSteady(limit, QUIET, this::objectNames);
    }
}
