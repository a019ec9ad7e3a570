package dev.shelfmark.compat.broker.restore;

import static dev.shelfmark.compat.broker.restore.RestoreBrokerTest.consumer;
import static dev.shelfmark.compat.broker.restore.RestoreBrokerTest.producer;
import static dev.shelfmark.compat.broker.restore.RestoreBrokerTest.topic;
import static dev.shelfmark.compat.broker.restore.RestoreBrokerTest.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.restore.LostCluster.Step;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.Awaitility;

/** Follows a restore from the side of the applications: what they receive, and which settings they work under. */
final class ApplicationsDrill {
    /** The controller's file lacks this setting. */
    static final Map<String, String> BROKER_FILE = Map.of("min.insync.replicas", "2");

    private static final Map<String, String> DYNAMIC_DEFAULTS = Map.of(
            "min.insync.replicas", "2",
            "log.message.timestamp.type", "LogAppendTime",
            "message.max.bytes", "3000000",
            "log.cleaner.delete.retention.ms", "604800000",
            "log.cleaner.min.compaction.lag.ms", "3600000");

    private static final String MAX_AGE = "message.timestamp.before.max.ms";
    private static final String HOUR_MS = "3600000";
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final int RECORDS = 3_000;

    private final TestCluster cluster;
    private final LostCluster lost;
    private final Map<String, String> client;
    private final TieredTopic orders;
    private final TieredTopic large;
    private final TieredTopic packed;
    private final TieredTopic aged;

    private final List<String> receivedBeforeTheBackup = new ArrayList<>();
    private Map<String, String> settings = Map.of();
    private List<String> state = List.of();
    private long restoredEnd;

