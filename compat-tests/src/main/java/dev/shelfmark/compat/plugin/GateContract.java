package dev.shelfmark.compat.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.harness.FaultyStore;
import dev.shelfmark.compat.harness.StoreHarness;
import dev.shelfmark.compat.store.CountingListener;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerProgress.Presence;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterState;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starting, stopping, and the conditions under which the plugin serves a cluster. */
@DisplayName("Gate: the plugin gives no answer, not even an empty one, until the cluster is known and ready")
public abstract class GateContract extends PluginContract {

    private static final Duration SOON = SLACK.multipliedBy(2);
    private static final String PROGRESS = "shelfmark-catalogue-checkpoint";

    private static void awaitClosed(CatalogueRemoteLogMetadataManager manager, String inMessage) {
        Awaitility.await().atMost(SOON).untilAsserted(() -> assertClosed(manager, inMessage));
    }

    private static void assertClosed(CatalogueRemoteLogMetadataManager manager, String inMessage) throws Exception {
        TopicIdPartition partition = Uploads.newPartition();
        assertThat(manager.isReady(partition)).isFalse();
        assertReadsRetriable(manager, partition, inMessage);
        assertThatThrownBy(() -> Uploads.done(manager.addRemoteLogSegmentMetadata(Uploads.started(partition, 0, 9))))
                .hasCauseInstanceOf(RemoteStorageException.class);
        manager.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        manager.onStopPartitions(Set.of(partition));
    }

    @Test
    @DisplayName("For an unknown cluster, reads throw a retriable error that names the command, and writes fail")
    void unknownCluster() throws Exception {
        String cluster = newClusterId();
        CatalogueRemoteLogMetadataManager manager = start(harness()::open, cluster, Map.of());
        awaitClosed(manager, "shelfmark init");
        setState(harness(), cluster, ClusterState.READY, 1);
        awaitReady(manager);
        Uploads.copy(manager, Uploads.started(Uploads.newPartition(), 0, 9));
    }

    @Test
    @DisplayName("The plugin is closed during an import or restore, and notices state changes by itself")
    void importingAndRestoring() throws Exception {
        String cluster = newClusterId();
        setState(harness(), cluster, ClusterState.IMPORTING, 1);
        CatalogueRemoteLogMetadataManager manager = start(harness()::open, cluster, Map.of());
        awaitClosed(manager, "import");
        setState(harness(), cluster, ClusterState.READY, 2);
        awaitReady(manager);
        TopicIdPartition partition = Uploads.newPartition();
        manager.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        Uploads.copy(manager, Uploads.started(partition, 0, 9));
        setState(harness(), cluster, ClusterState.RESTORING, 3);
        awaitClosed(manager, "restor");
        setState(harness(), cluster, ClusterState.READY, 4);
        awaitReady(manager);
        assertThat(manager.remoteLogSegmentMetadata(partition, 0, 5)).isPresent();
    }

    private CatalogueProgress awaitCounted(String cluster, int broker) {
        CatalogueStore store = open();
        return Awaitility.await("broker " + broker + " counted its change")
                .atMost(SOON)
                .until(
                        () -> store.progress(cluster),
                        found -> found.stream()
                                .flatMap(progress -> progress.brokers().stream())
                                .anyMatch(known -> known.brokerId() == broker && known.counter() > 0))
                .orElseThrow();
    }

    /** Waits until the command can read why a process of broker 1 stays closed. */
    private void awaitRefusal(String cluster, String inReason) {
        CatalogueStore store = open();
        Awaitility.await().atMost(SOON).untilAsserted(() -> {
            Presence presence =
                    store.progress(cluster).orElseThrow().brokers().get(0).presence();
            assertThat(presence.refusalSince(Instant.EPOCH).orElse("no refusal"))
                    .contains(inReason);
        });
    }

