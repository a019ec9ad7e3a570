package dev.shelfmark.compat.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.harness.FaultyStore;
import dev.shelfmark.compat.harness.StoreHarness;
import dev.shelfmark.compat.store.CountingListener;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Refusal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starting, stopping, and the conditions under which the plugin serves a cluster. */
@DisplayName("Gate: the plugin gives no answer, not even an empty one, until the cluster is known and ready")
public abstract class GateContract extends PluginContract {

    private static final Duration SOON = SLACK.multipliedBy(2);
    private static final String CHECKPOINT = "shelfmark-catalogue-checkpoint";

    private Path directory;
    /** The settings of a broker that keeps its checkpoints in {@link #directory}. */
    private Map<String, ?> onDisk;

    @BeforeEach
    final void createLogDirectory(@TempDir Path logs) {
        directory = logs;
        onDisk = Map.of("log.dir", logs.toString());
    }

    private CatalogueRemoteLogMetadataManager start(int brokerId, Map<String, ?> settings) {
        return start(harness()::open, brokerId, settings);
    }

    private static void awaitPaused(CatalogueRemoteLogMetadataManager manager, String inMessage) {
        Awaitility.await().atMost(SOON).untilAsserted(() -> assertPaused(manager, inMessage));
    }

    private static void assertPaused(CatalogueRemoteLogMetadataManager manager, String inMessage) throws Exception {
        TopicIdPartition partition = anotherPartition();
        assertThat(manager.isReady(partition)).isFalse();
        assertReadsRetriable(manager, partition, inMessage);
        assertThatThrownBy(() -> done(manager.addRemoteLogSegmentMetadata(started(partition, 0, 9))))
                .hasCauseInstanceOf(RemoteStorageException.class);
        manager.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        manager.onStopPartitions(Set.of(partition));
    }

    @Test
    @DisplayName("The plugin is paused for an unknown, importing or recovering cluster, and notices each change")
    void clusterStates() throws Exception {
        cluster = newClusterId();
        CatalogueRemoteLogMetadataManager manager = start(1, Map.of());
        awaitPaused(manager, "shelfmark init");
        setState(harness(), cluster, ClusterState.IMPORTING, 1);
        // The topic is the source of truth now, and this broker has no settings for Kafka's own manager.
        Awaitility.await().atMost(SOON).untilAsserted(() -> assertReadsRetriable(manager, orders, "metadata topic"));
        assertThat(manager.isReady(orders)).isFalse();
        setState(harness(), cluster, ClusterState.READY, 2);
        awaitReady(manager);
        manager.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        copy(manager, started(orders, 0, 9));
        setState(harness(), cluster, ClusterState.RECOVERING, 3);
        awaitPaused(manager, "recover");
        setState(harness(), cluster, ClusterState.READY, 4);
        awaitReady(manager);
        assertThat(manager.remoteLogSegmentMetadata(orders, 0, 5)).isPresent();
    }

    /** What the store knows about broker 1. */
    private BrokerRecord brokerRecord() {
        List<BrokerRecord> brokers = store().coordination(cluster).orElseThrow().brokers();
        return brokers.isEmpty() ? new BrokerRecord(1, 0, BrokerStatus.NONE) : brokers.get(0);
    }

    /** Uploads a segment, and waits until broker 1 has counted the change in the store and on its disk. */
    private void uploadAndCount(CatalogueRemoteLogMetadataManager manager) throws Exception {
        long before = brokerRecord().counter();
        copy(manager, started(anotherPartition(), 0, 9));
        Awaitility.await().atMost(SOON).until(() -> brokerRecord().counter() > before);
        awaitFile(CHECKPOINT, "counter ");
    }

    /** Waits until broker 1 has recorded this kind of refusal for the command to read, and returns the refusal. */
    private Refusal awaitRefusal(CatalogueStore in, Refusal.Kind kind) {
        return Awaitility.await("a refusal of the kind " + kind)
                .atMost(SOON)
                .until(() -> refusal(in).filter(found -> found.kind() == kind), Optional::isPresent)
                .orElseThrow();
    }

    /** Returns why broker 1 has paused the cluster, or else why one of its processes stays paused. */
    private Optional<Refusal> refusal(CatalogueStore in) {
        return in.coordination(cluster)
                .map(coordination -> coordination.broker(1))
                .flatMap(broker -> broker.status()
                        .pausedBecause()
                        .or(() -> broker.registration().refusedBecause().map(ProcessRefusal::refusal)));
    }

    /** Waits until a process has recorded this kind of refusal, and gives Kafka the same reason. */
    private Refusal awaitRefused(CatalogueRemoteLogMetadataManager manager, Refusal.Kind kind) {
        Refusal refusal = awaitRefusal(store(), kind);
        awaitPaused(manager, refusal.reason());
        return refusal;
    }

