package dev.shelfmark.compat.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.tool.bucket.DirectoryStorage;
import dev.shelfmark.tool.bucket.ObjectName;
import dev.shelfmark.tool.bucket.SegmentDescription;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.bucket.SegmentName;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.bucket.StoredSegment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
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

    /** The layout, configured as the manager is. */
    protected abstract SegmentLayout layout();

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
                EPOCHS);
        Optional<CustomMetadata> custom;
        try (RemoteStorageManager storage = storage(root)) {
            custom = storage.copyLogSegmentData(metadata, data(log, transactions));
        }

        SegmentName name = new SegmentName(
                KafkaMapping.uuid(PARTITION.topicId()),
                7,
                KafkaMapping.uuid(metadata.remoteLogSegmentId().id()));
        DirectoryStorage source = new DirectoryStorage(root);
        List<StoredObject> objects = source.list("").toList();
        Map<String, StoredObject> files = new HashMap<>();
        for (StoredObject object : objects) {
            ObjectName parsed = layout().parse(object.key()).orElseThrow(() -> new AssertionError(object.key()));
            assertThat(parsed.segment()).isEqualTo(name);
            assertThat(object.key()).startsWith(layout().topicPrefix(PARTITION.topic(), name.topicId()));
            files.put(parsed.file(), object);
        }
        assertThat(files.keySet())
                .as("a file that the layout calls neither required nor optional would be missed")
                .containsAll(layout().required())
                .isSubsetOf(union(layout()));
        assertThat(layout().keys("", PARTITION.topic(), name.topicId(), 7, START, name.segmentId()))
                .as("the keys of the required files")
                .containsExactlyInAnyOrderElementsOf(objects.stream()
                        .map(StoredObject::key)
                        .filter(key -> layout().required()
                                .contains(layout().parse(key).orElseThrow().file()))
                        .toList());

        SegmentDescription found = layout().describe(new StoredSegment(name, files), source);
        assertThat(found.topic()).isIn(null, PARTITION.topic());
        assertThat(found.startOffset()).isEqualTo(START);
        assertThat(found.endOffset()).isEqualTo(END);
        assertThat(found.leaderEpochs().toMap()).isEqualTo(EPOCHS);
        assertThat(found.maxTimestampMs()).isEqualTo(END);
        assertThat(found.sizeInBytes()).isEqualTo(log.length);
        assertThat(found.txnIndexEmpty()).isEqualTo(!transactions);
        assertThat(
                        found.customMetadata() == null
                                ? null
                                : found.customMetadata().bytes())
                .as("the manager gets these bytes back with each request")
                .isEqualTo(custom.map(CustomMetadata::value).orElse(null));
    }

    private static List<String> union(SegmentLayout layout) {
        List<String> files = new ArrayList<>(layout.required());
        files.addAll(layout.optional());
        return files;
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
        byte[] bytes = new byte[log.position()];
        log.flip().get(bytes);
        return bytes;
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
