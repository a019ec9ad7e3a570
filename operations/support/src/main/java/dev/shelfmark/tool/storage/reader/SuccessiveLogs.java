package dev.shelfmark.tool.storage.reader;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.log.EarlierLog;
import dev.shelfmark.tool.support.log.LeaderLog;
import dev.shelfmark.tool.support.log.LogOrigin;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Splits a partition's rows into the logs that the partition has had. It has had several if all replicas lost their
 * disks, because Kafka then starts again at offset 0, in a newer leader epoch.
 *
 * <p>A leader epoch begins a new log if no older epoch has a lower offset, and no segment leads from an older epoch to
 * this or a newer one. For example, after epoch 0 with the offsets
 * 500 to 999:
 *
 * <ul>
 *   <li>epoch 1 from offset 0 begins a new log;
 *   <li>epoch 1 from offset 700 continues the log, after an unclean election or as a second copy;
 *   <li>epoch 1 from offset 2000 continues the log after a gap.
 * </ul>
 *
 * <p>Deleted rows count too, because retention deletes the very segments that show where an epoch began.
 */
public final class SuccessiveLogs {

    /**
     * The time during which a partition had a log, as far as its uploads tell. The periods of a partition's logs follow
     * each other without a break, whatever the brokers' clocks said.
     *
     * @param afterMs the first upload. For the oldest log of a partition that no broker serves it is {@code
     *     Long.MIN_VALUE}, because that log may have begun long before its rows tell, and a restore that passed it over
     *     would leave out the whole partition
     * @param untilMs the first upload of the next log, or {@code Long.MAX_VALUE}
     */
    public record Period(long afterMs, long lastUploadMs, long untilMs) {
        /** Whether this is the newest log that had an upload before the time. */
        public boolean includes(long timeMs) {
            return afterMs < timeMs && timeMs <= untilMs;
        }
    }

    /** One log, with at least one row. */
    public record Log(List<SegmentRecord> rows, Period period) {
        /** Returns the offsets from the first record to the last. */
        public OffsetRange offsets() {
            return offsetsOf(rows);
        }
    }

    /** The rows of each log, oldest first, except that a served log always comes last. */
    private final List<List<SegmentRecord>> logs;

    private final boolean isLastServed;

    private SuccessiveLogs(List<List<SegmentRecord>> logs, boolean isLastServed) {
        this.logs = logs;
        this.isLastServed = isLastServed;
    }

    /**
     * Splits the rows by themselves, which cannot show a log that has no upload yet.
     *
     * @param rows live and deleted rows, of which those of uploads that never finished are ignored
     */
    public static SuccessiveLogs of(Collection<SegmentRecord> rows) {
        NavigableMap<Integer, List<SegmentRecord>> byFirstEpoch = rows.stream()
                .filter(row -> row.finished() || row.finishedVersion() != 0)
                .filter(row -> !row.epochRanges().isEmpty())
                .collect(Collectors.groupingBy(row -> firstRange(row).epoch(), TreeMap::new, Collectors.toList()));
        List<List<SegmentRecord>> logs = new ArrayList<>();
        long lowestOffset = Long.MAX_VALUE;
        int highestEpoch = Integer.MIN_VALUE;
        for (var epoch : byFirstEpoch.entrySet()) {
            long start = offsetsOf(epoch.getValue()).start();
            if (start <= lowestOffset && epoch.getKey() > highestEpoch) {
                logs.add(new ArrayList<>());
            }
            logs.get(logs.size() - 1).addAll(epoch.getValue());
            lowestOffset = Math.min(lowestOffset, start);
            highestEpoch = epoch.getValue().stream()
                    .flatMap(row -> row.epochRanges().stream())
                    .mapToInt(SegmentRecord.EpochRange::epoch)
                    .reduce(highestEpoch, Math::max);
        }
        return new SuccessiveLogs(logs, false);
    }

    private static SegmentRecord.EpochRange firstRange(SegmentRecord row) {
        return row.epochRanges().get(0);
    }

    private static OffsetRange offsetsOf(List<SegmentRecord> rows) {
        return new OffsetRange(
                rows.stream().mapToLong(row -> firstRange(row).start()).min().orElseThrow(),
                rows.stream().mapToLong(SegmentRecord::endOffset).max().orElseThrow() + 1);
    }

    /**
     * Like {@link #servedFrom}, but finds an earlier log wherever {@link EarlierLog} does, even if the leader has no epoch
     * for its start. Such a leader needs a segment that is wholly abandoned to show one, because a segment that is only
     * cut holds the log's records from before the leader's epochs.
     */
    public SuccessiveLogs servedBy(LeaderLog log) {
        if (log.firstEpoch().isEmpty() && logs.stream().flatMap(List::stream).noneMatch(EarlierLog.mayHave(log))) {
            return servedFrom(log.start(), -1);
        }
        LogOrigin origin = LogOrigin.of(log);
        return servedFrom(origin.start(), origin.epoch());
    }

