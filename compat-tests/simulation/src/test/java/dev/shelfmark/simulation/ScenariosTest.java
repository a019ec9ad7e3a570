package dev.shelfmark.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.Refusal;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Chosen histories, each with its expected outcome. {@link Leadership} checks the safety of every answer meanwhile. */
class ScenariosTest {

    private static final Duration HEALING_TIME = Duration.ofSeconds(30);

    private final String threadName = Thread.currentThread().getName();
    private final EventLoop loop = new EventLoop(1);
    private Database database = new Database(loop, false);
    private Cluster cluster = new Cluster(loop, database);

    @AfterEach
    void restoreThreadName() {
        Thread.currentThread().setName(threadName);
    }

    /** Starts three brokers, each of which leads one partition. */
    private void startCluster() {
        Cluster.BROKERS.forEach(broker -> cluster.start(broker, Disk.empty()));
        run(7);
        for (int broker : Cluster.BROKERS) {
            cluster.createTopic(Cluster.BROKERS);
            cluster.elect(ledBy(broker), broker);
        }
        run(60);
    }

    /** Returns the partition that this broker has led at the start. */
    private Partition ledBy(int broker) {
        return cluster.partitions().get(broker - 1);
    }

    private void run(int seconds) {
        loop.runFor(Duration.ofSeconds(seconds));
    }

    private void failOverLosing(Duration lag) {
        database.failOver(lag, Duration.ZERO);
    }

    private void assertTiering(Partition... partitions) {
        List<Long> before = List.of(partitions).stream()
                .map(partition -> partition.highestAcknowledged)
                .toList();
        run(9);
        for (int i = 0; i < partitions.length; i++) {
            assertThat(partitions[i].highestAcknowledged)
                    .as("the uploads of %s", partitions[i])
                    .isGreaterThan(before.get(i));
        }
    }

    private void assertAllTiering() {
        assertTiering(ledBy(1), ledBy(2), ledBy(3));
    }

    private void assertRefusedByAll(Partition partition) {
        assertThat(cluster.running()).noneMatch(process -> process.plugin.isReady(partition.id));
    }

    private void repair() {
        new Operator(loop, database, cluster).repair();
        run(15);
    }

    private void restart(int broker, Disk disk) {
        cluster.stop(cluster.process(broker));
        cluster.start(broker, disk);
        run(15);
    }

    @Test
    @DisplayName("Ten minutes of commits by changing leaders are written again within 30 s")
    void tenMinutesAreLost() {
        startCluster();
        for (int minute = 0; minute < 10; minute++) {
            cluster.partitions().forEach(cluster::moveLeader);
            run(60);
        }
        failOverLosing(Duration.ofMinutes(10));
        loop.runFor(HEALING_TIME.minusSeconds(9));

        assertAllTiering();
    }

    @Test
    @DisplayName("Behind a pooler, a mark that reaches the new primary does not hide the commits that it lacks")
    void aMarkOvertakesLostCommits() {
        startCluster();
        SimulatedStore store = cluster.process(1).store;
        store.isBehindPooler = true;
        store.beforeNextProgressWrite = () -> failOverLosing(Duration.ofSeconds(40));
        loop.runFor(HEALING_TIME);

        assertThat(database.hasFailedOver()).isTrue();
        assertAllTiering();
    }

    @Test
    @DisplayName("The old loss of a quarantined partition casts no doubt on a later failover that loses nothing")
    void anOldLossIsNoNewEvidence() {
        database = new Database(loop, true);
        cluster = new Cluster(loop, database);
        startCluster();
        // Only rows of partitions are lost, so no counter is lower, and no round begins.
        Server older = database.snapshot(Duration.ofSeconds(40));
        for (BrokerProgress broker : database.progress().brokers()) {
            older.write(loop.nanoTime(), store -> {
                store.putProgress(Database.CLUSTER, broker);
                return true;
            });
        }
        database.restore(older);
        run(60);
        assertRefusedByAll(ledBy(1));

        cluster.kill(cluster.process(3));
        failOverLosing(Duration.ZERO);
        run(60);

        assertThat(database.progress().latestRound()).isOne();
        assertThat(database.progress().doubt().round()).isZero();
    }

    @Test
    @DisplayName("A backup that is older than the brokers' memory is refused until a repair")
    void anOldBackup() {
        startCluster();
        loop.runFor(Duration.ofMinutes(20));
        failOverLosing(Duration.ofMinutes(20));
        run(120);

        cluster.partitions().forEach(this::assertRefusedByAll);
        assertThat(Operator.isRefused(database.progress())).isTrue();
        repair();
        assertAllTiering();
    }

