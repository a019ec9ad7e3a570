package dev.shelfmark.compat.broker.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.awaitility.Awaitility;

/** One consumer of each kind, all of which read a topic's first partition from offset 0. */
public final class Consumers implements AutoCloseable {

    /** The broker properties with which a small cluster has a coordinator of share groups. */
    public static final Map<String, String> ONE_COORDINATOR = Map.of(
            "share.coordinator.state.topic.num.partitions", "1",
            "share.coordinator.state.topic.replication.factor", "1",
            "share.coordinator.state.topic.min.isr", "1");

    private static final Duration POLL = Duration.ofMillis(50);

    private final Map<Kind, Supplier<ConsumerRecords<byte[], byte[]>>> polls = new EnumMap<>(Kind.class);
    private final Map<Kind, List<Long>> received = new EnumMap<>(Kind.class);
    private final List<Runnable> closers = new ArrayList<>();
    private final TieredTopic topic;

    /** The kinds differ in what they do when an offset is out of range, or in the path that the broker takes. */
    public enum Kind {
        DEFAULT_GROUP,
        NEW_GROUP,
        COMMITTED_WITH_OWN_OFFSETS,
        FROM_A_FOLLOWER,
        SHARE_GROUP
    }

    /** Starts the consumers. The one for a follower reads from the leader unless the cluster has racks. */
    public Consumers(TieredTopic topic, KafkaDistribution kafka, int follower) {
        this.topic = topic;
        var committed = Map.of(topic.partition(0), new OffsetAndMetadata(0));
        Kafka.answer(
                topic.cluster()
                        .admin()
                        .alterConsumerGroupOffsets(topic + "-default", committed)
                        .all(),
                "committing");
        start(Kind.DEFAULT_GROUP, Map.of("group.id", topic + "-default"));
        start(Kind.NEW_GROUP, Map.of("group.id", topic + "-new", "auto.offset.reset", "earliest"));
        start(
                Kind.COMMITTED_WITH_OWN_OFFSETS,
                Map.of("isolation.level", "read_committed", "auto.offset.reset", "none"));
        start(Kind.FROM_A_FOLLOWER, Map.of("client.rack", TestCluster.rackOf(follower)));
        if (!kafka.isBefore("4.2")) {
            KafkaShareConsumer<byte[], byte[]> consumer = newShareGroup(topic);
            add(Kind.SHARE_GROUP, () -> consumer.poll(POLL), consumer::close);
        }
    }

    /** Returns the only member of a share group that begins at the earliest offset. */
    static KafkaShareConsumer<byte[], byte[]> newShareGroup(TieredTopic topic) {
        String id = topic + "-workers";
        var earliest =
                new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
        var change = Map.<ConfigResource, Collection<AlterConfigOp>>of(
                new ConfigResource(ConfigResource.Type.GROUP, id), List.of(earliest));
        Kafka.answer(topic.cluster().admin().incrementalAlterConfigs(change).all(), "configuring the group");
        Map<String, Object> settings =
                Map.of("bootstrap.servers", topic.cluster().bootstrapServers(), "group.id", id);
        var consumer = new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(topic.name()));
        return consumer;
    }

    private void start(Kind kind, Map<String, String> more) {
        Map<String, Object> settings = new HashMap<>(topic.cluster().clientSettings());
        settings.putAll(more);
        var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        if (more.containsKey("group.id")) {
            consumer.subscribe(List.of(topic.name()));
        } else {
            consumer.assign(List.of(topic.partition(0)));
            consumer.seek(topic.partition(0), 0);
        }
        add(kind, () -> consumer.poll(POLL), consumer::close);
    }

    private void add(Kind kind, Supplier<ConsumerRecords<byte[], byte[]>> poll, Runnable close) {
        polls.put(kind, poll);
        received.put(kind, new ArrayList<>());
        closers.add(close);
    }

    /** Polls until each consumer has received as many records as it should, and compares their offsets. */
    public void assertReceive(Function<Kind, List<Long>> expected) {
        Awaitility.await("the records of " + topic)
                .atMost(Duration.ofMinutes(3))
                .pollInSameThread()
                .untilAsserted(() -> {
                    poll();
                    received.forEach((kind, offsets) -> assertThat(offsets.size())
                            .as("the records of " + kind)
                            .isGreaterThanOrEqualTo(expected.apply(kind).size()));
                });
        received.forEach((kind, offsets) ->
                assertThat(offsets).as("the offsets of " + kind).isEqualTo(expected.apply(kind)));
    }

    /** Lets every consumer fetch for as long as a condition is false. */
    void pollUntil(String what, BooleanSupplier condition) {
        Awaitility.await(what).atMost(Duration.ofMinutes(3)).pollInSameThread().until(() -> {
            poll();
            return condition.getAsBoolean();
        });
    }

    void assertHaveNothingFrom(long offset) {
        received.forEach((kind, offsets) ->
                assertThat(offsets).as("the offsets of " + kind).allMatch(each -> each < offset));
    }

    private void poll() {
        received.forEach((kind, offsets) -> polls.get(kind).get().forEach(record -> offsets.add(record.offset())));
    }

    @Override
    public void close() {
        closers.forEach(Runnable::run);
    }
}
