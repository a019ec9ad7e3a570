package dev.shelfmark.tool.restore.cluster;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.storage.reader.LogChoice;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.support.log.CountedLog;
import dev.shelfmark.tool.support.log.ExpiredOffsets;
import dev.shelfmark.tool.support.log.GivenUpGaps;
import dev.shelfmark.tool.support.log.RetentionLimits;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a restore can bring back of a partition, and which of its tiered records are missing.
 *
 * @param saved the log's offsets at the time of the backup
 * @param missingFrom the records from this offset up to the log's start were tiered, and nothing shows that Kafka has
 *     deleted them
 * @param gaps the offsets within the log that are not in any segment
 * @param givenUp those of the gaps that the lost cluster had given up
 * @param uploadsMs when the log's segments were uploaded
 * @param candidates see {@link TieredLog}
 * @param isInBackup see {@link TieredLog}
 */
record LostPartition(
        Plan.Log log,
        SettingsBackup.Log saved,
        long missingFrom,
        List<OffsetRange> gaps,
        List<OffsetRange> givenUp,
        @Nullable SegmentRecord lastSegment,
        LongSummaryStatistics uploadsMs,
        List<LogChoice.Candidate> candidates,
        boolean isInBackup) {

    /** What the backup says about a partition of one of its topics. */
    record Saved(SettingsBackup.Log log, RetentionLimits retention, long takenAtMs) {}

    /**
     * Compares a partition's segments with the backup.
     *
     * @param saved null if the topic is not in the backup
     * @param allRows reads the partition's rows in every state, which we need only if the log starts too late or has a gap
     */
    static LostPartition of(
            TieredLog tiered, @Nullable Saved saved, Supplier<List<SegmentRecord>> allRows, Instant now) {
        SettingsBackup.Log before = saved == null ? SettingsBackup.Log.UNKNOWN : saved.log();
        Plan.Log log = tiered.plan();
        if (log.segments() == 0 && before.tieredEnd() > log.end()) {
            log = emptyAt(before.tieredEnd(), log);
        }
        long missingFrom = log.start();
        if (saved == null) {
            missingFrom = log.start() == 0 ? 0 : firstRetired(allRows.get(), log.start());
        } else if (log.start() > before.start()
                && !retentionExplains(tiered, log, saved, now)
                && !wasDeletedByKafka(allRows.get(), log.start() - 1)) {
            missingFrom = before.start();
        }
        return new LostPartition(
                log,
                before,
                missingFrom,
                tiered.lineage().gaps(),
                givenUp(tiered, allRows),
                tiered.lineage().last().orElse(null),
                tiered.lineage().segments().stream()
                        .mapToLong(SegmentRecord::eventTimestampMs)
                        .summaryStatistics(),
                tiered.candidates(),
                tiered.isInBackup());
    }

    private static List<OffsetRange> givenUp(TieredLog tiered, Supplier<List<SegmentRecord>> allRows) {
        List<OffsetRange> gaps = tiered.lineage().gaps();
        if (gaps.isEmpty()) {
            return gaps;
        }
        RangeSet<Long> recorded = new GivenUpGaps(allRows.get(), List.of())
                .offsetsBetween(tiered.lineage().segments());
        return gaps.stream()
                .filter(gap -> recorded.encloses(Range.closedOpen(gap.start(), gap.end())))
                .toList();
    }

    private static Plan.Log emptyAt(long offset, Plan.Log log) {
        return new Plan.Log(offset, offset, new TreeMap<>(), log.leaderEpoch(), 0, 0, log.version());
    }

    private static boolean retentionExplains(TieredLog tiered, Plan.Log log, Saved saved, Instant now) {
        if (log.segments() > 0) {
            // Kafka also counted the active segment, which was not tiered.
            long activeBytes =
                    tiered.lineage().last().map(SegmentRecord::sizeInBytes).orElse(0);
            return CountedLog.withPlugin(tiered.lineage().segments(), 0, activeBytes)
                    .explainsItsStart(saved.retention(), now);
        }
        // Without a segment to go by, we only know that the saved records are older than the backup.
        return log.end() <= saved.log().end() && saved.retention().hasExpired(saved.takenAtMs(), now);
    }

    /** Kafka deletes a log from its start, so all lower offsets are gone too, even if their rows have been purged. */
    private static boolean wasDeletedByKafka(List<SegmentRecord> rows, long offset) {
        return rows.stream()
                .anyMatch(row -> ExpiredOffsets.isDeletedByBroker(row)
                        && row.startOffset() <= offset
                        && offset <= row.endOffset());
    }

    /** Returns the start of the segments before {@code start} that {@code repair} has retired and Kafka has not deleted. */
    private static long firstRetired(List<SegmentRecord> rows, long start) {
        if (wasDeletedByKafka(rows, start - 1)) {
            return start;
        }
        return rows.stream()
                .filter(row -> row.finishedVersion() != 0 && !row.finished() && !ExpiredOffsets.isDeletedByBroker(row))
                .mapToLong(SegmentRecord::startOffset)
                .reduce(start, Math::min);
    }

    /** Returns the partition of a compacted topic, which begins empty, whatever was tiered in the past. */
    LostPartition withoutSegments() {
        return new LostPartition(
                emptyAt(saved.start(), log),
                saved,
                saved.start(),
                List.of(),
                List.of(),
                null,
                new LongSummaryStatistics(),
                List.of(),
                true);
    }

    /** Returns the tiered offsets that are missing before the log's start. */
    Optional<OffsetRange> missingStart() {
        return missingFrom < log.start() ? Optional.of(new OffsetRange(missingFrom, log.start())) : Optional.empty();
    }

    /** Returns the tiered offsets that are missing between the segments, or after the last one, unless they were given up. */
    List<OffsetRange> missingLater() {
        List<OffsetRange> missing = new ArrayList<>(gaps);
        missing.removeAll(givenUp);
        if (log.segments() > 0 && saved.tieredEnd() > log.end()) {
            missing.add(new OffsetRange(log.end(), saved.tieredEnd()));
        }
        return missing;
    }

    /** Counts the offsets that are known to be lost. Returns null if there is neither a backup nor a gap to go by. */
    @Nullable
    Long lostAtLeast() {
        long tiered = log.start()
                - missingFrom
                + gaps.stream().mapToLong(OffsetRange::size).sum();
        if (tiered == 0 && !saved.hasEnd()) {
            return null;
        }
        return tiered + Math.max(0, saved.end() - log.end());
    }
}
