package dev.shelfmark.compat.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.bucket.Bucket;
import dev.shelfmark.tool.bucket.DirectoryStorage;
import dev.shelfmark.tool.bucket.ObjectStorage;
import dev.shelfmark.tool.bucket.StoredSegment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uploads a segment with a RemoteStorageManager, and reads it with the layout. */
public abstract class SegmentLayoutContract {

    private static final long START = 100;
    private static final long END = 119;
    private static final long BROKER_TIME = 1_700_000_000_000L;
    private static final Map<Integer, Long> EPOCHS = Map.of(2, START, 4, 110L);

    // A topic and ids with the characters that separate the parts of keys.
    private static final TopicIdPartition PARTITION =
            new TopicIdPartition(Uuid.fromString("-_-_AAAAAAAAAAAAAAA-_w"), new TopicPartition("orders-1-_.x", 7));

    @TempDir
    private Path directory = Path.of("");

    /** The command's view of these objects, with the layout under test. */
    protected abstract Bucket bucket(ObjectStorage objects);

    /** The manager, with its files below a directory. */
    protected abstract RemoteStorageManager storage(Path root);

    @Test
    void anUploadIsFoundAndDescribed() throws Exception {
        uploadAndDescribe(false);
    }

    @Test
    void anUploadWithTransactionsIsFoundAndDescribed() throws Exception {
        uploadAndDescribe(true);
    }

    private void uploadAndDescribe(boolean transactions) throws Exception {
        Path root = Files.createDirectories(directory.resolve("tier"));
        byte[] log = log();
        RemoteLogSegmentMetadata metadata = new RemoteLogSegmentMetadata(
                new RemoteLogSegmentId(PARTITION, Uuid.fromString("_--_AAAAAAAAAAAAAAAA-w")),
                START,
                END,
                END,
                3,
                BROKER_TIME,
                log.length,
                EPOCHS,
                !transactions);
        Optional<CustomMetadata> custom;
        try (RemoteStorageManager storage = storage(root)) {
            custom = storage.copyLogSegmentData(metadata, data(log, transactions));
        }

        ObjectStorage objects = new DirectoryStorage(root);
        try (Bucket bucket = bucket(objects)) {
            List<StoredSegment> listed = new ArrayList<>();
            bucket.list(PARTITION.topic(), KafkaMapping.uuid(PARTITION.topicId()), listed::add);
            assertThat(listed).hasSize(1);
            StoredSegment segment = listed.get(0);
            assertThat(segment.files().values())
                    .as("an object whose key the layout cannot parse is never deleted")
                    .hasSameElementsAs(objects.list("").toList());
            SegmentRecord row = KafkaMapping.record(metadata);
            assertThat(bucket.find(segment.name(), PARTITION.topic(), row)).isEqualTo(segment);

            RemoteLogSegmentMetadata found = bucket.describe(segment);
            assertThat(found.topicIdPartition().topic()).isIn("", PARTITION.topic());
            assertThat(found.topicIdPartition().topicId()).isEqualTo(PARTITION.topicId());
            assertThat(found.topicIdPartition().partition()).isEqualTo(PARTITION.partition());
            assertThat(found.customMetadata()).isEqualTo(custom);
            assertThat(KafkaMapping.record(found))
                    .usingRecursiveComparison()
                    .ignoringFields("state", "customMetadata", "brokerId", "eventTimestampMs")
                    .isEqualTo(row);
        }
    }

    /** Two batches of ten records, whose timestamps are their offsets. */
    private static byte[] log() {
        ByteBuffer log = ByteBuffer.allocate(10_000);
        for (long first = START; first <= END; first += 10) {
            SimpleRecord[] records = new SimpleRecord[10];
            for (int i = 0; i < records.length; i++) {
                records[i] = new SimpleRecord(first + i, new byte[] {1});
            }
            log.put(MemoryRecords.withRecords(first, Compression.NONE, records).buffer());
        }
        return Utils.toArray(log.flip());
    }

    private LogSegmentData data(byte[] log, boolean transactions) throws IOException {
        Path index = Files.write(directory.resolve("index"), new byte[] {1, 2, 3});
        return new LogSegmentData(
                Files.write(directory.resolve("log"), log),
                index,
                index,
                transactions ? Optional.of(index) : Optional.empty(),
                index,
                ByteBuffer.wrap("0\n3\n1 0\n2 40\n4 110\n".getBytes(StandardCharsets.UTF_8)));
    }
}