    @Test
    @DisplayName(
            "Only the partition of a broker that dies in the failover waits, so its deleted segments never count again")
    void aLeaderDiesWithItsLastDeletions() {
        startCluster();
        cluster.kill(cluster.process(1));
        failOverLosing(Duration.ofSeconds(20));
        loop.runFor(HEALING_TIME);

        assertRefusedByAll(ledBy(1));
        assertTiering(ledBy(2), ledBy(3));
        repair();
        assertAllTiering();
    }

    @Test
    @DisplayName("A quarantine outlasts restarts and a lost disk, and a failover that loses its repair")
    void aQuarantineIsNotForgotten() {
        startCluster();
        cluster.kill(cluster.process(1));
        failOverLosing(Duration.ofSeconds(20));
        run(60);
        restart(2, cluster.process(2).disk);
        cluster.start(1, Disk.empty());
        run(20);
        assertRefusedByAll(ledBy(1));

        Server beforeRepair = database.snapshot(Duration.ZERO);
        repair();
        database.restore(beforeRepair);
        run(60);
        assertRefusedByAll(ledBy(1));
    }

    @Test
    @DisplayName("A follower that was killed too does not trust the older version in its checkpoint")
    void leaderAndFollowerDie() {
        startCluster();
        cluster.kill(cluster.process(1));
        cluster.kill(cluster.process(2));
        failOverLosing(Duration.ofSeconds(4));
        cluster.start(2, cluster.process(2).disk);
        run(60);

        assertRefusedByAll(ledBy(1));
        assertRefusedByAll(ledBy(2));
        assertTiering(ledBy(3));
    }

    @Test
    @DisplayName("The quarantine of a broker's partition ends when that broker reaches the database again")
    void aBrokerIsCutOffDuringTheRound() {
        startCluster();
        cluster.process(1).store.isCutOff = true;
        failOverLosing(Duration.ofSeconds(20));
        cluster.elect(ledBy(1), 2);
        run(60);
        assertThat(cluster.process(2).plugin.isReady(ledBy(1).id)).isFalse();

        cluster.process(1).store.isCutOff = false;
        run(15);
        assertAllTiering();
    }

    @Test
    @DisplayName("A minority does not heal a database, because the others may be working on another one")
    void noQuorum() {
        startCluster();
        cluster.process(1).store.isCutOff = true;
        cluster.process(2).store.isCutOff = true;
        failOverLosing(Duration.ofSeconds(20));
        run(60);
        assertThat(cluster.process(3).plugin.isReady(ledBy(3).id)).isFalse();

        cluster.process(2).store.isCutOff = false;
        loop.runFor(HEALING_TIME);
        assertTiering(ledBy(2), ledBy(3));
    }

    @Test
    @DisplayName(
            "An old primary that returns is not used, not even by a majority, and brokers open again at the new one")
    void theOldPrimaryReturns() {
        startCluster();
        failOverLosing(Duration.ofSeconds(20));
        loop.runFor(HEALING_TIME);

        cluster.process(1).store.detour = database.oldPrimary();
        cluster.process(2).store.detour = database.oldPrimary();
        run(60);
        assertThat(cluster.process(1).plugin.isReady(ledBy(1).id)).isFalse();
        assertTiering(ledBy(3));

        cluster.running().forEach(process -> process.store.detour = null);
        run(15);
        assertAllTiering();
    }

    @Test
    @DisplayName("With a synchronous standby, a broker that dies in the failover leaves nothing to repair")
    void synchronousStandby() {
        database = new Database(loop, true);
        cluster = new Cluster(loop, database);
        startCluster();
        cluster.kill(cluster.process(1));
        failOverLosing(Duration.ZERO);
        loop.runFor(HEALING_TIME);

        assertAllTiering();
    }

    @Test
    @DisplayName("A loss that only a returning broker knows of is not vouched for by the leader that came after it")
    void aLossIsReportedLate() {
        startCluster();
        // Nobody else sees what broker 1 writes from now on, and no new leader reads before the end.
        Server before = database.snapshot(Duration.ZERO);
        cluster.process(2).store.isCutOff = true;
        cluster.process(3).store.isCutOff = true;
        run(20);
        cluster.process(1).kill();
        database.restore(before);
        cluster.running().forEach(process -> process.store.isCutOff = false);
        Partition lost = ledBy(1);
        cluster.process(2).plugin.onPartitionLeadershipChanges(Set.of(lost.id), Set.of());
        lost.inSync.clear();
        run(60);

        cluster.start(1, cluster.process(1).disk);
        run(40);
        assertRefusedByAll(lost);
    }

