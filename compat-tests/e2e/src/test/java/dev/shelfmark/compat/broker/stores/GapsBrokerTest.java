package dev.shelfmark.compat.broker.stores;

import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.assumptions.KafkaVersionsBrokerTest;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.repair.RecoveryBrokerTest;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.servers.PostgresStandby;
import dev.shelfmark.store.SegmentRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ShareConsumer;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicIdPartition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares what each kind of consumer receives from a log with gaps, and from one whose rows are only missing. */
@Tag("long-kafka")
@Timeout(1200)
@ParameterizedClass(name = "{0}")
@MethodSource("kafkas")
final class GapsBrokerTest {

    private static final String PASSED = "continues after this gap";

    /** More than the default of {@code group.share.partition.max.record.locks}. */
    private static final int WIDE_GAP = 2_100;

    private final KafkaDistribution kafka;
    private JdbcCatalogue catalogue;
    private TestCluster cluster;

    GapsBrokerTest(KafkaDistribution kafka) {
        this.kafka = kafka;
    }

    static Stream<KafkaDistribution> kafkas() {
        return KafkaVersionsBrokerTest.namedOr("3.9.2,4.4.0");
    }

    @BeforeEach
    void start() {
        SkippedBackEnds.abortIfNamed("postgres");
        catalogue = JdbcCatalogue.start();
        cluster = TestCluster.builder()
                .kafka(kafka)
                .brokers(2)
                .racks()
                .catalogue(catalogue.brokerProperties())
                .brokerConfig(Consumers.ONE_COORDINATOR)
                .nodeConfig("broker.session.timeout.ms", "20000")
                .startAsNew(catalogue);
    }

    @AfterEach
    void stop() {
        JdbcCatalogue database = catalogue;
        TestCluster started = cluster;
        try (database;
                started) {
            if (started != null) {
                started.printLogs(System.err);
            }
        }
    }

    @Test
    void everyConsumerGetsEveryIntactRecordOnce() {
        TieredTopic topic = create("orders");
        long abortedFrom = 900;
        long marker = abortedFrom + 200;
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(300);
            topic.awaitTiered(0);
            cluster.broker(2).stop();
            ledger.write(400);
            topic.awaitTiered(0);
            electBroker2Uncleanly(topic);
            ledger.lost(300);
            ledger.write(600).abort(200);
            // Kafka writes the marker after it has answered the producer.
            topic.await(0, "past the marker", offsets -> offsets.end() > marker);
            ledger.write(200);
        }
        topic.awaitTiered(0);
        awaitFollowersDiskPast(marker, topic, 1);
        // The second gap has the change of epoch, and abandoned segments begin inside it. The third lies between
        // aborted records and their marker.
        int epoch = rows(topic).get(rows(topic).size() - 1).leaderEpochs().lastEpoch();
        List<SegmentRecord> lost = rows(topic).stream()
                .filter(row -> holds(row, 100)
                        || holds(row, 299)
                        || (row.leaderEpochs().lastEpoch() == epoch && row.startOffset() <= 450)
                        || holds(row, abortedFrom + 100))
                .toList();
        giveUp(topic, lost);
        // The leader's cache learns of that change when it commits on top of it.
        write(topic, 100);
        long end = topic.offsets(0).end();
        List<SegmentRecord> abandoned = rows(topic).stream()
                .filter(row -> row.startOffset() >= 300 && row.leaderEpochs().lastEpoch() < epoch)
                .toList();
        assertThat(abandoned).anyMatch(row -> row.startOffset() < 450);
        List<SegmentRecord> intact =
                rows(topic).stream().filter(row -> !abandoned.contains(row)).toList();
        long firstUntiered = topic.offsets(0).latestTiered() + 1;
        LongPredicate isIntact = offset ->
                offset != marker && (offset >= firstUntiered || intact.stream().anyMatch(row -> holds(row, offset)));

