package dev.shelfmark.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.Refusal;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Chosen histories, each with its expected outcome. The model of Kafka checks the safety of every answer meanwhile. */
class ScenariosTest {

    private static final Duration A_MINUTE = Duration.ofMinutes(1);

    private final String threadName = Thread.currentThread().getName();
    private final EventLoop loop = new EventLoop(1);
    private final Database database = new Database(loop);
    private final Cluster cluster = new Cluster(loop, database);
    private final Operator operator = new Operator(loop, database, cluster);

    /** Starts three brokers, each of which leads one partition, and runs until retention deletes segments. */
    @BeforeEach
    void startCluster() {
        Cluster.BROKERS.forEach(broker -> cluster.start(broker, Disk.empty()));
        run(7);
        for (int broker : Cluster.BROKERS) {
            cluster.createTopic(Cluster.BROKERS);
            cluster.elect(ledBy(broker), broker);
        }
        run(150);
    }

    @AfterEach
    void restoreThreadName() {
        Thread.currentThread().setName(threadName);
    }

    /** Returns the partition that this broker has led at the start. */
    private Partition ledBy(int broker) {
        return cluster.partitions().get(broker - 1);
    }

    private Partition createTopicWithOneReplica(int broker) {
        cluster.createTopic(List.of(broker));
        run(60);
        return cluster.partitions().get(cluster.partitions().size() - 1);
    }

    private void run(int seconds) {
        loop.runFor(Duration.ofSeconds(seconds));
    }

    private void failOverLosing(Duration lag) {
        database.failOver(lag, Duration.ZERO);
    }

    private void startAgain(int broker) {
        cluster.start(broker, cluster.process(broker).disk);
    }

    private void restart(int broker, Disk disk) {
        cluster.stop(cluster.process(broker));
        cluster.start(broker, disk);
        run(30);
    }

    /** Within a minute, each partition has tiered all that it has now. Nobody repairs anything. */
    private void assertTiering(Partition... partitions) {
        List<Long> ends = Stream.of(partitions)
                .map(partition -> partition.inSync().get(0).logEnd)
                .toList();
        loop.runFor(A_MINUTE);
        for (int i = 0; i < partitions.length; i++) {
            assertThat(partitions[i].highestAcknowledged)
                    .as("the uploads of %s", partitions[i])
                    .isGreaterThanOrEqualTo(ends.get(i));
            assertThat(operator.quarantinesOf(partitions[i])).isEmpty();
        }
    }

    private void assertAllTiering() {
        assertTiering(cluster.partitions().toArray(Partition[]::new));
    }

    private void assertOneRepairEndsTheQuarantineOf(Partition partition) {
        loop.runFor(A_MINUTE);
        assertThat(operator.quarantinesOf(partition))
                .extracting(Quarantine::cause)
                .containsExactly(Quarantine.Cause.LOST_COMMITS);
        assertThat(Objects.requireNonNull(partition.leadership).broker.plugin.isReady(partition.id))
                .isFalse();
        operator.repairQuarantinedPartitions();
        assertAllTiering();
    }