    private void awaitFile(String name, String start) {
        Path file = directory.resolve(name);
        Awaitility.await(file + " holds " + start)
                .atMost(SOON)
                .until(() -> Files.exists(file)
                        && Files.readAllLines(file).stream().anyMatch(line -> line.startsWith(start)));
    }

    private void accept(Set<String> alsoInPlaceOf) {
        String id = store().coordination(cluster).orElseThrow().catalogueId();
        Set<String> replaced = new HashSet<>(alsoInPlaceOf);
        replaced.add(id);
        assertThat(administration().replaceCatalogueId(cluster, Optional.of(id), newClusterId(), replaced))
                .isTrue();
    }

    /** Restores a backup from before a recovery while broker 1 is down. Returns the id of the recovered catalogue. */
    private String restoreEarlierCatalogueId() {
        broker(1, onDisk).close();
        String earlier = store().coordination(cluster).orElseThrow().catalogueId();
        accept(Set.of());
        broker(1, onDisk).close();
        String recovered = store().coordination(cluster).orElseThrow().catalogueId();
        administration().replaceCatalogueId(cluster, Optional.of(recovered), earlier, Set.of());
        return recovered;
    }

    @Test
    @DisplayName("A backup from before a recovery is refused, also after a restart, until an operator accepts it")
    void restoredWhileDown() throws Exception {
        String recovered = restoreEarlierCatalogueId();

        CatalogueRemoteLogMetadataManager manager = start(1, onDisk);
        assertThat(awaitRefused(manager, Refusal.Kind.OLDER_CATALOGUE).seenIds())
                .contains(recovered);
        manager.close();

        CatalogueRemoteLogMetadataManager restarted = start(1, onDisk);
        awaitPaused(restarted, "docs/guides/recovery.md");

        accept(Set.of(recovered));
        awaitReady(restarted);
        restarted.close();
        CatalogueRemoteLogMetadataManager again = start(1, onDisk);
        awaitReady(again);
        copy(again, started(anotherPartition(), 0, 9));
    }

    @Test
    @DisplayName("A copy of a broker's disks is refused, as it may belong to a second broker of the same id")
    void copiedDisks(@TempDir Path copy) throws Exception {
        CatalogueRemoteLogMetadataManager manager = broker(1, onDisk);
        uploadAndCount(manager);
        Files.copy(directory.resolve(CHECKPOINT), copy.resolve(CHECKPOINT));
        for (int i = 0; i < 3; i++) {
            uploadAndCount(manager);
        }

        CatalogueRemoteLogMetadataManager twin = start(1, Map.of("log.dir", copy.toString()));
        awaitRefusal(store(), Refusal.Kind.OLDER_DISKS);
        awaitPaused(twin, copy.resolve(CHECKPOINT).toString());
        assertThat(manager.isReady(anotherPartition())).isTrue();

        Files.delete(copy.resolve(CHECKPOINT));
        awaitReady(twin);
    }

    @Test
    @DisplayName("A second process with a broker's id is refused, also while the first one restarts")
    void secondProcessIsRefused() throws Exception {
        CatalogueRemoteLogMetadataManager first = broker(1);
        copy(first, started(anotherPartition(), 0, 9));
        // The second one waits for two polls of its own, which leaves the first one time on a busy machine.
        CatalogueRemoteLogMetadataManager second = start(1, Map.of("cluster.state.poll.ms", "2000"));
        // It belongs to another Kafka cluster, which has accepted it.
        second.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        awaitRefusal(store(), Refusal.Kind.DUPLICATE_BROKER);
        // Only the advice tells an operator that this refusal, unlike that of a replacement, will not end by itself.
        awaitPaused(second, "restart this one");
        copy(first, started(anotherPartition(), 0, 9));

        first.close();
        Awaitility.await()
                .during(Duration.ofMillis(1500))
                .atMost(SOON)
                .untilAsserted(() -> assertPaused(second, "broker 1"));
        copy(broker(1), started(anotherPartition(), 0, 9));
    }

    @Test
    @DisplayName("A replacement that overlaps the old process opens once that has stopped and Kafka has accepted it")
    void replacement() throws Exception {
        CatalogueRemoteLogMetadataManager old = broker(1);
        copy(old, started(orders, 0, 9));
        CatalogueRemoteLogMetadataManager replacement = start(1, Map.of("cluster.state.poll.ms", "2000"));
        awaitRefusal(store(), Refusal.Kind.DUPLICATE_BROKER);

        old.close();
        replacement.onPartitionLeadershipChanges(Set.of(orders), Set.of());

        awaitReady(replacement);
        copy(replacement, started(orders, 10, 19));
    }

