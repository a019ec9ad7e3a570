package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.store.admin.CatalogueListing.MAX_PAGE;

import dev.shelfmark.jdbc.partition.BinaryArrays;
import dev.shelfmark.jdbc.partition.SegmentColumns;
import dev.shelfmark.jdbc.partition.StateCodes;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.SegmentIdOrder;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.CatalogueListing.Listed;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.Prefetched;
import dev.shelfmark.store.admin.Prefetched.Scope;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;

/** Collects and decodes the rows that {@link PartitionPrefetch} selects of one partition. One that was never written has none. */
final class PrefetchedRows {

    private final List<SegmentRecord> live = new ArrayList<>();
    private final List<SegmentRecord> deleted = new ArrayList<>();
    private final NavigableMap<Integer, Long> storedOffsets = new TreeMap<>();
    private PartitionHead headWithoutOffsets = PartitionHead.NEW;
    private boolean segmentsWereSkipped;
    private boolean hasUnreadableRow;

    /** Takes a row of the statement for segments, from behind its place. */
    void addSegment(CopiedRow row) {
        try {
            segmentsWereSkipped = row.readBoolean();
            if (!row.isNull()) {
                SegmentRecord segment = readSegment(row);
                boolean isDeleted = row.readBoolean();
                (isDeleted ? deleted : live).add(segment);
            }
        } catch (StoreException.Corrupt | IllegalArgumentException reportedByThePages) {
            hasUnreadableRow = true;
        }
    }

    /** Takes a row of the statement for heads, from behind its place. */
    void addHead(CopiedRow row) {
        try {
            headWithoutOffsets = readHead(row);
            if (!row.isNull()) {
                storedOffsets.put(row.readInt(), row.readLong());
            }
        } catch (StoreException.Corrupt | IllegalArgumentException reportedByThePages) {
            hasUnreadableRow = true;
        }
    }

    Prefetched toPrefetched(Scope scope) {
        boolean isLarge = segmentsWereSkipped || live.size() > MAX_PAGE || deleted.size() > MAX_PAGE;
        if (isLarge || hasUnreadableRow) {
            return Prefetched.NOTHING;
        }
        return switch (scope) {
            case LIVE_SEGMENTS -> new Prefetched(toPage(live), null, null);
            case ALL_SEGMENTS -> new Prefetched(toPage(live), toPage(deleted), null);
            case SEGMENTS_AND_HEAD -> new Prefetched(toPage(live), toPage(deleted), head());
        };
    }

    private PartitionHead head() {
        return headWithoutOffsets.with(headWithoutOffsets.version(), storedOffsets);
    }

    private static PartitionHead readHead(CopiedRow row) {
        long version = row.readLong();
        long liveSegments = row.readLong();
        long maxOffsetSpan = row.readLong();
        PartitionDeletion deletion = StateCodes.partitionDeletion(row.readShortOrNull());
        String topicName = row.readText();
        return new PartitionHead(
                version, topicName, liveSegments, maxOffsetSpan, deletion, Collections.emptyNavigableMap());
    }

    private static SegmentRecord readSegment(CopiedRow row) {
        UUID segmentId = row.readUuid();
        long version = row.readLong();
        long startOffset = row.readLong();
        long endOffset = row.readLong();
        int[] epochs = BinaryArrays.integers(row.readBytesOrNull());
        long[] epochStartOffsets = BinaryArrays.longs(row.readBytesOrNull());
        return SegmentRecord.builder(segmentId, startOffset, endOffset, LeaderEpochs.of(epochs, epochStartOffsets))
                .state(SegmentState.ofCode(row.readShort()))
                .customMetadata(SegmentColumns.customMetadata(row.readBytesOrNull()))
                .maxTimestampMs(row.readLong())
                .sizeInBytes(row.readInt())
                .txnIndexEmpty(row.readBoolean())
                .brokerId(row.readInt())
                .eventTimestampMs(row.readLong())
                .finishedVersion(row.readLong())
                .version(version)
                .build();
    }

    private static Page<SegmentRecord> toPage(List<SegmentRecord> segments) {
        segments.sort(PrefetchedRows::compareAsListed);
        List<Listed<SegmentRecord>> items = new ArrayList<>(segments.size());
        for (SegmentRecord segment : segments) {
            items.add(new Found<>(segment));
        }
        return new Page<>(items, null);
    }

    private static int compareAsListed(SegmentRecord one, SegmentRecord other) {
        return one.startOffset() == other.startOffset()
                ? SegmentIdOrder.compare(one.segmentId(), other.segmentId())
                : Long.compare(one.startOffset(), other.startOffset());
    }
}
