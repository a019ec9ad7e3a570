package dev.shelfmark.tool.restore;

import dev.shelfmark.tool.storage.reader.OffsetRange;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The records of a planned partition that do not come back.
 *
 * @param saved the log at the time of the backup, without what has expired since
 * @param gaps the offsets within the planned log that no segment holds
 */
record PartitionLoss(Plan.Partition partition, Backup.Log saved, List<OffsetRange> gaps) {

    /** Returns the offsets between the saved and the planned log start. Neither rows nor retention explain them. */
    Optional<OffsetRange> beforeStart() {
        if (saved.equals(Backup.Log.UNKNOWN) || partition.log().start() <= saved.start()) {
            return Optional.empty();
        }
        return Optional.of(new OffsetRange(saved.start(), partition.log().start()));
    }

    /** Counts the offsets that are known not to come back; null if there is neither a backup nor a gap. */
    @Nullable
    Long lostAtLeast() {
        if (saved.equals(Backup.Log.UNKNOWN) && gaps.isEmpty()) {
            return null;
        }
        long atStart = beforeStart().map(OffsetRange::size).orElse(0L);
        long inGaps = gaps.stream().mapToLong(OffsetRange::size).sum();
        long atEnd = Math.max(0, saved.end() - partition.log().end());
        return atStart + inGaps + atEnd;
    }

    /** Names some offsets of this partition in a message. */
    String describe(OffsetRange offsets) {
        return partition.name() + " (offsets " + offsets + ")";
    }
}
