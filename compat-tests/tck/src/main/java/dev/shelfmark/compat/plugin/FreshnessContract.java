package dev.shelfmark.compat.plugin;

import static org.apache.kafka.common.utils.Utils.toList;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.store.CountingListener;
import dev.shelfmark.compat.store.Segments;
import dev.shelfmark.compat.store.TestPartition;
import dev.shelfmark.kafka.KafkaMapping;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cost of reads, counted in store requests and rows. */
@DisplayName("Freshness: the plugin reads from the store only what may have changed")
public abstract class FreshnessContract extends PluginContract {

    private static final String FOLLOWER_THREAD = "kafka-rlm-follower-thread-pool-0";

    private static final CountingListener.Cost NOTHING = new CountingListener.Cost(0, 0);
    private static final Map<String, String> PATIENT = Map.of("cache.leader.max.staleness.ms", "60000");

    private final CountingListener counted = new CountingListener();

    private static void fill(CatalogueRemoteLogMetadataManager manager, TopicIdPartition partition, int segments)
            throws Exception {
        for (int i = 0; i < segments; i++) {
            copy(manager, started(partition, i * 10L, i * 10L + 9));
        }
    }

    @Test
    @DisplayName("Concurrent readers share one load of a partition")
    void oneLoad() throws Exception {
        int segments = 60;
        fill(broker(2), orders, segments);
        CountingListener requests = new CountingListener();
        CatalogueRemoteLogMetadataManager manager = counted(requests, PATIENT);
        manager.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        CountingListener.Cost cost = requests.costOf(() -> Concurrently.run(50, thread -> {
            assertThat(toList(manager.listRemoteLogSegments(orders))).hasSize(segments);
        }));
        assertThat(cost.rows()).isBetween((long) segments, segments + 10L);
        // The first heartbeat may still be under way, so only reads count.
        assertThat(requests.reads()).isLessThanOrEqualTo(3);
    }

    /**
     * Starts a broker without a journal that leads so many partitions and follows as many, and runs the first of each of
     * Kafka's tasks. Returns the requests for partitions.
     */
    protected final long requestsOfAStart(int partitions) throws Exception {
        Set<TopicIdPartition> led = withTwoSegments(partitions);
        Set<TopicIdPartition> followed = withTwoSegments(partitions);
        CountingListener requests = new CountingListener();
        CatalogueRemoteLogMetadataManager manager = counted(requests, PATIENT);
        manager.onPartitionLeadershipChanges(led, followed);
        for (TopicIdPartition partition : led) {
            assertThat(manager.highestOffsetForEpoch(partition, 3)).contains(19L);
            assertThat(toList(manager.listRemoteLogSegments(partition))).hasSize(2);
            assertThat(manager.remoteLogSegmentMetadata(partition, 3, 15)).isPresent();
        }
        for (TopicIdPartition partition : followed) {
            assertThat(poll(manager, partition)).contains(19L);
        }
        manager.close();
        return requests.reads();
    }

    private Set<TopicIdPartition> withTwoSegments(int count) {
        Set<TopicIdPartition> partitions = new LinkedHashSet<>();
        while (partitions.size() < count) {
            TopicIdPartition added = anotherPartition();
            TestPartition stored = new TestPartition(store(), KafkaMapping.key(cluster, added));
            stored.apply(stored.next(Map.of(3, 19L), Segments.finished(2)));
            partitions.add(added);
        }
        return partitions;
    }

    @Test
    @DisplayName("A broker without a replica gets current answers at a constant cost")
    void neitherLeaderNorFollower() throws Exception {
        CatalogueRemoteLogMetadataManager leader = broker(2);
        CatalogueRemoteLogMetadataManager reader = counted(counted, Map.of());
        for (int segments : new int[] {20, 200}) {
            TopicIdPartition partition = anotherPartition();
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

            copy(leader, started(partition, segments * 10L, segments * 10L + 9));
            assertThat(reader.remoteLogSegmentMetadata(partition, 0, segments * 10L + 5))
                    .as("what was finished a moment ago")
                    .isPresent();
        }
    }

