package dev.shelfmark.plugin.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_STARTED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.Plugins;
import dev.shelfmark.catalogue.Trail;
import dev.shelfmark.plugin.bridge.SwitchableProvider;
import dev.shelfmark.plugin.bridge.TopicProbe;
import dev.shelfmark.plugin.broker.RetentionCycle.UnfinishedDeletions;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.management.ObjectName;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LocationAwareLogger;

/** The lines of the trail, for segments of ten records. The log starts at offset 20, and is on disk from offset 40 on. */
@Isolated
final class TrailTest {

    private static final TopicIdPartition ORDERS = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");
    private static final String LOGGER = "dev.shelfmark.trail";

    private final PrintStream standardError = System.err;
    private final String threadName = Thread.currentThread().getName();
    private final ByteArrayOutputStream log = new ByteArrayOutputStream();
    private final AtomicInteger shortened = new AtomicInteger();

    private final LocalLogs logs = new LocalLogs() {
        @Override
        public EpochOffset lastRemoteOffset(String topic, PartitionKey key) {
            return EpochOffset.NONE;
        }

        @Override
        public Optional<Set<String>> folderNames() {
            return Optional.of(Set.of());
        }

        @Override
        public Set<Path> folders(String topic, PartitionKey key) {
            return Set.of();
        }

        @Override
        public LogStart logStart(String topic, PartitionKey key) {
            return new LogStart(20, 0, 40, false, new Lineage(List.of(new EpochOffset(0, 20))));
        }
    };

    private final List<RemoteLogSegmentMetadata> rows = List.of(
            segment(0, DELETE_SEGMENT_STARTED),
            segment(10, COPY_SEGMENT_FINISHED),
            segment(20, DELETE_SEGMENT_STARTED),
            segment(20, COPY_SEGMENT_FINISHED),
            segment(30, COPY_SEGMENT_FINISHED),
            segment(40, COPY_SEGMENT_FINISHED),
            segment(50, COPY_SEGMENT_FINISHED));

    @BeforeEach
    void switchOn() throws ReflectiveOperationException {
        Thread.currentThread().setName("kafka-rlm-expiration-thread-pool-0");
        System.setErr(new PrintStream(log, true, UTF_8));
        setLevel(LocationAwareLogger.DEBUG_INT);
    }

    @AfterEach
    void switchOff() throws ReflectiveOperationException {
        setLevel(LocationAwareLogger.INFO_INT);
        System.setErr(standardError);
        Thread.currentThread().setName(threadName);
    }

    /** The simple logger has no method for this. */
    private static void setLevel(int level) throws ReflectiveOperationException {
        Logger logger = LoggerFactory.getLogger(LOGGER);
        Field field = logger.getClass().getDeclaredField("currentLogLevel");
        field.setAccessible(true);
        field.setInt(logger, level);
    }

    /** Returns the trail's lines since the last call. */
    private List<String> newLines() {
        String text = log.toString(UTF_8);
        log.reset();
        return text.lines()
                .filter(line -> line.contains(" DEBUG " + LOGGER + " - "))
                .map(line -> line.substring(line.indexOf(" - ") + 3))
                .toList();
    }

    private RetentionCycles cycles(UnfinishedDeletions deletions) {
        RetentionCycles cycles = new RetentionCycles("cluster", logs, true, shortened::incrementAndGet, deletions);
        cycles.onBecomeLeader(Set.of(ORDERS));
        cycles.begin(ORDERS, rows.iterator()).forEachRemaining(segment -> {});
        return cycles;
    }

    private List<String> linesOfAnEpoch(RetentionCycles cycles) {
        log.reset();
        cycles.ofEpoch(ORDERS, rows.iterator()).forEachRemaining(segment -> {});
        return newLines();
    }

    @Test
    void eachGapHasOneLineWithItsReasonAndEachListCountsOnce() {
        RetentionCycles cycles = cycles(UnfinishedDeletions.ARE_RETRIED);
        assertThat(newLines()).hasSize(2).allMatch(line -> line.contains("out of retention's list of the partition"));

        assertThat(linesOfAnEpoch(cycles))
                .containsExactly(
                        leftOut(
                                "0 to 19 (2 segments)",
                                "they lie before the log, which starts at offset 20 in epoch 0. A clean-up cycle will try to delete them"),
                        leftOut(
                                "20 to 29 (1 segment)",
                                "their deletion has begun. A clean-up cycle will try to finish it"),
                        leftOut(
                                "40 to 59 (2 segments)",
                                "the leader may not know yet that the offsets from 40 on are tiered, and would count their local copies as well"));
        assertThat(shortened).hasValue(2);

        cycles.begin(ORDERS, rows.iterator()).forEachRemaining(segment -> {});
        assertThat(shortened).as("a clean-up sees the whole partition").hasValue(2);
        assertThat(linesOfAnEpoch(cycles))
                .containsExactly(
                        leftOut("20 to 59 (4 segments)", "this is a clean-up cycle, which only repeats deletions"));
    }

    @Test
    void kafka39DoesNotSeeASegmentThatWasUploadedAgain() {
        assertThat(linesOfAnEpoch(cycles(UnfinishedDeletions.EXPIRE_AGAIN)))
                .contains(
                        leftOut(
                                "20 to 29 (1 segment)",
                                "their deletion has begun, and Kafka already counts the same offsets in newer segments or on disk"));
    }