    private static void awaitFile(Path directory, String name, String start) {
        Path file = directory.resolve(name);
        Awaitility.await(file + " holds " + start)
                .atMost(SOON)
                .until(() -> Files.exists(file)
                        && Files.readAllLines(file).stream().anyMatch(line -> line.startsWith(start)));
    }

    private void accept(String cluster) {
        try (StoreAdministration administration = harness().administration()) {
            String id = administration.progress(cluster).orElseThrow().catalogueId();
            assertThat(administration.accept(cluster, Optional.of(id), newClusterId(), Set.of(id)))
                    .isTrue();
        }
    }

    @Test
    @DisplayName("A restored database is refused, also after a restart, until an operator accepts it")
    void wentBack(@TempDir Path directory) throws Exception {
        String cluster = newCluster();
        Map<String, ?> settings = Map.of("log.dir", directory.toString());
        CatalogueRemoteLogMetadataManager manager = broker(cluster, 1, settings);
        Uploads.copy(manager, Uploads.started(Uploads.newPartition(), 0, 9));
        awaitCounted(cluster, 1);
        awaitFile(directory, PROGRESS, "counter 1 ");

        harness().forgetProgress(cluster, 1);
        awaitClosed(manager, "went back");
        manager.close();

        CatalogueRemoteLogMetadataManager restarted = start(harness()::open, cluster, settings);
        awaitClosed(restarted, "docs/restore.md");

        accept(cluster);
        awaitReady(restarted);
        restarted.close();
        CatalogueRemoteLogMetadataManager again = start(harness()::open, cluster, settings);
        awaitReady(again);
        Uploads.copy(again, Uploads.started(Uploads.newPartition(), 0, 9));
    }

    @Test
    @DisplayName(
            "A partition whose head is lost is refused by all brokers, also after a restart; other partitions still work")
    void lostHead(@TempDir Path directory) throws Exception {
        String cluster = newCluster();
        Map<String, ?> settings = Map.of("log.dir", directory.toString());
        TopicIdPartition lost = Uploads.newPartition();
        TopicIdPartition whole = Uploads.newPartition();
        CatalogueRemoteLogMetadataManager manager = broker(cluster, 1, settings);
        Uploads.copy(manager, Uploads.started(lost, 0, 9));
        Uploads.copy(manager, Uploads.started(whole, 0, 9));
        manager.close();

        harness().loseHead(KafkaMapping.key(cluster, lost));

        CatalogueRemoteLogMetadataManager restarted = start(harness()::open, cluster, settings);
        awaitReady(restarted);
        restarted.onPartitionLeadershipChanges(Set.of(lost, whole), Set.of());
        assertThatThrownBy(() -> restarted.listRemoteLogSegments(lost))
                .isInstanceOf(RetriableException.class)
                .hasMessageContaining("went back from version 2 to 0");
        assertThatThrownBy(() -> restarted.highestOffsetForEpoch(lost, 0)).isInstanceOf(RetriableException.class);
        assertThat(restarted.addRemoteLogSegmentMetadata(Uploads.started(lost, 10, 19)))
                .failsWithin(SOON);
        assertThat(restarted.isReady(lost)).isFalse();
        assertThat(restarted.isReady(whole)).isTrue();
        assertThat(restarted.remoteLogSegmentMetadata(whole, 0, 5)).isPresent();
        try (StoreAdministration administration = harness().administration()) {
            Awaitility.await("its heartbeat says so")
                    .atMost(SOON)
                    .until(() -> administration.heartbeats(cluster).stream()
                            .anyMatch(beat -> beat.waitingFor().contains("has lost records of 1 partitions")));
        }

        CatalogueRemoteLogMetadataManager withoutCheckpoint = broker(cluster, 2, Map.of());
        Awaitility.await("the others are told").atMost(SOON).until(() -> !withoutCheckpoint.isReady(lost));
        assertReadsRetriable(withoutCheckpoint, lost, "went back from version 2 to 0");
        assertThat(withoutCheckpoint.remoteLogSegmentMetadata(whole, 0, 5)).isPresent();

        accept(cluster);
        Awaitility.await("the catalogue is accepted as it is")
                .atMost(SOON)
                .until(() -> restarted.isReady(lost) && withoutCheckpoint.isReady(lost));
    }