    ApplicationsDrill(TestCluster cluster, CatalogueServer catalogue) throws IOException {
        this.cluster = cluster;
        lost = new LostCluster(cluster, catalogue);
        client = cluster.clientSettings();
        Collection<AlterConfigOp> defaults = DYNAMIC_DEFAULTS.entrySet().stream()
                .map(each ->
                        new AlterConfigOp(new ConfigEntry(each.getKey(), each.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        var everyBroker = new ConfigResource(ConfigResource.Type.BROKER, "");
        Kafka.answer(
                cluster.admin()
                        .incrementalAlterConfigs(Map.of(everyBroker, defaults))
                        .all(),
                "setting defaults");
        orders = cluster.create(topic("orders", 1, 2));
        large = cluster.create(compacted("large"));
        packed = cluster.create(compacted("packed").with("max.message.bytes", "2000"));
        aged = cluster.create(compacted("aged").with("message.timestamp.type", "CreateTime"));
    }

    private static TopicSpec compacted(String name) {
        return new TopicSpec(name, List.of(List.of(1, 2)), Map.of("cleanup.policy", "compact"));
    }

    /** The backup is taken while a consumer runs. Afterwards, its topic gains a partition and more records. */
    void runUntilTheLoss() throws Exception {
        writeState();
        try (var billing = application("billing")) {
            pollUntil(
                    billing,
                    receivedBeforeTheBackup,
                    () -> !billing.assignment().isEmpty());
            assertThat(billing.position(orders.partition(0))).isZero();
            write(client, orders.partition(0), RECORDS);
            pollUntil(billing, receivedBeforeTheBackup, () -> receivedBeforeTheBackup.size() == RECORDS);
            billing.commitSync();
            var beyondTheEnd = Map.of(orders.partition(0), new OffsetAndMetadata(10L * RECORDS, "finished: +1, +2"));
            cluster.admin()
                    .alterConsumerGroupOffsets("ahead", beyondTheEnd)
                    .all()
                    .get();
            backUpWithAndWithoutAnOpenTransaction();
        }
        settings = effectiveSettings();
        state = latestValues();
        cluster.admin()
                .createPartitions(Map.of(orders.name(), NewPartitions.increaseTo(2)))
                .all()
                .get();
        write(client, orders.partition(0), RECORDS);
        write(client, orders.partition(1), RECORDS);
        restoredEnd = orders.awaitTiered(0).localStart();
        orders.awaitTiered(1);
        lost.loseDisks();
    }

    /** Writes records that a producer with default settings could not write back. */
    private void writeState() throws Exception {
        String noise = new Random(1)
                .ints(2_000_000, '!', '~')
                .mapToObj(Character::toString)
                .collect(Collectors.joining());
        long yesterday = System.currentTimeMillis() - Duration.ofDays(1).toMillis();
        try (var plain = producer(client, Map.of("max.request.size", 3_000_000, "linger.ms", 0));
                var gzip = producer(client, Map.of("max.request.size", 3_000_000, "compression.type", "gzip"))) {
            plain.send(new ProducerRecord<>(large.name(), "noise", noise)).get();
            // Together they exceed the topic's limit for a batch.
            for (int i = 0; i < 20; i++) {
                plain.send(new ProducerRecord<>(packed.name(), "key-" + i, noise.substring(i * 500, i * 500 + 500)))
                        .get();
            }
            gzip.send(new ProducerRecord<>(packed.name(), "fits if compressed", "x".repeat(1_200_000)))
                    .get();
            plain.send(new ProducerRecord<>(aged.name(), 0, yesterday, "a", "1"))
                    .get();
        }
        aged.configure(MAX_AGE, HOUR_MS);
    }

    private void backUpWithAndWithoutAnOpenTransaction() throws Exception {
        String topics = "--save-records=large,packed,aged";
        try (var slow = producer(client, Map.of("transactional.id", "slow"));
                var other = producer(client, Map.of())) {
            slow.initTransactions();
            slow.beginTransaction();
            slow.send(new ProducerRecord<>(aged.name(), "c", "1")).get();
            other.send(new ProducerRecord<>(aged.name(), "b", "1")).get();
            assertThat(warnings(lost.run(Step.BACKUP, topics, "--wait=1s")))
                    .singleElement()
                    .asString()
                    .contains("aged-0 from offset 1 ", "open transaction");
            slow.commitTransaction();
        }
        Awaitility.await("a backup without a warning")
                .atMost(LIMIT)
                .until(() -> warnings(lost.run(Step.BACKUP, topics)).isEmpty());
    }

    private static List<String> warnings(ShelfmarkCommand.Result result) {
        return result.exits(0)
                .output()
                .lines()
                .filter(line -> line.startsWith("warning:"))
                .toList();
    }

    /** Restores with the lost cluster's own files, and follows the advice about the aged record. */
    void restore() throws Exception {
        lost.pauseAndRepair();
        lost.run(Step.WRITE, "--wait=1s", "--partitions=orders=2").exits(0);
        lost.copyDirectories();
        lost.startNodes();
        cluster.brokers().forEach(cluster::awaitUp);
        assertThat(lost.run(Step.FINISH).exits(1).output()).contains("aged", MAX_AGE + "=" + HOUR_MS);
        aged.configure(MAX_AGE, Long.toString(Long.MAX_VALUE));
        Awaitility.await("every broker to know the new limit")
                .atMost(LIMIT)
                .during(Duration.ofSeconds(1))
                .until(() -> !HOUR_MS.equals(effectiveSettings().get("aged: " + MAX_AGE)));
        lost.run(Step.FINISH).exits(0);
        aged.configure(MAX_AGE, HOUR_MS);
        lost.run(Step.RETENTION).exits(0);
    }

    /** Producers are quicker to return than consumers, which must get the restored records and the new ones. */
    void compare() throws Exception {
        write(client, orders.partition(0), 10);
        write(client, orders.partition(1), 10);
        var ahead = cluster.admin()
                .listConsumerGroupOffsets("ahead")
                .partitionsToOffsetAndMetadata()
                .get();

        SoftAssertions softly = new SoftAssertions();
        softly.assertThat(ahead).containsEntry(orders.partition(0), new OffsetAndMetadata(restoredEnd));
        softly.assertThat(effectiveSettings()).containsExactlyEntriesOf(settings);
        softly.assertThat(latestValues()).isEqualTo(state);
        List<String> received = new ArrayList<>(receivedBeforeTheBackup);
        try (var billing = application("billing")) {
            pollUntil(billing, received, () -> billing.assignment().size() == 2 && isAtTheEnd(billing));
        }
        List<String> everything = readAll(List.of(orders.partition(0), orders.partition(1))).stream()
                .map(ApplicationsDrill::describe)
                .sorted()
                .toList();
        softly.assertThat(everything.size()).isGreaterThan(2 * RECORDS);
        softly.assertThat(received.stream().sorted().toList()).isEqualTo(everything);
        softly.assertAll();
        assertThatOneReplicaIsNotEnough();
    }

    private void assertThatOneReplicaIsNotEnough() {
        orders.awaitInSync(0, Set.of(1, 2));
        cluster.broker(2).stop();
        orders.awaitInSync(0, Set.of(1));
        try (var once = producer(client, Map.of("retries", 0, "enable.idempotence", false))) {
            // The broker can show the smaller set a moment before its log has learnt of it.
            Awaitility.await()
                    .atMost(LIMIT)
                    .untilAsserted(() -> assertThatThrownBy(
                                    () -> once.send(new ProducerRecord<>(orders.name(), 0, "a", "1"))
                                            .get())
                            .hasCauseInstanceOf(NotEnoughReplicasException.class));
        }
    }

    /** Returns a consumer with Kafka's default settings, which starts at the end wherever it has no position. */
    private KafkaConsumer<String, String> application(String group) {
        Map<String, Object> defaults = new HashMap<>(client);
        defaults.put("group.id", group);
        var application = new KafkaConsumer<>(defaults, new StringDeserializer(), new StringDeserializer());
        application.subscribe(List.of(orders.name()));
        return application;
    }

    private static void pollUntil(KafkaConsumer<String, String> consumer, List<String> received, BooleanSupplier done) {
        poll(() -> consumer.poll(Duration.ofMillis(100)).forEach(record -> received.add(describe(record))), done);
    }

    private static void poll(Runnable once, BooleanSupplier done) {
        Awaitility.await().atMost(LIMIT).pollInSameThread().until(() -> {
            once.run();
            return done.getAsBoolean();
        });
    }

    private static boolean isAtTheEnd(KafkaConsumer<String, String> consumer) {
        return consumer.endOffsets(consumer.assignment()).entrySet().stream()
                .allMatch(end -> consumer.position(end.getKey()) == end.getValue());
    }

    private static String describe(ConsumerRecord<String, String> record) {
        return record.partition() + " " + record.offset() + " " + record.timestampType() + " " + record.value();
    }

    private List<ConsumerRecord<String, String>> readAll(List<TopicPartition> partitions) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        try (var consumer = consumer(client, Map.of())) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            poll(() -> consumer.poll(Duration.ofMillis(100)).forEach(records::add), () -> isAtTheEnd(consumer));
        }
        return records;
    }

    /** Returns the state that an application builds from the compacted topics, with a hash in place of each value. */
    private List<String> latestValues() {
        Map<String, Integer> latest = new TreeMap<>();
        readAll(List.of(large.partition(0), packed.partition(0), aged.partition(0)))
                .forEach(record -> latest.put(
                        record.topic() + " " + record.key(), record.value().hashCode()));
        return latest.entrySet().stream().map(Object::toString).toList();
    }

    private Map<String, String> effectiveSettings() throws Exception {
        List<ConfigResource> topics = Stream.of(orders, large, packed, aged)
                .map(topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic.name()))
                .toList();
        Map<String, String> effective = new TreeMap<>();
        cluster.admin()
                .describeConfigs(topics)
                .all()
                .get()
                .forEach((topic, config) -> config.entries()
                        .forEach(entry ->
                                effective.put(topic.name() + ": " + entry.name(), Objects.toString(entry.value()))));
        return effective;
    }
}
