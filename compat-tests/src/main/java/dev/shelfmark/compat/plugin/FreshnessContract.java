package dev.shelfmark.compat.plugin;

import static org.apache.kafka.common.utils.Utils.toList;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.store.CountingListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The cost of reads, counted in store requests and rows. */
@DisplayName("Freshness: the plugin reads from the store only what may have changed")
public abstract class FreshnessContract extends PluginContract {

    private static final CountingListener.Cost NOTHING = new CountingListener.Cost(0, 0);
    private static final Map<String, String> PATIENT = Map.of("cache.leader.max.staleness.ms", "60000");
    private static final Map<String, String> STRICT = Map.of("cache.leader.max.staleness.ms", "0");

    private static void fill(CatalogueRemoteLogMetadataManager manager, TopicIdPartition partition, int segments)
            throws Exception {
        for (int i = 0; i < segments; i++) {
            Uploads.copy(manager, Uploads.started(partition, i * 10L, i * 10L + 9));
        }
    }

    @Test
    @DisplayName("Reads of a led partition make no request within the allowed staleness")
    void ledPartition() throws Exception {
        CountingListener counted = new CountingListener();
        CatalogueRemoteLogMetadataManager manager = counted(counted, newCluster(), PATIENT);
        TopicIdPartition partition = Uploads.newPartition();
        manager.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        toList(manager.listRemoteLogSegments(partition));
        fill(manager, partition, 10);
        assertThat(counted.costOf(() -> {
                    for (int i = 0; i < 200; i++) {
                        readAll(manager, partition);
                    }
                }))
                .isEqualTo(NOTHING);
        assertThat(toList(manager.listRemoteLogSegments(partition))).hasSize(10);
    }

    @Test
    @DisplayName("With no staleness allowed, each read checks the version and fetches no segment")
    void strictLeader() throws Exception {
        CountingListener counted = new CountingListener();
        CatalogueRemoteLogMetadataManager manager = counted(counted, newCluster(), STRICT);
        TopicIdPartition partition = Uploads.newPartition();
        manager.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        fill(manager, partition, 20);
        toList(manager.listRemoteLogSegments(partition));
        int reads = everyRead(manager, partition).size();
        CountingListener.Cost cost = counted.costOf(() -> readAll(manager, partition));
        assertThat(cost.requests()).isBetween(1L, (long) reads);
        assertThat(cost.rows()).isLessThanOrEqualTo(reads);
    }

    @Test
    @DisplayName("Concurrent readers share one load of a partition")
    void oneLoad() throws Exception {
        String cluster = newCluster();
        TopicIdPartition partition = Uploads.newPartition();
        int segments = 60;
        fill(broker(cluster), partition, segments);
        CountingListener counted = new CountingListener();
        CatalogueRemoteLogMetadataManager manager = counted(counted, cluster, PATIENT);
        manager.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        CountingListener.Cost cost = counted.costOf(() -> Concurrently.run(50, () -> {
            assertThat(toList(manager.listRemoteLogSegments(partition))).hasSize(segments);
            return 0;
        }));
        assertThat(cost.rows()).isBetween((long) segments, segments + 10L);
        assertThat(cost.requests()).isLessThanOrEqualTo(4);
    }

    @Test
    @DisplayName("A broker without a replica gets current answers at a constant cost")
    void neitherLeaderNorFollower() throws Exception {
        String cluster = newCluster();
        CatalogueRemoteLogMetadataManager leader = broker(cluster);
        CountingListener counted = new CountingListener();
        CatalogueRemoteLogMetadataManager reader = counted(counted, cluster, Map.of());
        for (int segments : new int[] {20, 200}) {
            TopicIdPartition partition = Uploads.newPartition();
            leader.onPartitionLeadershipChanges(Set.of(partition), Set.of());
            fill(leader, partition, segments);
            assertThat(reader.isReady(partition)).isTrue();
            CountingListener.Cost cost = counted.costOf(() -> {
                for (int i = 0; i < segments; i++) {
                    assertThat(reader.remoteLogSegmentMetadata(partition, 0, i * 10L + 5))
                            .map(RemoteLogSegmentMetadata::startOffset)
                            .contains(i * 10L);
                }
            });
            assertThat(cost.requests())
                    .as("requests for %d lookups", segments)
                    .isBetween((long) segments, 3L * segments);
            assertThat(cost.rows()).as("rows for %d lookups", segments).isLessThanOrEqualTo(5L * segments);

            Uploads.copy(leader, Uploads.started(partition, segments * 10L, segments * 10L + 9));
            assertThat(reader.remoteLogSegmentMetadata(partition, 0, segments * 10L + 5))
                    .as("what was finished a moment ago")
                    .isPresent();
        }
    }

    @Test
    @DisplayName("A retention pass costs nothing while partitions are fresh, and only version checks otherwise")
    void retentionPass() throws Exception {
        String cluster = newCluster();
        CountingListener counted = new CountingListener();
        CatalogueRemoteLogMetadataManager patient = counted(counted, cluster, PATIENT);
        CountingListener countedToo = new CountingListener();
        CatalogueRemoteLogMetadataManager strict = counted(countedToo, cluster, STRICT);
        List<TopicIdPartition> led = filled(patient, 100);
        for (CatalogueRemoteLogMetadataManager manager : List.of(patient, strict)) {
            manager.onPartitionLeadershipChanges(Set.copyOf(led), Set.of());
            pass(manager, led);
        }
        assertThat(counted.costOf(() -> pass(patient, led))).isEqualTo(NOTHING);
        CountingListener.Cost cost = countedToo.costOf(() -> pass(strict, led));
        assertThat(cost.requests()).isLessThanOrEqualTo(3L * led.size());
        assertThat(cost.rows()).isLessThanOrEqualTo(3L * led.size());
    }

