package dev.shelfmark.tool.repair;

import static dev.shelfmark.tool.repair.ModelCatalogue.KEY;
import static dev.shelfmark.tool.repair.ModelCatalogue.TOPIC;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.tool.check.AivenObjects;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/**
 * The storage plugin through which {@code check --read-data} reads a {@link ModelBucket}. All indexes are empty, and
 * malformed if their object or the manifest is truncated.
 */
public final class ModelPlugin implements RemoteStorageManager {

    private Path directory = Path.of("");

    @Override
    public void configure(Map<String, ?> settings) {
        directory = Path.of(String.valueOf(settings.get("directory")));
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int position) throws RemoteStorageException {
        byte[] log = read(segment, "log");
        return new ByteArrayInputStream(log, position, log.length);
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) throws RemoteStorageException {
        boolean hasManifest = new String(read(segment, "rsm-manifest"), UTF_8).endsWith("}}");
        boolean hasIndexes = read(segment, "indexes").length == AivenObjects.INDEX_BYTES;
        return new ByteArrayInputStream(hasManifest && hasIndexes ? emptyIndex(type) : new byte[1]);
    }

    private static byte[] emptyIndex(IndexType type) {
        return switch (type) {
            case OFFSET, TIMESTAMP, TRANSACTION -> new byte[0];
            case LEADER_EPOCH -> "0\n0\n".getBytes(UTF_8);
            // The version, the checksum of the rest, and the number of producers.
            case PRODUCER_SNAPSHOT ->
                ByteBuffer.allocate(10)
                        .putShort((short) 1)
                        .putInt(Hashing.crc32c().hashInt(0).asInt())
                        .putInt(0)
                        .array();
        };
    }

    private byte[] read(RemoteLogSegmentMetadata segment, String file) throws RemoteStorageException {
        String key = AivenObjects.key(TOPIC, KEY.topicId(), KEY.partition(), KafkaMapping.record(segment), file);
        try {
            return Files.readAllBytes(directory.resolve(key));
        } catch (NoSuchFileException e) {
            throw new RemoteResourceNotFoundException(e);
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start, int end) {
        throw new UnsupportedOperationException("commands read to the end");
    }

    @Override
    public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(
            RemoteLogSegmentMetadata segment, LogSegmentData data) {
        throw new UnsupportedOperationException("commands do not upload");
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) {
        throw new UnsupportedOperationException("commands do not delete through the plugin");
    }

    @Override
    public void close() {}
}
