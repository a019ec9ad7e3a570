package dev.shelfmark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.plugin.bridge.SwitchableProvider;
import dev.shelfmark.plugin.bridge.TopicProbe;
import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.plugin.broker.LocalLogs;
import dev.shelfmark.plugin.broker.LogDirectories;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who waits for the highest tiered offset after a broker's start, and for how long. The broker has a folder of {@code orders}. */
final class RestartedFollowerTest {

    private final String cluster = Uuid.randomUuid().toString();
    private final TopicIdPartition orders = partitionOf("orders");
    private final TopicIdPartition added = partitionOf("added");
    private final AtomicLong nanos = new AtomicLong(1L << 50);
    private final Set<String> topicsWithReadFiles = ConcurrentHashMap.newKeySet();
    private final Path logDirectory;

    @AutoClose
    private final CatalogueRemoteLogMetadataManager broker =
            Plugins.probing(() -> TopicProbe.Result.STARTABLE, new DirectReads() {
                @Override
                public Ticker ticker() {
                    return nanos::get;
                }

                @Override
                public LocalLogs localLogs(LogDirectories directories) {
                    return new WatchedLogs(directories);
                }

                @Override
                public boolean hasJmx() {
                    return false;
                }
            });

    RestartedFollowerTest(@TempDir Path logDirectory) throws IOException {
        this.logDirectory = logDirectory;
        Files.createDirectory(logDirectory.resolve("orders-0"));
    }

    private final class WatchedLogs implements LocalLogs {
        private final LocalLogs real;

        WatchedLogs(LocalLogs real) {
            this.real = real;
        }

        @Override
        public EpochOffset lastRemoteOffset(String topic, PartitionKey key) throws IOException {
            topicsWithReadFiles.add(topic);
            return real.lastRemoteOffset(topic, key);
        }

        @Override
        public LogStart logStart(String topic, PartitionKey key) throws IOException {
            topicsWithReadFiles.add(topic);
            return real.logStart(topic, key);
        }

        @Override
        public Set<Path> folders(String topic, PartitionKey key) throws IOException {
            topicsWithReadFiles.add(topic);
            return real.folders(topic, key);
        }

        @Override
        public Optional<Set<String>> folderNames() {
            return real.folderNames();
        }
    }

    private static TopicIdPartition partitionOf(String topic) {
        return new TopicIdPartition(Uuid.randomUuid(), 0, topic);
    }

    private void start() {
        configure(ClusterState.READY);
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(10))
                .until(() -> broker.isReady(partitionOf("any")));
    }

    private void configure(ClusterState state) {
        SwitchableProvider.server(cluster)
                .database
                .putCluster(new ClusterRecord(cluster, state, 1, Instant.EPOCH, "test", ""));
        broker.configure(Map.of(
                "store",
                "switchable",
                "switchable.server",
                cluster,
                "cluster.id",
                cluster,
                "broker.id",
                72,
                "log.dir",
                logDirectory.toString()));
    }

    private void follow(TopicIdPartition... partitions) {
        broker.onPartitionLeadershipChanges(Set.of(), Set.of(partitions));
    }

    private void passMillis(long millis) {
        nanos.addAndGet(Duration.ofMillis(millis).toNanos());
    }

    private void assertWaits(TopicIdPartition partition) {
        assertThatThrownBy(() -> broker.highestOffsetForEpoch(partition, 0))
                .isInstanceOf(ReplicaNotAvailableException.class)
                .hasMessageContaining("may yet have to truncate");
    }

    private void assertIsAnswered(TopicIdPartition partition) throws RemoteStorageException {
        assertThat(broker.highestOffsetForEpoch(partition, 0)).isEmpty();
    }

    @Test
    void itWaitsForTenSecondsFromItsFirstPoll() throws Exception {
        start();
        follow(orders);
        passMillis(20_000);

        assertWaits(orders);
        passMillis(9_999);
        assertWaits(orders);
        passMillis(1);
        assertIsAnswered(orders);
    }

    @Test
    void itAlsoWaitsWhileKafkasTopicIsTheSourceOfTruth() {
        configure(ClusterState.IMPORTING);

        follow(orders);

        assertWaits(orders);
    }

    @Test
    void aPollThatOnlyAsksWhetherThePluginIsReadyCountsAsTheFirst() throws Exception {
        start();
        follow(orders);

        assertThat(broker.isReady(orders)).isTrue();
        passMillis(10_000);

        assertIsAnswered(orders);
    }

    @Test
    void anElectionAmongOthersNeitherEndsNorRenewsTheWait() throws Exception {
        start();
        follow(orders);
        assertWaits(orders);

        passMillis(5_000);
        follow(orders);
        assertWaits(orders);
        passMillis(5_000);
        assertIsAnswered(orders);
        follow(orders);
        assertIsAnswered(orders);
    }

    @Test
    void theRefusalReadsNoFileAndCountsNoFailure() throws Exception {
        start();
        follow(orders, added);

        assertWaits(orders);
        assertIsAnswered(added);

        assertThat(topicsWithReadFiles).containsExactly("added");
        assertThat(Plugins.metrics(broker))
                .containsEntry("calls-total[highest-offset]", 1.0)
                .allSatisfy((name, value) ->
                        assertThat(name.contains("fail") ? value : 0).as(name).isZero());
    }

    @Test
    void aReplicaWhoseFolderIsNewerThanTheStartDoesNotWait() throws Exception {
        start();
        Files.createDirectory(logDirectory.resolve("added-0"));

        follow(added);

        assertIsAnswered(added);
    }

    @Test
    void aReplicaThatIsMovedAwayAndBackIsNewAndDoesNotWait() throws Exception {
        start();
        follow(orders);
        broker.onStopPartitions(Set.of(orders));

        follow(orders);

        assertIsAnswered(orders);
    }

    @Test
    void anElectedFollowerIsAnsweredAtOnce() throws Exception {
        start();
        follow(orders);
        assertWaits(orders);

        broker.onPartitionLeadershipChanges(Set.of(orders), Set.of());

        assertIsAnswered(orders);
    }

    @Test
    void aReplicaThatStartsAsTheLeaderNeverWaits() throws Exception {
        start();

        broker.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        assertIsAnswered(orders);
        follow(orders);
        assertIsAnswered(orders);
    }

    @Test
    void consumersOfAWaitingFollowerAreAnswered() throws Exception {
        start();
        follow(orders);
        assertWaits(orders);

        assertThat(broker.remoteLogSegmentMetadata(orders, 0, 0)).isEmpty();
    }

    @Test
    void ifJmxHidesTheLogDirectoriesThenAllFollowersOfTheFirstAnnouncementWait() throws Exception {
        Files.writeString(logDirectory.resolve("meta.properties"), "node.id=72\n");
        TopicIdPartition onAnotherDisk = partitionOf("elsewhere");
        start();

        follow(onAnotherDisk);
        follow(added);

        assertWaits(onAnotherDisk);
        assertIsAnswered(added);
    }
}