    @ParameterizedTest(name = "behind a pooler: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("Ten minutes of commits by changing leaders are lost")
    void tenMinutesAreLost(boolean isBehindPooler) {
        database.isBehindPooler = isBehindPooler;
        for (int minute = 0; minute < 10; minute++) {
            cluster.partitions().forEach(cluster::moveLeader);
            run(60);
        }

        failOverLosing(Duration.ofMinutes(10));

        assertAllTiering();
    }

    @Test
    @DisplayName("The only replica dies with the primary, and starts with the standby's address")
    void theStandbysAddress() {
        Partition single = createTopicWithOneReplica(1);
        cluster.running().forEach(cluster::kill);
        failOverLosing(Duration.ofSeconds(30));
        database.address = "standby";

        Cluster.BROKERS.forEach(this::startAgain);
        run(20);

        assertTiering(single);
        assertAllTiering();
    }

    @Test
    @DisplayName("A node drain stops the primary and all brokers in order, and nothing waits")
    void aNodeDrain() {
        cluster.isProducing = false;
        run(30);
        database.failOver(Duration.ZERO, Duration.ofSeconds(5));
        cluster.running().forEach(cluster::stop);

        Cluster.BROKERS.forEach(this::startAgain);
        run(20);

        for (BrokerProcess process : cluster.running()) {
            assertThat(cluster.partitions()).allMatch(partition -> process.plugin.isReady(partition.id));
        }
        cluster.isProducing = true;
        assertAllTiering();
    }

    @Test
    @DisplayName(
            "A zone takes the primary and a broker with its disk. Other replicas go on, and an empty one joins them")
    void aZoneOutage() {
        cluster.kill(cluster.process(1));
        cluster.loseDisk(1);
        failOverLosing(Duration.ofSeconds(40));
        assertAllTiering();

        cluster.start(1, Disk.empty());
        run(30);

        assertThat(cluster.partitions()).allMatch(partition -> partition.replica(1).isInSync);
    }

    @Test
    @DisplayName("A power loss sets the log start offsets back, and brings deleted rows back")
    void aPowerLoss() {
        cluster.running().forEach(cluster::kill);
        cluster.partitions()
                .forEach(partition -> partition.replicas.values().forEach(replica -> replica.savedLogStart = 0));
        failOverLosing(A_MINUTE);

        Cluster.BROKERS.forEach(this::startAgain);
        run(20);

        assertAllTiering();
        for (Partition partition : cluster.partitions()) {
            assertThat(operator.rows(partition))
                    .filteredOn(SegmentRecord::finished)
                    .as("rows whose objects are gone")
                    .allMatch(row -> partition.bucket.containsKey(new Uuid(
                            row.segmentId().getMostSignificantBits(),
                            row.segmentId().getLeastSignificantBits())));
        }
    }

    @Test
    @DisplayName("One broker goes on alone, while the only replica of another topic stays down")
    void aMinorityGoesOn() {
        createTopicWithOneReplica(1);
        cluster.kill(cluster.process(1));
        cluster.kill(cluster.process(2));

        failOverLosing(Duration.ofSeconds(20));

        assertTiering(ledBy(1), ledBy(2), ledBy(3));
    }

    @Test
    @DisplayName("The full notice of a broker that is gone quarantines no other topic")
    void aFullNotice() {
        BrokerStatus full = BrokerStatus.of("first").withQuarantine(new QuarantineNotice(List.of(), 333, 0));
        database.primary().write(loop.nanoTime(), store -> {
            store.putBrokerRecord(Database.CLUSTER, new BrokerRecord(4, 0, full));
            return true;
        });

        cluster.createTopic(Cluster.BROKERS);

        assertAllTiering();
    }

    @Test
    @DisplayName("A broker whose state directory is full goes on, and opens at its next start")
    void aFullDisk() {
        Disk disk = cluster.process(1).disk;
        disk.isFull = true;
        assertAllTiering();
        failOverLosing(Duration.ofSeconds(40));
        assertAllTiering();

        cluster.stop(cluster.process(1));
        disk.isFull = false;
        startAgain(1);
        run(30);
        cluster.elect(ledBy(1), 1);

        assertAllTiering();
    }

    @ParameterizedTest(name = "the disk is full: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("Seconds after its disk was full or has hung, a journal is complete again")
    void aDiskRecovers(boolean isFull) {
        Partition single = createTopicWithOneReplica(1);
        Disk disk = cluster.process(1).disk;
        disk.isFull = isFull;
        disk.hangsUntilNanos =
                isFull ? 0 : loop.nanoTime() + Duration.ofSeconds(20).toNanos();
        run(20);
        disk.isFull = false;
        run(5);

        cluster.kill(cluster.process(1));
        failOverLosing(Duration.ofSeconds(40));
        startAgain(1);
        run(20);

        assertTiering(single);
    }

    @ParameterizedTest
    @ValueSource(strings = {"outdated", "missing", "never written"})
    @DisplayName("A journal that lacks lost uploads costs one repair, and no record")
    void aJournalLacksUploads(String journal) {
        Partition single = createTopicWithOneReplica(1);
        Disk disk = cluster.process(1).disk;
        Disk older = journal.equals("missing") ? Disk.empty() : disk.copy();
        disk.isFull = journal.equals("never written");
        run(40);

        cluster.kill(cluster.process(1));
        disk.takeJournalOf(older);
        failOverLosing(Duration.ofSeconds(30));
        startAgain(1);

        assertOneRepairEndsTheQuarantineOf(single);
    }

    @Test
    @DisplayName("An outdated journal costs nothing while the catalogue is complete")
    void anOutdatedJournalAlone() {
        createTopicWithOneReplica(1);
        Disk disk = cluster.process(1).disk;
        Disk older = disk.copy();
        run(40);

        cluster.kill(cluster.process(1));
        disk.takeJournalOf(older);
        startAgain(1);
        run(20);

        assertAllTiering();
    }

    @Test
    @DisplayName("Kafka's files of a replica that was down while tiering was turned off cause no quarantine later")
    void filesThatHaveMissedTheEndOfTiering() {
        Partition partition = ledBy(1);
        cluster.isProducing = false;
        loop.runFor(Duration.ofHours(6));
        cluster.stop(cluster.process(2));
        cluster.turnTieringOff(partition);
        run(70);
        startAgain(2);
        run(30);
        cluster.turnTieringOn(partition);
        run(30);
        assertThat(partition.replica(2).lastRemoteOffset()).isNotEqualTo(EpochOffset.NONE);

        restart(2, cluster.process(2).disk);
        restart(2, cluster.process(2).disk);
        cluster.elect(partition, 2);
        cluster.isProducing = true;

        assertTiering(partition);
    }

    @Test
    @DisplayName("A follower that is behind commits nothing, and its disk drains")
    void aFollowerDoesNotReplay() {
        Partition partition = ledBy(1);
        cluster.isProducing = false;
        run(120);
        cluster.process(1).store.isCutOff = true;
        database.restore(database.snapshot(Duration.ofSeconds(160)));
        long version = operator.summary(partition).version();

        run(120);

        assertThat(operator.summary(partition).version()).isEqualTo(version);
        assertThat(cluster.process(2).plugin.isReady(partition.id)).isTrue();
        cluster.process(1).store.isCutOff = false;
        cluster.isProducing = true;
        assertAllTiering();
    }

    @Test
    @DisplayName("A backup that is younger than the journal's horizon needs no repair, and an older one needs one")
    void backups() {
        Partition single = createTopicWithOneReplica(1);
        Server older = database.snapshot(Duration.ZERO);
        run(30);
        cluster.isProducing = false;
        loop.runFor(Duration.ofHours(3));
        database.restore(older.copyAsOf(Long.MAX_VALUE, older.identity));
        cluster.isProducing = true;
        assertAllTiering();

        cluster.isProducing = false;
        loop.runFor(Duration.ofHours(2));
        database.restore(older);
        cluster.isProducing = true;

        assertOneRepairEndsTheQuarantineOf(single);
    }

    @Test
    @DisplayName("No entry expires while the database is away")
    void aLongOutage() {
        database.failOver(Duration.ofSeconds(40), Duration.ofHours(5));
        cluster.isProducing = false;
        loop.runFor(Duration.ofHours(5));

        cluster.isProducing = true;

        assertAllTiering();
    }

    @Test
    @DisplayName("A repair that a failover has lost must be repeated, also after a restart")
    void aLostRepair() {
        Partition single = createTopicWithOneReplica(1);
        operator.repair(single);
        run(30);

        failOverLosing(Duration.ofSeconds(40));
        restart(1, cluster.process(1).disk);

        assertOneRepairEndsTheQuarantineOf(single);
    }

    @Test
    @DisplayName("A follower that has seen a lost repair names the partition, although its leader goes on")
    void aLostRepairThatOnlyAFollowerHasSeen() {
        Partition partition = ledBy(1);
        cluster.stop(cluster.process(3));
        Server before = database.snapshot(Duration.ZERO);
        cluster.isProducing = false;
        operator.repair(partition);
        run(240);
        cluster.running().forEach(cluster::kill);
        database.restore(before);
        startAgain(2);
        startAgain(3);
        run(7);
        cluster.elect(partition, 3);
        cluster.isProducing = true;
        run(120);

        assertThat(operator.quarantinesOf(partition)).hasSize(1);
        assertThat(cluster.running()).allMatch(process -> process.plugin.isReady(partition.id));
        operator.repairQuarantinedPartitions();
        run(10);
        cluster.elect(partition, 2);
        assertTiering(partition);
    }

    @Test
    @DisplayName(
            "What a follower was told of an earlier epoch, which an unclean election has brought back, is replayed")
    void anEarlierEpochReturns() {
        Partition partition = ledBy(1);
        Replica old = cluster.deposeWithUnreplicatedRecords(partition);
        long endOfTail = old.logEnd;
        old.isLagging = true;
        cluster.elect(partition, 2);
        run(30);
        cluster.isProducing = false;
        run(300);
        Server before = database.snapshot(Duration.ZERO);
        old.isLagging = false;
        cluster.electUncleanly(partition, 1);
        run(300);
        assertThat(partition.replica(3).localStart()).isEqualTo(endOfTail);

        database.restore(before);
        cluster.elect(partition, 3);
        cluster.isProducing = true;

        assertTiering(partition);
    }

    @Test
    @DisplayName("Late reports take a restored server to the version that the leader has cached, without the rows")
    void anotherHistoryReachesTheSameVersion() {
        Partition single = createTopicWithOneReplica(1);
        run(120);
        long cachedVersion = operator.summary(single).version();

        database.restore(database.snapshot(Duration.ofSeconds(40)));
        assertThat(operator.summary(single).version()).isLessThan(cachedVersion);
        while (operator.summary(single).version() < cachedVersion) {
            database.commitNothing(single.key(), operator.summary(single));
        }

        assertTiering(single);
        restart(1, cluster.process(1).disk);
        assertTiering(single);
    }

    @Test
    @DisplayName("A replica that was down while tiering was turned off asks for no offset from before")
    void aNewGenerationVoidsAWatermark() {
        Partition partition = ledBy(1);
        // The entries expire, so no replay could bring the old offsets back.
        cluster.isProducing = false;
        loop.runFor(Duration.ofHours(6));
        cluster.stop(cluster.process(2));
        cluster.turnTieringOff(partition);
        run(70);
        startAgain(2);
        run(30);

        cluster.elect(partition, 2);
        cluster.turnTieringOn(partition);
        cluster.isProducing = true;
        run(30);

        assertTiering(partition);
    }

    @Test
    @DisplayName("A repair voids nothing that the leader has uploaded through a second primary afterwards")
    void aRepairBesideASecondPrimary() {
        Partition single = createTopicWithOneReplica(1);
        cluster.process(1).store.detour = database.promoteAnotherStandby(Duration.ZERO);
        operator.repair(single);
        run(30);

        cluster.process(1).store.detour = null;

        assertTiering(single);
    }

    @Test
    @DisplayName("The leader that has turned tiering off replays that, and uploads again once it is on")
    void tieringOffIsLost() {
        Partition partition = ledBy(1);
        Server before = database.snapshot(Duration.ZERO);
        cluster.turnTieringOff(partition);
        run(70);

        database.restore(before.copyAsOf(Long.MAX_VALUE, before.identity));
        run(70);
        assertThat(operator.rows(partition)).isEmpty();

        cluster.turnTieringOn(partition);
        assertTiering(partition);
        database.restore(before);
        assertTiering(partition);
    }

    @Test
    @DisplayName("A deleted partition is read again only after a failover")
    void aDeletedPartitionCostsNothing() {
        Partition deleted = ledBy(1);
        List<PartitionKey> reads = cluster.process(1).store.reads;
        cluster.deleteTopic(deleted);
        run(70);
        reads.clear();
        run(180);
        assertThat(Collections.frequency(reads, deleted.key())).isZero();

        failOverLosing(Duration.ofMinutes(5));
        assertThat(operator.rows(deleted)).isNotEmpty();
        run(20);
        assertThat(operator.rows(deleted)).isEmpty();
    }

    @Test
    @DisplayName("The deletion of a topic is replayed by a broker that was killed with the primary")
    void aTopicsDeletionIsLost() {
        Partition deleted = ledBy(1);
        cluster.deleteTopic(deleted);
        run(2);
        cluster.kill(cluster.process(1));
        failOverLosing(Duration.ofSeconds(30));
        assertThat(operator.rows(deleted)).isNotEmpty();

        startAgain(1);
        run(20);

        assertThat(operator.rows(deleted)).isEmpty();
    }

    @Test
    @DisplayName(
            "Brokers that were down while a deleted topic's summary was removed neither miss it nor write it again")
    void theSummaryOfADeletedTopicIsRemoved() {
        Partition deleted = ledBy(1);
        // The journal of broker 2 keeps the uploads, and that of broker 1 the deletion.
        cluster.kill(cluster.process(2));
        cluster.deleteTopic(deleted);
        run(5);
        cluster.kill(cluster.process(1));
        database.purgeDeletedRows();
        long version = operator.summary(deleted).version();
        boolean isRemoved = database.primary()
                .write(loop.nanoTime(), store -> store.administration().removeSummary(deleted.key(), version));
        assertThat(isRemoved).isTrue();

        startAgain(1);
        startAgain(2);
        run(90);

        assertThat(operator.summary(deleted)).isEqualTo(PartitionSummary.NEW);
        assertThat(operator.quarantinesOf(deleted)).isEmpty();
        assertAllTiering();
    }

    @Test
    @DisplayName("A broker dies after its deletion mark, and another leader tiers again without a repair")
    void aBrokerDiesAfterItsDeletionMark() {
        Partition partition = ledBy(1);
        List<UUID> marked = turnTieringOffAndDieAfterTheMark(partition);

        cluster.moveLeader(partition);
        run(1);
        assertThat(operator.rows(partition))
                .as("Kafka has reported no deletion as finished")
                .hasSameSizeAs(marked);
        cluster.turnTieringOn(partition);

        assertTiering(partition);
        assertThat(operator.rows(partition)).noneMatch(row -> marked.contains(row.segmentId()) && row.finished());
    }

    @Test
    @DisplayName("A deletion mark is lost with its broker, which replays it and finishes no row")
    void aDeletionMarkIsLost() {
        Partition partition = ledBy(1);
        Server before = database.snapshot(Duration.ZERO);
        List<UUID> marked = turnTieringOffAndDieAfterTheMark(partition);
        database.restore(before);

        startAgain(1);
        run(20);

        assertThat(operator.summary(partition).highestOffsets()).isEmpty();
        assertThat(operator.rows(partition))
                .hasSameSizeAs(marked)
                .allMatch(row -> row.state() == SegmentState.DELETE_SEGMENT_STARTED);
    }

    /** Returns the marked segments. Their objects are gone, and Kafka has not reported that. */
    private List<UUID> turnTieringOffAndDieAfterTheMark(Partition partition) {
        cluster.turnTieringOff(partition);
        cluster.process(1).runWriters();
        assertThat(DeletionMark.isOn(operator.summary(partition))).isTrue();

        cluster.kill(cluster.process(1));
        partition.bucket.clear();
        return operator.rows(partition).stream().map(SegmentRecord::segmentId).toList();
    }

    @Test
    @DisplayName("A new replica that leads at once replays what was uploaded before it came")
    void aNewReplicaLeads() {
        Partition partition = ledBy(1);
        cluster.reassign(partition, 2);
        while (!partition.replica(2).isInSync) {
            run(1);
        }
        cluster.kill(cluster.process(1));
        cluster.kill(cluster.process(3));
        failOverLosing(A_MINUTE);

        assertTiering(partition);
    }

    @Test
    @DisplayName("After a scale-down, brokers restart onto another name of the same server")
    void anotherNameOfTheSameServer() {
        cluster.stop(cluster.process(3));
        database.address = "another-name";

        restart(1, cluster.process(1).disk);
        restart(2, cluster.process(2).disk);

        assertAllTiering();
    }

    @Test
    @DisplayName("Nobody waits at another name of the same server for a broker that was killed long ago")
    void aBrokerIsLongGone() {
        cluster.kill(cluster.process(3));
        loop.runFor(Duration.ofMinutes(7));
        assertThat(database.coordination().brokers())
                .extracting(broker -> broker.registration().isRunning())
                .containsExactly(true, true, false);
        database.address = "another-name";

        restart(1, cluster.process(1).disk);
        restart(2, cluster.process(2).disk);

        assertAllTiering();
    }

    @Test
    @DisplayName("A broker does not work alone on a snapshot of the server's disks, which looks like the same server")
    void aSnapshotAtAnotherAddress() {
        BrokerProcess stopped = cluster.process(1);
        cluster.stop(stopped);
        database.address = "snapshot";
        BrokerProcess moved = new BrokerProcess(1, stopped.disk, database, loop);
        moved.store.detour = database.snapshot(Duration.ZERO);
        run(60);

        assertThat(moved.plugin.isReady(ledBy(1).id)).isFalse();
    }

    /** The journal alone would not be enough here, because it replays only the last four hours. */
    @Test
    @DisplayName("A broker that is given a copy of the database for six hours leaves nothing to repair")
    void aLongSplitBetweenTwoDatabases() {
        Partition single = createTopicWithOneReplica(1);
        Server copy = database.promoteAnotherStandby(Duration.ZERO);
        Disk disk = cluster.process(1).disk;
        cluster.stop(cluster.process(1));
        database.address = "copy";
        cluster.start(1, disk);
        cluster.process(1).store.detour = copy;
        run(90);
        cluster.isProducing = false;
        loop.runFor(Duration.ofHours(6));

        database.address = "primary";
        restart(1, disk);
        cluster.isProducing = true;

        assertTiering(single);
    }

    /** The watermarks alone would not be enough here, because this broker has none for the partition. */
    @Test
    @DisplayName("Between two polls, another database gives no empty answer about a partition that is new to a broker")
    void anotherDatabaseBetweenTwoPolls() {
        Partition elsewhere = createTopicWithOneReplica(1);
        BrokerProcess newReplica = cluster.process(2);
        newReplica.store.detour = new Server(new DatabaseServer("another"));

        // The first call only finds its connection broken.
        for (int call = 0; call < 2; call++) {
            KafkaThread.COPY.enter();
            assertThatThrownBy(() -> newReplica.plugin.remoteLogSegmentMetadata(elsewhere.id, 0, 0))
                    .isInstanceOf(ReplicaNotAvailableException.class);
        }
    }

    @Test
    @DisplayName("A question that failovers have lost is no answer of a broker's killed process")
    void lostQuestions() {
        cluster.kill(cluster.process(1));
        cluster.start(1, cluster.process(1).disk);
        run(20);
        failOverLosing(Duration.ofSeconds(25));
        for (int failovers = 0; failovers < 3; failovers++) {
            run(4);
            failOverLosing(Duration.ofSeconds(4));
        }
        run(60);

        assertThat(cluster.process(1).plugin.isReady(ledBy(2).id)).isTrue();
    }

    @Test
    @DisplayName("A log directory that returns after the broker has worked without it is no copy")
    void aLogDirectoryReturns() {
        Disk first = cluster.process(1).disk;
        restart(1, Disk.empty());
        cluster.elect(ledBy(1), 1);
        run(60);
        restart(1, first);
        cluster.elect(ledBy(1), 1);

        assertAllTiering();
    }

    @ParameterizedTest(name = "its own database was at {0}")
    @ValueSource(strings = {"staging", "primary"})
    @DisplayName("A staging broker with a catalogue of its own cannot close production, and is named as a stranger")
    void aStranger(String address) {
        Database staging = new Database(loop);
        staging.primary()
                .write(
                        0,
                        store -> store.administration()
                                .replaceCatalogueId(
                                        Database.CLUSTER, Optional.of("first"), "staging", Set.of("first")));
        staging.address = address;
        staging.failOver(Duration.ZERO, Duration.ZERO);
        BrokerProcess stranger = new BrokerProcess(1, Disk.empty(), staging, loop);
        run(5);
        stranger.stop();

        BrokerProcess misled = new BrokerProcess(1, stranger.disk, database, loop);
        assertAllTiering();
        assertThat(misled.plugin.isReady(ledBy(1).id)).isFalse();
        BrokerRegistration registration = database.coordination().broker(1).registration();
        assertThat(Objects.requireNonNull(registration.refusal()).refusal().kind())
                .isEqualTo(Refusal.Kind.FOREIGN_PROCESS);
    }

    @Test
    @DisplayName("A copy of a broker's disks does not take over while the original restarts")
    void aCopyWhileTheOriginalRestarts() {
        Disk snapshot = cluster.process(1).disk.copy();
        run(30);
        cluster.stop(cluster.process(1));
        BrokerProcess copy = new BrokerProcess(1, snapshot, database, loop);
        copy.plugin.onPartitionLeadershipChanges(Set.of(ledBy(1).id), Set.of());
        run(30);
        assertThat(copy.plugin.isReady(ledBy(1).id)).isFalse();

        startAgain(1);
        run(30);
        cluster.elect(ledBy(1), 1);
        assertAllTiering();
    }

    @Test
    @DisplayName("A broker that was cut off passes no gap before its next poll, which may show a repair's lock")
    void aGapAfterAnOutage() throws RemoteStorageException {
        Partition partition = ledBy(1);
        cluster.isProducing = false;
        run(30);
        long offset = partition.replica(1).localStart() - 20;
        partition.loseObjectsWith(offset, partition.replica(1));
        operator.repair(partition);
        BrokerProcess leader = cluster.process(1);
        leader.store.isCutOff = true;
        run(31);
        leader.store.isCutOff = false;
        int epoch = partition.replica(1).epochAt(offset);

        // A thread that may wait tries the store at once, and so ends the reader's pause after the failures.
        KafkaThread.COPY.enter();
        assertThat(leader.plugin.remoteLogSegmentMetadata(partition.id, epoch, offset))
                .isEmpty();
        KafkaThread.READER.enter();
        assertThatThrownBy(() -> leader.plugin.remoteLogSegmentMetadata(partition.id, epoch, offset))
                .hasMessageContaining("has yet to check");

        // The refusal has asked for a poll, so the consumer need not wait for the next regular one.
        loop.runFor(Duration.ofMillis(1));
        KafkaThread.READER.enter();
        assertThat(leader.plugin.remoteLogSegmentMetadata(partition.id, epoch, offset))
                .isPresent();
    }
}
