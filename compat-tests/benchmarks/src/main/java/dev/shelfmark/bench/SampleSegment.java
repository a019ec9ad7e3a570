package dev.shelfmark.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.ProducerStateManager;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;

/** One segment with its indexes, as Kafka's own classes write it with their default settings. */
record SampleSegment(int bytes, long endOffset, long maxTimestampMs) {

    /** The name of the file with the records. An index has the name of its type. */
    static final String RECORDS = "log";

    /** Together they fill a producer's batch of the default size, 16 KiB. */
    private static final int BATCH_RECORDS = 16;

    private static final int RECORD_BYTES = 1_000;
    private static final int EPOCH = 0;
    private static final int BROKER = 1;

    /** Writes the files into a directory. The segment has as many batches as fit into the size. */
    static SampleSegment write(Path bucket, int mostBytes) throws IOException {
        Path local = Files.createDirectories(bucket.resolve("local"));
        MemoryRecords records = randomBatch();
        MutableRecordBatch batch = records.batchIterator().next();
        long end = 0;
        long timestampMs = System.currentTimeMillis() - mostBytes / records.sizeInBytes();
        LogSegment segment = LogSegment.open(local.toFile(), 0, new LogConfig(Map.of()), Time.SYSTEM, 0, false);
        try (segment) {
            while (segment.size() <= mostBytes - records.sizeInBytes()) {
                end += BATCH_RECORDS;
                batch.setLastOffset(end - 1);
                batch.setMaxTimestamp(TimestampType.LOG_APPEND_TIME, ++timestampMs);
                segment.append(end - 1, records);
            }
            segment.onBecomeInactiveSegment();
        }
        Path log = Files.move(segment.log().file().toPath(), bucket.resolve(RECORDS));
        Files.move(segment.offsetIndexFile().toPath(), bucket.resolve(IndexType.OFFSET.name()));
        Files.move(segment.timeIndexFile().toPath(), bucket.resolve(IndexType.TIMESTAMP.name()));
        Files.move(writeSnapshot(local, end), bucket.resolve(IndexType.PRODUCER_SNAPSHOT.name()));
        Files.writeString(bucket.resolve(IndexType.LEADER_EPOCH.name()), "0\n1\n" + EPOCH + " 0\n");
        return new SampleSegment(Math.toIntExact(Files.size(log)), end - 1, timestampMs);
    }

    private static MemoryRecords randomBatch() {
        Random random = new Random(1);
        SimpleRecord[] records = new SimpleRecord[BATCH_RECORDS];
        Arrays.setAll(records, number -> {
            byte[] value = new byte[RECORD_BYTES];
            random.nextBytes(value);
            return new SimpleRecord(0, value);
        });
        return MemoryRecords.withRecords(0L, Compression.NONE, EPOCH, records);
    }

    private static Path writeSnapshot(Path local, long end) throws IOException {
        ProducerStateManager producers = new ProducerStateManager(
                new TopicPartition("sample", 0),
                local.toFile(),
                60_000,
                new ProducerStateManagerConfig(60_000, false),
                Time.SYSTEM);
        producers.updateMapEndOffset(end);
        return producers.takeSnapshot(false).orElseThrow().toPath();
    }

    /** Returns what a broker reports when it begins to upload this segment for a partition. */
    RemoteLogSegmentMetadata startedIn(TopicIdPartition partition) {
        return new RemoteLogSegmentMetadata(
                RemoteLogSegmentId.generateNew(partition),
                0,
                endOffset,
                maxTimestampMs,
                BROKER,
                maxTimestampMs,
                bytes,
                Optional.empty(),
                RemoteLogSegmentState.COPY_SEGMENT_STARTED,
                Map.of(EPOCH, 0L),
                true);
    }
}