    @Test
    @DisplayName("A broker with new disks that is the first to reach the new primary does not answer from it")
    void newDisksComeFirst() {
        startCluster();
        cluster.stop(cluster.process(1));
        run(30);
        cluster.running().forEach(process -> process.store.isCutOff = true);
        failOverLosing(Duration.ofSeconds(20));

        cluster.start(1, Disk.empty());
        run(60);
        assertThat(cluster.partitions())
                .noneMatch(partition -> cluster.process(1).plugin.isReady(partition.id));

        cluster.running().forEach(process -> process.store.isCutOff = false);
        loop.runFor(HEALING_TIME);
        assertAllTiering();
    }

    @ParameterizedTest(name = "synchronous: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("If all brokers have new disks after a failover, only a synchronous standby spares them a repair")
    void allDisksAreNew(boolean synchronous) {
        database = new Database(loop, synchronous);
        cluster = new Cluster(loop, database);
        startCluster();
        cluster.running().forEach(cluster::stop);
        failOverLosing(Duration.ZERO);

        Cluster.BROKERS.forEach(broker -> cluster.start(broker, Disk.empty()));
        run(60);

        assertThat(cluster.process(1).plugin.isReady(ledBy(1).id)).isEqualTo(synchronous);
        if (!synchronous) {
            repair();
        }
        assertAllTiering();
    }

    @Test
    @DisplayName("A broker that was missed once counts again after an orderly shutdown")
    void anOldDoubt() {
        startCluster();
        cluster.kill(cluster.process(1));
        failOverLosing(Duration.ofSeconds(20));
        run(40);
        cluster.start(1, cluster.process(1).disk);
        run(20);
        repair();

        cluster.stop(cluster.process(1));
        failOverLosing(Duration.ZERO);
        run(15);
        cluster.start(1, cluster.process(1).disk);
        run(20);
        assertThat(database.progress().doubt().round()).isEqualTo(1);
    }

    @Test
    @DisplayName("No round waits for a broker that was killed long ago")
    void aBrokerIsLongGone() {
        startCluster();
        cluster.kill(cluster.process(1));
        loop.runFor(Duration.ofMinutes(7));
        cluster.elect(ledBy(2), 3);
        run(5);
        failOverLosing(Duration.ofSeconds(20));
        run(10);

        assertAllTiering();
        assertThat(database.progress().doubt().round()).isZero();
    }

    @Test
    @DisplayName("After a scale-down, brokers restart onto another name of the same server")
    void anotherNameOfTheSameServer() {
        startCluster();
        cluster.stop(cluster.process(3));
        database.address = "another-name";
        restart(1, cluster.process(1).disk);
        restart(2, cluster.process(2).disk);

        assertAllTiering();
    }

    @Test
    @DisplayName("A broker does not work alone on a snapshot of the server's disks, which looks like the same server")
    void aSnapshotAtAnotherAddress() {
        startCluster();
        BrokerProcess stopped = cluster.process(1);
        cluster.stop(stopped);
        database.address = "snapshot";
        BrokerProcess moved = new BrokerProcess(1, stopped.disk, database, loop);
        moved.store.detour = database.snapshot(Duration.ZERO);
        run(60);

        assertThat(moved.plugin.isReady(ledBy(1).id)).isFalse();
    }

    @Test
    @DisplayName("A broker that has missed a round and lost its registration still counts towards a majority")
    void aLostRegistration() {
        startCluster();
        cluster.process(3).store.isCutOff = true;
        failOverLosing(Duration.ofMinutes(2));
        run(30);
        cluster.process(1).store.detour = database.promoteAnotherStandby(Duration.ZERO);
        run(30);

        assertThat(cluster.process(1).plugin.isReady(ledBy(1).id)).isFalse();
    }

    @Test
    @DisplayName("A question that failovers have lost is no answer of a broker's killed process")
    void lostQuestions() {
        startCluster();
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
        startCluster();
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
        startCluster();
        Database staging = new Database(loop, false);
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
        assertAllTiering();
        assertThat(misled.plugin.isReady(ledBy(1).id)).isFalse();
        BrokerRegistration registration = database.progress().broker(1).registration();
        assertThat(Objects.requireNonNull(registration.refusal()).refusal().kind())
                .isEqualTo(Refusal.Kind.STRANGER);
    }

    @Test
    @DisplayName("A copy of a broker's disks does not take over while the original restarts")
    void aCopyWhileTheOriginalRestarts() {
        startCluster();
        Disk snapshot = cluster.process(1).disk.copy();
        run(30);
        cluster.stop(cluster.process(1));
        BrokerProcess copy = new BrokerProcess(1, snapshot, database, loop);
        copy.plugin.onPartitionLeadershipChanges(Set.of(ledBy(1).id), Set.of());
        run(30);
        assertThat(copy.plugin.isReady(ledBy(1).id)).isFalse();

        cluster.start(1, cluster.process(1).disk);
        run(10);
        cluster.elect(ledBy(1), 1);
        assertAllTiering();
    }
}
