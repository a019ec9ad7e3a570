package dev.shelfmark.compat.plugin;

import static org.apache.kafka.common.utils.Utils.toList;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.harness.StoreHarness;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka deletes all segments of a partition that is too large for one commit, with its topic or its tiering. */
@DisplayName("Deletion: the metadata thread waits for one mark, and the rows follow")
public abstract class DeletionContract extends PluginContract {
    private static final String METADATA_THREAD = "kafka-1-metadata-loader-event-handler";
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    /** The deleting broker's reads and commits, except those of its background work. */
    private final List<String> requests = new CopyOnWriteArrayList<>();

    private final AtomicBoolean mayWriteInBackground = new AtomicBoolean();
    private Path disk;

    @BeforeEach
    final void reset(@TempDir Path directory) {
        disk = directory;
        // All tests share this instance.
        mayWriteInBackground.set(false);
    }

    @ParameterizedTest(name = "more than {0} commits of rows")
    @ValueSource(ints = {1, 3})
    @DisplayName("The metadata thread waits for one commit, whatever the size of the partition")
    void oneCommit(int commits) throws Exception {
        assertDeletedWithOneCommit(openStore(), commits * store().maxSegmentsPerCommit() + 1);
    }

    /** Fills a partition, and deletes it as Kafka does, by a plugin on the given store. */
    protected final void assertDeletedWithOneCommit(CatalogueStore store, int segments) throws Exception {
        CatalogueRemoteLogMetadataManager other = upload(segments);
        CatalogueRemoteLogMetadataManager leader = deletingBroker(store);
        List<RemoteLogSegmentMetadata> listed = listForDeletion(leader);
        requests.clear();

        reportAll(leader, listed, DELETE_SEGMENT_STARTED);
        assertReadsRetriable(other, orders, "are being deleted");
        assertThatThrownBy(() -> copy(other, started(orders, 0, 0))).hasMessageContaining("takes no upload");
        reportAll(leader, listed, DELETE_SEGMENT_FINISHED);
        leader.onStopPartitions(Set.of(orders));
        assertThat(requests).containsExactly("commit");
        assertThat(head().liveSegments()).isEqualTo(segments);

        mayWriteInBackground.set(true);
        awaitNoRows();
        assertThat(other.listRemoteLogSegments(orders)).isExhausted();
        assertThat(other.highestOffsetForEpoch(orders, 0)).isEmpty();
    }

    @Test
    @DisplayName(
            "If the broker dies after its mark, the next leader gets no segment to read, and retention gets them all")
    void diesAfterTheMark() throws Exception {
        int segments = store().maxSegmentsPerCommit() + 1;
        CatalogueRemoteLogMetadataManager next = upload(segments);
        CatalogueRemoteLogMetadataManager leader = deletingBroker(openStore());
        reportAll(leader, listForDeletion(leader), DELETE_SEGMENT_STARTED);
        leader.close();

        next.onPartitionLeadershipChanges(Set.of(orders), Set.of());

        Optional<RemoteLogSegmentMetadata> firstAnswer = Awaitility.await("the leader answers")
                .atMost(PATIENCE)
                .pollInSameThread()
                .ignoreExceptionsInstanceOf(RetriableException.class)
                .until(() -> next.remoteLogSegmentMetadata(orders, 0, segments - 1), unused -> true);
        assertThat(firstAnswer).isEmpty();
        assertThat(next.highestOffsetForEpoch(orders, 0)).isEmpty();
        assertThat(toList(next.listRemoteLogSegments(orders)))
                .hasSize(segments)
                .allMatch(segment -> segment.state() == DELETE_SEGMENT_STARTED);
        RemoteLogSegmentMetadata uploaded = copy(next, started(orders, 5, 9));
        assertThat(next.remoteLogSegmentMetadata(orders, 0, 5)).contains(uploaded);
    }

    @Test
    @DisplayName("If the broker stops before the rows have followed, it writes them after its next start")
    void stopsBeforeTheRowsFollow() throws Exception {
        upload(store().maxSegmentsPerCommit() + 1);
        CatalogueRemoteLogMetadataManager leader = deletingBroker(openStore());
        List<RemoteLogSegmentMetadata> listed = listForDeletion(leader);
        reportAll(leader, listed, DELETE_SEGMENT_STARTED);
        reportAll(leader, listed, DELETE_SEGMENT_FINISHED);
        leader.onStopPartitions(Set.of(orders));
        leader.close();
        assertThat(head().liveSegments()).isEqualTo(listed.size());

        broker(1, Map.of("log.dir", disk.toString()));

        awaitNoRows();
    }

    @Test
    @DisplayName("A segment that is uploaded after Kafka's list is not deleted")
    void uploadAfterTheList() throws Exception {
        int segments = store().maxSegmentsPerCommit() + 1;
        CatalogueRemoteLogMetadataManager other = upload(segments);
        CatalogueRemoteLogMetadataManager leader = deletingBroker(openStore());
        List<RemoteLogSegmentMetadata> listed = listForDeletion(leader);
        RemoteLogSegmentMetadata late = copy(other, started(orders, segments, segments));

        reportAll(leader, listed, DELETE_SEGMENT_STARTED);
        assertThat(other.remoteLogSegmentMetadata(orders, 0, 0)).isEmpty();
        reportAll(leader, listed, DELETE_SEGMENT_FINISHED);

        assertThat(toList(other.listRemoteLogSegments(orders))).containsExactly(late);
        assertThat(other.highestOffsetForEpoch(orders, 0)).contains((long) segments);
    }

