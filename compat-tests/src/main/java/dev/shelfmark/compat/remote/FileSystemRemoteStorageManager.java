package dev.shelfmark.compat.remote;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;
import org.jspecify.annotations.Nullable;

/**
 * Stores segments as files in the layout of version 1 of Aiven's RemoteStorageManager, without compression or
 * encryption. For tests and demonstrations.
 *
 * <p>It returns {@code REMOTE_SIZE} and {@code OBJECT_KEY} as custom metadata and refuses a fetch or deletion with
 * other bytes, so the first consumer exposes a catalogue that has lost them.
 */
public class FileSystemRemoteStorageManager implements RemoteStorageManager {

    /** Where the segments are kept. */
    public static final String DIRECTORY = "directory";

    /** Where tests put their marker files, see {@link StorageControl}. */
    public static final String CONTROL_DIRECTORY = "control.directory";

    private static final Pattern INDEX = Pattern.compile("\"(\\w+)\":\\{\"position\":(\\d+),\"size\":(\\d+)}");
    private static final List<String> SUFFIXES = List.of("log", "indexes", "rsm-manifest");
    private static final int REMOTE_SIZE = 0;
    private static final int OBJECT_KEY = 2;
    private static final int FIELDS = 2;

    private volatile @Nullable Path root;
    private volatile @Nullable StorageControl control;

    @Override
    public void configure(Map<String, ?> configs) {
        root = Path.of(String.valueOf(configs.get(DIRECTORY)));
        Object markers = configs.get(CONTROL_DIRECTORY);
        control = markers == null ? null : new StorageControl(Path.of(markers.toString()));
    }

    private void pass(StoragePoint point) throws IOException {
        StorageControl test = control;
        if (test != null) {
            test.pass(point);
        }
    }

    private static String path(RemoteLogSegmentMetadata metadata) {
        return metadata.topicIdPartition().topic() + "-"
                + metadata.topicIdPartition().topicId() + "/"
                + metadata.topicIdPartition().partition() + "/"
                + String.format(Locale.ROOT, "%020d", metadata.startOffset()) + "-"
                + metadata.remoteLogSegmentId().id();
    }

    private Path file(RemoteLogSegmentMetadata metadata, String suffix) throws RemoteStorageException {
        Path directory = root;
        if (directory == null) {
            throw new RemoteStorageException("the remote storage is not configured");
        }
        return directory.resolve(path(metadata) + "." + suffix);
    }

    @Override
    public Optional<CustomMetadata> copyLogSegmentData(RemoteLogSegmentMetadata metadata, LogSegmentData data)
            throws RemoteStorageException {
        try {
            pass(StoragePoint.BEFORE_COPY);
            Path log = file(metadata, "log");
            Files.createDirectories(log.getParent());
            byte[] content = Files.readAllBytes(data.logSegment());
            Files.write(log, content);
            ByteArrayOutputStream indexes = new ByteArrayOutputStream();
            StringJoiner parts = new StringJoiner(",");
            indexes(data).forEach((type, index) -> {
                parts.add("\"" + name(type) + "\":{\"position\":" + indexes.size() + ",\"size\":" + index.length + "}");
                indexes.writeBytes(index);
            });
            if (data.transactionIndex().isEmpty()) {
                parts.add("\"transaction\":null");
            }
            Files.write(file(metadata, "indexes"), indexes.toByteArray());
            // The manifest completes the segment. Like an object in S3, it appears whole or not at all.
            Path partial = Files.createTempFile(log.resolveSibling("../../.."), "manifest", null);
            Files.writeString(partial, manifest(metadata, content.length, parts));
            Files.move(partial, file(metadata, "rsm-manifest"), StandardCopyOption.ATOMIC_MOVE);
            CustomMetadata custom = new CustomMetadata(custom(metadata));
            pass(StoragePoint.AFTER_COPY);
            return Optional.of(custom);
        } catch (IOException e) {
            throw new RemoteStorageException("cannot keep " + path(metadata), e);
        }
    }

    /** Reads the indexes of an upload, in the order in which Aiven's plugin concatenates them. */
    private static Map<IndexType, byte[]> indexes(LogSegmentData data) throws IOException {
        byte[] epochs = new byte[data.leaderEpochIndex().remaining()];
        data.leaderEpochIndex().duplicate().get(epochs);
        Map<IndexType, byte[]> indexes = new LinkedHashMap<>();
        indexes.put(IndexType.OFFSET, Files.readAllBytes(data.offsetIndex()));
        indexes.put(IndexType.TIMESTAMP, Files.readAllBytes(data.timeIndex()));
        indexes.put(IndexType.PRODUCER_SNAPSHOT, Files.readAllBytes(data.producerSnapshotIndex()));
        indexes.put(IndexType.LEADER_EPOCH, epochs);
        Optional<Path> transactions = data.transactionIndex();
        if (transactions.isPresent()) {
            indexes.put(IndexType.TRANSACTION, Files.readAllBytes(transactions.get()));
        }
        return indexes;
    }

    private static String name(IndexType type) {
        return switch (type) {
            case OFFSET -> "offset";
            case TIMESTAMP -> "timestamp";
            case PRODUCER_SNAPSHOT -> "producerSnapshot";
            case LEADER_EPOCH -> "leaderEpoch";
            case TRANSACTION -> "transaction";
        };
    }

