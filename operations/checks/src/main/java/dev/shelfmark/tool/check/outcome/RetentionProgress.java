package dev.shelfmark.tool.check.outcome;

import static dev.shelfmark.tool.support.log.CountedLog.bytesOf;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.log.Actor;
import dev.shelfmark.tool.support.log.CountedLog;
import dev.shelfmark.tool.support.log.RetentionLimits;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Compares what a partition keeps in the remote storage with what its retention promises. */
public final class RetentionProgress {

    /** A record may be dated this much later than its upload before we stop believing its timestamp. */
    private static final Duration CLOCK_SKEW = Duration.ofHours(1);

    /**
     * The segments that retention should have deleted.
     *
     * @param segments at least one, by start offset
     * @param blocker the first segment that Kafka keeps only because one of its records is dated in the future. Kafka
     *     then keeps all later segments too
     * @param blockedSince when the blocker began to hold something back, by the brokers' clocks; null without one
     */
    public record Due(
            List<SegmentRecord> segments,
            @Nullable SegmentRecord blocker,
            @Nullable Instant blockedSince) {

        /** The last offset of the first segment, which rises whenever that segment is deleted. */
        public long firstEnd() {
            return segments.get(0).endOffset();
        }

        public long lastEnd() {
            return segments.stream().mapToLong(SegmentRecord::endOffset).max().orElseThrow();
        }

        public long bytes() {
            return bytesOf(segments);
        }
    }

    private final PartitionLog log;
    private final RetentionLimits limits;

    /** The uploaded segments below the log start offset that still exist. */
    private final List<SegmentRecord> leftovers = new ArrayList<>();

    private final List<SegmentRecord> readable = new ArrayList<>();

    /** The size from the log start offset on, with the untiered records if their size is known; -1 if unknown. */
    private final long retainedBytes;

    /** What the log may have besides. If the size of the untiered records is unknown, that is a full active segment. */
    private final long unseenBytes;

    /**
     * How much of that Kafka may not count. Replicas close their segments at different offsets, and after a leader
     * change, Kafka leaves out the whole local segment of which only a part is tiered.
     */
    private final long uncountedBytes;

    /**
     * Evaluates a partition.
     *
     * @param oldestRows the partition's rows in any order. Rows may be left out only after those that are given
     * @param remoteBytes the {@link RemoteSize} of the whole partition, or -1 if unknown
     * @param waitingBytes the size of the records that only the brokers have, or -1 if unknown
     */
    public RetentionProgress(
            Collection<SegmentRecord> oldestRows, PartitionLog log, long remoteBytes, long waitingBytes) {
        this.log = log;
        this.limits = RetentionLimits.of(log.topic());
        List<SegmentRecord> stored = oldestRows.stream()
                .filter(row -> row.state().live() && RemoteSize.wasUploaded(row))
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                .toList();
        for (SegmentRecord row : stored) {
            if (row.finished() && row.endOffset() >= log.start()) {
                readable.add(row);
            } else if (row.endOffset() < log.start() && (row.finished() || !Actor.isRepair(row.brokerId()))) {
                leftovers.add(row);
            }
        }
        this.uncountedBytes = Math.max(0, Math.min(waitingBytes, log.topic().segmentBytes()));
        this.unseenBytes = waitingBytes < 0 ? log.topic().segmentBytes() : 0;
        this.retainedBytes =
                remoteBytes < 0 ? -1 : remoteBytes - bytesOf(stored) + bytesOf(readable) + Math.max(0, waitingBytes);
    }