    @Test
    @DisplayName("Listed segments that Kafka does not report are not deleted")
    void onlySomeAreReported() throws Exception {
        CatalogueRemoteLogMetadataManager other = upload(store().maxSegmentsPerCommit() + 1);
        CatalogueRemoteLogMetadataManager leader = deletingBroker(openStore());
        List<RemoteLogSegmentMetadata> listed = listForDeletion(leader);

        CompletableFuture<Void> report = onThread(
                METADATA_THREAD,
                () -> leader.updateRemoteLogSegmentMetadata(update(listed.get(0), DELETE_SEGMENT_STARTED)));
        leader.onStopPartitions(Set.of(orders));
        done(report);

        assertThat(other.remoteLogSegmentMetadata(orders, 0, 0)).isEmpty();
        assertThat(other.remoteLogSegmentMetadata(orders, 0, 1)).contains(listed.get(1));
    }

    @Test
    @DisplayName("Under the mark, a finished deletion that does not go to the journal is written at once")
    void finishedUnderTheMark() throws Exception {
        upload(store().maxSegmentsPerCommit() + 1);
        CatalogueRemoteLogMetadataManager leader = deletingBroker(openStore());
        List<RemoteLogSegmentMetadata> listed = listForDeletion(leader);
        reportAll(leader, listed, DELETE_SEGMENT_STARTED);
        // This ends the gathering of reports.
        leader.onStopPartitions(Set.of(orders));

        reportAll(leader, listed, DELETE_SEGMENT_FINISHED);

        assertThat(head().liveSegments()).isZero();
        assertThat(head().deletion()).isEqualTo(PartitionDeletion.NONE);
    }

    private CatalogueStore openStore() {
        return harness().open(StoreHarness.A_DAY, StoreListener.NONE);
    }

    /** Returns the broker that has uploaded a segment for each offset. It neither leads nor answers from memory. */
    private CatalogueRemoteLogMetadataManager upload(int segments) throws Exception {
        CatalogueRemoteLogMetadataManager uploader =
                broker(2, Map.of("write.timeout.ms", "600000", "cache.follower.max.staleness.ms", "0"));
        List<CompletableFuture<Void>> reports = new ArrayList<>();
        for (int offset = 0; offset < segments; offset++) {
            RemoteLogSegmentMetadata segment = started(orders, offset, offset);
            reports.add(uploader.addRemoteLogSegmentMetadata(segment));
            reports.add(uploader.updateRemoteLogSegmentMetadata(
                    update(segment, RemoteLogSegmentState.COPY_SEGMENT_FINISHED)));
        }
        CompletableFuture.allOf(reports.toArray(CompletableFuture<?>[]::new))
                .get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        return uploader;
    }

    private CatalogueRemoteLogMetadataManager deletingBroker(CatalogueStore store) {
        CatalogueStore watched = (CatalogueStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {CatalogueStore.class}, (proxy, method, arguments) -> {
                    beforeRequest(method.getName());
                    try {
                        return method.invoke(store, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                });
        CatalogueRemoteLogMetadataManager leader =
                awaitReady(start((retention, listener) -> watched, 1, Map.of("log.dir", disk.toString())));
        leader.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        return leader;
    }

    private void beforeRequest(String name) {
        if (!name.equals("read") && !name.equals("commit")) {
            return;
        }
        if (!Thread.currentThread().getName().contains("-replay")) {
            requests.add(name);
        } else if (!mayWriteInBackground.get()) {
            throw new StoreException.Unavailable("the test holds the background work back", null);
        }
    }

    private List<RemoteLogSegmentMetadata> listForDeletion(CatalogueRemoteLogMetadataManager leader) throws Exception {
        return onThread(METADATA_THREAD, () -> toList(leader.listRemoteLogSegments(orders)));
    }

    private static void reportAll(
            CatalogueRemoteLogMetadataManager leader,
            List<RemoteLogSegmentMetadata> segments,
            RemoteLogSegmentState state)
            throws Exception {
        done(onThread(
                METADATA_THREAD,
                () -> CompletableFuture.allOf(segments.stream()
                        .map(segment -> leader.updateRemoteLogSegmentMetadata(update(segment, state)))
                        .toArray(CompletableFuture<?>[]::new))));
    }

    private PartitionHead head() {
        return store().read(KafkaMapping.key(cluster, orders), new Selection.HeadOnly(), unused -> {});
    }

    private void awaitNoRows() {
        Awaitility.await("the rows have followed").atMost(PATIENCE).until(() -> head().liveSegments() == 0);
        assertThat(head().deletion()).isEqualTo(PartitionDeletion.NONE);
    }
}
