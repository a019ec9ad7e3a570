package dev.shelfmark.compat.remote;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;

/**
 * The files of one uploaded segment: {@code <root>/<topic id>/<partition>/<segment id>/}, holding {@code segment},
 * {@code custom-metadata} and one file per index. The directory appears complete or not at all.
 */
final class SegmentDirectory {

    private static final String SEGMENT = "segment";
    private static final String CUSTOM_METADATA = "custom-metadata";

    private final Path directory;

    SegmentDirectory(Path root, RemoteLogSegmentMetadata metadata) {
        this.directory = root.resolve(metadata.topicIdPartition().topicId().toString())
                .resolve(Integer.toString(metadata.topicIdPartition().partition()))
                .resolve(metadata.remoteLogSegmentId().id().toString());
    }

    CustomMetadata write(LogSegmentData data) throws IOException {
        Path partial = directory.resolveSibling(directory.getFileName() + ".part");
        Utils.delete(partial.toFile());
        Files.createDirectories(partial);
        Files.copy(data.logSegment(), partial.resolve(SEGMENT));
        for (Map.Entry<IndexType, byte[]> index : indexes(data).entrySet()) {
            Files.write(partial.resolve(index.getKey().name()), index.getValue());
        }
        byte[] custom = fingerprint(partial.resolve(SEGMENT));
        Files.write(partial.resolve(CUSTOM_METADATA), custom);

        Utils.delete(directory.toFile());
        Files.move(partial, directory, StandardCopyOption.ATOMIC_MOVE);
        return new CustomMetadata(custom);
    }

    boolean exists() {
        return Files.isDirectory(directory);
    }

    /** Whether these are exactly the bytes that {@link #write} returned. */
    boolean wrote(Optional<CustomMetadata> custom) throws IOException {
        return custom.isPresent()
                && Arrays.equals(custom.get().value(), Files.readAllBytes(directory.resolve(CUSTOM_METADATA)));
    }

    Path segment() {
        return directory.resolve(SEGMENT);
    }

    Path index(IndexType type) {
        return directory.resolve(type.name());
    }

    void delete() throws IOException {
        Utils.delete(directory.toFile());
    }

    @Override
    public String toString() {
        return directory.toString();
    }

    private static byte[] fingerprint(Path file) throws IOException {
        CRC32C checksum = new CRC32C();
        byte[] content = Files.readAllBytes(file);
        checksum.update(content);
        return ("crc32c=" + Long.toHexString(checksum.getValue()) + " bytes=" + content.length)
                .getBytes(StandardCharsets.US_ASCII);
    }

    /** Reads the indexes of an upload, in the order in which Aiven's plugin concatenates them. */
    static Map<IndexType, byte[]> indexes(LogSegmentData data) throws IOException {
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
}
