package dev.shelfmark.compat.plugin;

import static org.apache.kafka.common.utils.Utils.toList;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.harness.StoreHarness;
import dev.shelfmark.compat.store.CountingListener;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreListener;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteState;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Writes through the plugin. */
@DisplayName("Reports: every report is stored completely and in order, and other brokers see it at once")
public abstract class ReportsContract extends PluginContract {

    private static final RemoteLogSegmentState FINISHED = RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
    private static final RemoteLogSegmentState DELETING = RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
    private static final RemoteLogSegmentState DELETED = RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;

    @Test
    @DisplayName("Every field round-trips to another broker, including custom metadata and empty epochs")
    void fields() throws Exception {
        CatalogueRemoteLogMetadataManager writer = broker(1);
        CatalogueRemoteLogMetadataManager reader = broker(2);
        RemoteLogSegmentMetadata expected = new RemoteLogSegmentMetadata(
                new RemoteLogSegmentId(orders, Uuid.randomUuid()),
                100,
                299,
                -1,
                7,
                1_700_000_000_123L,
                Integer.MAX_VALUE,
                Optional.of(new CustomMetadata(new byte[] {0, -1, 127})),
                RemoteLogSegmentState.COPY_SEGMENT_STARTED,
                Map.of(2, 100L, 3, 100L, 5, 250L, 9, 300L),
                true);
        done(writer.addRemoteLogSegmentMetadata(expected));
        assertListed(reader, orders, expected);
        List<Optional<CustomMetadata>> customs = List.of(
                Optional.of(new CustomMetadata(new byte[128])),
                Optional.of(new CustomMetadata(new byte[0])),
                Optional.empty(),
                Optional.of(new CustomMetadata("schlüssel".getBytes(StandardCharsets.UTF_8))));
        for (RemoteLogSegmentState state : List.of(FINISHED, DELETING)) {
            for (Optional<CustomMetadata> custom : customs) {
                RemoteLogSegmentMetadataUpdate update = new RemoteLogSegmentMetadataUpdate(
                        expected.remoteLogSegmentId(), 1_700_000_002_000L, custom, state, 2);
                done(writer.updateRemoteLogSegmentMetadata(update));
                expected = expected.createWithUpdates(update);
                assertListed(writer, orders, expected);
                assertListed(reader, orders, expected);
            }
        }
    }

    private static void assertListed(
            RemoteLogMetadataManager manager, TopicIdPartition partition, RemoteLogSegmentMetadata expected)
            throws Exception {
        assertThat(toList(manager.listRemoteLogSegments(partition))).containsExactly(expected);
        for (int epoch : expected.segmentLeaderEpochs().keySet()) {
            assertThat(toList(manager.listRemoteLogSegments(partition, epoch))).containsExactly(expected);
        }
        Optional<RemoteLogSegmentMetadata> found = manager.remoteLogSegmentMetadata(partition, 5, 299);
        assertThat(found).isEqualTo(expected.state() == FINISHED ? Optional.of(expected) : Optional.empty());
    }

    @Test
    @DisplayName("Segments belong to the topic id, regardless of the topic's name")
    void topicRenamed() throws Exception {
        CatalogueRemoteLogMetadataManager manager = broker(1);
        TopicIdPartition before = new TopicIdPartition(Uuid.randomUuid(), 3, "before");
        TopicIdPartition after = new TopicIdPartition(before.topicId(), 3, "after.änderung");
        RemoteLogSegmentMetadata segment = copy(manager, started(before, 0, 99));
        RemoteLogSegmentMetadata found =
                manager.remoteLogSegmentMetadata(after, 0, 50).orElseThrow();
        assertThat(found.remoteLogSegmentId().id())
                .isEqualTo(segment.remoteLogSegmentId().id());
        assertThat(found.topicIdPartition()).isEqualTo(after);
        copy(manager, started(after, 100, 199));
        assertThat(toList(manager.listRemoteLogSegments(before))).hasSize(2);
    }

    @Test
    @DisplayName("Pipelined reports of one partition are applied in order")
    void order() throws Exception {
        CatalogueRemoteLogMetadataManager manager = broker(1);
        List<CompletableFuture<Void>> reports = new ArrayList<>();
        Set<RemoteLogSegmentMetadata> kept = new HashSet<>();
        for (int i = 0; i < 150; i++) {
            RemoteLogSegmentMetadata segment = started(orders, i * 10L, i * 10L + 9);
            reports.add(manager.addRemoteLogSegmentMetadata(segment));
            RemoteLogSegmentMetadataUpdate finished = update(segment, FINISHED);
            reports.add(manager.updateRemoteLogSegmentMetadata(finished));
            if (i % 3 == 0) {
                reports.add(manager.updateRemoteLogSegmentMetadata(update(segment, DELETING)));
                reports.add(manager.updateRemoteLogSegmentMetadata(update(segment, DELETED)));
            } else {
                kept.add(segment.createWithUpdates(finished));
            }
        }
        done(CompletableFuture.allOf(reports.toArray(new CompletableFuture<?>[0])));
        assertThat(toList(manager.listRemoteLogSegments(orders)))
                .hasSameSizeAs(kept)
                .containsAll(kept)
                .isSortedAccordingTo(Comparator.comparingLong(RemoteLogSegmentMetadata::startOffset));
    }

