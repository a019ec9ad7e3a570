package dev.shelfmark.tool.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** What the layouts without a manifest tell about a segment, from a log and a checkpoint as Kafka writes them. */
final class CheckpointLayoutTest {

    private static final SegmentName NAME = new SegmentName(UUID.randomUUID(), 7, UUID.randomUUID());
    private static final Instant UPLOADED = Instant.parse("2026-05-03T10:15:30Z");
    private static final String CHECKPOINT = "0\n4\n1 0\n2 40\n4 105\n7 110\n";

    private static byte[] log() {
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        for (long[] batch : new long[][] {{100, 5}, {105, 5}}) {
            SimpleRecord[] records = new SimpleRecord[(int) batch[1]];
            for (int i = 0; i < records.length; i++) {
                records[i] = new SimpleRecord(batch[0] + i, new byte[] {1});
            }
            ByteBuffer buffer = MemoryRecords.withRecords(batch[0], Compression.NONE, records)
                    .buffer();
            log.write(buffer.array(), buffer.arrayOffset() + buffer.position(), buffer.remaining());
        }
        return log.toByteArray();
    }

    private static SegmentDescription describe(SegmentLayout layout) throws Exception {
        Map<String, StoredObject> files = new HashMap<>();
        Map<String, byte[]> contents = new HashMap<>();
        for (String key : layout.keys("tier/", "orders", NAME.topicId(), NAME.partition(), 100, NAME.segmentId())) {
            String file = layout.parse(key).orElseThrow().file();
            byte[] content = switch (file) {
                case "log", "segment" -> log();
                case "leader_epoch_checkpoint", "LEADER_EPOCH" -> CHECKPOINT.getBytes(StandardCharsets.UTF_8);
                default -> new byte[] {1};
            };
            contents.put(key, content);
            files.put(file, new StoredObject(key, content.length, UPLOADED));
        }
        return layout.describe(
                new StoredSegment(NAME, files),
                key -> new ByteArrayInputStream(Objects.requireNonNull(contents.get(key), key)));
    }

    @Test
    void offsetsComeFromTheLogAndEpochsFromTheCheckpoint() throws Exception {
        for (SegmentLayout layout : List.of(new LocalTieredStorageLayout(), new DirectoryLayout())) {
            SegmentDescription segment = describe(layout);
            assertThat(segment.startOffset()).as(layout.name()).isEqualTo(100);
            assertThat(segment.endOffset()).as(layout.name()).isEqualTo(109);
            assertThat(segment.leaderEpochs().toMap())
                    .as("%s: without the epoch that begins right after the segment", layout.name())
                    .isEqualTo(Map.of(2, 100L, 4, 105L));
            assertThat(segment.maxTimestampMs()).isEqualTo(109);
            assertThat(segment.sizeInBytes()).isEqualTo(log().length);
            assertThat(segment.txnIndexEmpty()).isTrue();
            assertThat(segment.finishedMs()).isEqualTo(UPLOADED.toEpochMilli());
        }
    }
}