    @Test
    @DisplayName("Within the allowed staleness, a leader's reads and retention passes make no request")
    void cachedLeaderMakesNoRequest() throws Exception {
        CatalogueRemoteLogMetadataManager manager = counted(counted, PATIENT);
        List<TopicIdPartition> led = leadAndLoad(manager, 100, 3);
        assertThat(counted.costOf(() -> pass(manager, led))).isEqualTo(NOTHING);

        manager.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        toList(manager.listRemoteLogSegments(orders));
        fill(manager, orders, 10);
        for (int i = 0; i < 200; i++) {
            assertThat(counted.costOf(() -> readAll(manager, orders))).isEqualTo(NOTHING);
        }
        assertThat(toList(manager.listRemoteLogSegments(orders))).hasSize(10);
    }

    @Test
    @DisplayName("With no staleness allowed, each read checks the version and fetches no segment")
    void strictLeader() throws Exception {
        CatalogueRemoteLogMetadataManager manager = counted(counted, NO_STALENESS);
        List<TopicIdPartition> led = leadAndLoad(manager, 5, 20);
        int reads = led.size() * everyRead(manager, orders).size();
        CountingListener.Cost cost = counted.costOf(() -> {
            for (TopicIdPartition partition : led) {
                assertThat(manager.isReady(partition)).isTrue();
                readAll(manager, partition);
            }
        });
        assertThat(cost.requests()).isBetween(1L, (long) reads);
        assertThat(cost.rows()).isLessThanOrEqualTo(reads);
    }

    @Test
    @DisplayName(
            "A follower's poll sees the latest upload, and its cost does not depend on the leader epochs that it tries")
    void followerPoll() throws Exception {
        CatalogueRemoteLogMetadataManager leader = broker(2);
        CatalogueRemoteLogMetadataManager follower = counted(counted, Map.of());
        assertThat(poll(follower, orders)).isEmpty();
        for (long end : new long[] {9, 19}) {
            copy(leader, started(orders, end - 9, end));
            CountingListener.Cost cost =
                    counted.costOf(() -> assertThat(poll(follower, orders)).contains(end));
            // One for the poll, which tries 21 epochs. The others read the new rows for the journal.
            assertThat(cost.requests()).isBetween(2L, 5L);
        }
    }

    @Test
    @DisplayName("Idle followers poll at a fraction of the cost, and a new leader uses no stale answer")
    void idleFollower(@TempDir Path logs) throws Exception {
        // Retention waits only for segments that are still on disk.
        Files.createFile(Files.createDirectory(logs.resolve("orders-0")).resolve("leader-epoch-checkpoint"));
        CatalogueRemoteLogMetadataManager leader = broker(2);
        CatalogueRemoteLogMetadataManager follower = counted(counted, Map.of("log.dir", logs.toString()));
        copy(leader, started(orders, 0, 9));
        List<TopicIdPartition> followed = new ArrayList<>(List.of(orders));
        Stream.generate(PluginContract::anotherPartition).limit(9).forEach(followed::add);
        int rounds = 17;
        Callable<CountingListener.Cost> polls = () -> counted.costOf(() -> {
            for (int round = 0; round < rounds; round++) {
                for (TopicIdPartition partition : followed) {
                    assertThat(highestOffset(follower, partition).isPresent()).isEqualTo(partition.equals(orders));
                }
            }
        });
        CountingListener.Cost cost = onThread(FOLLOWER_THREAD, polls);
        assertThat(cost.requests()).isLessThan(rounds * followed.size() / 3);

        copy(leader, started(orders, 10, 19));
        follower.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        Callable<List<RemoteLogSegmentMetadata>> cycle = () -> onThread("kafka-rlm-expiration-thread-pool-0", () -> {
            toList(follower.listRemoteLogSegments(orders));
            return toList(follower.listRemoteLogSegments(orders, 0));
        });
        // The broker still goes by its last poll, so retention must not count the newer segment yet.
        cycle.call();
        assertThat(cycle.call()).hasSize(1);
        assertThat(follower.highestOffsetForEpoch(orders, 0)).contains(19L);
        cycle.call();
        assertThat(cycle.call()).hasSize(2);
    }