    @Test
    @DisplayName("Concurrent reports of two brokers on one partition are all kept")
    void twoBrokersAtOnce() throws Exception {
        List<CatalogueRemoteLogMetadataManager> brokers = List.of(broker(1), broker(2));
        brokers.forEach(manager -> manager.onPartitionLeadershipChanges(Set.of(orders), Set.of()));
        Set<RemoteLogSegmentMetadata> expected = ConcurrentHashMap.newKeySet();
        Concurrently.run(6, thread -> {
            for (long offset = thread * 10L; offset < thread * 10L + 10; offset++) {
                expected.add(copy(brokers.get(thread % 2), started(orders, offset, offset)));
            }
        });
        brokers.forEach(manager -> manager.onPartitionLeadershipChanges(Set.of(orders), Set.of()));
        for (CatalogueRemoteLogMetadataManager manager : brokers) {
            assertThat(Set.copyOf(toList(manager.listRemoteLogSegments(orders))))
                    .isEqualTo(expected);
        }
    }

    @Test
    @DisplayName("A partition is readable until its deletion finishes, and no step of the deletion can be skipped")
    void partitionDeletion() throws Exception {
        CatalogueRemoteLogMetadataManager manager = broker(1);
        RemoteLogSegmentMetadata segment = copy(manager, started(orders, 0, 9));
        assertThatThrownBy(() -> delete(manager, RemotePartitionDeleteState.DELETE_PARTITION_FINISHED))
                .hasCauseInstanceOf(RemoteStorageException.class);
        for (RemotePartitionDeleteState state : List.of(
                RemotePartitionDeleteState.DELETE_PARTITION_MARKED,
                RemotePartitionDeleteState.DELETE_PARTITION_STARTED)) {
            delete(manager, state);
            delete(manager, state);
            assertThat(manager.remoteLogSegmentMetadata(orders, 0, 5)).contains(segment);
        }
        delete(manager, RemotePartitionDeleteState.DELETE_PARTITION_FINISHED);
        for (Callable<Object> read : everyRead(manager, orders).values()) {
            assertThatThrownBy(read::call).isInstanceOf(RemoteResourceNotFoundException.class);
        }
    }

    private void delete(RemoteLogMetadataManager manager, RemotePartitionDeleteState state) throws Exception {
        done(manager.putRemotePartitionDeleteMetadata(new RemotePartitionDeleteMetadata(orders, state, 1, 1)));
    }

