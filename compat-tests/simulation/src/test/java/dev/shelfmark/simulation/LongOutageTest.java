package dev.shelfmark.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Chosen outages that outlast the lease: what a leader then answers from memory, and what it refuses. */
class LongOutageTest {

    private final String threadName = Thread.currentThread().getName();
    private final EventLoop loop = new EventLoop(1);
    private final Database database = new Database(loop);
    private final Cluster cluster = new Cluster(loop, database);
    private final Operator operator = new Operator(loop, database, cluster);

    private Partition partition;
    private BrokerProcess leader;
    private Replica log;

    /** Broker 1 leads an idle partition whose tiered records have two leader epochs. */
    @BeforeEach
    void startCluster() {
        Cluster.BROKERS.forEach(broker -> cluster.start(broker, Disk.empty()));
        run(7);
        cluster.createTopic(Cluster.BROKERS);
        partition = cluster.partitions().get(0);
        cluster.elect(partition, 2);
        run(110);
        cluster.elect(partition, 1);
        run(40);
        cluster.isProducing = false;
        run(30);
        leader = cluster.process(1);
        log = partition.replica(1);
    }

    @AfterEach
    void restoreThreadName() {
        Thread.currentThread().setName(threadName);
    }

    private void run(int seconds) {
        loop.runFor(Duration.ofSeconds(seconds));
    }

    private void cutOffBeyondTheLease() {
        leader.store.isCutOff = true;
        loop.runFor(LongOutage.LEASE);
    }

    /** Fails if an answer is wrong. */
    private boolean servesEverything() {
        boolean isServed = new TieredReads(leader, partition, log).tryEverything(loop);
        loop.runFor(Duration.ZERO);
        return isServed;
    }

    private Optional<String> refusalOfLookup(KafkaThread thread, long offset) {
        return thread.refusalOf(
                () -> leader.plugin.remoteLogSegmentMetadata(partition.id, log.epochAt(offset), offset));
    }

    private Optional<String> refusalOfList(long offset) {
        return KafkaThread.READER.refusalOf(
                () -> leader.plugin.listRemoteLogSegments(partition.id, log.epochAt(offset)));
    }

    private Optional<String> refusalOfSearch(long offset) {
        return KafkaThread.READER.refusalOf(
                () -> leader.plugin.nextSegmentWithTxnIndex(partition.id, log.epochAt(offset), offset));
    }

    @Test
    @DisplayName("Consumers are served at every moment of an outage, while producers go on")
    void theWholeOutage() {
        cluster.isProducing = true;
        leader.store.isCutOff = true;

        for (int second = 0; second < 3 * LongOutage.LEASE.toSeconds(); second++) {
            run(1);
            assertThat(servesEverything()).as("after %d s", second).isTrue();
        }
        assertThat(refusalOfLookup(KafkaThread.READER, log.localStart()))
                .as("Kafka 3.9 looks for aborted transactions with lookups, until one finds nothing")
                .isEmpty();
    }

    @Test
    @DisplayName("Consumers are served before and after a poll has found the login rejected")
    void aRejectedLogin() {
        leader.store.isLoginRejected = true;

        for (int step = 0; step < 100; step++) {
            loop.runFor(Duration.ofMillis(100));
            assertThat(servesEverything()).isTrue();
        }
        assertThat(leader.plugin.isReady(partition.id)).isFalse();
        cutOffBeyondTheLease();
        assertThat(servesEverything()).isTrue();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "READER")
    @DisplayName("Every other thread is refused once the lease has expired")
    void otherThreads(KafkaThread thread) {
        cutOffBeyondTheLease();

        assertThat(leader.plugin.isReady(partition.id)).isFalse();
        assertThat(refusalOfLookup(thread, log.logStart)).get().asString().contains("the database was last reached");
    }

    @Test
    @DisplayName("A repeated announcement changes nothing, but a break in the leadership ends the answers")
    void aBreakInTheLeadership() {
        cutOffBeyondTheLease();
        cluster.elect(partition, 1);
        assertThat(servesEverything()).isTrue();

        cluster.elect(partition, 2);
        assertThat(refusalOfLookup(KafkaThread.READER, log.logStart)).isPresent();
        cluster.elect(partition, 1);
        assertThat(refusalOfLookup(KafkaThread.READER, log.logStart)).isPresent();
    }