    /** Asks as Kafka's follower task does after 20 leader changes. */
    private static Optional<Long> poll(CatalogueRemoteLogMetadataManager follower, TopicIdPartition partition)
            throws Exception {
        return onThread(FOLLOWER_THREAD, () -> highestOffset(follower, partition));
    }

    private static Optional<Long> highestOffset(CatalogueRemoteLogMetadataManager follower, TopicIdPartition partition)
            throws Exception {
        Optional<Long> highest = Optional.empty();
        for (int epoch = 20; epoch >= 0 && highest.isEmpty(); epoch--) {
            highest = follower.highestOffsetForEpoch(partition, epoch);
        }
        return highest;
    }

    /** Creates partitions that the manager leads and has listed once. */
    private static List<TopicIdPartition> leadAndLoad(
            CatalogueRemoteLogMetadataManager manager, int count, int segments) throws Exception {
        List<TopicIdPartition> partitions = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            partitions.add(new TopicIdPartition(Uuid.randomUuid(), i, "orders"));
            fill(manager, partitions.get(i), segments);
        }
        manager.onPartitionLeadershipChanges(Set.copyOf(partitions), Set.of());
        for (TopicIdPartition partition : partitions) {
            assertThat(toList(manager.listRemoteLogSegments(partition))).hasSize(segments);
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
        CatalogueRemoteLogMetadataManager stale = broker(1, Map.of("cache.leader.max.staleness.ms", "400"));
        CatalogueRemoteLogMetadataManager leader = broker(2);
        stale.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        fill(stale, orders, 2);
        assertThat(toList(stale.listRemoteLogSegments(orders))).hasSize(2);
        leader.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        RemoteLogSegmentMetadata copied = copy(leader, started(orders, 20, 29));
        Awaitility.await()
                .atMost(SLACK)
                .pollInterval(Duration.ofMillis(20))
                .pollInSameThread()
                .until(() -> stale.remoteLogSegmentMetadata(orders, 0, 25).isPresent());
        assertThat(stale.remoteLogSegmentMetadata(orders, 0, 25)).contains(copied);
    }

    @Test
    @DisplayName("A stale leader's write builds on the new leader's changes and refreshes its cache")
    void staleLeaderReports() throws Exception {
        CatalogueRemoteLogMetadataManager stale = broker(1, PATIENT);
        CatalogueRemoteLogMetadataManager leader = broker(2, PATIENT);
        stale.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        RemoteLogSegmentMetadata started = started(orders, 0, 9);
        done(stale.addRemoteLogSegmentMetadata(started));
        assertThat(toList(stale.listRemoteLogSegments(orders))).hasSize(1);
        leader.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        RemoteLogSegmentMetadata copied = copy(leader, started(orders, 0, 19));
        RemoteLogSegmentMetadata late = copy(stale, started);
        assertThat(toList(stale.listRemoteLogSegments(orders))).containsExactlyInAnyOrder(copied, late);
        assertThat(stale.remoteLogSegmentMetadata(orders, 0, 15)).contains(copied);
        assertThat(stale.highestOffsetForEpoch(orders, 0)).contains(19L);
    }

    @Test
    @DisplayName("Reads are correct when the partitions do not fit in the cache")
    void smallCache() throws Exception {
        CatalogueRemoteLogMetadataManager manager = broker(1, Map.of("cache.max.segments", "1000"));
        pass(manager, leadAndLoad(manager, 130, 3));
    }
}
