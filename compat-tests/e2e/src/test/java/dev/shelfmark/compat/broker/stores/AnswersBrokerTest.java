package dev.shelfmark.compat.broker.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code dump} and {@code topics --any-older-than} agree with what real brokers serve and store. */
@Tag("long-commands")
final class AnswersBrokerTest {
    @Test
    void theAnswersAreThoseOfTheBrokers() {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .brokers(2)
                        .catalogue(catalogue.brokerProperties())
                        .startAsNew(catalogue)) {
            dumpWithAnUndecidedTransaction(cluster.create(TopicSpec.named("payments", 1)));
            findOldRecords(cluster.create(TopicSpec.named("orders", 1)));
            dumpAfterUncleanElections(
                    cluster.create(TopicSpec.named("clicks", 1, 2).with("min.insync.replicas", "1")));
        }
    }

    private static void dumpWithAnUndecidedTransaction(TieredTopic topic) {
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
            long tiered = topic.awaitTiered(0).latestTiered();
            assertThat(dump(topic, 1)).hasSize((int) tiered).doesNotContain(0L);

            ledger.write(100);
            topic.awaitTiered(0);
            assertThat(dump(topic, 0)).startsWith(0L, 1L).hasSizeGreaterThan(200);
        }
    }

    private static void findOldRecords(TieredTopic topic) {
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(3)
                    .write(1, Instant.now().minus(Duration.ofDays(365)).toEpochMilli())
                    .write(3);
            assertThat(askForOldRecords(topic, "", 1)).contains("add --read-data");
            assertThat(askForOldRecords(topic, " --read-data", 7)).contains("offset 3 on the leader's disk");
            deleteRecords(topic, 5);
            assertThat(askForOldRecords(topic, " --read-data", 1)).contains("below the log start offset 5");

            ledger.write(200);
            topic.awaitTiered(0);
            assertThat(askForOldRecords(topic, " --read-data", 7)).contains("offset 3 in segment");
            assertThat(dump(topic, 0)).startsWith(5L);
            deleteRecords(topic, 120);
            TwoBrokers.eventually("the old record to be deleted", () -> askForOldRecords(topic, " --read-data", 0));
        }
    }

    private static void dumpAfterUncleanElections(TieredTopic topic) {
        TestCluster cluster = topic.cluster();
        write(topic, 100);
        cluster.broker(2).stop();
        write(topic, 300);
        long tiered = topic.awaitTiered(0).latestTiered();

        replaceLeader(topic, cluster.broker(1), cluster.broker(2));
        assertThat(dump(topic, 0)).isEqualTo(LongStream.range(0, 100).boxed().toList());
        write(topic, 100);
        topic.await(0, "tiered by the new leader", offsets -> offsets.latestTiered() > 100);

        // The first leader has never had the epoch of the newest segments.
        replaceLeader(topic, cluster.broker(2), cluster.broker(1));
        assertThat(dump(topic, 0))
                .startsWith(LongStream.rangeClosed(0, tiered).boxed().toArray(Long[]::new));
    }

    private static void replaceLeader(TieredTopic topic, Broker old, Broker next) {
        old.stop();
        next.start();
        topic.cluster().awaitUp(next);
        Kafka.answer(
                topic.cluster()
                        .admin()
                        .electLeaders(ElectionType.UNCLEAN, Set.of(topic.partition(0)))
                        .all(),
                "electing a leader");
        topic.awaitLeader(0, leader -> leader.id() == next.id());
        topic.await(0, "served", offsets -> offsets.end() > 0);
    }

    private static void write(TieredTopic topic, int records) {
        Map<String, Object> settings =
                Map.of("bootstrap.servers", topic.cluster().bootstrapServers(), "batch.size", 1_000);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            IntStream.range(0, records)
                    .mapToObj(number -> producer.send(new ProducerRecord<>(topic.name(), 0, "key", "x".repeat(100))))
                    .toList()
                    .forEach(sent -> Kafka.answer(sent, "writing to " + topic));
        }
    }

    private static void deleteRecords(TieredTopic topic, long before) {
        Kafka.answer(
                topic.cluster()
                        .admin()
                        .deleteRecords(Map.of(topic.partition(0), RecordsToDelete.beforeOffset(before)))
                        .all(),
                "deleting records");
    }

    private static String askForOldRecords(TieredTopic topic, String options, int exit) {
        return run(
                        topic,
                        "topics --any-older-than 90d --bucket "
                                + topic.cluster().remoteTier().toAbsolutePath() + options,
                        exit)
                .replaceAll("\\s+", " ");
    }

    private static List<Long> dump(TieredTopic topic, int exit) {
        return Pattern.compile("\"offset\":(\\d+)")
                .matcher(run(topic, "dump --encoding base64", exit))
                .results()
                .map(offset -> Long.valueOf(offset.group(1)))
                .toList();
    }

    private static String run(TieredTopic topic, String command, int exit) {
        TestCluster cluster = topic.cluster();
        String line = command + " --topic " + topic.name() + " --bootstrap-server " + cluster.bootstrapServers()
                + " --config " + cluster.broker(1).propertiesFile();
        ShelfmarkCommand.Result result = ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" ", -1));
        System.err.println("$ shelfmark " + command + "\n" + result.output().replaceAll("(?m)^\\{.*\\n", ""));
        assertThat(result.exit()).as(result.output()).isEqualTo(exit);
        return result.output();
    }
}
