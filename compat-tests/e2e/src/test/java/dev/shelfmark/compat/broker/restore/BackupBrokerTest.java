package dev.shelfmark.compat.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.restore.LostCluster.Step;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.tool.restore.files.BackupRuns;
import dev.shelfmark.tool.support.console.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A timer keeps saving a cluster while its brokers lose their disks, and applications continue from that backup. */
@Tag("long-commands")
@Timeout(1200)
class BackupBrokerTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final Duration POLL = Duration.ofMillis(100);
    private static final String RECORDS = "--save-records=_schemas";
    private static final String AFTER_MAX = "message.timestamp.after.max.ms";
    private static final String ISOLATION = "share.isolation.level";
    private static final int TAKEN = 17;

    /** Kafka repeats a group's id with each offset, so that those of 40 partitions exceed its limit for a batch. */
    private static final String WIDE_GROUP = "w".repeat(30_000);

    private static final int WIDE_PARTITIONS = 40;

    @Test
    void applicationsContinueFromTheLastGoodBackup() throws Exception {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = LostCluster.builder(catalogue)
                        .brokers(2)
                        .brokerConfig(Map.of(
                                "offsets.topic.num.partitions", "1",
                                "offsets.topic.replication.factor", "1",
                                "share.coordinator.state.topic.num.partitions", "1",
                                "share.coordinator.state.topic.replication.factor", "1",
                                "share.coordinator.state.topic.min.isr", "1",
                                "rlmm.config.remote.log.metadata.topic.num.partitions", "3"))
                        .startAfter(catalogue::register)) {
            Drill drill = new Drill(cluster, catalogue);
            drill.runApplications();
            drill.backUpAroundTransactions();
            drill.backUpTheEmptiedBrokers();
            drill.chooseTheBackup();
            drill.restoreInSeveralAttempts();
            drill.compareWhatApplicationsReceive();
            drill.resumeRetention();
        }
    }

    private static final class Drill {
        private final TestCluster cluster;
        private final JdbcCatalogue catalogue;
        private final LostCluster lost;
        private final Path file;
        private final TieredTopic orders;
        private final TieredTopic schemas;
        private final TieredTopic wide;
        private long tieredEnd;
        private Path good = Path.of("");

        Drill(TestCluster cluster, JdbcCatalogue catalogue) throws IOException {
            this.cluster = cluster;
            this.catalogue = catalogue;
            lost = new LostCluster(cluster, catalogue);
            file = lost.restored().resolveSibling("settings.json");
            orders = cluster.create(TopicSpec.named("orders", 1).with("retention.bytes", "777000777"));
            schemas = cluster.create(new TopicSpec(
                    "_schemas",
                    List.of(List.of(1)),
                    Map.of("cleanup.policy", "compact", "max.message.bytes", "2000", AFTER_MAX, "999999999")));
            wide = cluster.create(new TopicSpec("wide", Collections.nCopies(WIDE_PARTITIONS, List.of(2)), Map.of()));
        }

        void runApplications() throws Exception {
            write(200);
            tieredEnd = orders.awaitTiered(0).localStart();
            for (String group : List.of("billing", "slow", "retired")) {
                commit(group, orders.partition(0), TAKEN);
            }
            for (int partition = 0; partition < WIDE_PARTITIONS; partition++) {
                commit(WIDE_GROUP, wide.partition(partition), 0);
            }
            Awaitility.await("the share group's offset")
                    .atMost(LIMIT)
                    .ignoreExceptions()
                    .until(() -> {
                        cluster.admin()
                                .alterShareGroupOffsets("workers", Map.of(orders.partition(0), (long) TAKEN))
                                .all()
                                .get();
                        return true;
                    });
            var committed = new AlterConfigOp(new ConfigEntry(ISOLATION, "read_committed"), AlterConfigOp.OpType.SET);
            Kafka.answer(
                    cluster.admin()
                            .incrementalAlterConfigs(Map.of(workers(), List.of(committed)))
                            .all(),
                    "configuring the group");
            long tomorrow = System.currentTimeMillis() + Duration.ofDays(1).toMillis();
            try (var gzip = producer(Map.of("compression.type", "gzip"))) {
                gzip.send(new ProducerRecord<>(schemas.name(), 0, tomorrow, "early", "1"))
                        .get();
                gzip.send(new ProducerRecord<>(schemas.name(), "fits if compressed", "x".repeat(50_000)))
                        .get();
            }
            schemas.configure(AFTER_MAX, "3600000");
        }

        void backUpAroundTransactions() throws Exception {
            try (var writer = producer(Map.of("transactional.id", "writer", "transaction.timeout.ms", 600_000))) {
                writer.initTransactions();
                writer.beginTransaction();
                writer.send(new ProducerRecord<>(schemas.name(), "late", "1")).get();
                assertThat(lost.run(Step.BACKUP, RECORDS, "--wait=1s").exits(0).output())
                        .contains("_schemas-0 from offset 2 ");
                byte[] first = Files.readAllBytes(file);
                assertThat(lost.run(Step.BACKUP, RECORDS, "--wait=1s").exits(1).output())
                        .contains("open transaction");
                assertThat(file).hasBinaryContent(first);

                // From now on, a transaction is nearly always open, but each one ends.
                AtomicBoolean isSaved = new AtomicBoolean();
                CompletableFuture<Void> busy = CompletableFuture.runAsync(
                        () -> Awaitility.await()
                                .atMost(LIMIT)
                                .pollInterval(Duration.ofSeconds(2))
                                .until(() -> {
                                    writer.commitTransaction();
                                    writer.beginTransaction();
                                    writer.send(new ProducerRecord<>(schemas.name(), "late", "1"))
                                            .get();
                                    return isSaved.get();
                                }),
                        task -> new Thread(task).start());
                Kafka.answer(
                        cluster.admin().deleteConsumerGroups(List.of("retired")).all(), "deleting a group");
                ShelfmarkCommand.Result result = lost.run(Step.BACKUP, RECORDS);
                isSaved.set(true);
                busy.get();
                writer.commitTransaction();
                assertThat(result.exits(0).output()).contains("groups: 4");
            }
            assertThat(Json.MAPPER.readTree(file.toFile()).findValuesAsText("tieredEnd"))
                    .containsOnlyOnce(Long.toString(tieredEnd));
        }

        /** The controller survives, so the topics keep their ids. */
        void backUpTheEmptiedBrokers() throws IOException {
            // As if the topic had outgrown its limit by a few segments.
            good = new BackupRuns(file).nameOf(BackupRuns.read(file).takenAtMs());
            Files.writeString(good, Files.readString(good).replace("777000777", "12000"));
            cluster.brokers().forEach(Broker::stop);
            // With a catalogue, the empty leader would delete the tiered segments.
            catalogue.stop();
            for (Broker broker : cluster.brokers()) {
                FileTrees.delete(broker.data());
                broker.format(cluster.clusterId(), List.of());
                broker.start();
            }
            cluster.brokers().forEach(cluster::awaitUp);
            Awaitility.await("the emptied brokers to lead").atMost(LIMIT).untilAsserted(() -> {
                // Kafka elects an emptied broker by itself only in some cases.
                Kafka.answer(
                        cluster.admin().electLeaders(ElectionType.UNCLEAN, null).partitions(), "an election");
                lost.run(Step.BACKUP, RECORDS).exits(0);
                assertThat(BackupRuns.read(file).topics().stream()
                                .filter(topic -> topic.name().equals("orders")))
                        .map(topic -> topic.log(0).end())
                        .containsExactly(0L);
            });
            commit("billing", orders.partition(0), 0);
            // These are enough to thin out every ordinary run of this hour.
            for (int run = 0; run < 5; run++) {
                lost.run(Step.BACKUP, RECORDS).exits(0);
            }
            assertThat(BackupRuns.read(file).groups()).containsOnlyKeys("billing");
            lost.loseDisks();
            catalogue.resume();
        }

        void chooseTheBackup() throws Exception {
            catalogue.server().dropDatabase(JdbcCatalogue.DATABASE);
            catalogue.createDatabase(JdbcCatalogue.DATABASE);
            lost.run(Step.SCHEMA).exits(0);
            lost.repair();

            List<String> candidates = advised(lost.run(Step.WRITE, "--wait=1s").exits(1));
            assertThat(runAdvised(candidates.get(0)).exits(1).output()).contains("may date from after the loss");
            // The runs in between, if there are any, are from the outage.
            runAdvised(candidates.stream()
                            .filter(command -> command.contains(good.toString()))
                            .findFirst()
                            .orElseThrow())
                    .exits(0);
        }

        void restoreInSeveralAttempts() throws Exception {
            lost.copyDirectories();
            lost.startNodes();
            cluster.brokers().forEach(cluster::awaitUp);

            assertThat(lost.run(Step.FINISH).exits(1).output())
                    .contains("--alter --topic _schemas --add-config " + AFTER_MAX + "=" + Long.MAX_VALUE);
            schemas.configure(AFTER_MAX, Long.toString(Long.MAX_VALUE));
            try (var early = application("billing")) {
                pollUntil(
                        () -> early.poll(POLL),
                        new ArrayList<>(),
                        () -> !early.assignment().isEmpty());
                // This run fails after it has written the records.
                assertThat(lost.run(Step.FINISH).exits(4).output()).contains("wrote 3 saved records");
            }
            try (var registry = producer(Map.of())) {
                registry.send(new ProducerRecord<>(schemas.name(), "late", "too early"))
                        .get();
            }
            ShelfmarkCommand.Result refused = lost.run(Step.FINISH).exits(1);
            assertThat(refused.output()).contains("a client wrote 1 record to _schemas");
            assertThat(follow(refused).exits(0).output()).contains("wrote 1 saved record", "wrote the cutover marker");
        }

        void compareWhatApplicationsReceive() {
            write(5);
            List<Long> expected = LongStream.range(TAKEN, tieredEnd + 5).boxed().toList();
            try (var billing = application("billing")) {
                assertThat(offsetsUpToTheEnd(() -> billing.poll(POLL))).isEqualTo(expected);
                billing.commitSync();
            }
            try (var workers =
                    new KafkaShareConsumer<>(client("workers"), new StringDeserializer(), new StringDeserializer())) {
                workers.subscribe(List.of(orders.name()));
                assertThat(offsetsUpToTheEnd(() -> workers.poll(POLL))).isEqualTo(expected);
                workers.poll(POLL);
                workers.commitSync();
            }
            var settings = Kafka.answer(
                    cluster.admin().describeConfigs(List.of(workers())).all(), "its settings");
            assertThat(settings.values())
                    .singleElement()
                    .satisfies(
                            config -> assertThat(config.get(ISOLATION).value()).isEqualTo("read_committed"));
            assertThat(Kafka.answer(
                            cluster.admin().listConsumerGroupOffsets(WIDE_GROUP).partitionsToOffsetAndMetadata(),
                            "the wide group's offsets"))
                    .hasSize(WIDE_PARTITIONS);

            List<ConsumerRecord<String, String>> state = new ArrayList<>();
            try (var registry =
                    new KafkaConsumer<>(client("registry"), new StringDeserializer(), new StringDeserializer())) {
                registry.assign(List.of(schemas.partition(0)));
                registry.seekToBeginning(registry.assignment());
                long end = schemas.offset(0, OffsetSpec.latest());
                pollUntil(() -> registry.poll(POLL), state, () -> state.size() == end);
            }
            assertThat(state)
                    .map(record -> record.key() + ": " + record.value().length())
                    .containsExactly("early: 1", "fits if compressed: 50000", "late: 1", "late: 9", "late: 1");
        }

        /** The groups that have caught up are no obstacle, and an accepted one loses only what has expired. */
        void resumeRetention() {
            assertThat(follow(lost.run(Step.FINISH).exits(0)).exits(1).output())
                    .contains("slow is at offset " + TAKEN, "Let slow read up to");
            assertThat(orders.offsets(0).start()).isZero();

            lost.run(Step.RETENTION, "--accept-skipping=slow").exits(0);

            long moved = Kafka.answer(
                            cluster.admin().listConsumerGroupOffsets("slow").partitionsToOffsetAndMetadata(),
                            "its offset")
                    .getOrDefault(orders.partition(0), new OffsetAndMetadata(0))
                    .offset();
            assertThat(moved).isGreaterThan(TAKEN);
            orders.await(0, "the forecast log start", offsets -> offsets.start() == moved);
            try (var slow = application("slow")) {
                assertThat(offsetsUpToTheEnd(() -> slow.poll(POLL)))
                        .isEqualTo(
                                LongStream.range(moved, tieredEnd + 5).boxed().toList());
            }
        }

        private static ShelfmarkCommand.Result follow(ShelfmarkCommand.Result result) {
            assertThat(advised(result)).hasSize(1);
            return runAdvised(advised(result).get(0));
        }

        private static List<String> advised(ShelfmarkCommand.Result result) {
            return result.output()
                    .lines()
                    .map(String::strip)
                    .filter(line -> line.startsWith("shelfmark restore"))
                    .toList();
        }

        /** The arguments need no quotes here. */
        private static ShelfmarkCommand.Result runAdvised(String command) {
            ShelfmarkCommand.Result next = ShelfmarkCommand.inProcess(
                    Clock.systemUTC(), command.substring("shelfmark ".length()).split(" ", -1));
            System.out.println(next.output());
            return next;
        }

        private interface Poll {
            Iterable<ConsumerRecord<String, String>> get();
        }

        private List<Long> offsetsUpToTheEnd(Poll poll) {
            List<ConsumerRecord<String, String>> received = new ArrayList<>();
            pollUntil(poll, received, () -> received.stream().anyMatch(record -> record.offset() == tieredEnd + 4));
            return received.stream().map(ConsumerRecord::offset).toList();
        }

        private static void pollUntil(Poll poll, List<ConsumerRecord<String, String>> received, BooleanSupplier done) {
            Awaitility.await().atMost(LIMIT).pollInSameThread().until(() -> {
                poll.get().forEach(received::add);
                return done.getAsBoolean();
            });
        }

        /** Returns a consumer with Kafka's default settings, which starts at the end wherever it has no position. */
        private KafkaConsumer<String, String> application(String group) {
            var consumer = new KafkaConsumer<>(client(group), new StringDeserializer(), new StringDeserializer());
            consumer.subscribe(List.of(orders.name()));
            return consumer;
        }

        private Map<String, Object> client(String group) {
            return Map.of("bootstrap.servers", cluster.bootstrapServers(), "group.id", group);
        }

        private KafkaProducer<String, String> producer(Map<String, Object> more) {
            Map<String, Object> settings = new HashMap<>(more);
            settings.put("bootstrap.servers", cluster.bootstrapServers());
            return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        }

        private static ConfigResource workers() {
            return new ConfigResource(ConfigResource.Type.GROUP, "workers");
        }

        private void write(int records) {
            try (Ledger ledger = new Ledger(orders, 0)) {
                ledger.write(records);
            }
        }

        private void commit(String group, TopicPartition partition, long offset) {
            var offsets = Map.of(partition, new OffsetAndMetadata(offset));
            Kafka.answer(
                    cluster.admin().alterConsumerGroupOffsets(group, offsets).all(), "committing an offset");
        }
    }
}