    @Test
    @DisplayName("A copy of a broker's disks is refused, as it may belong to a second broker of the same id")
    void copiedDisks(@TempDir Path disks, @TempDir Path copy) throws Exception {
        String cluster = newCluster();
        CatalogueRemoteLogMetadataManager manager = broker(cluster, 1, Map.of("log.dir", disks.toString()));
        Uploads.copy(manager, Uploads.started(Uploads.newPartition(), 0, 9));
        awaitFile(disks, PROGRESS, "counter 1 ");
        Files.copy(disks.resolve(PROGRESS), copy.resolve(PROGRESS));
        for (int i = 0; i < 3; i++) {
            long before = awaitCounted(cluster, 1).brokers().get(0).counter();
            Uploads.copy(manager, Uploads.started(Uploads.newPartition(), 0, 9));
            Awaitility.await()
                    .atMost(SOON)
                    .until(() -> awaitCounted(cluster, 1).brokers().get(0).counter() > before);
        }

        CatalogueRemoteLogMetadataManager twin = start(harness()::open, cluster, Map.of("log.dir", copy.toString()));
        awaitClosed(twin, "another process runs as broker 1");
        awaitRefusal(cluster, "these disks do not know");
        assertThat(manager.isReady(Uploads.newPartition())).isTrue();

        Files.delete(copy.resolve(PROGRESS));
        awaitReady(twin);
    }

    @Test
    @DisplayName("A second process with a broker's id is refused, also while the first one restarts")
    void secondProcess() throws Exception {
        String cluster = newCluster();
        CatalogueRemoteLogMetadataManager first = broker(cluster);
        Uploads.copy(first, Uploads.started(Uploads.newPartition(), 0, 9));
        // The second one waits for two polls of its own, which leaves the first one time on a busy machine.
        CatalogueRemoteLogMetadataManager second =
                start(harness()::open, cluster, Map.of("cluster.state.poll.ms", "2000"));
        awaitClosed(second, "and restart this one");
        awaitRefusal(cluster, "another process works as broker 1");
        Uploads.copy(first, Uploads.started(Uploads.newPartition(), 0, 9));

        first.close();
        Awaitility.await()
                .during(Duration.ofMillis(1500))
                .atMost(SOON)
                .untilAsserted(() -> assertClosed(second, "another process works as broker 1"));
        Uploads.copy(broker(cluster), Uploads.started(Uploads.newPartition(), 0, 9));
    }

    @Test
    @DisplayName("After a kill, the next process reads at once and writes once its predecessor fails to respond")
    void afterAKill() throws Exception {
        String cluster = newCluster();
        CatalogueStore store = open();
        store.begin(cluster, newClusterId());
        store.putPresence(cluster, 1, new Presence("1@killed", ""));
        CatalogueRemoteLogMetadataManager patient =
                broker(cluster, 1, Map.of("cluster.state.poll.ms", "60000", "write.timeout.ms", "500"));
        assertThat(patient.addRemoteLogSegmentMetadata(Uploads.started(Uploads.newPartition(), 0, 9)))
                .failsWithin(SOON);
        patient.close();
        Uploads.copy(broker(cluster), Uploads.started(Uploads.newPartition(), 0, 9));
    }

