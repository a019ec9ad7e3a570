package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.cluster.RepairLock;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.MemoryStoreProvider;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** A catalogue, brokers and a bucket in Aiven's layout, with one partition that a test fills. */
public abstract class TieredCluster {

    protected static final String TOPIC = "orders";
    protected static final String BROKERS = " --bootstrap-server broker:9092";
    protected static final String LOSE = " --accept-data-loss " + Shell.CLUSTER;

    /** The option of kafka-consumer-groups.sh that moves consumers past a gap. */
    protected static final String SKIP = "--reset-offsets";

    protected static final Instant MONTH_AGO = Shell.NOW.minus(Duration.ofDays(30));

    protected final Path directory;
    protected final Path bucket;
    protected final Shell shell;
    protected final AuditFixture orders;

    /** By how much the storage plugin shrinks the logs of later uploads. */
    protected int compression = 1;

    protected TieredCluster(Path directory) throws IOException {
        this.directory = directory;
        bucket = Files.createDirectory(directory.resolve("bucket"));
        shell = new Shell(directory);
        shell.provider.schemaVersion = MemoryStoreProvider.SUPPORTED;
        orders = AuditFixture.of(shell.store(), TOPIC, 7);
        shell.topic(orders.key().topicId(), TOPIC, -1);
        shell.hideMetadataTopic();
        shell.brokers.firstEpoch = 2;
    }

    /** A finished segment of broker 3, a month old and the newer the higher it starts. Its id begins with "-". */
    protected static SegmentRecord segment(long start, long end) {
        UUID id = new UUID(62L << 58, UUID.randomUUID().getLeastSignificantBits());
        return SegmentRecord.builder(id, start, end, LeaderEpochs.of(2, start))
                .state(COPY_SEGMENT_FINISHED)
                .maxTimestampMs(1_700_000_000_000L)
                .sizeInBytes(4711)
                .txnIndexEmpty(true)
                .brokerId(3)
                .eventTimestampMs(MONTH_AGO.plusSeconds(start).toEpochMilli())
                .build();
    }

    protected static SegmentRecord in(SegmentState state, SegmentRecord segment) {
        return segment.toBuilder().state(state).build();
    }

    protected static SegmentRecord at(Instant time, SegmentRecord segment) {
        return segment.toBuilder().eventTimestampMs(time.toEpochMilli()).build();
    }

    /** Gives a segment its row and all its objects. */
    protected SegmentRecord whole(SegmentRecord segment) {
        return row(upload(segment));
    }

    protected SegmentRecord row(SegmentRecord segment) {
        orders.put(segment);
        return segment;
    }

    /** Writes these objects of a segment, or all. */
    protected SegmentRecord upload(SegmentRecord segment, String... files) {
        return upload(orders, segment, files);
    }

    protected SegmentRecord upload(AuditFixture of, SegmentRecord segment, String... files) {
        int logBytes = segment.sizeInBytes() / compression;
        Map<String, byte[]> contents = Map.of(
                "log", new byte[logBytes],
                "indexes", new byte[AivenObjects.INDEX_BYTES],
                "rsm-manifest",
                        AivenObjects.manifest(
                                of.topic(), of.key().topicId(), of.key().partition(), segment, true, logBytes));
        for (String file : files.length == 0 ? new String[] {"log", "indexes", "rsm-manifest"} : files) {
            write(
                    object(of, segment, file),
                    Objects.requireNonNull(contents.get(file)),
                    Instant.ofEpochMilli(segment.eventTimestampMs()));
        }
        return segment;
    }

    protected Path object(AuditFixture of, SegmentRecord segment, String file) {
        return bucket.resolve("prod/"
                + AivenObjects.key(of.topic(), of.key().topicId(), of.key().partition(), segment, file));
    }

