package dev.shelfmark.tool.storage.reader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.storage.internals.checkpoint.LeaderEpochCheckpointFile;
import org.apache.kafka.storage.internals.epoch.LeaderEpochFileCache;
import org.apache.kafka.storage.internals.log.LazyIndex;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.ProducerStateManager;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.TransactionIndex;

/**
 * Partition 0 of the topic {@code orders}, with its rows and its objects. Kafka's own classes write the indexes and the
 * producer snapshots. A record's value is {@code v} and its offset, and its timestamp is its offset in seconds.
 */
public final class TieredPartition {

    private static final Compression[] CODECS = {
        Compression.NONE,
        Compression.gzip().build(),
        Compression.lz4().build(),
        Compression.zstd().build()
    };

    public final Shell shell;
    public final AuditFixture rows;
    public final DirectoryPlugin.Control plugin;
    public final Path brokerFile;

    private final Path directory;
    private final Path bucket;

    /** The whole log, by base offset. */
    private final NavigableMap<Long, MemoryRecords> log = new TreeMap<>();

    private long end;
    private long uploaded;
    private int epoch;

    public TieredPartition(Path directory) throws IOException {
        this.directory = directory;
        shell = new Shell(directory);
        shell.registered();
        rows = AuditFixture.of(shell.store(), "orders", 0);
        bucket = Files.createDirectory(directory.resolve("bucket"));
        plugin = DirectoryPlugin.control(bucket);
        brokerFile = Files.write(
                directory.resolve("broker.properties"),
                List.of(
                        "node.id=3",
                        "remote.log.storage.manager.class.name=" + DirectoryPlugin.class.getName(),
                        "rsm.config.directory=" + bucket,
                        "rsm.config.fetch.chunk.cache.path=/var/cache/kafka"));
    }

    /** Runs a command with the broker's file. */
    public Shell.Result run(String command) {
        return shell.runConfigured(command, "--broker-config", brokerFile.toString());
    }

    /** Appends batches of two records each, outside any transaction. */
    public TieredPartition write(int batches) {
        for (int i = 0; i < batches; i++) {
            Compression codec = CODECS[log.size() % CODECS.length];
            append(MemoryRecords.withRecords(end, codec, epoch, record(end), record(end + 1)));
        }
        return this;
    }

    /** Appends a batch of one record. */
    public TieredPartition write(SimpleRecord record) {
        return append(MemoryRecords.withRecords(end, Compression.NONE, epoch, record));
    }

    /** Appends one record to a producer's transaction. */
    public TieredPartition transactional(long producer) {
        return transactional(producer, 0);
    }

    public TieredPartition transactional(long producer, int sequence) {
        return append(MemoryRecords.withTransactionalRecords(
                end, Compression.NONE, producer, (short) 0, sequence, epoch, record(end)));
    }

    public TieredPartition commit(long producer) {
        return mark(producer, ControlRecordType.COMMIT);
    }

    public TieredPartition abort(long producer) {
        return mark(producer, ControlRecordType.ABORT);
    }

    private TieredPartition mark(long producer, ControlRecordType type) {
        return append(MemoryRecords.withEndTransactionMarker(
                end, end * 1_000, epoch, producer, (short) 0, new EndTransactionMarker(type, 0)));
    }

    /** Leaves offsets out, as compaction does. */
    public TieredPartition skip(int offsets) {
        end += offsets;
        return this;
    }

    /** Elects a leader whose log ends at this offset, and whose next upload begins at the other. */
    public TieredPartition elect(long logEnd, long nextUpload) {
        epoch++;
        end = logEnd;
        uploaded = nextUpload;
        log.tailMap(logEnd).clear();
        return this;
    }

    private SimpleRecord record(long offset) {
        return new SimpleRecord(offset * 1_000, null, ("v" + offset).getBytes(StandardCharsets.UTF_8));
    }

    private TieredPartition append(MemoryRecords batch) {
        log.put(end, batch);
        end = batch.batchIterator().next().nextOffset();
        return this;
    }

    /** Uploads what was written since the last upload as one segment. */
    public SegmentRecord upload() throws IOException {
        return upload(row -> row);
    }