    @Test
    @DisplayName("A broker that was given another database waits until the other brokers answer there")
    void movedAlone(@TempDir Path directory) throws Exception {
        String cluster = newCluster();
        Map<String, ?> settings = Map.of("log.dir", directory.toString());
        broker(cluster, 1, settings).close();
        Path file = directory.resolve(PROGRESS);
        Files.writeString(file, Files.readString(file).replaceFirst("(?m)^address .*$", "address the-original"));
        CatalogueStore store = open();
        store.putPresence(cluster, 2, new Presence("2@the-original", ""));
        store.putPresence(cluster, 3, Presence.STOPPED);

        CatalogueRemoteLogMetadataManager moved = start(harness()::open, cluster, settings);
        awaitClosed(moved, "the brokers [2, 3] do not answer there");
        awaitRefusal(cluster, "was given another database");
        broker(cluster, 3, Map.of());
        broker(cluster, 2, Map.of());
        awaitReady(moved);
        awaitRefusal(cluster, "no refusal");
    }

    @Test
    @DisplayName("A follower tracks versions, so it refuses a partition with a lost head when it becomes leader")
    void lostHeadOfAFollower(@TempDir Path directory) throws Exception {
        String cluster = newCluster();
        TopicIdPartition partition = Uploads.newPartition();
        Uploads.copy(broker(cluster, 1, Map.of()), Uploads.started(partition, 0, 9));
        CatalogueRemoteLogMetadataManager follower = broker(cluster, 2, Map.of("log.dir", directory.toString()));
        follower.onPartitionLeadershipChanges(Set.of(), Set.of(partition));
        awaitFile(directory, "shelfmark-partitions-checkpoint", partition.topicId() + " 0 2 2");

        harness().loseHead(KafkaMapping.key(cluster, partition));

        follower.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        assertThatThrownBy(() -> follower.listRemoteLogSegments(partition))
                .isInstanceOf(RetriableException.class)
                .hasMessageContaining("went back from version 2 to 0");
    }

    @Test
    @DisplayName("A restore that one broker detects closes the others, even a new one")
    void warned(@TempDir Path first, @TempDir Path second) throws Exception {
        String cluster = newCluster();
        CatalogueRemoteLogMetadataManager manager = broker(cluster, 1, Map.of("log.dir", first.toString()));
        Uploads.copy(manager, Uploads.started(Uploads.newPartition(), 0, 9));
        awaitCounted(cluster, 1);
        awaitFile(first, PROGRESS, "counter 1 ");
        harness().forgetProgress(cluster, 1);
        awaitClosed(manager, "went back");
        // A late write of the counter replaces the notice, which is then written again.
        open().putProgress(cluster, new BrokerProgress(1, 0, BrokerProgress.Regression.NONE));
        CatalogueRemoteLogMetadataManager other =
                start(harness()::open, cluster, 2, Map.of("log.dir", second.toString()));
        awaitClosed(other, "broker 1 reports");
        accept(cluster);
        awaitReady(manager);
        awaitReady(other);
    }

    @Test
    @DisplayName("A different database at the same address is detected after a restart")
    void anotherDatabase(@TempDir Path directory) throws Exception {
        String cluster = newCluster();
        Map<String, ?> settings = Map.of("log.dir", directory.toString());
        broker(cluster, 1, settings).close();
        awaitFile(directory, PROGRESS, "source-of-truth yes");
        try (StoreHarness another = another()) {
            CatalogueRemoteLogMetadataManager moved = start(another::open, cluster, settings);
            awaitClosed(moved, "is unknown to the database");
            setState(another, cluster, ClusterState.READY, 1);
            awaitClosed(moved, "but this broker has worked with");
            moved.close();
        }
        awaitReady(start(harness()::open, cluster, settings));
    }

    @Test
    @DisplayName("A damaged or foreign checkpoint file keeps the plugin closed until it is removed")
    void badFile(@TempDir Path directory) throws Exception {
        String cluster = newCluster();
        Map<String, ?> settings = Map.of("log.dir", directory.toString());
        broker(cluster, 1, settings).close();
        awaitFile(directory, PROGRESS, "source-of-truth yes");
        CatalogueRemoteLogMetadataManager other = start(harness()::open, cluster, 2, settings);
        awaitClosed(other, "copied from elsewhere");
        other.close();
        Path file = directory.resolve(PROGRESS);
        Files.writeString(file, "version 1\ncluster");
        CatalogueRemoteLogMetadataManager damaged = start(harness()::open, cluster, settings);
        awaitClosed(damaged, "damaged");
        Files.delete(file);
        awaitReady(damaged);
    }

