package dev.shelfmark.tool.explain;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code explain} on a cluster with Kafka's own manager, for the questions that users of tiered storage ask most. */
final class ExplainWithoutStoreTest {
    private static final long MIB = 1 << 20;
    private static final long HOUR = 3_600_000;
    private static final long NOW = Shell.NOW.toEpochMilli();
    private static final TopicIdPartition ORDERS = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");

    private final Shell shell;

    /** Offsets 0 to 199 were tiered, in two segments of 64 MiB, 30 and 20 hours ago. */
    ExplainWithoutStoreTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        upload(0, 30 * HOUR, COPY_SEGMENT_FINISHED);
        upload(100, 20 * HOUR, COPY_SEGMENT_FINISHED);
    }

    @Test
    void withoutALocalRetentionTheDiskKeepsEverything() {
        log(0, 129 * MIB, "retention.ms=" + 48 * HOUR);

        assertThat(runAsJson().values("kind"))
                .as("without a catalogue, no broker is silent or paused")
                .doesNotContain(FindingType.BROKER_NOT_TIERING.name(), FindingType.CLUSTER_PAUSED.name());
        assertThat(explain())
                .startsWith("source Read from __remote_log_metadata")
                .contains(
                        "128.0 MiB in 2 segments",
                        "will be deleted from disk in 18 h",
                        "Tiering does not free any disk space");
    }

    @Test
    void localRetentionBySizeKeepsWholeSegments() {
        log(100, 65 * MIB, "local.retention.bytes=" + 32 * MIB);
        assertThat(explain()).contains("once the partition has another 32.0 MiB on disk");

        log(0, 129 * MIB, "local.retention.bytes=" + 32 * MIB);
        assertThat(explain()).contains("offsets 0 to 99 are tiered, and due for deletion from disk");
    }

    @Test
    void aSegmentStaysOnDiskWhileTheLeaderHasMissedItsUpload() {
        log(100, 65 * MIB, "local.retention.ms=" + HOUR);

        shell.brokers.latestTiered.put(ORDERS.topicPartition(), 99L);
        assertThat(runAsJson().values("situation")).contains("LOCAL_COPY_KEPT");
        assertThat(explain()).contains("offsets 100 to 199 are tiered", "the leader does not know of that upload yet");

        shell.brokers.latestTiered.put(ORDERS.topicPartition(), 199L);
        assertThat(runAsJson().values("situation")).contains("LOCAL_DELETION_DUE");
    }

    @Test
    void remoteSegmentsThatOutliveTheRetentionAreNamed() {
        log(200, MIB, "retention.ms=" + 24 * HOUR);

        assertThat(explain()).contains("64.0 MiB in 1 segment are due for deletion", "RLMExpirationTask");
    }

    @Test
    void aFollowerThatKeepsMoreThanTheLeaderIsNamed() {
        log(200, MIB);
        shell.brokers.replicaSizes.put(ORDERS.topicPartition(), Map.of(1, MIB, 2, 61 * MIB, 3, 2 * MIB));

        assertThat(explain())
                .contains(
                        "the replica on broker 2 is 60.0 MiB larger than the leader",
                        "rolls its segments at different offsets");
    }

    @Test
    void uploadsThatNeverBeginOrFailOrHangAreToldApart() {
        log(200, 900 * MIB);
        assertThat(explain()).contains("are waiting to be uploaded, partly in closed segments");

        upload(200, 3 * HOUR);
        upload(200, 2 * HOUR, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);
        assertThat(explain()).contains("the upload of offsets 200 to 299 did not finish");

        upload(200, HOUR);
        assertThat(explain()).contains("the upload of offsets 200 to 299 is hanging on broker 1");

        upload(200, 1_000, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);
        assertThat(explain()).contains("has failed at least 4 times", "Error occurred while copying");
    }

    @Test
    void aSegmentThatIsTieredDuringTheImportIsNotMissing() {
        log(200, 65 * MIB);
        shell.brokers.latestTiered.put(ORDERS.topicPartition(), 299L);
        assertThat(runAsJson().values("kind")).contains(FindingType.ONLY_LOCAL.name());

        shell.brokers.onDescribed = () -> {
            shell.brokers.onDescribed = () -> {};
            upload(200, 0, COPY_SEGMENT_FINISHED);
        };
        Result duringUpload = runAsJson();

        assertThat(duringUpload.out()).contains("in 3 segments");
        assertThat(duringUpload.values("kind")).doesNotContain(FindingType.ONLY_LOCAL.name());
    }

    @Test
    void metadataTopicThatDeletesRecordsIsNamed() {
        log(200, MIB);
        shell.brokers.retentionMs = 50 * HOUR;

        assertThat(explain(1)).contains("NOT_EXAMINED: the topic __remote_log_metadata deletes old records");
    }

    @Test
    void anOutdatedOrMissingMetadataTopicExplainsNoTieredTopic() {
        log(200, MIB);
        shell.brokers.write(1, "Shelfmark fence: ".getBytes(StandardCharsets.US_ASCII));
        assertThat(run().exits(1).err()).contains("has already been migrated", "--config");

        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 3);
        log(200, MIB);
        assertThat(run().exits(1).err()).contains("add --config to read its catalogue", "replication.factor");

        log(0, MIB, "remote.storage.enable=false");
        assertThat(explain(1)).contains("OFF: remote.storage.enable is false", "remote.log.storage.system.enable=true");
    }

    private Result run() {
        return shell.run("explain orders --bootstrap-server b:1");
    }

    private Result runAsJson() {
        return shell.run("explain orders --bootstrap-server b:1 --output json").exits(0);
    }

    private String explain() {
        return explain(0);
    }

    private String explain(int exit) {
        return run().exits(exit).out().replaceAll("\\s+", " ").strip();
    }

    private void log(long localStart, long bytes, String... settings) {
        TopicInfo topic = MemoryBrokers.tiered(
                "orders",
                Stream.concat(Stream.of("segment.bytes=" + 64 * MIB), Stream.of(settings))
                        .toArray(String[]::new));
        shell.brokers.topics.put(ORDERS.topicId(), topic);
        shell.brokers.putLog(
                ORDERS,
                new PartitionLog(
                        ORDERS.topicPartition(),
                        topic,
                        1,
                        0,
                        localStart,
                        310,
                        310,
                        bytes < 0 ? OptionalLong.empty() : OptionalLong.of(bytes),
                        OptionalLong.of(NOW)));
    }

    /** Reports the start of an upload of 100 offsets, and then these states. */
    private void upload(long start, long agoMs, RemoteLogSegmentState... states) {
        RemoteLogSegmentId id = RemoteLogSegmentId.generateNew(ORDERS);
        long timeMs = NOW - agoMs;
        shell.brokers.write(new RemoteLogSegmentMetadata(
                id, start, start + 99, timeMs, 1, timeMs, (int) (64 * MIB), Map.of(0, start)));
        for (RemoteLogSegmentState state : states) {
            shell.brokers.write(new RemoteLogSegmentMetadataUpdate(id, timeMs, Optional.empty(), state, 1));
        }
    }
}
