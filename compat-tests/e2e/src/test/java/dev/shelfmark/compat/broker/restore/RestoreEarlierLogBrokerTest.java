package dev.shelfmark.compat.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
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
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A broker returns with an empty disk twice, and its partitions are tiered again meanwhile. The commands that {@code
 * restore cluster} prints then bring back every tiered record of the first logs, at its old offset.
 */
@Tag("long-commands")
@Timeout(900)
class RestoreEarlierLogBrokerTest {
    /** Lies in the second segment. */
    private static final int LATE_START = 300;

    private static final int TAKEN = 100;

    @Test
    void theFirstLogsComeBackAtTheirOldOffsets() throws Exception {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = LostCluster.builder(catalogue).brokers(2).startAfter(catalogue::register)) {
            Drill drill = new Drill(cluster, new LostCluster(cluster, catalogue));
            RecoveryBrokerTest.copy(catalogue.server(), JdbcCatalogue.DATABASE, "without_rows");
            drill.tierAndBackUp();
            drill.loseTheDiskTwice();

            RecoveryBrokerTest.copy(catalogue.server(), JdbcCatalogue.DATABASE, "survivor");
            RecoveryBrokerTest.copy(catalogue.server(), "without_rows", JdbcCatalogue.DATABASE);
            drill.planEachLog();
            RecoveryBrokerTest.copy(catalogue.server(), "survivor", JdbcCatalogue.DATABASE);
            drill.planEachLog();

            drill.restoreTheFirstLogs();
            drill.verify();
            drill.deleteTheOtherLogs();
        }
    }

    private static final class Drill {
        private final TestCluster cluster;
        private final LostCluster lost;
        private final TieredTopic idle;
        private final TieredTopic busy;
        private final TieredTopic late;
        private final TieredTopic twice;

        /** Is on the broker that keeps its disk. */
        private final TieredTopic spared;

        /** Where the tiered records end, for the first log of each topic, and for the newest. */
        private final Map<TieredTopic, Long> firstEnds = new LinkedHashMap<>();

        private final Map<TieredTopic, Long> newestEnds = new LinkedHashMap<>();
        private final Map<TieredTopic, Set<String>> firstSegments = new LinkedHashMap<>();

        Drill(TestCluster cluster, LostCluster lost) {
            this.cluster = cluster;
            this.lost = lost;
            idle = cluster.create(TopicSpec.named("idle", 2));
            busy = cluster.create(TopicSpec.named("busy", 2));
            late = cluster.create(TopicSpec.named("late", 2));
            twice = cluster.create(TopicSpec.named("twice", 2));
            spared = cluster.create(TopicSpec.named("spared", 1));
        }

        void tierAndBackUp() {
            tier("first", 0, 900, idle, busy, late, twice, spared);
            firstEnds.putAll(newestEnds);
            int segments = late.remoteSegments(0).size();
            Kafka.answer(
                    cluster.admin()
                            .deleteRecords(Map.of(late.partition(0), RecordsToDelete.beforeOffset(LATE_START)))
                            .all(),
                    "deleting records");
            TwoBrokers.eventually(
                    "the first segment to go",
                    () -> assertThat(late.remoteSegments(0)).hasSize(segments - 1));
            Kafka.answer(
                    cluster.admin()
                            .alterConsumerGroupOffsets(
                                    "billing", Map.of(busy.partition(0), new OffsetAndMetadata(TAKEN)))
                            .all(),
                    "committing");
            lost.run(Step.BACKUP).exits(0);
            Stream.of(idle, busy, late, twice).forEach(topic -> firstSegments.put(topic, topic.remoteSegments(0)));
        }

        void loseTheDiskTwice() {
            returnEmpty();
            tier("second", 0, 400, busy, late, twice);
            returnEmpty();
            // This log outgrows the first.
            tier("third", 0, 1_200, twice);
            tier("first", 900, 1_200, spared);
            firstEnds.put(spared, end(newestEnds, spared));
            lost.loseDisks();
        }

        private void returnEmpty() {
            Broker broker = cluster.broker(2);
            broker.stop();
            FileTrees.delete(broker.data());
            broker.format(cluster.clusterId(), List.of());
            broker.start();
            cluster.awaitUp(broker);
            for (TieredTopic topic : List.of(idle, busy, late, twice)) {
                topic.electIfLeaderless(0, ElectionType.UNCLEAN);
            }
        }

        private void tier(String log, long from, long to, TieredTopic... topics) {
            try (var producer = RestoreBrokerTest.producer(cluster.clientSettings(), Map.of("batch.size", 1_024))) {
                for (TieredTopic topic : topics) {
                    // A leader that refuses the first batch and takes the second would refuse the first for good.
                    topic.await(0, "served up to offset " + from, now -> now.end() == from);
                    LongStream.range(from, to)
                            .mapToObj(offset -> producer.send(new ProducerRecord<>(topic.name(), log + "-" + offset)))
                            .toList()
                            .forEach(sent -> Kafka.answer(sent, "writing to " + topic));
                }
            }
            for (TieredTopic topic : topics) {
                newestEnds.put(topic, topic.awaitTiered(0).latestTiered() + 1);
            }
        }

        void planEachLog() {
            lost.pauseAndRepair();
            List<String> commands =
                    printedCommands(lost.run(Step.PLAN, "--output=csv", "--columns=topic,startOffset,nextOffset"));

            assertThat(commands).hasSize(3);
            assertThat(lost.runPrinted(commands.get(0)).exits(0).output().lines())
                    .containsAll(rows(firstEnds, LATE_START));
            assertThat(lost.runPrinted(commands.get(2)).exits(0).output().lines())
                    .containsAll(rows(newestEnds, 0));
        }

        private List<String> rows(Map<TieredTopic, Long> ends, long lateStart) {
            return ends.keySet().stream()
                    .map(topic -> topic.name() + "," + (topic.equals(late) ? lateStart : 0) + "," + end(ends, topic))
                    .toList();
        }

        private static List<String> printedCommands(ShelfmarkCommand.Result stop) {
            return stop.exits(1)
                    .output()
                    .lines()
                    .map(String::strip)
                    .filter(line -> line.startsWith("shelfmark restore cluster"))
                    .toList();
        }

        void restoreTheFirstLogs() throws IOException, InterruptedException {
            lost.runPrinted(printedCommands(lost.run(Step.WRITE, "--wait=1s")).get(0))
                    .exits(0);
            lost.copyDirectories();
            lost.startNodes();
            cluster.brokers().forEach(cluster::awaitUp);
            lost.run(Step.FINISH).exits(0);
        }

        void verify() {
            firstEnds.forEach((topic, end) -> {
                Map<Long, String> expected = new TreeMap<>();
                LongStream.range(topic.equals(late) ? LATE_START : 0, end)
                        .forEach(offset -> expected.put(offset, "first-" + offset));
                assertThat(read(topic, end)).as(topic.name()).isEqualTo(expected);
            });
            assertThat(Kafka.answer(
                                    cluster.admin()
                                            .listConsumerGroupOffsets("billing")
                                            .partitionsToOffsetAndMetadata(),
                                    "reading the offsets")
                            .values())
                    .map(OffsetAndMetadata::offset)
                    .containsExactly((long) TAKEN);
        }

        /** The later logs have no rows in the new cluster, and a repair must not take them for part of its logs. */
        void deleteTheOtherLogs() {
            lost.run(Step.DELETE).exits(0);
            shelfmark("repair --yes");
            String plan = "clean --plan " + lost.restored().resolveSibling("plan.jsonl");
            shelfmark(plan + " --include OUTSIDE_LOG --include POSSIBLE_LAST_COPY")
                    .exits(0);
            shelfmark(plan + " --yes").exits(0);

            shelfmark("check").exits(0);
            firstSegments.forEach((topic, ids) ->
                    assertThat(topic.remoteSegments(0)).as(topic.name()).isEqualTo(ids));
        }

        private ShelfmarkCommand.Result shelfmark(String line) {
            return lost.runNow(line + " --age 0s --bucket BUCKET --bootstrap-server " + cluster.bootstrapServers());
        }

        private Map<Long, String> read(TieredTopic topic, long end) {
            Map<Long, String> records = new TreeMap<>();
            try (var consumer = new KafkaConsumer<>(
                    Map.<String, Object>copyOf(cluster.clientSettings()),
                    new StringDeserializer(),
                    new StringDeserializer())) {
                consumer.assign(List.of(topic.partition(0)));
                consumer.seekToBeginning(consumer.assignment());
                Awaitility.await("the records of " + topic)
                        .atMost(Duration.ofMinutes(2))
                        .pollInSameThread()
                        .until(() -> {
                            consumer.poll(Duration.ofMillis(200))
                                    .forEach(record -> records.put(record.offset(), record.value()));
                            return records.containsKey(end - 1);
                        });
            }
            return records;
        }

        private static long end(Map<TieredTopic, Long> ends, TieredTopic topic) {
            return Objects.requireNonNull(ends.get(topic));
        }
    }
}
