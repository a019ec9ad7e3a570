package dev.shelfmark.tool.repair;

import static dev.shelfmark.tool.repair.ModelCatalogue.KEY;
import static dev.shelfmark.tool.repair.ModelCatalogue.TOPIC;

import com.google.common.primitives.Bytes;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.AivenObjects;
import dev.shelfmark.tool.repair.ModelLog.Message;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/** A directory in the layout of Aiven's storage plugin, which remembers the records that went into each object. */
final class ModelBucket {

    /** A segment's objects, in the order in which they are written. */
    static final List<String> FILES = List.of("log", "indexes", "rsm-manifest");

    final Path directory;

    /** Every upload that has ever begun, oldest first. */
    final List<Upload> uploads = new ArrayList<>();

    /** Whether manifests have the field txnIdxEmpty, which depends on the version of Kafka. */
    boolean hasNewManifests = true;

    boolean hasCustomMetadata;

    ModelBucket(Path directory) throws IOException {
        this.directory = Files.createDirectory(directory);
    }

    Upload begin(SegmentRecord segment, List<Message> records) {
        Upload upload = new Upload(segment, records);
        uploads.add(upload);
        return upload;
    }

    /** The uploads of which at least one object is left. */
    List<Upload> stored() {
        return uploads.stream()
                .filter(upload -> FILES.stream().anyMatch(upload::has))
                .toList();
    }

    /** One attempt to upload a segment. */
    final class Upload {
        final SegmentRecord segment;
        final List<Message> records;

        /** Whether a row has ever said that a broker began to delete the segment. */
        boolean isCondemned;

        /** Whether its deletion began because tiering was turned off, and stopped halfway. */
        boolean hasOutlivedTiering;

        private final Map<String, byte[]> contents;
        private final String keyWithoutSuffix;

        private Upload(SegmentRecord segment, List<Message> records) {
            this.segment = segment;
            this.records = records;
            int size = segment.sizeInBytes();
            byte[] manifest =
                    AivenObjects.manifest(TOPIC, KEY.topicId(), KEY.partition(), segment, hasNewManifests, size);
            contents = Map.of(
                    "log", batchesOf(records), "indexes", new byte[AivenObjects.INDEX_BYTES], "rsm-manifest", manifest);
            keyWithoutSuffix = AivenObjects.key(TOPIC, KEY.topicId(), KEY.partition(), segment, "log")
                    .replace(".log", "");
        }

        private static byte[] batchesOf(List<Message> records) {
            ByteBuffer batches = ByteBuffer.allocate(records.size() * ModelLog.RECORD_BYTES);
            for (Message message : records) {
                SimpleRecord record = new SimpleRecord(message.produced().toEpochMilli(), (byte[]) null);
                batches.put(MemoryRecords.withRecords(message.offset(), Compression.NONE, message.epoch(), record)
                        .buffer());
            }
            return batches.array();
        }

        UUID id() {
            return segment.segmentId();
        }

        boolean has(String file) {
            return path(file).toFile().exists();
        }

        boolean isIntact() {
            return FILES.stream().allMatch(this::isIntact);
        }

        boolean isIntact(String file) {
            return path(file).toFile().length() == content(file).length;
        }

        void write(String file) {
            write(file, content(file));
        }

        private void write(String file, byte[] content) {
            try {
                Files.createDirectories(path(file).getParent());
                Files.write(path(file), content);
                Files.setLastModifiedTime(path(file), FileTime.fromMillis(segment.eventTimestampMs()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void truncate(String file) {
            if (has(file)) {
                write(file, Arrays.copyOf(content(file), content(file).length / 2));
            }
        }

        void delete(String file) {
            try {
                Files.deleteIfExists(path(file));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Encodes REMOTE_SIZE and OBJECT_KEY as tagged fields, by hand so that it is independent of the command. */
        @Nullable
        CustomMetadata customMetadata() {
            if (!hasCustomMetadata) {
                return null;
            }
            int size = contents.values().stream()
                    .mapToInt(content -> content.length)
                    .sum();
            byte keyLength = (byte) (keyWithoutSuffix.length() + 1);
            byte[] fieldCount = {2};
            ByteBuffer sizeField = ByteBuffer.allocate(2 + ByteUtils.sizeOfVarlong(size));
            ByteUtils.writeVarlong(size, sizeField.put((byte) 0).put((byte) ByteUtils.sizeOfVarlong(size)));
            byte[] keyHeader = {2, keyLength, keyLength};
            return CustomMetadata.of(Bytes.concat(
                    fieldCount, sizeField.array(), keyHeader, keyWithoutSuffix.getBytes(StandardCharsets.UTF_8)));
        }

        private byte[] content(String file) {
            return Objects.requireNonNull(contents.get(file));
        }

        private Path path(String file) {
            return directory.resolve(keyWithoutSuffix + "." + file);
        }

        @Override
        public String toString() {
            return "#%s (%s-%s, epochs %s)"
                    .formatted(
                            uploads.indexOf(this),
                            segment.startOffset(),
                            segment.endOffset(),
                            segment.leaderEpochs().toMap());
        }
    }
}
