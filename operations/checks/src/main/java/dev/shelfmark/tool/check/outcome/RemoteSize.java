package dev.shelfmark.tool.check.outcome;

import dev.shelfmark.catalogue.rules.SmallestCover;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * The segments of a partition that were uploaded and not yet deleted at one version. A catalogue does not store this
 * sum, so we add it up once and then follow the rows that change.
 *
 * @param endOffset the highest offset that was ever counted, or -1
 * @param unfinished the live segments whose upload has not finished, which only the summary's count includes
 * @param secondCopies the sizes of the segments that retention may not count, by id. They are part of {@code bytes}
 */
public record RemoteSize(
        long version,
        long segments,
        long bytes,
        long endOffset,
        Set<UUID> unfinished,
        Map<UUID, Integer> secondCopies) {

    /** The size of a partition before its first change. */
    static final RemoteSize ZERO = new RemoteSize(0, 0, 0, -1, Set.of(), Map.of());

    /** Stands for a size that only a reading of all rows can tell. */
    static final RemoteSize UNKNOWN = new RemoteSize(0, -1, -1, -1, Set.of(), Map.of());

    /**
     * Returns the size at a later version.
     *
     * @param rows every row that has changed since this size's version, read at the later version or afterwards. Other
     *     rows do no harm
     */
    RemoteSize at(long laterVersion, Collection<SegmentRecord> rows) {
        long newSegments = segments;
        long newBytes = bytes;
        long newEnd = endOffset;
        Set<UUID> stillUnfinished = new HashSet<>(unfinished);
        for (SegmentRecord row : rows) {
            int change = count(row, laterVersion) - count(row, version);
            newSegments += change;
            newBytes += (long) change * row.sizeInBytes();
            newEnd = change > 0 ? Math.max(newEnd, row.endOffset()) : newEnd;
            if (row.state().live() && !wasUploaded(row) && row.version() <= laterVersion) {
                stillUnfinished.add(row.segmentId());
            } else if (change > 0 || row.version() <= laterVersion) {
                stillUnfinished.remove(row.segmentId());
            }
        }
        return new RemoteSize(
                laterVersion,
                newSegments,
                newBytes,
                newEnd,
                Set.copyOf(stillUnfinished),
                secondCopiesAt(laterVersion, rows));
    }

    /** We no longer have the earlier rows, so a new segment that overlaps them passes for a copy until all are read again. */
    private Map<UUID, Integer> secondCopiesAt(long laterVersion, Collection<SegmentRecord> rows) {
        Map<UUID, Integer> copies = new HashMap<>(secondCopies);
        List<SegmentRecord> appended = new ArrayList<>();
        for (SegmentRecord row : rows) {
            int change = count(row, laterVersion) - count(row, version);
            if (change < 0) {
                copies.remove(row.segmentId());
            } else if (change > 0 && row.startOffset() <= endOffset) {
                copies.put(row.segmentId(), row.sizeInBytes());
            } else if (change > 0 && row.finished()) {
                appended.add(row);
            }
        }
        SmallestCover.OF_ROWS
                .secondCopies(appended.stream(), 0)
                .forEach(row -> copies.put(row.segmentId(), row.sizeInBytes()));
        return Map.copyOf(copies);
    }

    /** Whether this size accounts for exactly the live segments that a summary counts. */
    boolean matches(PartitionSummary summary) {
        return segments + unfinished.size() == summary.liveSegments();
    }

    /** Returns 1 if the segment was uploaded and not yet deleted at that version, and otherwise 0. */
    private static int count(SegmentRecord row, long version) {
        long uploadedAt = row.finishedVersion() == 0 ? row.version() : row.finishedVersion();
        boolean uploaded = wasUploaded(row) && version > 0 && uploadedAt <= version;
        return uploaded && (row.state().live() || row.version() > version) ? 1 : 0;
    }

    /** Whether a segment's upload has finished, even if the segment has been deleted since. */
    static boolean wasUploaded(SegmentRecord row) {
        return row.finished() || row.finishedVersion() != 0;
    }
}