    @Test
    @DisplayName("isReady and the callbacks never throw: before configure, after it fails, or after close")
    void notRunning() {
        TopicIdPartition partition = Uploads.newPartition();
        CatalogueRemoteLogMetadataManager unconfigured = new CatalogueRemoteLogMetadataManager();
        assertThat(unconfigured.isReady(partition)).isFalse();
        unconfigured.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        unconfigured.onStopPartitions(Set.of(partition));
        unconfigured.close();
        CatalogueRemoteLogMetadataManager failed = new CatalogueRemoteLogMetadataManager();
        assertThatThrownBy(() -> failed.configure(Map.of("store", "no-such-store")))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("no-such-store")
                .hasMessageContaining("compat");
        assertThat(failed.isReady(partition)).isFalse();
        failed.close();
        failed.close();
        CatalogueRemoteLogMetadataManager closed = broker(newCluster());
        closed.close();
        closed.close();
        assertThat(closed.isReady(partition)).isFalse();
        closed.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        closed.onStopPartitions(Set.of(partition));
        assertThatThrownBy(() -> closed.remoteLogSegmentMetadata(partition, 0, 0))
                .isInstanceOf(RetriableException.class);
        assertThat(closed.addRemoteLogSegmentMetadata(Uploads.started(partition, 0, 9)))
                .isCompletedExceptionally();
    }

    @Test
    @DisplayName("An unknown setting is refused by name, with the closest known one")
    void unknownKeys() {
        assertThatThrownBy(() -> start(harness()::open, newClusterId(), Map.of("cache.max.segmnets", "5000")))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("cache.max.segmnets")
                .hasMessageContaining("cache.max.segments");
    }

    @Test
    @DisplayName("An invalid value is refused with the name of its setting")
    void badValues() {
        for (Map.Entry<String, String> bad : Map.of(
                        "write.timeout.ms", "soon",
                        "write.threads", "0",
                        "cache.max.segments", "-1",
                        "cluster.state.poll.ms", "1")
                .entrySet()) {
            assertThatThrownBy(() -> start(harness()::open, newClusterId(), Map.ofEntries(bad)))
                    .isInstanceOf(ConfigException.class)
                    .hasMessageContaining(bad.getKey());
        }
    }

    @Test
    @DisplayName("configure returns at once if the store is down, and the plugin becomes ready when it is up")
    void storeDownAtStart() throws Exception {
        String cluster = newCluster();
        FaultyStore faulty = openFaulty(StoreListener.NONE);
        faulty.faults().refuse();
        CatalogueRemoteLogMetadataManager manager = start((retention, listener) -> faulty.store(), cluster, Map.of());
        assertClosed(manager, "");
        faulty.faults().heal();
        awaitReady(manager);
        Uploads.copy(manager, Uploads.started(Uploads.newPartition(), 0, 9));
    }

    @Test
    @DisplayName("The cost of starting does not depend on the number of segments")
    void startingCost() throws Exception {
        String cluster = newCluster();
        CountingListener empty = new CountingListener();
        CountingListener.Cost before =
                empty.costOf(() -> counted(empty, cluster, Map.of()).close());
        CatalogueRemoteLogMetadataManager writer = broker(cluster);
        TopicIdPartition partition = Uploads.newPartition();
        for (int i = 0; i < 20; i++) {
            Uploads.copy(writer, Uploads.started(partition, i, i));
        }
        CountingListener full = new CountingListener();
        CountingListener.Cost after =
                full.costOf(() -> counted(full, cluster, Map.of()).close());
        assertThat(after.requests()).isLessThanOrEqualTo(before.requests());
        assertThat(after.rows()).isLessThanOrEqualTo(before.rows());
    }
}
