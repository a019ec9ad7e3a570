package dev.shelfmark.compat.broker.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.harness.WriteFault;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Segments below the log start offset cost no further records. {@code TaskScenarios} repeats the scenarios on each
 * supported release of Kafka.
 */
@Tag("integration")
public final class RetentionBySizeBrokerTest {

    /** Lets a cycle of retention fail soon while the database is locked. */
    public static final Map<String, String> SHORT_WRITE_TIMEOUT = Map.of("rlmm.config.write.timeout.ms", "2000");

    @Test
    void retentionBySizeNeverCountsADeletedSegmentTwice() {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .brokers(2)
                        .catalogue(catalogue.brokerProperties())
                        .brokerConfig(SHORT_WRITE_TIMEOUT)
                        .startAfter(catalogue::register)) {
            assertRetentionIsExact(catalogue, cluster, KafkaDistribution.locate());
        }
    }

    /** Runs each scenario on a new topic of a cluster with two brokers. */
    public static void assertRetentionIsExact(JdbcCatalogue catalogue, TestCluster cluster, KafkaDistribution kafka) {
        assertAll(
                () -> deletionsFail(catalogue, tiered(cluster, TopicSpec.named("limited", 1), kafka)),
                () -> deletedRowsComeBack(catalogue, tiered(cluster, TopicSpec.named("back", 1), kafka)),
                () -> theLeaderChangesInABatch(catalogue, tiered(cluster, TopicSpec.named("moved", 1, 2), kafka)),
                () -> aNewReplicaTakesOver(catalogue, tiered(cluster, TopicSpec.named("rebuilt", 1), kafka)));
        cluster.broker(1).storage().release(StoragePoint.BEFORE_DELETE);
    }

    private static TieredTopic tiered(TestCluster cluster, TopicSpec spec, KafkaDistribution kafka) {
        TieredTopic topic = cluster.create(kafka.suiting(spec));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(600);
        }
        topic.awaitTiered(0);
        return topic;
    }

    /** First the database fails to record the deletions, then the remote storage fails to carry them out. */
    private static void deletionsFail(JdbcCatalogue catalogue, TieredTopic topic) {
        List<SegmentRecord> rows = liveRows(catalogue, topic);
        Broker broker = topic.leader(0);
        int earlierFailures = broker.logLines("failure injected by a test").size();
        broker.storage().failAt(StoragePoint.BEFORE_DELETE);
        long logStart;
        WriteFault.Injection lock = catalogue.inject(WriteFault.LOCKED);
        try (lock) {
            logStart = giveUpAThird(topic, rows);
            TwoBrokers.eventually(
                    "a second pass",
                    () -> assertThat(broker.logLines("due to log-start-offset"))
                            .anyMatch(line -> line.contains(topic.partition(0).toString())));
        }
        TwoBrokers.eventually(
                "two more passes to fail",
                () -> assertThat(broker.logLines("failure injected by a test"))
                        .hasSizeGreaterThan(earlierFailures + 1));
        broker.storage().release(StoragePoint.BEFORE_DELETE);
        awaitNoRowsBelow(logStart, catalogue, topic);
        assertThat(topic.offsets(0).start()).as("the log start").isEqualTo(logStart);

        topic.configure("retention.bytes", "1");
        topic.await(0, "shortened again", now -> now.start() > logStart);
    }

    private static void deletedRowsComeBack(JdbcCatalogue catalogue, TieredTopic topic) {
        List<SegmentRecord> rows = liveRows(catalogue, topic);
        long logStart = giveUpAThird(topic, rows);
        awaitNoRowsBelow(logStart, catalogue, topic);

        List<MetadataEvent> events = new ArrayList<>();
        for (SegmentRecord row : rows) {
            if (row.endOffset() < logStart) {
                UUID id = UUID.randomUUID();
                events.add(new MetadataEvent.AddSegment(
                        SegmentRecord.builder(id, row.startOffset(), row.endOffset(), row.leaderEpochs())
                                .state(SegmentState.COPY_SEGMENT_STARTED)
                                .maxTimestampMs(row.maxTimestampMs())
                                .sizeInBytes(row.sizeInBytes())
                                .build()));
                events.add(new MetadataEvent.UpdateSegment(id, SegmentState.COPY_SEGMENT_FINISHED, null, 1, 0));
            }
        }
        catalogue.write(topic.cluster().clusterId(), new TopicIdPartition(topic.id(), topic.partition(0)), events);

        awaitNoRowsBelow(logStart, catalogue, topic);
        assertThat(topic.offsets(0).start())
                .as("the log start after rows have come back")
                .isEqualTo(logStart);
        assertExpiresBySize(topic);
    }

    private static void theLeaderChangesInABatch(JdbcCatalogue catalogue, TieredTopic topic) {
        topic.awaitInSync(0, Set.of(1, 2));
        Broker first = topic.cluster().broker(1);
        first.storage().failAt(StoragePoint.BEFORE_DELETE);
        long logStart = giveUpAThird(topic, liveRows(catalogue, topic));
        TwoBrokers.eventually(
                "the follower to learn the log start",
                () -> assertThat(
                                topic.cluster().broker(2).logLines("Incremented log start offset to " + logStart + " "))
                        .anyMatch(line -> line.contains(topic.partition(0).toString())));

        topic.lead(0, 2, List.of(2, 1));

        awaitNoRowsBelow(logStart, catalogue, topic);
        // The new leader's own segments may end at other offsets, so its count may differ by one segment.
        assertThat(topic.offsets(0).start())
                .as("the log start under the new leader")
                .isLessThan(logStart * 3 / 2);
        assertExpiresBySize(topic);
    }

    /** A replica that is built from the remote tier gets leader epochs that begin before its log start offset. */
    private static void aNewReplicaTakesOver(JdbcCatalogue catalogue, TieredTopic topic) {
        topic.cluster().broker(1).storage().failAt(StoragePoint.BEFORE_DELETE);
        long logStart = giveUpAThird(topic, liveRows(catalogue, topic));

        topic.lead(0, 2, List.of(2, 1));

        awaitNoRowsBelow(logStart, catalogue, topic);
        assertThat(topic.offsets(0).start())
                .as("the log start under the new replica")
                .isEqualTo(logStart);
    }

    /**
     * Sets the limit to the exact size of the last two thirds, and returns the new log start offset. Kafka may need several
     * cycles to get there, because it subtracts an unfinished upload from a sum that never included it.
     */
    private static long giveUpAThird(TieredTopic topic, List<SegmentRecord> rows) {
        List<SegmentRecord> finished = rows.stream()
                .filter(row -> row.state() == SegmentState.COPY_SEGMENT_FINISHED)
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                .toList();
        long logStart = finished.get(finished.size() / 3).startOffset();
        long tieredBytes = finished.stream()
                .filter(row -> row.startOffset() >= logStart)
                .mapToLong(SegmentRecord::sizeInBytes)
                .sum();
        topic.configure("retention.bytes", Long.toString(tieredBytes + localBytes(topic)));
        assertThat(topic.await(0, "shortened", now -> now.start() >= logStart).start())
                .as("the log start after the limit has dropped")
                .isEqualTo(logStart);
        return logStart;
    }

    public static long localBytes(TieredTopic topic) {
        Path log = topic.leader(0).data().resolve(topic.partition(0).toString());
        return FileTrees.names(log).stream()
                .filter(name -> name.endsWith(".log"))
                .mapToLong(name -> log.resolve(name).toFile().length())
                .sum();
    }

    /** The limit is above what is on disk, so only tiered segments can exceed it. */
    private static void assertExpiresBySize(TieredTopic topic) {
        long before = topic.offsets(0).start();
        topic.configure("retention.bytes", Integer.toString(2 * TopicSpec.SEGMENT_BYTES));
        topic.await(0, "shortened again", now -> now.start() > before);
    }

    private static void awaitNoRowsBelow(long logStart, JdbcCatalogue catalogue, TieredTopic topic) {
        TwoBrokers.eventually(
                "the segments below the log start to be deleted",
                () -> assertThat(liveRows(catalogue, topic))
                        .withFailMessage("some are left")
                        .noneMatch(row -> row.endOffset() < logStart));
    }

    private static List<SegmentRecord> liveRows(JdbcCatalogue catalogue, TieredTopic topic) {
        return catalogue.records(topic.cluster().clusterId(), topic.id(), 0).stream()
                .filter(row -> row.state().live())
                .toList();
    }
}
