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
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreListener;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka deletes all segments of a partition, with its topic or its tiering. */
@DisplayName("Deletion: one mark begins it, and no interruption loses a record")
public abstract class DeletionContract extends PluginContract {
    private static final String METADATA_THREAD = "kafka-1-metadata-loader-event-handler";
    private static final String COPY_THREAD = "kafka-rlm-copy-thread-pool-0";
    private static final String UNKNOWN_THREAD = "pool-7-thread-1";
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    /** The deleting broker's commits. */
    private final AtomicInteger commits = new AtomicInteger();

    private Path disk;

    @BeforeEach
    final void reset(@TempDir Path directory) {
        disk = directory;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                METADATA_THREAD,
                COPY_THREAD,
                UNKNOWN_THREAD,
                "kafka-rlm-expiration-thread-pool-0",
                "kafka-rlm-follower-thread-pool-0",
                "remote-log-reader-0",
                "ReplicaFetcherThread-0-2"
            })
    @DisplayName("Every listed segment has its true state and size, and under the mark that state is in deletion")
    void listsAreTrue(String thread) throws Exception {
        CatalogueRemoteLogMetadataManager uploader = broker(2);
        List<RemoteLogSegmentMetadata> rows = new ArrayList<>();
        rows.add(copy(uploader, started(orders, 0, 29)));
        rows.add(copy(uploader, started(orders, 10, 19)));
        for (int offset = 30; offset < 30 + store().maxSegmentsPerCommit(); offset++) {
            rows.add(copy(uploader, started(orders, offset, offset)));
        }
        rows.add(started(orders, 5_000, 5_009));
        done(uploader.addRemoteLogSegmentMetadata(rows.get(rows.size() - 1)));
        CatalogueRemoteLogMetadataManager leader = deletingBroker(openStore());

        assertListsHoldOnly(rows, leader, thread);
        assertThat(eventually(() -> leader.highestOffsetForEpoch(orders, 0))).isPresent();
        assertListsHoldOnly(rows, leader, thread);

        RemoteLogSegmentMetadataUpdate begun = update(rows.get(2), DELETE_SEGMENT_STARTED);
        done(leader.updateRemoteLogSegmentMetadata(begun));
        rows.set(2, rows.get(2).createWithUpdates(begun));
        assertListsHoldOnly(rows, leader, thread);

        reportAll(leader, METADATA_THREAD, listForDeletion(leader), DELETE_SEGMENT_STARTED);
        leader.close();
        uploader.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        rows.replaceAll(row -> row.createWithUpdates(update(row, DELETE_SEGMENT_STARTED)));
        assertListsHoldOnly(rows, uploader, thread);
    }

    /** Lists as three cycles of retention do. The partition's list is complete, except that retention may miss the segments in deletion. */
    private void assertListsHoldOnly(
            List<RemoteLogSegmentMetadata> rows, CatalogueRemoteLogMetadataManager broker, String thread)
            throws Exception {
        for (int cycle = 0; cycle < 3; cycle++) {
            Callable<List<List<RemoteLogSegmentMetadata>>> listing = () -> List.of(
                    toList(broker.listRemoteLogSegments(orders)),
                    toList(broker.listRemoteLogSegments(orders, 0)),
                    toList(broker.listRemoteLogSegments(orders, 0)));
            List<List<RemoteLogSegmentMetadata>> lists = onThread(thread, () -> eventually(listing));
            List<RemoteLogSegmentMetadata> required = rows.stream()
                    .filter(row -> !thread.contains("expiration") || row.state() != DELETE_SEGMENT_STARTED)
                    .toList();
            assertThat(statesAndSizes(lists.get(0))).containsAll(statesAndSizes(required));
            assertThat(lists)
                    .allSatisfy(list -> assertThat(statesAndSizes(list)).isSubsetOf(statesAndSizes(rows)));
        }
    }

    private static List<String> statesAndSizes(List<RemoteLogSegmentMetadata> segments) {
        return segments.stream()
                .map(row -> row.remoteLogSegmentId().id() + " " + row.state() + " " + row.segmentSizeInBytes())
                .toList();
    }

    @ParameterizedTest(name = "more than {0} commits of rows")
    @ValueSource(ints = {0, 3})
    @DisplayName("One commit begins the deletion, and its end is acknowledged only when the database has it")
    void oneMark(int fullCommits) throws Exception {
        assertDeletedWithOneMark(openStore(), fullCommits * store().maxSegmentsPerCommit() + 3);
    }

    /** Fills a partition, and deletes it as Kafka does, by a plugin on the given store. */
    protected final void assertDeletedWithOneMark(CatalogueStore store, int segments) throws Exception {
        CatalogueRemoteLogMetadataManager other = upload(segments);
        CatalogueRemoteLogMetadataManager leader = deletingBroker(store);
        List<RemoteLogSegmentMetadata> listed = listForDeletion(leader);
        commits.set(0);

        reportAll(leader, METADATA_THREAD, listed, DELETE_SEGMENT_STARTED);
        assertThat(commits).hasValue(1);
        assertReadsRetriable(other, orders, "are being deleted");
        assertThatThrownBy(() -> copy(other, started(orders, 0, 0))).hasMessageContaining("accepts no upload");
        reportAll(leader, METADATA_THREAD, listed, DELETE_SEGMENT_FINISHED);

        assertThat(summary().liveSegments()).isZero();
        assertThat(summary().deletion()).isEqualTo(PartitionDeletion.NONE);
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
        reportAll(leader, METADATA_THREAD, listForDeletion(leader), DELETE_SEGMENT_STARTED);
        leader.close();

        next.onPartitionLeadershipChanges(Set.of(orders), Set.of());

        assertThat(eventually(() -> next.remoteLogSegmentMetadata(orders, 0, segments - 1)))
                .isEmpty();
        assertThat(next.highestOffsetForEpoch(orders, 0)).isEmpty();
        assertThat(toList(next.listRemoteLogSegments(orders)))
                .hasSize(segments)
                .allMatch(segment -> segment.state() == DELETE_SEGMENT_STARTED);
        RemoteLogSegmentMetadata uploaded = copy(next, started(orders, 5, 9));
        assertThat(next.remoteLogSegmentMetadata(orders, 0, 5)).contains(uploaded);
    }

    @Test
    @DisplayName(
            "If the broker stops in the middle of a deletion, it writes the mark into the rows after its next start")
    void stopsInTheMiddle() throws Exception {
        CatalogueRemoteLogMetadataManager other = upload(6);
        CatalogueRemoteLogMetadataManager leader = deletingBroker(openStore());
        List<RemoteLogSegmentMetadata> listed = listForDeletion(leader);
        reportAll(leader, METADATA_THREAD, listed, DELETE_SEGMENT_STARTED);
        reportAll(leader, METADATA_THREAD, listed.subList(0, 2), DELETE_SEGMENT_FINISHED);
        leader.close();
        assertReadsRetriable(other, orders, "are being deleted");

        broker(1, Map.of("log.dir", disk.toString()));

        assertThat(eventually(() -> toList(other.listRemoteLogSegments(orders))))
                .hasSize(4)
                .allMatch(segment -> segment.state() == DELETE_SEGMENT_STARTED);
    }

    @Test
    @DisplayName("A segment that is uploaded after Kafka's list is not deleted")
    void uploadAfterTheList() throws Exception {
        int segments = store().maxSegmentsPerCommit() + 1;
        CatalogueRemoteLogMetadataManager other = upload(segments);
        CatalogueRemoteLogMetadataManager leader = deletingBroker(openStore());
        List<RemoteLogSegmentMetadata> listed = listForDeletion(leader);
        RemoteLogSegmentMetadata late = copy(other, started(orders, segments, segments));

        reportAll(leader, METADATA_THREAD, listed, DELETE_SEGMENT_STARTED);
        assertThat(other.remoteLogSegmentMetadata(orders, 0, 0)).isEmpty();
        reportAll(leader, METADATA_THREAD, listed, DELETE_SEGMENT_FINISHED);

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

        assertThat(other.remoteLogSegmentMetadata(orders, 0, listed.get(0).startOffset()))
                .isEmpty();
        assertThat(other.remoteLogSegmentMetadata(orders, 0, listed.get(1).startOffset()))
                .contains(listed.get(1));
    }

    @ParameterizedTest(name = "Kafka deletes on {0}, and copies on {1}")
    @CsvSource({
        METADATA_THREAD + "," + COPY_THREAD,
        METADATA_THREAD + "," + UNKNOWN_THREAD,
        UNKNOWN_THREAD + "," + COPY_THREAD
    })
    @DisplayName("If tiering is turned on while rows are still being deleted, the log start offset stays")
    void turnedOnAgain(String deletingThread, String copyThread) throws Exception {
        CatalogueRemoteLogMetadataManager next = upload(6);
        CatalogueRemoteLogMetadataManager leader = deletingBroker(openStore());
        List<RemoteLogSegmentMetadata> listed = list(leader, deletingThread);
        reportAll(leader, deletingThread, listed, DELETE_SEGMENT_STARTED);
        leader.close();
        next.onPartitionLeadershipChanges(Set.of(orders), Set.of());

        // Retention finishes the deletion from the lowest row on, and the copy task may come at any point.
        for (RemoteLogSegmentMetadata row : eventually(() -> toList(next.listRemoteLogSegments(orders, 0)))) {
            assertThat(logStartFoundBy(next, copyThread)).isZero();
            done(next.updateRemoteLogSegmentMetadata(update(row, DELETE_SEGMENT_FINISHED)));
        }
        assertThat(summary().liveSegments()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {METADATA_THREAD, UNKNOWN_THREAD})
    @DisplayName("If a deletion ends after some of its first reports, the log start offset stays")
    void interruptedWithoutAMark(String deletingThread) throws Exception {
        CatalogueRemoteLogMetadataManager next = upload(6);
        CatalogueRemoteLogMetadataManager leader = deletingBroker(openStore());
        List<RemoteLogSegmentMetadata> reported = list(leader, deletingThread).subList(0, 3);
        CompletableFuture<Void> reports = send(leader, deletingThread, reported, DELETE_SEGMENT_STARTED);
        leader.onStopPartitions(Set.of(orders));
        done(reports);

        next.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        reportAll(next, "kafka-rlm-expiration-thread-pool-0", reported, DELETE_SEGMENT_FINISHED);

        assertThat(logStartFoundBy(next, COPY_THREAD)).isZero();
    }

    @Test
    @DisplayName("The remains of a deletion are not hidden once a later epoch has a new segment")
    void remainsBeforeANewSegment() throws Exception {
        CatalogueRemoteLogMetadataManager leader = upload(3);
        reportAll(leader, COPY_THREAD, toList(leader.listRemoteLogSegments(orders)), DELETE_SEGMENT_STARTED);
        copy(
                leader,
                new RemoteLogSegmentMetadata(RemoteLogSegmentId.generateNew(orders), 3, 3, 0, 1, 0, 1, Map.of(1, 3L)));

        // After an empty list, Kafka would take the segment of epoch 1 for the start of the log.
        assertThat(onThread(COPY_THREAD, () -> toList(leader.listRemoteLogSegments(orders, 0))))
                .hasSize(3);
    }

    @Test
    @DisplayName("A deletion withdraws the highest offsets even if Kafka has renamed its metadata thread")
    void renamedMetadataThread() throws Exception {
        CatalogueRemoteLogMetadataManager leader = upload(3);

        onThread(UNKNOWN_THREAD, () -> {
            leader.onPartitionLeadershipChanges(Set.of(orders), Set.of());
            List<CompletableFuture<Void>> reports = new ArrayList<>();
            for (RemoteLogSegmentMetadata segment : eventually(() -> toList(leader.listRemoteLogSegments(orders)))) {
                reports.add(leader.updateRemoteLogSegmentMetadata(update(segment, DELETE_SEGMENT_STARTED)));
            }
            return CompletableFuture.allOf(reports.toArray(CompletableFuture<?>[]::new))
                    .get();
        });

        assertThat(summary().highestOffsets()).isEmpty();
    }

    /** Kafka takes the first listed segment for the start of the log, or else its first local offset, which is 0 here. */
    private long logStartFoundBy(CatalogueRemoteLogMetadataManager leader, String thread) throws Exception {
        return onThread(thread, () -> eventually(() -> toList(leader.listRemoteLogSegments(orders, 0)))).stream()
                .mapToLong(RemoteLogSegmentMetadata::startOffset)
                .findFirst()
                .orElse(0);
    }

    private static <T> T eventually(Callable<T> read) {
        return Awaitility.await("an answer")
                .atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .ignoreExceptionsInstanceOf(RetriableException.class)
                .until(read, unused -> true);
    }

    private CatalogueStore openStore() {
        return harness().open(StoreHarness.A_DAY, StoreListener.NONE);
    }

    /** Returns the broker that has uploaded a segment for each offset. It neither leads nor answers from memory. */
    private CatalogueRemoteLogMetadataManager upload(int segments) throws Exception {
        CatalogueRemoteLogMetadataManager uploader = broker(2, Map.of("write.timeout.ms", "600000"));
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
                    if (method.getName().equals("commit")) {
                        commits.incrementAndGet();
                    }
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

    private List<RemoteLogSegmentMetadata> listForDeletion(CatalogueRemoteLogMetadataManager leader) throws Exception {
        return list(leader, METADATA_THREAD);
    }

    private List<RemoteLogSegmentMetadata> list(CatalogueRemoteLogMetadataManager leader, String thread)
            throws Exception {
        return onThread(thread, () -> eventually(() -> toList(leader.listRemoteLogSegments(orders))));
    }

    private static void reportAll(
            CatalogueRemoteLogMetadataManager leader,
            String thread,
            List<RemoteLogSegmentMetadata> segments,
            RemoteLogSegmentState state)
            throws Exception {
        send(leader, thread, segments, state).get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    private static CompletableFuture<Void> send(
            CatalogueRemoteLogMetadataManager leader,
            String thread,
            List<RemoteLogSegmentMetadata> segments,
            RemoteLogSegmentState state)
            throws Exception {
        return onThread(
                thread,
                () -> CompletableFuture.allOf(segments.stream()
                        .map(segment -> leader.updateRemoteLogSegmentMetadata(update(segment, state)))
                        .toArray(CompletableFuture<?>[]::new)));
    }

    private PartitionSummary summary() {
        return store().read(KafkaMapping.key(cluster, orders), new Selection.SummaryOnly(), unused -> {});
    }
}
