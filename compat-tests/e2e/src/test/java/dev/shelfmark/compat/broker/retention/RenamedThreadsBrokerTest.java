package dev.shelfmark.compat.broker.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.ChangedKafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A future Kafka that has renamed one kind of its threads loses no record that its own manager would keep. The test changes the name in a copy of Kafka's
 * jars, and then runs the two histories in which the plugin depends most on knowing its caller.
 */
@Tag("long-kafka")
@Timeout(600)
final class RenamedThreadsBrokerTest {

    private static final int RECORDS = 600;
    private static final String REFUSED = "failure injected by a test";

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({"rlm-copy, 1", "rlm-expiration, 1", "metadata-loader, 1", "remote-log-reader, 1", "rlm-follower, 2"})
    void noRecordIsLost(String threadName, int replicas, @TempDir Path directory) throws IOException {
        // A class file has the length of each text, so the new name must be as long as the old one.
        String newName = "z".repeat(threadName.length());
        Integer[] brokers = Stream.iterate(1, id -> id + 1).limit(replicas).toArray(Integer[]::new);
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .brokers(replicas)
                        .kafka(new ChangedKafka(directory).replace(threadName, newName, ".class"))
                        .catalogue(catalogue.brokerProperties())
                        .startAfter(catalogue::register)) {
            turnTieringOnDuringADeletion(
                    catalogue, cluster.create(TopicSpec.named("kept", brokers).with("local.retention.bytes", "-2")));
            if (threadName.equals("rlm-expiration")) {
                finishesDeletions(cluster.create(TopicSpec.named("expired", brokers)));
            } else {
                lowerRetentionWhileDeletionsFail(cluster.create(TopicSpec.named("limited", brokers)));
            }

            assertThat(cluster.broker(replicas).threadNames())
                    .anyMatch(name -> name.contains(newName))
                    .noneMatch(name -> name.contains(threadName));
        }
    }

    /** All records are on disk too. The deletion is interrupted with its lowest rows gone, and its higher rows left. */
    private static void turnTieringOnDuringADeletion(JdbcCatalogue catalogue, TieredTopic topic) {
        Broker leader = topic.leader(0);
        String clusterId = topic.cluster().clusterId();
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(RECORDS);
            topic.await(
                    0,
                    "uploaded",
                    now -> now.latestTiered() + 1
                            == leader.baseOffsets(topic.partition(0)).stream().reduce(0L, Math::max));
            leader.storage().failAt(StoragePoint.BEFORE_DELETE);
            topic.configure("remote.log.delete.on.disable", "true");
            topic.configure("remote.storage.enable", "false");
            TwoBrokers.eventually(
                    "the deletion to fail",
                    () -> assertThat(leader.logLines(REFUSED)).isNotEmpty());
            List<MetadataEvent> lowestRowsAreGone = catalogue.records(clusterId, topic.id(), 0).stream()
                    .filter(row -> row.endOffset() < RECORDS / 2)
                    .<MetadataEvent>map(row -> new MetadataEvent.UpdateSegment(
                            row.segmentId(), SegmentState.DELETE_SEGMENT_FINISHED, null, 1, 0))
                    .toList();
            assertThat(lowestRowsAreGone).isNotEmpty();
            catalogue.write(clusterId, new TopicIdPartition(topic.id(), topic.partition(0)), lowestRowsAreGone);

            topic.configure("remote.storage.enable", "true");
            TwoBrokers.eventually(
                    "the copy task to begin again",
                    () -> assertThat(leader.logLines("Found the logStartOffset"))
                            .hasSize(2));
            leader.storage().release(StoragePoint.BEFORE_DELETE);
            // Kafka's retention stops at the first segment that it must keep, so it finishes the deletion only if it
            // runs before the first new upload.
            TwoBrokers.eventually(
                    "the deletion to end, or the uploads to begin again",
                    () -> assertThat(catalogue.records(clusterId, topic.id(), 0))
                            .extracting(SegmentRecord::state)
                            .satisfiesAnyOf(
                                    states -> assertThat(states).noneMatch(SegmentState.DELETE_SEGMENT_STARTED::equals),
                                    states -> assertThat(states).anyMatch(SegmentState.COPY_SEGMENT_FINISHED::equals)));

            // Unless the local records were uploaded again, the next leader starts the log at the first new upload.
            ledger.write(100);
            topic.await(0, "uploaded", now -> now.latestTiered() > RECORDS);
            topic.configure("remote.log.copy.disable", "true");
            TwoBrokers.eventually(
                    "the copy task to end",
                    () -> assertThat(leader.logLines("Resetting remote copy lag metrics"))
                            .isNotEmpty());
            topic.configure("remote.log.copy.disable", "false");
            TwoBrokers.eventually(
                    "another copy task to begin",
                    () -> assertThat(leader.logLines("Found the logStartOffset"))
                            .hasSize(3));

            assertThat(topic.offsets(0).start()).as("the log start").isZero();
            ledger.verify();
        }
    }

    /** All rows are in deletion, and so hidden from the copy task. Retention must get them, although its name is unknown. */
    private static void finishesDeletions(TieredTopic topic) {
        Broker leader = topic.leader(0);
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(RECORDS);
        }
        topic.awaitTiered(0);
        int failures = leader.logLines(REFUSED).size();
        leader.storage().failAt(StoragePoint.BEFORE_DELETE);
        topic.configure("remote.log.delete.on.disable", "true");
        topic.configure("remote.storage.enable", "false");
        TwoBrokers.eventually(
                "the deletion to fail",
                () -> assertThat(leader.logLines(REFUSED)).hasSizeGreaterThan(failures));
        leader.storage().release(StoragePoint.BEFORE_DELETE);

        topic.configure("remote.storage.enable", "true");

        TwoBrokers.eventually(
                "the objects to be deleted",
                () -> assertThat(topic.remoteSegments(0)).isEmpty());
    }

    private static void lowerRetentionWhileDeletionsFail(TieredTopic topic) {
        Broker leader = topic.leader(0);
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(RECORDS);
            topic.awaitTiered(0);
            ledger.verify();
            int failures = leader.logLines(REFUSED).size();
            leader.storage().failAt(StoragePoint.BEFORE_DELETE);

            int bytes = topic.remoteSegments(0).size() * TopicSpec.SEGMENT_BYTES;
            topic.configure("retention.bytes", Integer.toString(bytes * 4 / 5));
            TwoBrokers.eventually(
                    "twenty cycles to fail",
                    () -> assertThat(leader.logLines(REFUSED)).hasSizeGreaterThan(failures + 20));

            assertThat(topic.offsets(0).start()).as("the log start").isBetween(1L, RECORDS / 4L);
        }
    }
}