    /** The same with a row that differs. */
    public SegmentRecord upload(UnaryOperator<SegmentRecord.Builder> change) throws IOException {
        File local = Files.createTempDirectory(directory, "log").toFile();
        ProducerStateManager producers = new ProducerStateManager(
                new TopicPartition("orders", 0),
                local,
                60_000,
                new ProducerStateManagerConfig(60_000, false),
                Time.SYSTEM);
        if (uploaded > 0) {
            recover(local, 0, log.headMap(uploaded), producers).close();
        }
        LogSegment segment = recover(local, uploaded, log.tailMap(uploaded), producers);
        NavigableMap<Integer, Long> epochs = new TreeMap<>();
        log.forEach((offset, batch) ->
                epochs.putIfAbsent(batch.batchIterator().next().partitionLeaderEpoch(), offset));
        NavigableMap<Integer, Long> own = new TreeMap<>();
        log.tailMap(uploaded)
                .forEach((offset, batch) ->
                        own.putIfAbsent(batch.batchIterator().next().partitionLeaderEpoch(), offset));
        SegmentRecord row = change.apply(
                        AuditFixture.segment(
                                        SegmentState.COPY_SEGMENT_FINISHED, uploaded, end - 1, own, Duration.ofDays(1))
                                .toBuilder()
                                .sizeInBytes(segment.size())
                                .maxTimestampMs(segment.largestTimestamp())
                                .txnIndexEmpty(segment.txnIndex().isEmpty()))
                .build();
        segment.close();

        Files.move(segment.log().file().toPath(), object(row, "log"));
        Files.move(segment.offsetIndexFile().toPath(), object(row, "OFFSET"));
        Files.move(segment.timeIndexFile().toPath(), object(row, "TIMESTAMP"));
        if (segment.txnIndex().file().exists()) {
            Files.move(segment.txnIndex().file().toPath(), object(row, "TRANSACTION"));
        }
        ProducerStateManager.writeSnapshot(
                object(row, "PRODUCER_SNAPSHOT").toFile(), producers.activeProducers(), false);
        StringBuilder checkpoint = new StringBuilder("0\n" + epochs.size() + "\n");
        epochs.forEach((number, start) -> checkpoint.append(number + " " + start + "\n"));
        Files.writeString(object(row, "LEADER_EPOCH"), checkpoint);
        rows.put(row);
        uploaded = end;
        return row;
    }

    /** Lets Kafka build a segment's indexes from its batches, as after a crash. */
    private static LogSegment recover(
            File local, long baseOffset, Map<Long, MemoryRecords> batches, ProducerStateManager producers)
            throws IOException {
        LogSegment segment = emptySegment(local, baseOffset);
        for (MemoryRecords batch : batches.values()) {
            segment.log().append(batch);
        }
        LeaderEpochFileCache epochs = new LeaderEpochFileCache(
                new TopicPartition("orders", 0),
                new LeaderEpochCheckpointFile(new File(local, "epochs-" + baseOffset), new LogDirFailureChannel(1)),
                new KafkaScheduler(1));
        assertThat(segment.recover(producers, epochs)).as("truncated bytes").isZero();
        return segment;
    }

    /**
     * Chooses the names of the files itself. Kafka would write the offset in the Arabic digits of the tests' locale, and
     * Java cannot encode such a name on a system without a locale.
     */
    private static LogSegment emptySegment(File local, long baseOffset) throws IOException {
        int maxIndexBytes = 4_096;
        int indexIntervalBytes = 100;
        return new LogSegment(
                FileRecords.open(new File(local, baseOffset + ".log")),
                LazyIndex.forOffset(new File(local, baseOffset + ".index"), baseOffset, maxIndexBytes),
                LazyIndex.forTime(new File(local, baseOffset + ".timeindex"), baseOffset, maxIndexBytes),
                new TransactionIndex(baseOffset, new File(local, baseOffset + ".txnindex")),
                baseOffset,
                indexIntervalBytes,
                0,
                Time.SYSTEM);
    }

    /** Returns the file of an object: {@code log}, or the name of an index type. */
    public Path object(SegmentRecord row, String name) {
        return bucket.resolve(row.segmentId() + "." + name);
    }

    /** Changes the bytes of an object. */
    public void damage(SegmentRecord row, String name, UnaryOperator<ByteBuffer> change) throws IOException {
        ByteBuffer changed = change.apply(ByteBuffer.wrap(Files.readAllBytes(object(row, name))));
        Files.write(object(row, name), Utils.toArray(changed));
    }

    /** Returns the position in bytes of the batch that has this base offset. */
    int position(SegmentRecord row, long offset) {
        return log.subMap(row.startOffset(), offset).values().stream()
                .mapToInt(MemoryRecords::sizeInBytes)
                .sum();
    }

    /** Lets broker 1 report that this partition of the topic has lost changes. */
    public void quarantine(int partition) {
        PartitionKey key = new PartitionKey(Shell.CLUSTER, rows.key().topicId(), partition);
        QuarantineNotice notice = new QuarantineNotice(
                List.of(new QuarantinedPartition(key, "orders", Quarantine.lostCommits(1_000_000_000))), 0, 0);
        shell.store().initCatalogueId(Shell.CLUSTER, "id");
        shell.store()
                .putBrokerRecord(
                        Shell.CLUSTER,
                        new BrokerRecord(1, 0, BrokerStatus.of("id").withQuarantine(notice)));
    }
}