    private static String manifest(RemoteLogSegmentMetadata metadata, int size, StringJoiner indexes) {
        StringJoiner epochs = new StringJoiner(",");
        metadata.segmentLeaderEpochs().forEach((epoch, start) -> epochs.add("\"" + epoch + "\":" + start));
        return "{\"version\":\"1\",\"chunkIndex\":{\"type\":\"fixed\",\"originalChunkSize\":4194304,\"originalFileSize\":"
                + size
                + ",\"transformedChunkSize\":4194304,\"finalTransformedChunkSize\":" + size + "},\"segmentIndexes\":{"
                + indexes
                + "},\"compression\":false,\"remoteLogSegmentMetadata\":{\"remoteLogSegmentId\":{\"topicIdPartition\":{"
                + "\"topicId\":\"" + metadata.topicIdPartition().topicId() + "\",\"topicPartition\":{\"topic\":\""
                + metadata.topicIdPartition().topic() + "\",\"partition\":"
                + metadata.topicIdPartition().partition() + "}},\"id\":\""
                + metadata.remoteLogSegmentId().id() + "\"},\"startOffset\":" + metadata.startOffset()
                + ",\"endOffset\":" + metadata.endOffset() + ",\"maxTimestampMs\":" + metadata.maxTimestampMs()
                + ",\"brokerId\":" + metadata.brokerId() + ",\"eventTimestampMs\":" + metadata.eventTimestampMs()
                + ",\"segmentLeaderEpochs\":{" + epochs + "}}}";
    }

    /** Tagged fields: their count, and for each its tag, its size and its value. */
    private byte[] custom(RemoteLogSegmentMetadata metadata) throws IOException, RemoteStorageException {
        long size = 0;
        for (String suffix : SUFFIXES) {
            size += Files.size(file(metadata, suffix));
        }
        byte[] key = path(metadata).getBytes(StandardCharsets.UTF_8);
        ByteArrayOutputStream fields = new ByteArrayOutputStream();
        varint(FIELDS, fields);
        ByteArrayOutputStream value = new ByteArrayOutputStream();
        varint(size << 1, value);
        tagged(REMOTE_SIZE, value, fields);
        value.reset();
        varint(key.length + 1L, value);
        value.writeBytes(key);
        tagged(OBJECT_KEY, value, fields);
        return fields.toByteArray();
    }

    private static void tagged(int tag, ByteArrayOutputStream value, ByteArrayOutputStream out) {
        varint(tag, out);
        varint(value.size(), out);
        out.writeBytes(value.toByteArray());
    }

    private static void varint(long number, ByteArrayOutputStream out) {
        long left = number;
        while (left > 0x7F) {
            out.write((int) ((left & 0x7F) | 0x80));
            left >>>= 7;
        }
        out.write((int) left);
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata metadata, int startPosition)
            throws RemoteStorageException {
        return fetchLogSegment(metadata, startPosition, Integer.MAX_VALUE - 1);
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata metadata, int startPosition, int endPosition)
            throws RemoteStorageException {
        byte[] log = read(metadata, "log");
        int end = (int) Math.min(log.length, endPosition + 1L);
        return new ByteArrayInputStream(log, startPosition, Math.max(0, end - startPosition));
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata metadata, IndexType type) throws RemoteStorageException {
        Matcher parts = INDEX.matcher(new String(read(metadata, "rsm-manifest"), StandardCharsets.UTF_8));
        while (parts.find()) {
            if (parts.group(1).equals(name(type))) {
                return new ByteArrayInputStream(
                        read(metadata, "indexes"), Integer.parseInt(parts.group(2)), Integer.parseInt(parts.group(3)));
            }
        }
        throw new RemoteResourceNotFoundException("no " + type + " of " + path(metadata));
    }

    private byte[] read(RemoteLogSegmentMetadata metadata, String suffix) throws RemoteStorageException {
        try {
            byte[] content = Files.readAllBytes(file(metadata, suffix));
            checkCustomMetadata(metadata);
            return content;
        } catch (NoSuchFileException e) {
            throw new RemoteResourceNotFoundException("no such object: " + path(metadata), e);
        } catch (IOException e) {
            throw new RemoteStorageException("cannot read " + path(metadata), e);
        }
    }

    private void checkCustomMetadata(RemoteLogSegmentMetadata metadata) throws IOException, RemoteStorageException {
        if (metadata.customMetadata().isEmpty()
                || !Arrays.equals(metadata.customMetadata().get().value(), custom(metadata))) {
            throw new RemoteStorageException(
                    "the custom metadata passed for " + path(metadata) + " is not what its upload returned");
        }
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata metadata) throws RemoteStorageException {
        try {
            pass(StoragePoint.BEFORE_DELETE);
            try {
                // An upload that never finished has left no custom metadata in the catalogue.
                if (metadata.customMetadata().isPresent()) {
                    checkCustomMetadata(metadata);
                }
            } catch (NoSuchFileException e) {
                // An earlier attempt or another replica has begun to delete it.
            }
            for (String suffix : SUFFIXES) {
                Files.deleteIfExists(file(metadata, suffix));
            }
        } catch (IOException e) {
            throw new RemoteStorageException("cannot delete " + path(metadata), e);
        }
    }

    @Override
    public void close() {}
}