    @Test
    @DisplayName("A follower's poll is one request, however many leader epochs it tries, and sees the latest upload")
    void followerPoll() throws Exception {
        String cluster = newCluster();
        CatalogueRemoteLogMetadataManager leader = broker(cluster);
        CountingListener counted = new CountingListener();
        CatalogueRemoteLogMetadataManager follower = counted(counted, cluster, Map.of());
        TopicIdPartition partition = Uploads.newPartition();
        assertThat(poll(follower, partition)).isEmpty();
        for (long end : new long[] {9, 19}) {
            Uploads.copy(leader, Uploads.started(partition, end - 9, end));
            CountingListener.Cost cost =
                    counted.costOf(() -> assertThat(poll(follower, partition)).contains(end));
            assertThat(cost.requests()).isOne();
        }
    }

    /** Asks as Kafka's follower task does after 20 leader changes. */
    private static Optional<Long> poll(CatalogueRemoteLogMetadataManager follower, TopicIdPartition partition)
            throws Exception {
        FutureTask<Optional<Long>> poll = new FutureTask<>(() -> {
            Optional<Long> highest = Optional.empty();
            for (int epoch = 20; epoch >= 0 && highest.isEmpty(); epoch--) {
                highest = follower.highestOffsetForEpoch(partition, epoch);
            }
            return highest;
        });
        new Thread(poll, "kafka-rlm-follower-thread-pool-0").start();
        return poll.get(1, TimeUnit.MINUTES);
    }

    /** Creates partitions of three segments each. */
    private static List<TopicIdPartition> filled(CatalogueRemoteLogMetadataManager manager, int count)
            throws Exception {
        List<TopicIdPartition> partitions = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            partitions.add(new TopicIdPartition(Uuid.randomUuid(), i, "orders"));
            fill(manager, partitions.get(i), 3);
        }
        return partitions;
    }

    /** Makes the calls that RemoteLogManager makes for each led partition every 30 seconds. */
    private static void pass(CatalogueRemoteLogMetadataManager manager, List<TopicIdPartition> led) throws Exception {
        for (TopicIdPartition partition : led) {
            assertThat(manager.isReady(partition)).isTrue();
            assertThat(toList(manager.listRemoteLogSegments(partition))).hasSize(3);
            assertThat(toList(manager.listRemoteLogSegments(partition, 0))).hasSize(3);
            assertThat(manager.highestOffsetForEpoch(partition, 0)).contains(29L);
        }
    }

    @Test
    @DisplayName("A stale leader sees the new leader's changes within the allowed staleness")
    void staleLeaderCatchesUp() throws Exception {
        String cluster = newCluster();
        CatalogueRemoteLogMetadataManager stale = broker(cluster, 1, Map.of("cache.leader.max.staleness.ms", "400"));
        CatalogueRemoteLogMetadataManager leader = broker(cluster, 2, Map.of());
        TopicIdPartition partition = Uploads.newPartition();
        stale.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        fill(stale, partition, 2);
        assertThat(toList(stale.listRemoteLogSegments(partition))).hasSize(2);
        leader.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        RemoteLogSegmentMetadata copied = Uploads.copy(leader, Uploads.started(partition, 20, 29));
        Awaitility.await()
                .atMost(SLACK)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> stale.remoteLogSegmentMetadata(partition, 0, 25).isPresent());
        assertThat(stale.remoteLogSegmentMetadata(partition, 0, 25)).contains(copied);
    }

    @Test
    @DisplayName("A stale leader's write builds on the new leader's changes and refreshes its cache")
    void staleLeaderReports() throws Exception {
        String cluster = newCluster();
        CatalogueRemoteLogMetadataManager stale = broker(cluster, 1, PATIENT);
        CatalogueRemoteLogMetadataManager leader = broker(cluster, 2, PATIENT);
        TopicIdPartition partition = Uploads.newPartition();
        stale.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        RemoteLogSegmentMetadata started = Uploads.started(partition, 0, 9);
        Uploads.done(stale.addRemoteLogSegmentMetadata(started));
        assertThat(toList(stale.listRemoteLogSegments(partition))).hasSize(1);
        leader.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        RemoteLogSegmentMetadata copied = Uploads.copy(leader, Uploads.started(partition, 0, 19));
        RemoteLogSegmentMetadata late = Uploads.copy(stale, started);
        assertThat(toList(stale.listRemoteLogSegments(partition))).containsExactlyInAnyOrder(copied, late);
        assertThat(stale.remoteLogSegmentMetadata(partition, 0, 15)).contains(copied);
        assertThat(stale.highestOffsetForEpoch(partition, 0)).contains(19L);
    }

    @Test
    @DisplayName("Reads are correct when the partitions do not fit in the cache")
    void smallCache() throws Exception {
        String cluster = newCluster();
        CatalogueRemoteLogMetadataManager manager = broker(cluster, 1, Map.of("cache.max.segments", "1000"));
        List<TopicIdPartition> led = filled(manager, 130);
        manager.onPartitionLeadershipChanges(Set.copyOf(led), Set.of());
        pass(manager, led);
        pass(manager, led);
    }
}