    protected static void write(Path file, byte[] content, Instant modified) {
        try {
            Files.createDirectories(file.getParent());
            Files.setLastModifiedTime(Files.write(file, content), FileTime.from(modified));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs a command with the bucket, and without brokers. */
    protected Result offline(String command) {
        return shell.runConfigured(
                command + " --bucket " + bucket + (command.contains("--prefix") ? "" : " --prefix prod"));
    }

    protected Result check(String more) {
        return offline("check --output csv" + BROKERS + more);
    }

    protected Result repair(String more) {
        return offline("repair --wait 0s" + BROKERS + more);
    }

    protected Result clean(String more) {
        return offline("clean --plan " + directory.resolve("plan") + BROKERS + more);
    }

    /**
     * Runs a command, and fails if it paused tiered storage even for a moment. Pausing the cluster raises the revision
     * of its record, and locking a partition raises the revision of the repair lock.
     */
    protected Result withoutPausing(Supplier<Result> command) {
        Optional<ClusterRecord> cluster = shell.store().cluster(Shell.CLUSTER);
        RepairLock lock = repairLock();

        Result result = command.get();

        assertThat(shell.store().cluster(Shell.CLUSTER)).as(result.err()).isEqualTo(cluster);
        assertThat(repairLock()).as(result.err()).isEqualTo(lock);
        return result;
    }

    protected RepairLock repairLock() {
        return shell.store()
                .coordination(Shell.CLUSTER)
                .map(CoordinationState::repairLock)
                .orElse(RepairLock.NONE);
    }

    /** The kind of each row that {@code check} prints. */
    protected List<String> kinds() {
        return check("")
                .out()
                .lines()
                .skip(1)
                .map(line -> line.substring(0, line.indexOf(',')))
                .toList();
    }

    /** The rows, in the order in which they finished. */
    protected List<SegmentRecord> rows() {
        List<SegmentRecord> rows = new ArrayList<>();
        shell.store().read(orders.key(), new Selection.ChangedSince(0), rows::add);
        rows.sort(Comparator.comparingLong(SegmentRecord::finishedVersion));
        return rows;
    }

    @Nullable
    protected SegmentState state(SegmentRecord segment) {
        return rows().stream()
                .filter(row -> row.segmentId().equals(segment.segmentId()))
                .map(SegmentRecord::state)
                .findFirst()
                .orElse(null);
    }

    @Nullable
    protected ClusterState state() {
        return shell.store().cluster(Shell.CLUSTER).map(ClusterRecord::state).orElse(null);
    }

    /** What a repair has to pause. */
    public enum Paused {
        NOTHING,
        THE_PARTITION,
        THE_CLUSTER
    }

    /** Call this after the last row has been written. */
    protected void makeTheRepairPause(Paused paused) {
        shell.store().initCatalogueId(Shell.CLUSTER, "id");
        if (paused == Paused.THE_CLUSTER) {
            shell.registered(ClusterState.RECOVERING);
        } else if (paused == Paused.THE_PARTITION) {
            orders.summaryOf(rows().size() + 2, 99, Map.of());
        }
    }

    /** Replaces the topic's settings with the defaults and this "key=value". */
    protected void configureTopic(String setting) {
        shell.brokers.topics.put(KafkaMapping.uuid(orders.key().topicId()), MemoryBrokers.tiered(TOPIC, setting));
    }

    protected void localStart(long offset) {
        shell.localStart(orders.key().topicId(), TOPIC, 7, offset);
    }

    /** The leader counts the offsets up to this one as uploaded. */
    protected void latestTiered(long offset) {
        shell.brokers.latestTiered.put(new TopicPartition(TOPIC, 7), offset);
    }

    /** A broker reports that it has worked with the catalogue "seen", and finds "found". */
    protected void brokerRefuses() {
        shell.store().initCatalogueId(Shell.CLUSTER, "found");
        BrokerStatus regression = BrokerStatus.of("found")
                .withPause(new Refusal(
                        Refusal.Kind.OLDER_CATALOGUE,
                        "found",
                        Set.of("seen"),
                        "the database has gone back to an earlier state"));
        shell.store().putBrokerRecord(Shell.CLUSTER, new BrokerRecord(1, 0, regression));
    }

    protected void heartbeat(int broker, long revision) {
        heartbeat(broker, revision, Shell.NOW);
    }

    protected void heartbeat(int broker, long revision, Instant at) {
        heartbeat(broker, revision, at, Map.of());
    }

    protected void heartbeat(int broker, long revision, Instant at, Map<Safeguard, String> safeguardsOff) {
        shell.store()
                .heartbeat(new BrokerHeartbeat(
                        Shell.CLUSTER,
                        broker,
                        "a start",
                        1,
                        BrokerHeartbeat.Mode.CATALOGUE,
                        "1.0",
                        state(),
                        revision,
                        Duration.ofSeconds(30),
                        at,
                        "",
                        TopicManagerStatus.NOT_REPORTED,
                        safeguardsOff));
    }
}
