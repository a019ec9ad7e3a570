package dev.shelfmark.compat.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.repair.RecoveryBrokerTest;
import dev.shelfmark.compat.broker.restore.LostCluster.Step;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * An operator who only runs what the errors advise restores a cluster from an old copy of its database and an untidy
 * bucket. Applications with default settings then receive what they would have received from the lost cluster.
 */
@Tag("long-commands")
@Timeout(900)
class RestoreOutcomesBrokerTest {
    private static final String MIN_ISR = "min.insync.replicas";
    private static final int TAKEN = 100;

    @Test
    void theAdvisedCommandsLeadToTheRightCluster() throws Exception {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = LostCluster.builder(catalogue)
                        .brokerConfig(Map.of(
                                "share.coordinator.state.topic.num.partitions",
                                "1",
                                "share.coordinator.state.topic.replication.factor",
                                "1",
                                "share.coordinator.state.topic.min.isr",
                                "1",
                                "rlmm.config." + MetadataTopic.PARTITIONS_SETTING,
                                "3"))
                        .startAfter(catalogue::register)) {
            LostCluster lost = new LostCluster(cluster, catalogue);
            TieredTopic orders = cluster.create(TopicSpec.named("orders", 1));
            // Its records also stay on disk, so that its log start offset does not pass the old segments.
            TieredTopic state = cluster.create(TopicSpec.named("state", 1).with("local.retention.bytes", "-2"));
            write(orders, "order", 0, 400);
            write(state, "stale", 0, 400);
            orders.awaitTiered(0);
            state.await(0, "tiered", now -> now.latestTiered() > TAKEN);
            RecoveryBrokerTest.copy(catalogue.server(), JdbcCatalogue.DATABASE, "old");

            TieredTopic archived = cluster.create(TopicSpec.named("archived", 1));
            write(archived, "archived", 0, 400);
            write(orders, "order", 400, 800);
            compactButKeepTheObjects(state);
            write(state, "current", 0, 400);
            int tiered = Math.toIntExact(orders.awaitTiered(0).latestTiered() + 1);
            archived.awaitTiered(0);
            positionGroups(orders);
            set(cluster, new ConfigResource(ConfigResource.Type.BROKER, ""), Map.of(MIN_ISR, "2"));
            TwoBrokers.eventually(
                    "the new default",
                    () -> assertThat(setting(orders, MIN_ISR)).isEqualTo("2"));
            lost.run(Step.BACKUP, "--save-records=state").exits(0);

            lost.loseDisks();
            RecoveryBrokerTest.copy(catalogue.server(), "old", JdbcCatalogue.DATABASE);
            FileTrees.delete(folderOf(archived));
            var foreign = new TopicIdPartition(new Uuid(7, 7), 0, "orders");
            RestoreTimesBrokerTest.upload(cluster, List.of(foreign));

            assertThat(followTheAdvice(lost)).containsExactly("--exclude=" + foreign.topicId(), "--accept-later-start");
            lost.copyDirectories();
            lost.startNodes();
            cluster.awaitUp(cluster.broker(1));
            lost.run(Step.FINISH).exits(0);

            write(orders, "new", 0, 1);
            Set<String> unread = values("order", TAKEN, tiered);
            unread.add("new-0");
            assertThat(tiered).isGreaterThan(600);
            assertThat(receivedByGroup(orders, "billing", "new-0")).isEqualTo(unread);
            assertThat(receivedByShareGroup(orders, "new-0")).isEqualTo(unread);
            write(state, "last", 400, 401);
            assertThat(receivedByGroup(state, "billing-state", "last-400"))
                    .containsAll(values("current", 0, 400))
                    .hasSize(401);
            assertThat(setting(state, "cleanup.policy")).isEqualTo("compact");
            assertThat(setting(cluster.create(TopicSpec.named("later", 1)), MIN_ISR))
                    .isEqualTo("2");
            assertThat(Kafka.answer(
                                    cluster.admin()
                                            .describeTopics(List.of(MetadataTopic.NAME))
                                            .allTopicNames(),
                                    "describing")
                            .values())
                    .singleElement()
                    .satisfies(topic -> assertThat(topic.partitions()).hasSize(3));
        }
    }

    /** Repeats the command until it succeeds, and returns the options that its errors have advised. */
    private static List<String> followTheAdvice(LostCluster lost) {
        List<String> options = new ArrayList<>(List.of("--wait=1s"));
        for (int attempt = 0; attempt < 2; attempt++) {
            ShelfmarkCommand.Result stop =
                    lost.run(Step.WRITE, options.toArray(String[]::new)).exits(1);
            for (String line : stop.output().lines().toList()) {
                if (line.matches(" +--\\S+")) {
                    options.add(line.strip());
                } else if (line.matches(" +shelfmark .*")) {
                    lost.runAdvised(line.strip()).exits(0);
                }
            }
        }
        assertThat(lost.run(Step.WRITE, options.toArray(String[]::new)).exits(0).output())
                .contains("earlier cleanup.policy: state");
        return options.subList(1, options.size());
    }

    /** As if the deletion had not reached the copy of the bucket from which we restore. */
    private static void compactButKeepTheObjects(TieredTopic topic) throws Exception {
        Path kept = topic.cluster().directory().resolve("kept");
        FileTrees.copy(folderOf(topic), kept);
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic.name());
        set(
                topic.cluster(),
                resource,
                Map.of("remote.storage.enable", "false", "remote.log.delete.on.disable", "true"));
        TwoBrokers.eventually(
                "the objects to go", () -> assertThat(topic.remoteSegments(0)).isEmpty());
        set(topic.cluster(), resource, Map.of("cleanup.policy", "compact", "internal.segment.bytes", "1048576"));
        FileTrees.delete(folderOf(topic));
        FileTrees.copy(kept, folderOf(topic));
    }

    private static void positionGroups(TieredTopic orders) {
        var admin = orders.cluster().admin();
        var taken = Map.of(orders.partition(0), new OffsetAndMetadata(TAKEN));
        Kafka.answer(admin.alterConsumerGroupOffsets("billing", taken).all(), "committing");
        var unread = Map.of(new TopicPartition("state", 0), new OffsetAndMetadata(0));
        Kafka.answer(admin.alterConsumerGroupOffsets("billing-state", unread).all(), "committing");
        Kafka.answer(
                admin.alterShareGroupOffsets("workers", Map.of(orders.partition(0), (long) TAKEN))
                        .all(),
                "moving");
    }

    private static Path folderOf(TieredTopic topic) {
        return topic.cluster().remoteTier().resolve(topic.name() + "-" + topic.id());
    }

    private static void set(TestCluster cluster, ConfigResource resource, Map<String, String> values) {
        List<AlterConfigOp> changes = values.entrySet().stream()
                .map(each ->
                        new AlterConfigOp(new ConfigEntry(each.getKey(), each.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        Kafka.answer(
                cluster.admin()
                        .incrementalAlterConfigs(Map.of(resource, changes))
                        .all(),
                "configuring");
    }

    private static String setting(TieredTopic topic, String key) {
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic.name());
        return Kafka.answer(
                        topic.cluster()
                                .admin()
                                .describeConfigs(List.of(resource))
                                .all(),
                        "describing")
                .values()
                .iterator()
                .next()
                .get(key)
                .value();
    }

    private static void write(TieredTopic topic, String prefix, int from, int to) {
        try (var producer = RestoreBrokerTest.producer(topic.cluster().clientSettings(), Map.of("batch.size", 1_024))) {
            IntStream.range(from, to)
                    .mapToObj(i -> producer.send(new ProducerRecord<>(topic.name(), "key-" + i, prefix + "-" + i)))
                    .toList()
                    .forEach(sent -> Kafka.answer(sent, "writing to " + topic));
        }
    }

    private static Set<String> values(String prefix, int from, int to) {
        return new TreeSet<>(
                IntStream.range(from, to).mapToObj(i -> prefix + "-" + i).toList());
    }

    private static Set<String> receivedByGroup(TieredTopic topic, String group, String last) {
        try (var consumer =
                new KafkaConsumer<>(defaults(topic, group), new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic.name()));
            return pollUntil(last, () -> consumer.poll(Duration.ofMillis(200)));
        }
    }

    private static Set<String> receivedByShareGroup(TieredTopic topic, String last) {
        try (var consumer = new KafkaShareConsumer<>(
                defaults(topic, "workers"), new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic.name()));
            return pollUntil(last, () -> consumer.poll(Duration.ofMillis(200)));
        }
    }

    private static Map<String, Object> defaults(TieredTopic topic, String group) {
        Map<String, Object> settings = new HashMap<>(topic.cluster().clientSettings());
        settings.put("group.id", group);
        return settings;
    }

    private static Set<String> pollUntil(String last, Supplier<ConsumerRecords<String, String>> poll) {
        Set<String> received = new TreeSet<>();
        Awaitility.await("the record " + last)
                .atMost(Duration.ofMinutes(2))
                .pollInSameThread()
                .until(() -> {
                    poll.get().forEach(record -> received.add(record.value()));
                    return received.contains(last);
                });
        return received;
    }
}
