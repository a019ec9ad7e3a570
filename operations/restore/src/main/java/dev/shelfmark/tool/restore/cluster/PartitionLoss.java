package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes which records of a partition the restore cannot bring back.
 *
 * @param saved the log's offsets at the time of the backup, excluding records that have expired since
 * @param gaps the offsets within the planned log that are not in any segment
 */
record PartitionLoss(Plan.Partition partition, SettingsBackup.Log saved, List<OffsetRange> gaps) {

    /**
     * Returns the offsets between the saved and the planned log start offset, if there are any. Their absence is
     * explained neither by the catalogue nor by retention.
     */
    Optional<OffsetRange> beforeStart() {
        if (partition.log().start() <= saved.start()) {
            return Optional.empty();
        }
        return Optional.of(new OffsetRange(saved.start(), partition.log().start()));
    }

    /** Counts the offsets that are known to be lost. Returns null if there is neither a backup nor a gap to go by. */
    @Nullable
    Long lostAtLeast() {
        if (!saved.hasEnd() && gaps.isEmpty() && beforeStart().isEmpty()) {
            return null;
        }
        long atStart = beforeStart().map(OffsetRange::size).orElse(0L);
        long inGaps = gaps.stream().mapToLong(OffsetRange::size).sum();
        long atEnd = Math.max(0, saved.end() - partition.log().end());
        return atStart + inGaps + atEnd;
    }

    /** Formats a range of this partition's offsets for a message. */
    String describe(OffsetRange offsets) {
        return partition.name() + " (offsets " + offsets + ")";
    }
}
