package dev.shelfmark.tool.bucket;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.TextualId;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * The layout of the RemoteStorageManager that the quickstart and the tests use:
 * {@code TOPICID/PARTITION/SEGMENTID/FILE}. The file {@code custom-metadata} has what the manager returned for the
 * upload. Keys contain neither the topic's name nor the start offset.
 */
public final class DirectoryLayout implements SegmentLayout {

    private static final String LOG = "segment";
    private static final String CHECKPOINT = "LEADER_EPOCH";
    private static final String TRANSACTIONS = "TRANSACTION";
    private static final String CUSTOM_METADATA = "custom-metadata";
    private static final Set<String> FILES = Collections.unmodifiableSet(
            new LinkedHashSet<>(List.of(LOG, "OFFSET", "TIMESTAMP", "PRODUCER_SNAPSHOT", CHECKPOINT, CUSTOM_METADATA)));
    private static final Pattern KEY = Pattern.compile(ObjectName.ID + "/([0-9]{1,9})/" + ObjectName.ID + "/("
            + String.join("|", FILES) + "|" + TRANSACTIONS + ")");
    private static final int KEY_PARTS = 4;
    private static final int MOST_CHECKPOINT_BYTES = 128 * 1024;
    private static final int MOST_CUSTOM_BYTES = 32 * 1024;

    // Positions in the header of a record batch. Its length counts from the end of that field.
    private static final int LENGTH_AT = 8;
    private static final int MAGIC_AT = 16;
    private static final int LAST_OFFSET_DELTA_AT = 23;
    private static final int MAX_TIMESTAMP_AT = 35;

    @Override
    public String name() {
        return "directory";
    }

    @Override
    public Optional<ObjectName> parse(String key) {
        return ObjectName.match(KEY, KEY_PARTS, key);
    }

    @Override
    public Set<String> required() {
        return FILES;
    }

    @Override
    public Set<String> optional() {
        return Set.of(TRANSACTIONS);
    }

    @Override
    public String topicPrefix(String topic, UUID topicId) {
        return TextualId.of(topicId) + "/";
    }

    @Override
    public String segmentPrefix(String topic, SegmentName segment, long startOffset) {
        return topicPrefix(topic, segment.topicId()) + segment.partition() + "/" + TextualId.of(segment.segmentId())
                + "/";
    }

    @Override
    public SegmentDescription describe(StoredSegment segment, ObjectStorage storage)
            throws UnreadableSegmentException, IOException {
        StoredObject log = segment.object(LOG, Integer.MAX_VALUE);
        Batches batches = batches(log, storage);
        byte[] checkpoint = read(segment.object(CHECKPOINT, MOST_CHECKPOINT_BYTES), storage);
        StoredObject transactions = segment.files().get(TRANSACTIONS);
        Instant modified = segment.lastModified();
        return new SegmentDescription(
                null,
                batches.firstOffset(),
                batches.lastOffset(),
                epochs(new String(checkpoint, StandardCharsets.UTF_8), batches),
                batches.maxTimestampMs(),
                (int) log.size(),
                transactions == null || transactions.size() == 0,
                CustomMetadata.of(read(segment.object(CUSTOM_METADATA, MOST_CUSTOM_BYTES), storage)),
                SegmentDescription.UNKNOWN_BROKER,
                -1,
                modified == null ? -1 : modified.toEpochMilli());
    }

    private static byte[] read(StoredObject object, ObjectStorage storage)
            throws IOException, UnreadableSegmentException {
        try (InputStream in = storage.open(object.key())) {
            return in.readNBytes((int) object.size());
        }
    }

    private record Batches(long firstOffset, long lastOffset, long maxTimestampMs) {}

    /** Reads the headers of the log's batches, and skips their records. */
    private static Batches batches(StoredObject log, ObjectStorage storage)
            throws IOException, UnreadableSegmentException {
        ByteBuffer header = ByteBuffer.allocate(MAX_TIMESTAMP_AT + Long.BYTES);
        Batches seen = new Batches(Long.MAX_VALUE, -1, RecordBatch.NO_TIMESTAMP);
        try (DataInputStream in = new DataInputStream(storage.open(log.key()))) {
            long at = 0;
            do {
                in.readFully(header.array());
                long first = header.getLong(0);
                long last = first + header.getInt(LAST_OFFSET_DELTA_AT);
                long bytes = LENGTH_AT + Integer.BYTES + (long) header.getInt(LENGTH_AT);
                boolean fits = bytes >= header.capacity() && bytes <= log.size() - at;
                boolean ascends = seen.lastOffset() < first && first <= last;
                if (!fits || !ascends || header.get(MAGIC_AT) != RecordBatch.MAGIC_VALUE_V2) {
                    throw new UnreadableSegmentException("its log has no valid batch of format 2 at byte " + at);
                }
                long timestamp = Math.max(seen.maxTimestampMs(), header.getLong(MAX_TIMESTAMP_AT));
                seen = new Batches(Math.min(seen.firstOffset(), first), last, timestamp);
                in.skipNBytes(bytes - header.capacity());
                at += bytes;
            } while (at < log.size());
        } catch (EOFException e) {
            throw new UnreadableSegmentException("its log is cut short", e);
        }
        return seen;
    }

    /**
     * Takes a segment's epochs from Kafka's checkpoint: the version, the number of entries, and each epoch with its start
     * offset. The first epoch begins inside the segment if records were deleted before the upload.
     */
    private static LeaderEpochs epochs(String checkpoint, Batches log) throws UnreadableSegmentException {
        String[] words = checkpoint.strip().split("\\s+", -1);
        TreeMap<Integer, Long> epochs = new TreeMap<>();
        try {
            if (words.length < 2 || !words[0].equals("0") || words.length != 2 + 2L * Integer.parseInt(words[1])) {
                throw new IllegalArgumentException("it is cut short or not of version 0");
            }
            for (int i = 2; i < words.length; i += 2) {
                long start = Long.parseLong(words[i + 1]);
                if (start <= log.firstOffset()) {
                    epochs.clear();
                }
                if (start <= log.lastOffset()) {
                    epochs.put(Integer.parseInt(words[i]), Math.max(start, log.firstOffset()));
                }
            }
            return LeaderEpochs.of(epochs);
        } catch (IllegalArgumentException e) {
            throw new UnreadableSegmentException("its leader-epoch checkpoint is invalid: " + e.getMessage(), e);
        }
    }
}