    @Test
    @DisplayName("After a kill, the next process reads at once and writes once its predecessor fails to respond")
    void afterAKill() throws Exception {
        store().initCatalogueId(cluster, newClusterId());
        store().putRegistration(cluster, 1, BrokerRegistration.running("1@killed", ""));
        CatalogueRemoteLogMetadataManager patient =
                broker(1, Map.of("cluster.state.poll.ms", "60000", "write.timeout.ms", "500"));
        assertThat(patient.addRemoteLogSegmentMetadata(started(anotherPartition(), 0, 9)))
                .failsWithin(SOON);
        patient.close();
        copy(broker(1), started(anotherPartition(), 0, 9));
    }

    @Test
    @DisplayName("A broker that was given another database waits until the other brokers answer there")
    void aloneOnAnotherDatabase() throws Exception {
        broker(1, onDisk).close();
        Path file = directory.resolve(CHECKPOINT);
        Files.writeString(file, Files.readString(file).replaceAll("(?m)^(address|server) .*$", "$1 the-original"));
        store().putRegistration(cluster, 2, BrokerRegistration.running("2@the-original", ""));
        store().putRegistration(cluster, 3, BrokerRegistration.stopped(""));

        CatalogueRemoteLogMetadataManager moved = start(1, onDisk);
        awaitRefusal(store(), Refusal.Kind.MOVED_ALONE);
        awaitPaused(moved, "[2, 3]");
        broker(3);
        broker(2);
        awaitReady(moved);
        Awaitility.await().atMost(SOON).until(() -> refusal(store()).isEmpty());
    }

    @Test
    @DisplayName("A restore that one broker detects closes the others, even a new one")
    void detectedRestorePausesAllBrokers(@TempDir Path second) throws Exception {
        String recovered = restoreEarlierCatalogueId();
        CatalogueRemoteLogMetadataManager manager = start(1, onDisk);
        Refusal refusal = awaitRefused(manager, Refusal.Kind.OLDER_CATALOGUE);
        // A late write of the counter replaces the notice, which is then written again.
        open().putBrokerRecord(cluster, new BrokerRecord(1, 0, BrokerStatus.NONE));
        CatalogueRemoteLogMetadataManager other = start(2, Map.of("log.dir", second.toString()));
        awaitPaused(other, refusal.reason());
        accept(Set.of(recovered));
        awaitReady(manager);
        awaitReady(other);
    }

    @Test
    @DisplayName("A different database at the same address is detected after a restart")
    void anotherDatabase() throws Exception {
        broker(1, onDisk).close();
        awaitFile(CHECKPOINT, "source-of-truth catalogue");
        try (StoreHarness another = another()) {
            CatalogueRemoteLogMetadataManager moved = start(another::open, 1, onDisk);
            awaitPaused(moved, store().coordination(cluster).orElseThrow().catalogueId());
            setState(another, cluster, ClusterState.READY, 1);
            try (CatalogueStore there = another.open(LONG_RETENTION, StoreListener.NONE)) {
                awaitPaused(
                        moved, awaitRefusal(there, Refusal.Kind.OTHER_CATALOGUE).reason());
            }
            moved.close();
        }
        awaitReady(start(1, onDisk));
    }

    @Test
    @DisplayName("A broker of another catalogue that reaches this one is refused alone, and named by its host")
    void unregisteredProcess() throws Exception {
        CatalogueRemoteLogMetadataManager real = broker(1);
        StoreHarness staging = closeLater(another());
        setState(staging, cluster, ClusterState.READY, 1);
        awaitReady(start(staging::open, 1, onDisk)).close();

        awaitRefused(start(1, onDisk), Refusal.Kind.FOREIGN_PROCESS);

        assertThat(brokerRecord().registration().refusedBecause().orElseThrow().process())
                .contains("@");
        assertThat(brokerRecord().status().pausedBecause()).isEmpty();
        copy(real, started(orders, 0, 9));
        copy(broker(2), started(orders, 10, 19));
    }

    @Test
    @DisplayName("A broker opens on its first log directory again after it has worked without it")
    void returningLogDirectory(@TempDir Path second) throws Exception {
        CatalogueRemoteLogMetadataManager manager = broker(1, onDisk);
        uploadAndCount(manager);
        manager.close();
        manager = broker(1, Map.of("log.dir", second.toString()));
        for (int i = 0; i < 3; i++) {
            uploadAndCount(manager);
        }
        manager.close();

        copy(broker(1, onDisk), started(orders, 0, 9));
    }

