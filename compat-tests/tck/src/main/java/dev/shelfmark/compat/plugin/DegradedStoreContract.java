package dev.shelfmark.compat.plugin;

import static org.apache.kafka.common.utils.Utils.toList;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.harness.CorruptibleHarness;
import dev.shelfmark.compat.harness.DegradableStore;
import dev.shelfmark.compat.harness.WriteFault;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterState;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The plugin on a database that works only in part. Needs a {@link CorruptibleHarness}. */
@DisplayName("Degraded store: a database that works only in part loses no record")
public abstract class DegradedStoreContract extends PluginContract {

    private static final int SEGMENTS = 8;
    private static final int RETAINED_SEGMENTS = 5;

    /** More than the pool of a {@link DegradableStore} has connections. */
    private static final int CONCURRENT_UPLOADS = 8;

    private static final String RETENTION_THREAD = "kafka-rlm-expiration-thread-pool-0";

    private Path logDirectory;

    @BeforeEach
    final void createLogDirectory(@TempDir Path directory) {
        logDirectory = directory;
    }

    @Test
    @DisplayName(
            "While the remote storage refuses deletions, retention by size deletes no more than its limit requires")
    void retentionWhileTheStorageRefuses() throws Exception {
        CatalogueRemoteLogMetadataManager leader = broker(1, Map.of("log.dir", logDirectory.toString()));
        leader.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        for (int offset = 0; offset < SEGMENTS; offset++) {
            copy(leader, started(orders, offset, offset));
        }
        RetentionTask retention = new RetentionTask(leader);
        retention.isStorageRefusing = true;

        for (int cycle = 0; cycle < 6; cycle++) {
            onThread(RETENTION_THREAD, () -> retention.run(RETAINED_SEGMENTS));
        }

        assertThat(retention.logStart).isEqualTo(SEGMENTS - RETAINED_SEGMENTS);
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("While writes fail, retention by size deletes no more than its limit requires")
    void retentionWhileWritesFail(WriteFault fault) throws Exception {
        try (CatalogueRemoteLogMetadataManager uploader = broker(2)) {
            for (int offset = 0; offset < SEGMENTS; offset++) {
                copy(uploader, started(orders, offset, offset));
            }
        }
        DegradableStore degradable = ((CorruptibleHarness) harness()).openDegradable();
        CatalogueRemoteLogMetadataManager leader = awaitReady(start(
                (retention, listener) -> degradable.store(),
                1,
                Map.of(
                        "log.dir",
                        logDirectory.toString(),
                        "write.timeout.ms",
                        "300",
                        "write.threads",
                        CONCURRENT_UPLOADS,
                        "cache.leader.max.staleness.ms",
                        "60000")));
        leader.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        assertThat(leader.highestOffsetForEpoch(orders, 0)).contains(SEGMENTS - 1L);
        RetentionTask retention = new RetentionTask(leader);

        // This loads the partition, and leaves Kafka's files on disk.
        onThread(RETENTION_THREAD, () -> retention.run(SEGMENTS));

        WriteFault.Injection injection = degradable.faults().apply(fault);
        try (injection) {
            Callable<Long> cycle = () -> onThread(RETENTION_THREAD, () -> retention.run(RETAINED_SEGMENTS));
            assertThatThrownBy(cycle::call).isInstanceOf(ExecutionException.class);
            assertThat(cycle.call()).as("the next ordinary cycle").isEqualTo(SEGMENTS - RETAINED_SEGMENTS);
            assertThatThrownBy(cycle::call).as("the clean-up").isInstanceOf(ExecutionException.class);
            assertThat(retention.logStart).isEqualTo(SEGMENTS - RETAINED_SEGMENTS);
            assertThat(toList(leader.listRemoteLogSegments(orders, 0)))
                    .as("what other callers see")
                    .hasSize(SEGMENTS);
            assertNoUploadIsAcknowledged(leader);
            Awaitility.await("sessions within the pool").atMost(SLACK).until(degradable.withinPool()::getAsBoolean);
        }

        for (int retained : List.of(RETAINED_SEGMENTS, RETAINED_SEGMENTS - 1)) {
            Awaitility.await()
                    .pollInSameThread()
                    .atMost(SLACK)
                    .ignoreExceptions()
                    .untilAsserted(() -> {
                        assertThat(onThread(RETENTION_THREAD, () -> retention.run(retained)))
                                .isEqualTo(SEGMENTS - retained);
                        assertThat(toList(leader.listRemoteLogSegments(orders))).hasSize(retained);
                    });
        }
    }

    /** After an acknowledged upload Kafka deletes the local segment. */
    private static void assertNoUploadIsAcknowledged(CatalogueRemoteLogMetadataManager leader) throws Exception {
        List<CompletableFuture<Void>> uploads = new ArrayList<>();
        for (int i = 0; i < CONCURRENT_UPLOADS; i++) {
            uploads.add(leader.addRemoteLogSegmentMetadata(started(anotherPartition(), 0, 9)));
        }
        assertThat(uploads)
                .allSatisfy(upload -> assertThatThrownBy(() -> done(upload)).isInstanceOf(ExecutionException.class));
    }

    @Test
    @DisplayName("While the database complains about each commit, uploads, reads and retention continue")
    void warningsStopNothing() throws Exception {
        DegradableStore degradable = ((CorruptibleHarness) harness()).openDegradable();
        CatalogueRemoteLogMetadataManager leader =
                awaitReady(start((retention, listener) -> degradable.store(), 1, Map.of()));
        leader.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        RetentionTask retention = new RetentionTask(leader);

        WriteFault.Injection warnings = degradable.warnings().get();
        try (warnings) {
            copy(leader, started(orders, 0, 9));
            RemoteLogSegmentMetadata kept = copy(leader, started(orders, 10, 19));
            assertThat(onThread(RETENTION_THREAD, () -> retention.run(1))).isEqualTo(10);
            assertThat(toList(broker(2).listRemoteLogSegments(orders))).containsExactly(kept);
        }
    }

    /** A model of Kafka's retention by size, for segments of one size and one epoch. */
    private final class RetentionTask {
        private final CatalogueRemoteLogMetadataManager manager;
        private volatile long logStart;
        private volatile boolean isStorageRefusing;

        RetentionTask(CatalogueRemoteLogMetadataManager manager) {
            this.manager = manager;
        }

        /** Runs one pass and returns the log start offset. */
        long run(int retainedSegments) throws Exception {
            long finished = toList(manager.listRemoteLogSegments(orders)).stream()
                    .filter(segment -> segment.state() == RemoteLogSegmentState.COPY_SEGMENT_FINISHED)
                    .count();
            long excess = finished - retainedSegments;
            List<RemoteLogSegmentMetadata> selected = new ArrayList<>();
            Iterator<RemoteLogSegmentMetadata> segments = manager.listRemoteLogSegments(orders, 0);
            while (segments.hasNext()) {
                RemoteLogSegmentMetadata segment = segments.next();
                if (segment.endOffset() >= logStart) {
                    if (excess <= 0) {
                        break;
                    }
                    excess--;
                    logStart = segment.endOffset() + 1;
                }
                selected.add(segment);
            }
            Files.write(
                    Files.createDirectories(logDirectory.resolve("orders-0")).resolve("leader-epoch-checkpoint"),
                    List.of("0", "1", "0 " + logStart));
            for (RemoteLogSegmentMetadata segment : selected) {
                done(manager.updateRemoteLogSegmentMetadata(
                        update(segment, RemoteLogSegmentState.DELETE_SEGMENT_STARTED)));
                if (isStorageRefusing) {
                    break;
                }
                done(manager.updateRemoteLogSegmentMetadata(
                        update(segment, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED)));
            }
            return logStart;
        }
    }

    @Test
    @DisplayName("If the highest offsets are lost, the finished segments answer for them")
    void lostHighestOffsets() throws Exception {
        CatalogueRemoteLogMetadataManager leader = broker(1);
        copy(leader, started(orders, 0, 9));
        // A store may notice by itself that a part of its last commit is missing.
        done(leader.addRemoteLogSegmentMetadata(started(orders, 10, 19)));
        ((CorruptibleHarness) harness()).loseHighestOffset(KafkaMapping.key(cluster, orders), 0);

        CatalogueRemoteLogMetadataManager replica = broker(2);
        assertThat(onThread("kafka-rlm-follower-thread-pool-0", () -> replica.highestOffsetForEpoch(orders, 0)))
                .contains(9L);
        replica.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        // As the leader, it first raises the summary to its watermark.
        assertThat(Awaitility.await()
                        .atMost(SLACK)
                        .ignoreExceptionsInstanceOf(RetriableException.class)
                        .until(() -> replica.highestOffsetForEpoch(orders, 0), unused -> true))
                .contains(9L);
    }

    @Test
    @DisplayName("Another broker's unreadable status closes a broker until a recovery has ended")
    void unreadableStatus() throws Exception {
        CatalogueRemoteLogMetadataManager leader = broker(1);
        copy(leader, started(orders, 0, 9));
        String id = store().coordination(cluster).orElseThrow().catalogueId();
        long revision = store().cluster(cluster).orElseThrow().revision();
        store().putBrokerRecord(cluster, new BrokerRecord(2, 0, BrokerStatus.of(id)));

        ((CorruptibleHarness) harness()).corruptStatus(cluster, 2);
        Awaitility.await().atMost(SLACK).until(() -> !leader.isReady(orders));
        assertReadsRetriable(leader, orders, "broker 2");

        StoreAdministration administration = administration();
        setState(harness(), cluster, ClusterState.RECOVERING, revision + 1);
        administration.discardUnreadableCoordination(cluster);
        Awaitility.await().atMost(SLACK).untilAsserted(() -> assertReadsRetriable(leader, orders, "being recovered"));

        administration.replaceCatalogueId(cluster, Optional.of(id), "recovered", Set.of(id));
        setState(harness(), cluster, ClusterState.READY, revision + 2);
        Awaitility.await().atMost(SLACK).until(() -> leader.isReady(orders));
        assertThat(leader.highestOffsetForEpoch(orders, 0)).contains(9L);
    }
}
