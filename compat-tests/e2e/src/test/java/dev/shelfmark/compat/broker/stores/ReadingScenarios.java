package dev.shelfmark.compat.broker.stores;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.tool.support.console.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command reads what real brokers have tiered, through their storage plugin. */
public abstract class ReadingScenarios {

    private static ShelfmarkCommand.Result run(TwoBrokers brokers, String line) {
        return run(brokers.cluster(), line);
    }

    private static ShelfmarkCommand.Result run(TestCluster cluster, String line) {
        return ShelfmarkCommand.inProcess(
                Clock.systemUTC(), (line + " --config " + cluster.broker(1).propertiesFile()).split(" "));
    }

    /** Reads a partition to its end, as a {@code read_committed} consumer. */
    private static List<ConsumerRecord<String, String>> consume(TieredTopic topic, int partition) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", topic.cluster().bootstrapServers(),
                "isolation.level", "read_committed",
                "auto.offset.reset", "earliest");
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        long end = topic.offsets(partition).end();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(topic.partition(partition)));
            Awaitility.await("the end of " + topic)
                    .atMost(Duration.ofMinutes(1))
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> {
                        consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                        return consumer.position(topic.partition(partition)) >= end;
                    });
        }
        return records;
    }

    private static List<String> contents(TieredTopic topic, int partition, long endOffset) {
        return consume(topic, partition).stream()
                .filter(record -> record.offset() < endOffset)
                .map(record -> record.timestamp() + " " + record.key() + " " + record.value() + " "
                        + List.of(record.headers().toArray()))
                .toList();
    }

    private static void produce(TieredTopic topic, int partition, @Nullable String value) {
        Map<String, Object> settings =
                Map.of("bootstrap.servers", topic.cluster().bootstrapServers());
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            List<Header> headers = List.of(new RecordHeader("trace", new byte[] {7}), new RecordHeader("none", null));
            long lastYear = Instant.now().minus(Duration.ofDays(365)).toEpochMilli();
            Kafka.answer(
                    producer.send(new ProducerRecord<>(topic.name(), partition, lastYear, null, value, headers)),
                    "writing to " + topic);
        }
    }

    private static TieredTopic createTarget(TwoBrokers brokers, String name, String key, String value) {
        return brokers.create(new TopicSpec(name, List.of(List.of(1), List.of(2)), Map.of(key, value)));
    }

    @Test
    void aDeletedTopicIsRestored(TwoBrokers brokers, @TempDir Path kept) throws IOException {
        TieredTopic topic = brokers.create(TopicSpec.named("undelete", 1).partitions(2));
        List<List<String>> tiered = new ArrayList<>();
        for (int partition = 0; partition < 2; partition++) {
            try (Ledger ledger = new Ledger(topic, partition)) {
                ledger.commit(30).abort(70);
                produce(topic, partition, null);
                produce(topic, partition, partition == 0 ? "small" : incompressible());
                ledger.write(150);
            }
            tiered.add(contents(topic, partition, topic.awaitTiered(partition).latestTiered() + 1));
        }
        keepObjects(topic, kept);
        topic.delete();
        brokers.awaitAllDeleted(topic);
        TwoBrokers.eventually(
                "the second partition's deletion",
                () -> assertThat(topic.remoteSegments(1)).isEmpty());
        TieredTopic target = createTarget(brokers, "undeleted", "max.message.bytes", "2500");
        Path objects = kept.resolve("objects.txt");
        String restore = "restore topic --topic undelete --objects " + objects + " --bootstrap-server "
                + brokers.cluster().bootstrapServers() + " --to ";

        assertThat(run(brokers, restore + "undeleted --yes").exits(1).output()).contains("objects first, such as");
        undelete(topic, kept, objects);
        assertThat(run(brokers, restore + "undeleted --yes").exits(1).output()).contains("retention.ms would delete");
        target.configure("retention.ms", "-1");
        TwoBrokers.eventually(
                "the new retention",
                () -> assertThat(run(brokers, restore + "undeleted").output())
                        .contains("new offsets", "nothing was copied"));
        assertThat(target.offsets(0).end()).isZero();

        killWhileCopying(brokers, topic, target);
        assertThat(target.offsets(0).end()).isLessThan(tiered.get(0).size());

        // The large record stops the copy within the second partition.
        assertThat(run(brokers, restore + "undeleted --yes").exits(4).output()).contains("max.message.bytes");
        assertThat(target.offsets(1).end()).isBetween(1L, 31L);
        target.configure("max.message.bytes", "1000000");
        TwoBrokers.eventually(
                "the new limit",
                () -> assertThat(run(brokers, restore + "undeleted --yes").exit())
                        .isZero());
        assertThat(run(brokers, restore + "undeleted --yes").exits(0).output()).contains("already has the first");
        for (int partition = 0; partition < 2; partition++) {
            assertThat(contents(target, partition, Long.MAX_VALUE))
                    .hasSizeGreaterThan(100)
                    .isEqualTo(tiered.get(partition));
        }

        TieredTopic used = createTarget(brokers, "used", "retention.ms", "-1");
        produce(used, 1, "another record");
        assertThat(run(brokers, restore + "used --yes").exits(1).output()).contains("used-1 is not empty");
        assertThat(used.offsets(0).end()).isZero();
        FileTrees.delete(folderOf(topic));
    }

    private static Path folderOf(TieredTopic topic) {
        return topic.cluster().remoteTier().resolve(topic.name() + "-" + topic.id());
    }

    /** Copies a topic's objects, as a bucket with versioning keeps them. */
    private static void keepObjects(TieredTopic topic, Path kept) throws IOException {
        try (Stream<Path> files = Files.walk(folderOf(topic))) {
            for (Path file : files.toList()) {
                Files.copy(file, kept.resolve(topic.cluster().remoteTier().relativize(file)));
            }
        }
    }

    private static void undelete(TieredTopic topic, Path kept, Path keys) throws IOException {
        for (String key : Files.readAllLines(keys)) {
            Files.copy(
                    kept.resolve(key), topic.cluster().remoteTier().resolve(key), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    /** Copies about one segment a second in a process of its own, and kills that once the first have arrived. */
    private static void killWhileCopying(TwoBrokers brokers, TieredTopic source, TieredTopic target) {
        ShelfmarkCommand.Run copy = brokers.command()
                .start(
                        "restore",
                        "topic",
                        "--topic=" + source.name(),
                        "--to=" + target.name(),
                        "--broker-config=" + brokers.broker(1).propertiesFile(),
                        "--mib-per-second=0.004",
                        "--yes");
        try {
            copy.awaitOutput("new offsets");
            target.await(0, "begun", now -> now.end() > 0);
        } finally {
            copy.kill();
        }
    }

    @Test
    void aWrongRetentionIsUndone(TwoBrokers brokers, @TempDir Path kept) throws IOException {
        TieredTopic topic = brokers.create(TopicSpec.named("expired", 1));
        long lastWeek = Instant.now().minus(Duration.ofDays(7)).toEpochMilli();
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(200, lastWeek).write(200);
        }
        topic.awaitTiered(0);
        List<String> all = contents(topic, 0, Long.MAX_VALUE);
        keepObjects(topic, kept);
        topic.configure("retention.ms", Long.toString(Duration.ofDays(1).toMillis()));
        TwoBrokers.eventually(
                "the old segments to be deleted",
                () -> assertThat(brokers.records(topic))
                        .noneMatch(row -> row.state().live() && row.maxTimestampMs() == lastWeek));
        int lost = Math.toIntExact(topic.offsets(0).start());
        TieredTopic target = createTarget(brokers, "unexpired", "retention.ms", "-1");
        Path objects = kept.resolve("objects.txt");
        String restore = "restore topic --topic expired --to unexpired --yes --objects " + objects
                + " --bootstrap-server " + brokers.cluster().bootstrapServers();

        run(brokers, restore).exits(1);
        undelete(topic, kept, objects);
        run(brokers, restore).exits(0);

        assertThat(contents(target, 0, Long.MAX_VALUE)).hasSizeGreaterThan(100).isEqualTo(all.subList(0, lost));
    }

    /** Deletes a tiered topic, follows the page's steps, and returns what the copy printed. */
    private static String deleteAndRestore(TwoBrokers brokers, TieredTopic topic, TieredTopic target, Path kept)
            throws IOException {
        keepObjects(topic, kept);
        topic.delete();
        brokers.awaitAllDeleted(topic);
        Path objects = kept.resolve("objects.txt");
        String restore = "restore topic --topic " + topic.name() + " --to " + target.name() + " --objects " + objects
                + " --bootstrap-server " + brokers.cluster().bootstrapServers();
        run(brokers, restore).exits(0);
        undelete(topic, kept, objects);
        String output = run(brokers, restore + " --yes").exits(0).output();
        FileTrees.delete(folderOf(topic));
        return output;
    }

    @Test
    void aTransactionWhoseEndWasNotTieredCountsAsAborted(TwoBrokers brokers, @TempDir Path kept) throws IOException {
        TieredTopic topic = brokers.create(TopicSpec.named("open-transaction", 1));
        Map<String, Object> settings =
                Map.of("bootstrap.servers", topic.cluster().bootstrapServers(), "transactional.id", topic.name());
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
                Ledger ledger = new Ledger(topic, 0)) {
            producer.initTransactions();
            producer.beginTransaction();
            Kafka.answer(producer.send(new ProducerRecord<>(topic.name(), 0, "open", "open")), "writing to " + topic);
            ledger.write(200);
            // The marker stays in the active segment.
            producer.commitTransaction();
        }
        List<String> tiered = contents(topic, 0, topic.awaitTiered(0).latestTiered() + 1);
        TieredTopic target = createTarget(brokers, "without-open-transaction", "retention.ms", "-1");

        assertThat(deleteAndRestore(brokers, topic, target, kept)).contains("offsets 0 to 0", "counts as aborted");

        assertThat(contents(target, 0, Long.MAX_VALUE))
                .hasSizeGreaterThan(100)
                .isEqualTo(tiered.subList(1, tiered.size()));
    }

    @Test
    void aRecordThatFittedOnlyUnderZstdFitsAgain(TwoBrokers brokers, @TempDir Path kept) throws IOException {
        TieredTopic topic = brokers.create(TopicSpec.named("packed", 1));
        byte[] bytes = new byte[1_700];
        new Random(1).nextBytes(bytes);
        // lz4 saves nothing of this text, and zstd half.
        produce(topic, 0, HexFormat.of().formatHex(bytes));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(100);
        }
        List<String> tiered = contents(topic, 0, topic.awaitTiered(0).latestTiered() + 1);
        TieredTopic target = brokers.create(new TopicSpec(
                "packed-again", List.of(List.of(1)), Map.of("retention.ms", "-1", "max.message.bytes", "2500")));

        deleteAndRestore(brokers, topic, target, kept);

        assertThat(contents(target, 0, Long.MAX_VALUE)).isNotEmpty().isEqualTo(tiered);
    }

    private static String incompressible() {
        byte[] bytes = new byte[2_700];
        new Random(1).nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    @Test
    void readsTheSameRecordsAsAConsumer(TwoBrokers brokers) throws IOException {
        TieredTopic topic = brokers.create(TopicSpec.named("reading", 1, 2));
        try (Ledger ledger = new Ledger(topic, 0)) {
            for (int leader : List.of(2, 1, 2)) {
                ledger.commit(60).abort(70).write(10).abort(5);
                topic.lead(0, leader, List.of(leader, 3 - leader));
            }
            ledger.write(200);
        }
        long tiered = topic.awaitTiered(0).latestTiered();
        // Into the middle of a segment, which therefore stays.
        Kafka.answer(
                brokers.cluster()
                        .admin()
                        .deleteRecords(Map.of(topic.partition(0), RecordsToDelete.beforeOffset(3)))
                        .all(),
                "deleting records");

        assertReadsAsAConsumer(topic, tiered);
    }

    /** Verifies the segments of a topic with one partition, and compares its dump with what a consumer gets. */
    public static void assertReadsAsAConsumer(TieredTopic topic, long tiered) throws IOException {
        TestCluster cluster = topic.cluster();
        assertThat(run(cluster, "check --read-data --topic " + topic.name())
                        .exits(0)
                        .output())
                .containsPattern("intact: \\d\\d+ segments");
        String dump = run(
                        cluster,
                        "dump --topic " + topic.name() + " --to-offset " + tiered + " --bootstrap-server "
                                + cluster.bootstrapServers())
                .exits(0)
                .output();

        List<String> printed = new ArrayList<>();
        for (String line : dump.lines().filter(line -> line.startsWith("{")).toList()) {
            JsonNode record = Json.MAPPER.readTree(line);
            printed.add(Stream.of("offset", "timestamp", "key", "value")
                    .map(field -> record.get(field).asText())
                    .collect(Collectors.joining(" ")));
        }
        assertThat(printed)
                .hasSizeGreaterThan(250)
                .isEqualTo(consume(topic, 0).stream()
                        .filter(record -> record.offset() <= tiered)
                        .map(record ->
                                record.offset() + " " + record.timestamp() + " " + record.key() + " " + record.value())
                        .toList());
    }
}