    @Test
    @DisplayName("A commit whose answer the outage has swallowed ends the answers")
    void aCommitInDoubt() {
        cluster.isProducing = true;
        leader.store.isCutOffInNextUpload = true;
        run(60);
        assertThat(leader.store.isCutOff).isTrue();
        cutOffBeyondTheLease();

        assertThat(refusalOfLookup(KafkaThread.READER, log.logStart)).isPresent();
    }

    @ParameterizedTest(name = "{0}, {1}")
    @CsvSource({"READY, PREPARING_ROLLBACK", "RECOVERING, ORDINARY", "BRIDGED, ORDINARY"})
    @DisplayName("A broker that has seen another state than ready answers nothing from memory")
    void anotherState(ClusterState state, CatalogueCondition condition) {
        database.setState(state, condition);
        run(20);
        cutOffBeyondTheLease();
        assertThat(refusalOfLookup(KafkaThread.READER, log.logStart)).isPresent();

        leader.store.isCutOff = false;
        leader.store.isLoginRejected = true;
        run(5);
        assertThat(refusalOfLookup(KafkaThread.READER, log.logStart)).isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {"first", "inner", "last"})
    @DisplayName("Nothing is answered across a hole, which a repair may have filled")
    void aHole(String which) {
        List<SegmentRecord> rows = operator.rows(partition).stream()
                .filter(row -> row.finished() && row.startOffset() >= log.logStart)
                .toList();
        SegmentRecord intact = rows.get(1);
        SegmentRecord lost = rows.get(
                switch (which) {
                    case "first" -> 0;
                    case "inner" -> rows.size() - 3;
                    default -> rows.size() - 1;
                });
        List<RemoteLogSegmentMetadata> objects = partition.loseObjectsWith(lost.startOffset(), log);
        operator.repair(partition);
        run(15);
        cutOffBeyondTheLease();
        partition.restoreObjects(objects, log);
        operator.repair(partition);

        assertThat(servesEverything()).isFalse();
        assertThat(refusalOfLookup(KafkaThread.READER, lost.startOffset())).isPresent();
        assertThat(refusalOfList(lost.startOffset())).isPresent();
        assertThat(refusalOfSearch(lost.startOffset())).isPresent();
        assertThat(refusalOfLookup(KafkaThread.READER, intact.startOffset())).isEmpty();
        assertThat(refusalOfSearch(lost.endOffset() + 1))
                .as("a search that begins after the hole")
                .isEmpty();

        leader.store.isCutOff = false;
        run(5);
        assertThat(servesEverything()).isTrue();
    }

    @Test
    @DisplayName("A segment that an unclean election has cut fills no hole in a list, because Kafka's seek skips it")
    void aCutSegment() {
        Replica successor = partition.replica(2);
        successor.keepsTieredRecords = true;
        cluster.isProducing = true;
        run(20);
        cluster.isProducing = false;
        run(20);
        List<SegmentRecord> rows = operator.rows(partition);
        SegmentRecord cut = rows.get(rows.size() - 1);
        successor.truncateTo(cut.startOffset() + 1);
        // The new leader's next segment begins after the cut, so it uploads no copy of the record before it.
        successor.segments.add(successor.logEnd);
        successor.keepsTieredRecords = false;
        cluster.electUncleanly(partition, 2);
        cluster.isProducing = true;
        run(20);
        leader = cluster.process(2);
        log = successor;
        cutOffBeyondTheLease();

        assertThat(log.localStart()).isGreaterThan(cut.startOffset() + 1);
        assertThat(refusalOfList(cut.startOffset())).isPresent();
        assertThat(refusalOfList(cut.startOffset() + 1)).as("the next epoch").isEmpty();
        assertThat(refusalOfLookup(KafkaThread.READER, cut.startOffset())).isEmpty();
    }

    @Test
    @DisplayName("Below the watermark, only lookups that find their segment are answered")
    void belowTheWatermark() {
        cluster.isProducing = true;
        LongOutage.loseUploadsThatAreStillOnDisk(loop, database, partition);
        cutOffBeyondTheLease();

        assertThat(servesEverything()).isFalse();
        assertThat(refusalOfList(log.logEnd - 1)).isPresent();
        assertThat(refusalOfLookup(KafkaThread.READER, log.localStart() - 1)).isEmpty();
    }
}
