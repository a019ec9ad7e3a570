package dev.shelfmark.tool.rollback;

import static dev.shelfmark.tool.AuditFixture.finished;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.check.AivenObjects;
import dev.shelfmark.tool.migrate.MigratingCluster;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicIdPartition;

/** A migrated cluster whose topic {@code orders} has segments in a bucket. A record takes ten bytes. */
abstract class MigratedOrders extends MigratingCluster {
    final Path bucket;
    final AuditFixture rows;
    final TopicIdPartition orders;

    MigratedOrders(Path directory) throws IOException {
        super(directory);
        migrate().exits(0);
        bucket = Files.createDirectory(directory.resolve("bucket"));
        rows = AuditFixture.of(shell.store(), "orders", 0);
        orders = new TopicIdPartition(KafkaMapping.uuid(rows.key().topicId()), 0, "orders");
        limit(-1);
    }

    void nameTheBucket() throws IOException {
        shell.configure("bucket=" + bucket);
    }

    /** The leader has 50 bytes on its disk, beyond all segments. */
    void limit(long bytes) {
        limit(bytes, 50);
    }

    void limit(long bytes, long onDisk) {
        var topic = MemoryBrokers.tiered("orders", "retention.bytes=" + bytes, "segment.bytes=100");
        shell.brokers.topics.put(orders.topicId(), topic);
        shell.brokers.logs.put(
                orders,
                new PartitionLog(
                        orders.topicPartition(),
                        topic,
                        1,
                        0,
                        900,
                        905,
                        905,
                        onDisk < 0 ? OptionalLong.empty() : OptionalLong.of(onDisk),
                        OptionalLong.of(-1)));
    }

    SegmentRecord tier(long start, long end) {
        return tier(finished(0, start, end));
    }

    SegmentRecord tier(long start, long end, Map<Integer, Long> epochs) {
        return tier(AuditFixture.segment(SegmentState.COPY_SEGMENT_FINISHED, start, end, epochs, Duration.ofDays(30)));
    }

    SegmentRecord tier(SegmentRecord unsized) {
        SegmentRecord segment = upload(unsized);
        rows.put(segment);
        return segment;
    }

    /** Writes a segment's objects, but no row. */
    SegmentRecord upload(SegmentRecord unsized) {
        return upload(unsized, 0);
    }

    SegmentRecord upload(SegmentRecord unsized, int partition) {
        int bytes = 10 * (int) (unsized.endOffset() - unsized.startOffset() + 1);
        SegmentRecord segment = unsized.toBuilder().sizeInBytes(bytes).build();
        try {
            Files.createDirectories(object(segment, partition, "log").getParent());
            Files.write(object(segment, partition, "log"), new byte[bytes]);
            Files.write(object(segment, partition, "indexes"), new byte[300]);
            Files.write(
                    object(segment, partition, "rsm-manifest"),
                    AivenObjects.manifest("orders", rows.key().topicId(), partition, segment, true, bytes));
            for (String file : List.of("log", "indexes", "rsm-manifest")) {
                Files.setLastModifiedTime(
                        object(segment, partition, file), FileTime.fromMillis(segment.eventTimestampMs()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return segment;
    }

    Path object(SegmentRecord segment, String file) {
        return object(segment, 0, file);
    }

    Path object(SegmentRecord segment, int partition, String file) {
        return bucket.resolve(AivenObjects.key("orders", rows.key().topicId(), partition, segment, file));
    }

    /** Leaders with small and large segments have taken turns. Returns the segments that hold each record once. */
    List<SegmentRecord> tierWithSecondCopies() {
        tier(0, 9);
        tier(10, 19);
        SegmentRecord first = tier(0, 24);
        tier(20, 29);
        tier(30, 39);
        return List.of(first, tier(25, 49));
    }
}
