package dev.shelfmark.tool.bucket;

import dev.shelfmark.store.CustomMetadata;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A layout without a manifest. Segments are described from their log and leader-epoch checkpoint. */
abstract class CheckpointLayout implements SegmentLayout {

    private final String log;
    private final String checkpoint;
    private final String transactions;

    /**
     * Names the files that are read.
     *
     * @param log the log
     * @param checkpoint the leader-epoch checkpoint
     * @param transactions the transaction index, which may be missing
     */
    CheckpointLayout(String log, String checkpoint, String transactions) {
        this.log = log;
        this.checkpoint = checkpoint;
        this.transactions = transactions;
    }

    @Override
    public final Set<String> optional() {
        return Set.of(transactions);
    }

    /** The topic's name, or null if the key does not contain it. */
    abstract @Nullable String topic(StoredObject log);

    /** The start offset, or -1 if the key does not contain it. */
    abstract long startOffset(StoredObject log);

    /** The custom metadata of the RemoteStorageManager, or null if it keeps none. */
    @Nullable
    CustomMetadata customMetadata(StoredSegment segment, ObjectContents contents) throws IOException {
        return null;
    }

    @Override
    public final SegmentDescription describe(StoredSegment segment, ObjectContents contents)
            throws UnreadableSegmentException, IOException {
        StoredObject file = segment.object(log);
        if (file.size() > Integer.MAX_VALUE) {
            throw new UnreadableSegmentException("its log has " + file.size() + " bytes");
        }
        LogEnd end;
        try (InputStream in = contents.open(file.key())) {
            end = LogEnd.read(in, file.size());
        }
        long start = startOffset(file);
        if (start < 0) {
            start = end.firstOffset();
        }
        if (end.firstOffset() < start) {
            throw new UnreadableSegmentException("its log begins at offset " + end.firstOffset()
                    + ", before the start offset " + start + " in its key");
        }
        EpochCheckpoint epochs;
        try (InputStream in = contents.open(segment.object(checkpoint).key())) {
            epochs = EpochCheckpoint.read(in);
        }
        StoredObject index = segment.files().get(transactions);
        Instant modified = segment.lastModified();
        return new SegmentDescription(
                topic(file),
                start,
                end.lastOffset(),
                epochs.within(start, end.lastOffset()),
                end.maxTimestampMs(),
                (int) file.size(),
                index == null || index.size() == 0,
                customMetadata(segment, contents),
                SegmentDescription.UNKNOWN_BROKER,
                -1,
                modified == null ? -1 : modified.toEpochMilli());
    }
}
