package dev.shelfmark.tool.check.outcome;

import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/**
 * The segments of a partition that were uploaded and not yet deleted at one version. A catalogue does not store this
 * sum, so we add it up once and then follow the rows that change.
 *
 * @param endOffset the highest offset that was ever counted, or -1
 * @param unfinished the live segments whose upload has not finished, which only the summary's count includes
 */
record RemoteSize(long version, long segments, long bytes, long endOffset, Set<UUID> unfinished) {

    /** The size of a partition before its first change. */
    static final RemoteSize ZERO = new RemoteSize(0, 0, 0, -1, Set.of());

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
        return new RemoteSize(laterVersion, newSegments, newBytes, newEnd, Set.copyOf(stillUnfinished));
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