    @Test
    void aSecondCopyIsNamedAsSuch() {
        RetentionCycles cycles = cycles(UnfinishedDeletions.ARE_RETRIED);
        List<RemoteLogSegmentMetadata> twice = List.of(rows.get(4), segment(30, COPY_SEGMENT_FINISHED));
        log.reset();

        cycles.ofEpoch(ORDERS, twice.iterator()).forEachRemaining(segment -> {});

        assertThat(newLines())
                .containsExactly(
                        leftOut(
                                "30 to 39 (1 segment)",
                                "other segments hold the same records. Such copies go once the log start offset has passed them"));
    }

    private static String leftOut(String offsets, String reason) {
        return "orders-0: left offsets " + offsets + " out of retention's list of an epoch, because " + reason;
    }

    @Test
    void aListThatKafkaAbandonsAtItsFirstSegmentIsLoggedToo() {
        RetentionCycles cycles = cycles(UnfinishedDeletions.ARE_RETRIED);
        log.reset();

        assertThat(cycles.ofEpoch(ORDERS, rows.iterator()).next()).isEqualTo(rows.get(3));

        assertThat(newLines()).hasSize(2);
    }

    @Test
    void withTheTrailOffAListIsCountedButNoReasonIsBuilt() throws ReflectiveOperationException {
        setLevel(LocationAwareLogger.INFO_INT);
        AtomicInteger reasons = new AtomicInteger();
        ShortenedList list = new ShortenedList(
                ORDERS, "a list", segment -> "no. " + reasons.incrementAndGet(), shortened::incrementAndGet);

        assertThat(list.filter(rows.iterator(), segment -> false)).isExhausted();

        assertThat(shortened).hasValue(1);
        assertThat(reasons).hasValue(0);
    }

    @Test
    void aTopicsNameCannotForgeALine() {
        Trail.log("orders\n[main]", 0, "loaded");

        assertThat(newLines()).containsExactly("orders??main?-0: loaded");
    }

    @Test
    void aPluginLogsItsCommitsItsLoadsAndWhatItHidesFromTheCopyTask(@TempDir Path directory) throws Exception {
        String cluster = UUID.randomUUID().toString();
        SwitchableProvider.server(cluster)
                .database
                .putCluster(new ClusterRecord(cluster, ClusterState.READY, 1, Instant.EPOCH, "test", ""));
        try (CatalogueRemoteLogMetadataManager plugin = Plugins.probing(() -> TopicProbe.Result.STARTABLE)) {
            plugin.configure(Map.of(
                    "store",
                    "switchable",
                    "switchable.server",
                    cluster,
                    "cluster.id",
                    cluster,
                    "broker.id",
                    72,
                    "log.dir",
                    directory.toString()));
            Awaitility.await().until(() -> plugin.isReady(ORDERS));
            assertThat(newLines()).containsExactly("The trail of broker 72 begins");
            RemoteLogSegmentMetadata segment = segment(0, COPY_SEGMENT_STARTED);
            String committed = "orders-0: committed offsets 0 to 9 (segment "
                    + segment.remoteLogSegmentId().id() + ") as ";

            plugin.addRemoteLogSegmentMetadata(segment).get();
            for (var state : List.of(COPY_SEGMENT_FINISHED, COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED)) {
                plugin.updateRemoteLogSegmentMetadata(update(segment, state)).get();
            }
            Thread.currentThread().setName("kafka-rlm-copy-thread-pool-0");
            assertThat(plugin.listRemoteLogSegments(ORDERS, 1)).isExhausted();
            assertThat(plugin.listRemoteLogSegments(ORDERS, 0)).isExhausted();
            Thread.currentThread().setName("kafka-72-metadata-loader-event-handler");
            plugin.listRemoteLogSegments(ORDERS);
            plugin.updateRemoteLogSegmentMetadata(update(segment, DELETE_SEGMENT_STARTED))
                    .get();

            assertThat(newLines())
                    .containsExactly(
                            committed + "COPY_SEGMENT_STARTED",
                            committed + "COPY_SEGMENT_FINISHED",
                            committed + "DELETE_SEGMENT_STARTED, because Kafka has expired the segment",
                            "orders-0: loaded offsets 0 to 9 (1 segment) from the database, because the partition was not in memory",
                            "orders-0: left offsets 0 to 9 (1 segment) out of the copy task's list, because no segment is finished, and Kafka would take the first of them for the start of the log",
                            "orders-0: committed all segments as DELETE_SEGMENT_STARTED, because the topic was deleted or its tiering was turned off");
            ObjectName metrics = new ObjectName("dev.shelfmark:type=catalogue,broker=72");
            Awaitility.await()
                    .ignoreExceptions()
                    .untilAsserted(() -> assertThat(ManagementFactory.getPlatformMBeanServer()
                                    .getAttribute(metrics, "shortened-lists-total"))
                            .isEqualTo(1.0));
        }
    }

    private static RemoteLogSegmentMetadataUpdate update(
            RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) {
        return new RemoteLogSegmentMetadataUpdate(segment.remoteLogSegmentId(), 0, Optional.empty(), state, 1);
    }

    private static RemoteLogSegmentMetadata segment(long start, RemoteLogSegmentState state) {
        return new RemoteLogSegmentMetadata(
                RemoteLogSegmentId.generateNew(ORDERS),
                start,
                start + 9,
                0,
                1,
                0,
                100,
                Optional.empty(),
                state,
                Map.of(0, start));
    }
}