    @Test
    @DisplayName("An add in a later state, or an update to COPY_SEGMENT_STARTED, is refused at once")
    void impossibleReports() {
        CatalogueRemoteLogMetadataManager manager = broker(1);
        RemoteLogSegmentMetadata segment = started(anotherPartition(), 0, 9);
        RemoteLogSegmentMetadata finished = segment.createWithUpdates(update(segment, FINISHED));
        assertThatThrownBy(() -> manager.addRemoteLogSegmentMetadata(finished))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> manager.updateRemoteLogSegmentMetadata(
                        update(segment, RemoteLogSegmentState.COPY_SEGMENT_STARTED)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    @DisplayName("An iterator keeps its snapshot despite later changes, even after close")
    void iterators() throws Exception {
        CatalogueRemoteLogMetadataManager manager = broker(1);
        RemoteLogSegmentMetadata first = copy(manager, started(orders, 0, 9));
        RemoteLogSegmentMetadata second = copy(manager, started(orders, 10, 19));
        Iterator<RemoteLogSegmentMetadata> segments = manager.listRemoteLogSegments(orders);
        assertThat(segments.next()).isEqualTo(first);
        done(manager.updateRemoteLogSegmentMetadata(update(second, DELETING)));
        manager.close();
        assertThat(segments.next()).isEqualTo(second);
        assertThat(segments.hasNext()).isFalse();
    }

    @Test
    @DisplayName("Deleting a topic with hundreds of segments takes few requests and completes every future")
    void topicDeletion() throws Exception {
        CountingListener counted = new CountingListener();
        CatalogueRemoteLogMetadataManager manager = counted(counted, Map.of());
        manager.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        List<RemoteLogSegmentMetadata> segments = new ArrayList<>();
        List<CompletableFuture<Void>> reports = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            RemoteLogSegmentMetadata segment = started(orders, i, i);
            segments.add(segment);
            reports.add(manager.addRemoteLogSegmentMetadata(segment));
        }
        done(CompletableFuture.allOf(reports.toArray(new CompletableFuture<?>[0])));
        CountingListener.Cost cost = counted.costOf(() -> {
            for (RemoteLogSegmentState state : List.of(DELETING, DELETED)) {
                CompletableFuture<?>[] updates = segments.stream()
                        .map(segment -> manager.updateRemoteLogSegmentMetadata(update(segment, state)))
                        .toArray(CompletableFuture<?>[]::new);
                CompletableFuture.allOf(updates).get(60, TimeUnit.SECONDS);
            }
        });
        assertThat(toList(manager.listRemoteLogSegments(orders))).isEmpty();
        // There are 600 reports; the store decides how many fit into one commit.
        int commits = 2 * (300 / store().maxSegmentsPerCommit() + 1);
        assertThat(cost.requests()).isLessThan(20L + 8L * commits);
    }

    @Test
    @DisplayName("Without a mark, a partition that needs several commits is deleted with its topic")
    void largeTopicDeletion() throws Exception {
        CatalogueStore store = harness().open(StoreHarness.A_DAY, StoreListener.NONE);
        assertPartitionIsDeleted(store, 2 * store.maxSegmentsPerCommit() + 1);
    }

    /** Fills a partition, and deletes it report by report, as after a refused mark, by a plugin on the given store. */
    protected final void assertPartitionIsDeleted(CatalogueStore store, int segments) throws Exception {
        CatalogueRemoteLogMetadataManager uploader = broker(2, Map.of("write.timeout.ms", "600000"));
        done(CompletableFuture.allOf(LongStream.range(0, segments)
                .mapToObj(offset -> uploader.addRemoteLogSegmentMetadata(started(orders, offset, offset)))
                .toArray(CompletableFuture<?>[]::new)));
        CatalogueRemoteLogMetadataManager leader = awaitReady(start((retention, listener) -> store, 1, Map.of()));
        leader.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        List<RemoteLogSegmentMetadata> listed = toList(leader.listRemoteLogSegments(orders));
        assertThat(listed).hasSize(segments);

        reportAll(leader, listed, RemoteLogSegmentState.DELETE_SEGMENT_STARTED).get(5, TimeUnit.MINUTES);
        assertThat(toList(uploader.listRemoteLogSegments(orders)))
                .as("in the store before Kafka deletes the objects")
                .hasSize(segments)
                .allMatch(segment -> segment.state() == RemoteLogSegmentState.DELETE_SEGMENT_STARTED);
        reportAll(leader, listed, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED).get(5, TimeUnit.MINUTES);
        assertThat(uploader.listRemoteLogSegments(orders)).isExhausted();
    }

    private static CompletableFuture<Void> reportAll(
            CatalogueRemoteLogMetadataManager manager,
            List<RemoteLogSegmentMetadata> segments,
            RemoteLogSegmentState state)
            throws Exception {
        return onThread(
                "kafka-1-metadata-loader-event-handler",
                () -> CompletableFuture.allOf(segments.stream()
                        .map(segment -> manager.updateRemoteLogSegmentMetadata(update(segment, state)))
                        .toArray(CompletableFuture<?>[]::new)));
    }

    @Test
    @DisplayName("The end of a topic's tiering withdraws its highest offsets on every broker; retention does not")
    void tieringTurnedOffAndOn() throws Exception {
        CatalogueRemoteLogMetadataManager leader = broker(1);
        CatalogueRemoteLogMetadataManager cached = broker(2);
        TopicIdPartition expired = anotherPartition();
        leader.onPartitionLeadershipChanges(Set.of(orders, expired), Set.of());
        delete(leader, copy(leader, started(expired, 0, 9)), "kafka-rlm-expiration-thread-pool-0");
        assertThat(leader.highestOffsetForEpoch(expired, 0)).contains(9L);

        RemoteLogSegmentMetadata first = copy(leader, started(orders, 0, 29));
        RemoteLogSegmentMetadata second = copy(leader, started(orders, 30, 69));
        cached.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        assertThat(cached.highestOffsetForEpoch(orders, 0)).contains(69L);
        delete(leader, second, "kafka-1-metadata-loader-event-handler");
        assertThat(leader.highestOffsetForEpoch(orders, 0))
                .as("while a segment is left")
                .contains(69L);
        delete(leader, first, "kafka-1-metadata-loader-event-handler");

        assertThat(leader.highestOffsetForEpoch(orders, 0)).isEmpty();
        assertThat(broker(3).highestOffsetForEpoch(orders, 0)).isEmpty();
        Awaitility.await()
                .atMost(SLACK)
                .pollInSameThread()
                .until(() -> cached.highestOffsetForEpoch(orders, 0).isEmpty());

        copy(leader, started(orders, 30, 39));
        assertThat(leader.highestOffsetForEpoch(orders, 0)).contains(39L);
        assertThat(broker(4).highestOffsetForEpoch(orders, 0)).contains(39L);
    }

    private static void delete(
            CatalogueRemoteLogMetadataManager manager, RemoteLogSegmentMetadata segment, String thread)
            throws Exception {
        for (RemoteLogSegmentState state :
                List.of(RemoteLogSegmentState.DELETE_SEGMENT_STARTED, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED)) {
            // The time of the last report numbers the generation, which invalidates the other replicas' watermarks.
            RemoteLogSegmentMetadataUpdate report = new RemoteLogSegmentMetadataUpdate(
                    segment.remoteLogSegmentId(), System.currentTimeMillis(), Optional.empty(), state, 2);
            done(onThread(thread, () -> manager.updateRemoteLogSegmentMetadata(report)));
        }
    }
}
