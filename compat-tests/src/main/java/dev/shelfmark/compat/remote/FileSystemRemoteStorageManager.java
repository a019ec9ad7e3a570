package dev.shelfmark.compat.remote;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;
import org.jspecify.annotations.Nullable;

/**
 * Stores segments as files in a directory that all brokers share. For tests and demonstrations.
 *
 * <p>Each upload returns custom metadata, and a fetch or deletion with other bytes fails. The first consumer therefore
 * exposes a catalogue that loses or confuses them.
 */
public class FileSystemRemoteStorageManager implements RemoteStorageManager {

    /** Where the segments are kept. */
    public static final String DIRECTORY = "directory";

    /** Where tests put their marker files, see {@link StorageControl}. */
    public static final String CONTROL_DIRECTORY = "control.directory";

    private static final ConfigDef CONFIG = new ConfigDef()
            .define(DIRECTORY, ConfigDef.Type.STRING, Importance.HIGH, "Where the segments are kept.")
            .define(CONTROL_DIRECTORY, ConfigDef.Type.STRING, Importance.LOW, "Where tests put their marker files.");

    private volatile @Nullable Settings settings;

    private record Settings(Path directory, StorageControl control) {}

    @FunctionalInterface
    private interface Work<T> {
        T run(SegmentDirectory segment) throws IOException, RemoteStorageException;
    }

    @Override
    public void configure(Map<String, ?> configs) {
        AbstractConfig config = new AbstractConfig(CONFIG, configs, false);
        settings = new Settings(
                Path.of(config.getString(DIRECTORY)), new StorageControl(Path.of(config.getString(CONTROL_DIRECTORY))));
    }

    @Override
    public Optional<CustomMetadata> copyLogSegmentData(RemoteLogSegmentMetadata metadata, LogSegmentData data)
            throws RemoteStorageException {
        return at(
                StoragePoint.BEFORE_COPY,
                StoragePoint.AFTER_COPY,
                metadata,
                segment -> Optional.of(segment.write(data)));
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata metadata, int startPosition)
            throws RemoteStorageException {
        return fetchLogSegment(metadata, startPosition, Integer.MAX_VALUE - 1);
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata metadata, int startPosition, int endPosition)
            throws RemoteStorageException {
        return at(StoragePoint.BEFORE_FETCH, null, metadata, segment -> {
            checkCustomMetadata(metadata, segment);
            byte[] log = Files.readAllBytes(segment.segment());
            int end = (int) Math.min(log.length, endPosition + 1L);
            return new ByteArrayInputStream(log, startPosition, Math.max(0, end - startPosition));
        });
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata metadata, IndexType type) throws RemoteStorageException {
        return at(StoragePoint.BEFORE_FETCH, null, metadata, segment -> {
            checkCustomMetadata(metadata, segment);
            return Files.newInputStream(segment.index(type));
        });
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata metadata) throws RemoteStorageException {
        at(StoragePoint.BEFORE_DELETE, StoragePoint.AFTER_DELETE, metadata, segment -> {
            // An upload that never finished has left no custom metadata in the catalogue.
            if (segment.exists() && metadata.customMetadata().isPresent()) {
                checkCustomMetadata(metadata, segment);
            }
            segment.delete();
            return segment;
        });
    }

    @Override
    public void close() {}

    private static void checkCustomMetadata(RemoteLogSegmentMetadata metadata, SegmentDirectory segment)
            throws IOException, RemoteStorageException {
        if (!segment.exists()) {
            throw new RemoteResourceNotFoundException("no segment in " + segment);
        }
        if (!segment.wrote(metadata.customMetadata())) {
            throw new RemoteStorageException(
                    "the custom metadata passed for " + segment + " is not what its upload returned");
        }
    }

    private <T> T at(StoragePoint before, @Nullable StoragePoint after, RemoteLogSegmentMetadata metadata, Work<T> work)
            throws RemoteStorageException {
        Settings current = settings;
        if (current == null) {
            throw new RemoteStorageException("the remote storage is not configured");
        }
        SegmentDirectory segment = new SegmentDirectory(current.directory(), metadata);
        try {
            current.control().pass(before);
            T result = work.run(segment);
            if (after != null) {
                current.control().pass(after);
            }
            return result;
        } catch (NoSuchFileException e) {
            throw new RemoteResourceNotFoundException("no such file in " + segment, e);
        } catch (IOException e) {
            throw new RemoteStorageException("the remote storage failed at " + segment, e);
        }
    }
}