        try (Consumers consumers = new Consumers(topic, kafka, 1)) {
            consumers.assertReceive(kind -> offsets(
                    end,
                    kind == Consumers.Kind.COMMITTED_WITH_OWN_OFFSETS
                            ? isIntact.and(offset -> offset < abortedFrom || offset > marker)
                            : isIntact));
        }

        assertThat(cluster.broker(1).logLines(PASSED))
                .as("the follower's lines")
                .hasSize(3);
        assertThat(cluster.broker(2).logLines(PASSED)).as("the leader's lines").hasSize(3);
    }

    private void awaitFollowersDiskPast(long offset, TieredTopic topic, int follower) {
        TwoBrokers.eventually(
                "the follower to drop its tiered records",
                () -> assertThat(cluster.broker(follower)
                                .baseOffsets(topic.partition(0))
                                .get(0))
                        .isGreaterThan(offset));
    }

    private void electBroker2Uncleanly(TieredTopic topic) {
        cluster.broker(1).stop();
        cluster.broker(2).start();
        cluster.awaitUp(cluster.broker(2));
        Kafka.answer(
                cluster.admin()
                        .electLeaders(ElectionType.UNCLEAN, Set.of(topic.partition(0)))
                        .all(),
                "the election");
        topic.awaitLeader(0, leader -> leader.id() == 2);
        cluster.broker(1).start();
        cluster.awaitUp(cluster.broker(1));
        // Kafka starts the truncated replica's log at offset 300, so only a new replica can serve the earlier records.
        topic.moveTo(0, List.of(2));
        topic.moveTo(0, List.of(2, 1));
    }

    /**
     * Kafka counts the offsets of a gap as records in flight, and 2,000 of those are its limit. If a new leader takes over
     * a group's state from both sides of such a gap, it finds nothing to deliver, and asks for the gap again.
     */
    @Test
    void aShareGroupWhoseLeaderChangesWhileItSpansAWideGapMustBeMoved() {
        assumeFalse(kafka.isBefore("4.2"), "left out: needs share groups");
        TieredTopic topic = create("jobs");
        write(topic, WIDE_GAP + 600);
        List<SegmentRecord> all = rows(topic);
        long gapStart = all.get(1).startOffset();
        List<SegmentRecord> lost = all.stream()
                .filter(row -> row.startOffset() >= gapStart && row.startOffset() < gapStart + WIDE_GAP)
                .toList();
        long gapEnd = lost.get(lost.size() - 1).endOffset() + 1;
        awaitFollowersDiskPast(gapEnd, topic, 2);
        giveUp(topic, lost);
        write(topic, 100);
        long last = topic.offsets(0).end() - 1;

        NavigableSet<Long> received = new TreeSet<>();
        try (var slow = Consumers.newShareGroup(topic);
                var quick = Consumers.newShareGroup(topic)) {
            pollUntil(slow, received, () -> received.contains(gapStart - 1));
            pollUntil(quick, received, () -> received.contains(gapEnd));
            quick.commitSync();
            slow.commitSync();
            topic.lead(0, 2, List.of(2, 1));
            pollUntil(quick, received, () -> !cluster.broker(2).logLines(PASSED).isEmpty());
            long beforeTheWait = received.last();
            Deadline patience = Deadline.in(Duration.ofSeconds(15));
            pollUntil(quick, received, patience::passed);
            assertThat(received.last()).isEqualTo(beforeTheWait).isLessThan(last);
        }

        var afterTheGap = Map.of(topic.partition(0), gapEnd);
        TwoBrokers.eventually(
                "the empty group to be moved",
                () -> assertThat(cluster.admin()
                                .alterShareGroupOffsets(topic + "-workers", afterTheGap)
                                .all())
                        .succeedsWithin(Duration.ofSeconds(30)));
        try (var consumer = Consumers.newShareGroup(topic)) {
            pollUntil(consumer, received, () -> received.contains(last));
        }
        assertThat(received)
                .containsExactlyElementsOf(offsets(last + 1, offset -> offset < gapStart || offset >= gapEnd));
    }

    private static void pollUntil(ShareConsumer<byte[], byte[]> consumer, Set<Long> offsets, BooleanSupplier isDone) {
        Awaitility.await().atMost(Duration.ofMinutes(2)).pollInSameThread().until(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> offsets.add(record.offset()));
            return isDone.getAsBoolean();
        });
    }

    @Test
    void nobodyPassesARowThatWasDeletedByHandOrLostInAFailover() throws IOException {
        TieredTopic deleted = create("deleted");
        TieredTopic failedOver = create("failed-over");
        write(deleted, 600);
        write(failedOver, 200);
        SegmentRecord row = rows(deleted).get(3);
        long replicated = failedOver.offsets(0).latestTiered() + 1;
        try (PostgresStandby standby = new PostgresStandby(catalogue.server())) {
            String position = standby.primaryPosition();
            TwoBrokers.eventually(
                    "the standby",
                    () -> assertThat(standby.hasReplayed(position)).isTrue());
            standby.stopReplication();
            write(failedOver, 400);
            cluster.brokers().forEach(Broker::stop);
            standby.replacePrimary();
            standby.promote();
            catalogue
                    .server()
                    .execute(
                            JdbcCatalogue.DATABASE,
                            "delete from shelfmark.segment where segment_id = '" + row.segmentId() + "'");
            for (Broker broker : cluster.brokers()) {
                // With its journal, the leader would need no repair.
                Files.delete(broker.journal());
                broker.start();
            }
            cluster.brokers().forEach(cluster::awaitUp);
            deleted.lead(0, 1, List.of(1, 2));
            failedOver.lead(0, 1, List.of(1, 2));

            try (Consumers atTheRow = new Consumers(deleted, kafka, 2);
                    Consumers atTheLoss = new Consumers(failedOver, kafka, 2)) {
                assertWait(atTheRow, row.startOffset(), "but its summary counts");
                assertWait(atTheLoss, replicated, "lacks offsets that this broker counts as tiered");

                RecoveryBrokerTest.runAsOwner(catalogue, cluster, "repair --yes")
                        .exits(0);

                atTheRow.assertReceive(kind -> offsets(600, offset -> true));
                atTheLoss.assertReceive(kind -> offsets(600, offset -> true));
            }
        }
        assertThat(cluster.brokers()).allMatch(broker -> broker.logLines(PASSED).isEmpty());
    }

    /** A transactional reader gets nothing meanwhile, because a missing row may have an abort marker. */
    private void assertWait(Consumers consumers, long offset, String refusal) {
        consumers.pollUntil(
                "the leader's refusals",
                () -> cluster.broker(1).logLines(refusal).size() > 50);
        consumers.assertHaveNothingFrom(offset);
    }

    private TieredTopic create(String name) {
        return cluster.create(kafka.suiting(TopicSpec.named(name, 1, 2)));
    }

    private static void write(TieredTopic topic, int records) {
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(records);
        }
        topic.awaitTiered(0);
    }

    private List<SegmentRecord> rows(TieredTopic topic) {
        return catalogue.records(cluster.clusterId(), topic.id(), 0).stream()
                .filter(SegmentRecord::finished)
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                .toList();
    }

    private void giveUp(TieredTopic topic, List<SegmentRecord> rows) {
        for (var state : List.of(DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED)) {
            List<MetadataEvent> events = rows.stream()
                    .<MetadataEvent>map(
                            row -> new MetadataEvent.UpdateSegment(row.segmentId(), state, row.customMetadata(), 1, 0))
                    .toList();
            catalogue.write(cluster.clusterId(), new TopicIdPartition(topic.id(), topic.partition(0)), events);
        }
    }

    private static boolean holds(SegmentRecord row, long offset) {
        return row.startOffset() <= offset && offset <= row.endOffset();
    }

    private static List<Long> offsets(long end, LongPredicate isExpected) {
        return LongStream.range(0, end).filter(isExpected).boxed().toList();
    }
}