    /**
     * Returns the segments that should be gone; empty if there are none. Like Kafka, we stop at the first segment that
     * must stay, because timestamps may be out of order. Unlike Kafka, we look past a segment whose timestamp is later
     * than its own upload, and take that segment's age from its upload.
     *
     * <p>Where segments overlap, the leader may have chosen other ones than we have. A segment is therefore due only
     * if it would be with any choice.
     *
     * @param hidden the sizes of the segments that retention may not count, by id
     * @param hiddenFrom the start offset from which retention sees no segment
     */
    public Optional<Due> due(Instant now, Map<UUID, Integer> hidden, long hiddenFrom) {
        List<SegmentRecord> seen =
                readable.stream().filter(row -> row.startOffset() < hiddenFrom).toList();
        Predicate<SegmentRecord> isHidden = row -> hidden.containsKey(row.segmentId());
        long otherBytes = retainedBytes
                - uncountedBytes
                - retainedPartOf(hidden)
                - bytesOf(seen.stream().filter(isHidden.negate()).toList());
        int deleted = new CountedLog(seen, log.start(), otherBytes).leastDeleted(isHidden, limits, now);
        List<SegmentRecord> due = new ArrayList<>(leftovers);
        due.addAll(seen.subList(0, deleted));

        SegmentRecord blocker = null;
        long blockedSinceMs = Long.MAX_VALUE;
        for (SegmentRecord row : seen.subList(deleted, seen.size())) {
            boolean misdated = row.maxTimestampMs() > row.eventTimestampMs() + CLOCK_SKEW.toMillis();
            long writtenMs = misdated ? row.eventTimestampMs() : row.maxTimestampMs();
            boolean expired = limits.hasExpired(writtenMs, now);
            if (limits.ms() < 0 || (!misdated && !expired)) {
                // Retention may see this segment instead of the others that begin with the same retained record.
                due.removeIf(other -> other.endOffset() >= log.start()
                        && Math.max(other.startOffset(), log.start()) >= row.startOffset());
                break;
            }
            blocker = blocker == null ? row : blocker;
            if (expired) {
                due.add(row);
                long expiredMs = writtenMs + limits.ms();
                blockedSinceMs = Math.min(blockedSinceMs, Math.max(expiredMs, row.eventTimestampMs()));
            }
        }
        if (blockedSinceMs != Long.MAX_VALUE) {
            return Optional.of(new Due(due, blocker, Instant.ofEpochMilli(blockedSinceMs)));
        }
        return due.isEmpty() ? Optional.empty() : Optional.of(new Due(due, null, null));
    }

    private long retainedPartOf(Map<UUID, Integer> sizes) {
        return sizes.values().stream().mapToLong(Integer::longValue).sum()
                - leftovers.stream()
                        .mapToLong(row -> sizes.getOrDefault(row.segmentId(), 0))
                        .sum();
    }

    /**
     * Whether {@code retention.bytes} has given up a segment, although the partition is now smaller than that
     * limit. Kafka's own manager does this while deletions fail, because it keeps counting the segments that it
     * could not delete.
     *
     * <p>Delete-records leaves the same traces, so we require what Kafka's mistake needs as well: the log starts
     * exactly after that segment, and Kafka's sum, which includes the leftovers, would have given the segment up.
     */
    public boolean hasExpiredTooEarly(Instant now) {
        if (limits.bytes() < 0
                || retainedBytes < 0
                || limits.isReachedBy(retainedBytes + unseenBytes)
                || leftovers.isEmpty()) {
            return false;
        }
        SegmentRecord last = leftovers.get(leftovers.size() - 1);
        boolean bySize = last.endOffset() + 1 == log.start() && reachesLimitWithout(last);
        return bySize && !limits.deletes(last.maxTimestampMs(), retainedBytes, now);
    }

    /** Whether {@code retention.bytes} was right to give up the first leftover. Requires {@link #hasExpiredTooEarly}. */
    boolean isOldestLeftoverDueBySize() {
        return reachesLimitWithout(leftovers.get(0));
    }

    private boolean reachesLimitWithout(SegmentRecord leftover) {
        return limits.isReachedBy(retainedBytes + bytesOf(leftovers) - leftover.sizeInBytes());
    }

    /** Says how large the log is from its start offset on. Requires {@link #hasExpiredTooEarly}. */
    String describeRetained() {
        return Formats.bytes(retainedBytes) + (unseenBytes == 0 ? "" : ", and untiered records of unknown size,");
    }

    /** The newest timestamp in the oldest readable segment, or -1 if there is none. */
    public long oldestMs() {
        return readable.isEmpty() ? -1 : readable.get(0).maxTimestampMs();
    }
}
