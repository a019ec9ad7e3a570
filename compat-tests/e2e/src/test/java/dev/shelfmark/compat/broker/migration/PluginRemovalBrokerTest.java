package dev.shelfmark.compat.broker.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.IdleLog;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.KafkaScenarios;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.repair.RecoveryBrokerTest;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.store.SegmentRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics that are exactly at their {@code retention.bytes} keep all records when the plugin is removed after a rollback. */
@Tag("long-commands")
@Timeout(1200)
final class PluginRemovalBrokerTest {
    private static final int RECORDS = 200;
    private static final String ROLLBACK = "rollback --yes --deadline 2m";
    private static final Pattern ADVICE = Pattern.compile(
            "kafka-configs.sh --bootstrap-server \\S+ --alter --topic raised --add-config (\\S+)=(\\d+)\\s*$");

    @ParameterizedTest
    @ValueSource(strings = {"3.9.2", "4.4.0"})
    void noLogStartOffsetMoves(String version) throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        KafkaDistribution kafka = KafkaDistribution.release(version);
        try (CatalogueServer catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .kafka(kafka)
                        .brokers(2)
                        .catalogue(MigrationBrokerTest.withPlugin(catalogue, TestCluster.KAFKAS_CATALOGUE))
                        .start()) {
            Files.createDirectories(cluster.remoteTier());
            Site site = new Site(kafka, cluster, catalogue, new LinkedHashMap<>());
            try {
                site.run();
            } finally {
                site.ledgers.values().forEach(Ledger::close);
            }
        }
    }

    private record Site(
            KafkaDistribution kafka, TestCluster cluster, CatalogueServer catalogue, Map<TieredTopic, Ledger> ledgers) {

        void run() {
            shelfmark("init --metadata-topic-partitions 3").exits(0);
            TieredTopic elected = create(TopicSpec.named("elected", 1, 2));
            TieredTopic copied = create(TopicSpec.named("copied", 2, 1));
            electUncleanly(elected, copied);
            uploadTwice(copied);
            fillUp(elected, row -> row.leaderEpochs().lastEpoch() == 0 && row.endOffset() >= RECORDS);
            long large = new IdleLog(catalogue, copied)
                    .liveRows().stream()
                            .filter(row -> row.startOffset() == 0)
                            .mapToLong(SegmentRecord::endOffset)
                            .max()
                            .orElseThrow();
            fillUp(copied, row -> row.endOffset() < large);

            rollBackAndClean(copied);
            shelfmark("migrate --yes --deadline 2m --skipped-events "
                            + cluster.directory().resolve("skipped"))
                    .exits(0);
            TieredTopic raised = rollBackWithoutTheBucket();
            removeThePlugin();

            List<TieredTopic> topics = List.of(elected, copied, raised);
            topics.forEach(topic -> topic.await(0, "known as tiered", now -> now.latestTiered() >= 0));
            SingleBroker.stays(
                    "the log start offsets",
                    () -> assertThat(topics)
                            .allSatisfy(topic ->
                                    assertThat(topic.offsets(0).start()).isZero()));
            ledgers.values().forEach(Ledger::verify);
        }

        /** Broker 2 wins with only the first third of the records, and then has other records at the same offsets. */
        private void electUncleanly(TieredTopic elected, TieredTopic copied) {
            write(elected, RECORDS);
            cluster.broker(2).stop();
            write(elected, 2 * RECORDS);
            cluster.broker(1).stop();
            cluster.awaitDown(cluster.broker(1));
            cluster.broker(2).start();
            cluster.awaitUp(cluster.broker(2));
            Set<TopicPartition> both = Set.of(elected.partition(0), copied.partition(0));
            Kafka.answer(
                    cluster.admin().electLeaders(ElectionType.UNCLEAN, both).all(), "the election");
            ledgerOf(elected).lost(RECORDS);
            write(elected, RECORDS);
        }

        /** Broker 1 catches up with larger segments, and its first upload as the leader repeats all of broker 2's. */
        private void uploadTwice(TieredTopic topic) {
            write(topic, RECORDS);
            long bytes = new IdleLog(catalogue, topic).bytesFrom(0);
            topic.configure(
                    kafka.isBefore("4.1") ? "segment.bytes" : "internal.segment.bytes",
                    Long.toString(bytes + TopicSpec.SEGMENT_BYTES));
            cluster.broker(1).start();
            cluster.awaitUp(cluster.broker(1));
            topic.lead(0, 1, List.of(1, 2));
            write(topic, 2 * RECORDS);
        }

        /** Sets the limit to the size of the log, and leaves all but the active segment in the bucket only. */
        private void fillUp(TieredTopic topic, Predicate<SegmentRecord> isUncounted) {
            topic.configure("local.retention.bytes", "1");
            topic.awaitTiered(0);
            Set<SegmentRecord> uncounted = new IdleLog(catalogue, topic)
                    .liveRows().stream().filter(isUncounted).collect(Collectors.toSet());
            assertThat(uncounted).as("what %s has in excess", topic.name()).hasSizeGreaterThan(2);
            new IdleLog(catalogue, topic, uncounted).limitToSegmentsFrom(0);
        }

        private void rollBackAndClean(TieredTopic copied) {
            int objects = copied.remoteSegments(0).size();
            Matcher retired = Pattern.compile("retired (\\d+) second copies \\(.*\\) of copied-0\n")
                    .matcher(shelfmark("rollback --prepare-only").exits(0).output());
            assertThat(retired.find()).isTrue();
            assertThat(shelfmark(ROLLBACK).exits(0).output())
                    .contains("objects of " + retired.group(1) + " retired segments of copied-0", "'shelfmark clean'");

            String clean = "clean --plan " + cluster.directory().resolve("plan");
            shelfmark(clean).exits(0);
            shelfmark(clean + " --yes").exits(0);
            assertThat(copied.remoteSegments(0)).hasSize(objects - Integer.parseInt(retired.group(1)));
        }

        private TieredTopic rollBackWithoutTheBucket() {
            TieredTopic raised = cluster.create(kafka.suiting(TopicSpec.named("raised", 1)));
            KafkaScenarios.write(raised, RECORDS);
            raised.awaitTiered(0);
            IdleLog log = new IdleLog(catalogue, raised);
            // These copies have no objects, so this topic is not read.
            List.of(log.copyOf(2, 0), log.copyOf(3, 0)).forEach(log::addFinished);
            log.limitToSegmentsFrom(0);

            ShelfmarkCommand withoutBucket = ShelfmarkCommand.in(
                    cluster.directory().resolve("plain"), catalogue.ownerSettings(), cluster.bootstrapServers());
            String output = withoutBucket.run(ROLLBACK.split(" ")).exits(1).output();
            Matcher advice = ADVICE.matcher(output);
            assertThat(advice.find()).as("a command at the end of %s", output).isTrue();
            raised.configure(advice.group(1), advice.group(2));
            withoutBucket.run(ROLLBACK.split(" ")).exits(0);
            return raised;
        }

        private void removeThePlugin() {
            shelfmark(ROLLBACK).exits(0);
            for (Broker broker : cluster.brokers()) {
                broker.useCatalogue(TestCluster.KAFKAS_CATALOGUE);
                cluster.restart(broker);
                ledgers.keySet().forEach(topic -> topic.awaitInSync(0, Set.of(1, 2)));
            }
        }

        private TieredTopic create(TopicSpec spec) {
            TieredTopic topic = cluster.create(kafka.suiting(spec.with("local.retention.bytes", "-2")));
            ledgers.put(topic, new Ledger(topic, 0));
            return topic;
        }

        private Ledger ledgerOf(TieredTopic topic) {
            return Objects.requireNonNull(ledgers.get(topic));
        }

        private void write(TieredTopic topic, int records) {
            ledgerOf(topic).write(records);
            long active = Collections.max(topic.leader(0).baseOffsets(topic.partition(0)));
            topic.await(0, "uploaded", now -> now.latestTiered() == active - 1);
        }

        private ShelfmarkCommand.Result shelfmark(String command) {
            return RecoveryBrokerTest.runAsOwner(catalogue, cluster, command);
        }
    }
}
