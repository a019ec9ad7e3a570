package dev.shelfmark.bench;

import dev.shelfmark.tool.storage.bucket.DirectoryStorage;
import dev.shelfmark.tool.storage.bucket.ObjectStorage;
import dev.shelfmark.tool.storage.bucket.S3Bucket;
import dev.shelfmark.tool.storage.bucket.UnreadableSegmentException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.jspecify.annotations.Nullable;

/**
 * The least that a storage plugin can do: it streams objects, and neither decrypts nor decompresses them. Every segment
 * has the same objects, those of {@link SampleSegment}.
 */
public final class BucketPlugin implements RemoteStorageManager {

    /** The setting that names the bucket's directory. */
    static final String DIRECTORY = "directory";

    /** The setting that names an S3 server with that bucket. Without it, the plugin reads the files. */
    static final String ENDPOINT = "endpoint";

    private @Nullable ObjectStorage storage;

    @Override
    public void configure(Map<String, ?> settings) {
        Path bucket = Path.of(String.valueOf(settings.get(DIRECTORY)));
        Object endpoint = settings.get(ENDPOINT);
        storage = endpoint == null
                ? new DirectoryStorage(bucket)
                : new S3Bucket(
                        bucket.getFileName().toString(),
                        null,
                        URI.create(endpoint.toString()),
                        S3Bucket.Addressing.PATH);
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int position) throws RemoteStorageException {
        if (position != 0) {
            throw new RemoteStorageException("a read was repeated, so the measurement does not count");
        }
        return open(SampleSegment.RECORDS);
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start, int end) {
        throw new UnsupportedOperationException("both sides read to the end");
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) throws RemoteStorageException {
        return open(type.name());
    }

    private InputStream open(String key) throws RemoteStorageException {
        try {
            return Objects.requireNonNull(storage).open(key);
        } catch (IOException | UnreadableSegmentException e) {
            throw new RemoteStorageException("cannot read " + key, e);
        }
    }

    @Override
    public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(
            RemoteLogSegmentMetadata segment, LogSegmentData data) {
        throw new UnsupportedOperationException("this plugin only reads");
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) {
        throw new UnsupportedOperationException("this plugin only reads");
    }

    @Override
    public void close() {
        if (storage != null) {
            storage.close();
        }
    }
}