    @Test
    @DisplayName("Another catalogue id drops the cache, even at the same revision and the same versions")
    void newCatalogueIdDropsTheCache() throws Exception {
        StoreHarness recovered = closeLater(another());
        setState(recovered, cluster, ClusterState.READY, 1);
        CatalogueRemoteLogMetadataManager writer = awaitReady(start(recovered::open, 2, Map.of()));
        RemoteLogSegmentMetadata right = copy(writer, started(orders, 0, 9));
        writer.close();
        LaggingStandby standby = new LaggingStandby(harness(), recovered);
        standby.stopReplication();
        CatalogueRemoteLogMetadataManager manager = awaitReady(start(standby::open, 1, Map.of()));
        manager.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        RemoteLogSegmentMetadata cached = copy(manager, started(orders, 0, 9));
        assertThat(manager.listRemoteLogSegments(orders)).toIterable().containsExactly(cached);
        StoreAdministration administration = closeLater(recovered.administration());
        administration.replaceCatalogueId(
                cluster,
                Optional.of(administration.coordination(cluster).orElseThrow().catalogueId()),
                newClusterId(),
                Set.of(store().coordination(cluster).orElseThrow().catalogueId()));

        standby.promote();

        Awaitility.await()
                .atMost(SOON)
                .ignoreExceptionsInstanceOf(RetriableException.class)
                .until(() -> manager.remoteLogSegmentMetadata(orders, 0, 5), Optional.of(right)::equals);
    }

    @Test
    @DisplayName("A damaged or foreign checkpoint file keeps the plugin paused until it is removed")
    void badFile() throws Exception {
        broker(1, onDisk).close();
        awaitFile(CHECKPOINT, "source-of-truth catalogue");
        CatalogueRemoteLogMetadataManager other = start(2, onDisk);
        awaitPaused(other, "copied from elsewhere");
        other.close();
        Path file = directory.resolve(CHECKPOINT);
        Files.writeString(file, "version 2\ncluster");
        CatalogueRemoteLogMetadataManager damaged = start(1, onDisk);
        awaitPaused(damaged, "damaged");
        Files.delete(file);
        awaitReady(damaged);
    }

    @Test
    @DisplayName("isReady and the callbacks never throw: before configure, after it fails, or after close")
    void notRunning() {
        CatalogueRemoteLogMetadataManager unconfigured = new CatalogueRemoteLogMetadataManager();
        CatalogueRemoteLogMetadataManager failed = new CatalogueRemoteLogMetadataManager();
        assertThatThrownBy(() -> failed.configure(Map.of("store", "no-such-store")))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("no-such-store")
                .hasMessageContaining("compat");
        CatalogueRemoteLogMetadataManager closed = broker(1);
        closed.close();
        for (CatalogueRemoteLogMetadataManager manager : List.of(unconfigured, failed, closed)) {
            assertThat(manager.isReady(orders)).isFalse();
            manager.onPartitionLeadershipChanges(Set.of(orders), Set.of());
            manager.onStopPartitions(Set.of(orders));
            manager.close();
            manager.close();
        }
        assertThatThrownBy(() -> closed.remoteLogSegmentMetadata(orders, 0, 0)).isInstanceOf(RetriableException.class);
        assertThat(closed.addRemoteLogSegmentMetadata(started(orders, 0, 9))).isCompletedExceptionally();
    }

    @Test
    @DisplayName("An invalid value or an unknown setting is refused by name, with the closest known one")
    void badSettings() {
        assertRefused("write.timeout.ms", "soon");
        assertRefused("write.threads", "0");
        assertRefused("cache.max.segments", "-1");
        assertRefused("cluster.state.poll.ms", "1");
        assertThat(assertRefused("cache.max.segmnets", "5000")).hasMessageContaining("cache.max.segments");
    }

    private Throwable assertRefused(String key, String value) {
        Throwable refusal = catchThrowable(() -> start(1, Map.of(key, value)));
        assertThat(refusal).isInstanceOf(ConfigException.class).hasMessageContaining(key);
        return refusal;
    }

    @Test
    @DisplayName("configure returns at once if the store is down, and the plugin becomes ready when it is up")
    void storeDownAtStart() throws Exception {
        FaultyStore faulty = openFaulty();
        faulty.faults().refuse();
        CatalogueRemoteLogMetadataManager manager = start((retention, listener) -> faulty.store(), 1, Map.of());
        assertPaused(manager, "");
        faulty.faults().heal();
        awaitReady(manager);
        copy(manager, started(anotherPartition(), 0, 9));
    }

    @Test
    @DisplayName("The cost of starting does not depend on the number of segments")
    void startingCost() throws Exception {
        CountingListener empty = new CountingListener();
        CountingListener.Cost before =
                empty.costOf(() -> counted(empty, Map.of()).close());
        CatalogueRemoteLogMetadataManager writer = broker(1);
        for (int i = 0; i < 20; i++) {
            copy(writer, started(orders, i, i));
        }
        CountingListener full = new CountingListener();
        CountingListener.Cost after = full.costOf(() -> counted(full, Map.of()).close());
        assertThat(after.requests()).isLessThanOrEqualTo(before.requests());
        assertThat(after.rows()).isLessThanOrEqualTo(before.rows());
    }
}