    /**
     * Adds what the partition's leader knows. A segment belongs to an earlier log if it is older than the served log's
     * {@link LogOrigin}.
     *
     * @param start the log start offset
     * @param firstEpoch the leader epoch of that offset, or -1 if the leader does not know it
     */
    public SuccessiveLogs servedFrom(long start, int firstEpoch) {
        LogOrigin origin = new LogOrigin(start, firstEpoch)
                .tracedThrough(logs.stream().flatMap(List::stream).toList());
        List<List<SegmentRecord>> all = withLast(firstEpoch);
        List<SegmentRecord> newest = all.isEmpty() ? List.of() : all.get(all.size() - 1);
        List<SegmentRecord> displaced =
                newest.stream().filter(origin::isNewerThan).toList();
        boolean hasServedRows =
                newest.stream().anyMatch(row -> row.leaderEpochs().lastEpoch() >= origin.epoch());
        if (!hasServedRows && (newest.isEmpty() || !displaced.isEmpty())) {
            all.add(List.of());
        } else if (displaced.stream().anyMatch(SegmentRecord::finished)) {
            // The rows that showed where the served log began have been purged, or it did begin in the middle of the
            // other. Its deleted records may then be in the same segments, so those stay in both logs.
            all.add(all.size() - 1, displaced);
        }
        return new SuccessiveLogs(all, true);
    }

    /**
     * Returns the logs, and puts the one that has this epoch last. The leader's first epoch lies in another log than the
     * newest if the old disks have come back.
     */
    private List<List<SegmentRecord>> withLast(int epoch) {
        List<List<SegmentRecord>> ordered = new ArrayList<>(logs);
        ordered.sort(Comparator.comparing(log ->
                log.stream().flatMap(row -> row.epochRanges().stream()).anyMatch(range -> range.epoch() == epoch)));
        return ordered;
    }

    /** Returns the rows of the log that the leader serves, or none if no leader was asked. */
    public List<SegmentRecord> served() {
        return isLastServed ? logs.get(logs.size() - 1) : List.of();
    }

    /**
     * Returns the logs that no leader serves, oldest first.
     *
     * @param wanted which rows to return. A log without any such row is left out
     */
    public List<Log> notServed(Predicate<SegmentRecord> wanted) {
        List<List<SegmentRecord>> kept = logs.subList(0, logs.size() - (isLastServed ? 1 : 0)).stream()
                .map(rows -> rows.stream().filter(wanted).toList())
                .filter(rows -> !rows.isEmpty())
                .toList();
        List<Log> found = new ArrayList<>();
        long earliestMs = Long.MIN_VALUE;
        for (int i = 0; i < kept.size(); i++) {
            LongSummaryStatistics uploads = uploadsMs(kept.get(i), earliestMs);
            long lastMs = Math.max(earliestMs, uploads.getMax());
            List<SegmentRecord> next = i + 1 < kept.size() ? kept.get(i + 1) : servedSince(lastMs);
            Period period = new Period(
                    i == 0 && !isLastServed ? Long.MIN_VALUE : Math.max(earliestMs, uploads.getMin()),
                    lastMs,
                    Math.max(lastMs + 1, uploadsMs(next, lastMs + 1).getMin()));
            found.add(new Log(kept.get(i), period));
            earliestMs = period.untilMs();
        }
        return found;
    }

    /** A served log whose disks have come back also has rows from before the other logs. */
    private List<SegmentRecord> servedSince(long timeMs) {
        return served().stream().filter(row -> row.eventTimestampMs() > timeMs).toList();
    }

    /**
     * A deleted row has the time of its deletion instead of its upload. If a log has no other rows, we go by its newest
     * record. If even that is dated before {@code earliestMs}, as in a backfill, the deletion is the best that we know.
     */
    private static LongSummaryStatistics uploadsMs(List<SegmentRecord> rows, long earliestMs) {
        LongSummaryStatistics times = rows.stream()
                .filter(SegmentRecord::finished)
                .mapToLong(SegmentRecord::eventTimestampMs)
                .summaryStatistics();
        if (times.getCount() == 0 && !rows.isEmpty()) {
            long deletedMs = rows.stream()
                    .mapToLong(SegmentRecord::eventTimestampMs)
                    .max()
                    .orElseThrow();
            long newestMs =
                    rows.stream().mapToLong(SegmentRecord::maxTimestampMs).max().orElseThrow();
            times.accept(Math.max(0, earliestMs) <= newestMs && newestMs < deletedMs ? newestMs : deletedMs);
        }
        return times;
    }
}
