package dev.shelfmark.tool.support.log;

import com.google.common.math.LongMath;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongUnaryOperator;
import java.util.function.ToLongFunction;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.jspecify.annotations.Nullable;

/**
 * Decides what is known about the uploads of a partition, for {@code check}, {@code explain} and {@code monitor}.
 *
 * <p>We distinguish two situations, because they leave different evidence:
 *
 * <ul>
 *   <li><b>An upload has begun</b>, so it has left a row with the broker's time. If the first such attempt is too old,
 *       uploads are {@linkplain #stall stalled}. They are <em>failing</em> if there were recent further attempts, and
 *       <em>hanging</em> if the last attempt is also old and its broker still leads the partition. Several failures
 *       on one broker prove that uploads are failing, however recent the first one is.
 *   <li><b>No upload has begun.</b> That is normal while all untiered records are in the active segment, and a client
 *       cannot see where that segment starts. Sizes and timestamps may prove that a segment is {@linkplain
 *       #lastDueOffset closed}, but not since when, because a mirror can write hour-old records within a second. So
 *       only a caller that looks repeatedly can tell how long the segment has been waiting.
 * </ul>
 */
public final class UploadProgress {

    /** How long an upload may take. This is enough for a segment of 1 GiB at 1.7 MiB per second. */
    public static final Duration DEFAULT_STALLED_AFTER = Duration.ofMinutes(10);

    /** One more than a failure and its retry. Kafka tries again every 30 seconds by default. */
    private static final int FAILURES_OF_A_STALL = 3;

    /** How uploads are stalled. */
    public enum Cause {
        /** The last upload began and did not end. */
        HANGS,
        /** Uploads begin again and again, and none finishes. */
        FAILS,
        /** A closed segment waits for the end of a transaction. */
        OPEN_TRANSACTION,
        /** A closed segment waits, and no upload begins. Found only with the brokers' help. */
        NOT_STARTED
    }

    /** Stalled uploads, with the broker that should make them. */
    public record Stall(Cause cause, int broker, Instant since, String detail, String advice) {}

    /**
     * A snapshot from when we first saw an offset waiting for upload. Kafka closes a segment at the first record that
     * is more than {@code segment.ms} newer than the segment's first batch, and {@code newestMs} is an upper bound for
     * that batch's timestamp. We cannot use the first record's own timestamp, because a mirror's batch can span days.
     *
     * @param logBytes the size of the leader's log at that time, or -1
     */
    public record FirstWaiting(long offset, long newestMs, long segmentMs, long logBytes) {}

    private final PartitionSummary summary;
    private final Collection<SegmentRecord> rows;
    private final @Nullable PartitionLog log;
    private final boolean hasLocalRows;
    private final long lastUploadMs;
    private final long lastUploadVersion;

    /** The finished segments, without those beyond the end of the leader's log. */
    private final List<SegmentRecord> tiered = new ArrayList<>();

    /** The unsuccessful attempts to upload the waiting records, oldest first. */
    private final List<SegmentRecord> attempts;

    /**
     * Evaluates a partition.
     *
     * @param rows the partition's rows, in any order. Include the deleted ones, because Kafka deletes the row of a
     *     failed upload
     * @param log null if the brokers were not asked, or have not answered
     */
    public UploadProgress(PartitionSummary summary, Collection<SegmentRecord> rows, @Nullable PartitionLog log) {
        this(summary, rows, log, true);
    }

    /**
     * Evaluates a partition of which only the ends were read.
     *
     * @param hasLocalRows whether the rows include all segments that are still on the leader's disk. Otherwise those
     *     segments would seem to be waiting, so the size of what waits counts as unknown
     */
    public UploadProgress(
            PartitionSummary summary,
            Collection<SegmentRecord> rows,
            @Nullable PartitionLog log,
            boolean hasLocalRows) {
        this.hasLocalRows = hasLocalRows;
        this.summary = summary;
        this.rows = rows;
        this.log = log;
        long uploadMs = -1;
        long uploadVersion = -1;
        for (SegmentRecord row : rows) {
            uploadVersion = Math.max(uploadVersion, row.finishedVersion());
            if (row.finished()) {
                uploadMs = Math.max(uploadMs, row.eventTimestampMs());
                if (!isBeyondLogEnd(row.endOffset())) {
                    tiered.add(row);
                }
            }
        }
        this.lastUploadMs = uploadMs;
        this.lastUploadVersion = uploadVersion;
        this.attempts = new ArrayList<>(rows);
        attempts.removeIf(row -> !isPendingAttempt(row));
        // An import gives many rows the same version.
        attempts.sort(
                Comparator.comparingLong(SegmentRecord::version).thenComparingLong(SegmentRecord::eventTimestampMs));
    }

    /**
     * Leaves out segments that have just expired from the remote storage. If the whole log is on disk, they stay there
     * for up to five more minutes, and would look like records that have yet to be uploaded.
     */
    public UploadProgress withoutExpired(long bytes) {
        if (log == null || bytes == 0 || log.bytes().isEmpty() || log.localStart() > log.start()) {
            return this;
        }
        return new UploadProgress(
                summary, rows, log.withBytes(Math.max(0, log.bytes().getAsLong() - bytes)), hasLocalRows);
    }

    private static long max(Collection<SegmentRecord> rows, ToLongFunction<SegmentRecord> value) {
        return rows.stream().mapToLong(value).max().orElse(-1);
    }

    private boolean isBeyondLogEnd(long offset) {
        return log != null && offset >= log.end();
    }

    private long logStart() {
        return log == null ? 0 : log.start();
    }

    /** Returns the first offset that has not been uploaded yet. */
    public long nextOffset() {
        Map.Entry<Integer, Long> highest = summary.highestOffsets().lastEntry();
        if (highest == null) {
            return Math.max(max(tiered, SegmentRecord::endOffset) + 1, logStart());
        }
        if (log != null && isBeyondLogEnd(highest.getValue())) {
            // An unclean election has truncated the log below the tiered offsets. A client cannot see where, so we
            // assume that all local records are waiting.
            return Math.max(log.localStart(), logStart());
        }
        return Math.max(highest.getValue() + 1, logStart());
    }

    /**
     * Whether a row is an attempt to upload records that are still waiting, rather than a leftover of an upload that
     * has since been repeated successfully. We compare offsets within the row's leader epoch, because offsets are
     * reused after an unclean election.
     */
    public boolean isPendingAttempt(SegmentRecord row) {
        if (row.finishedVersion() != 0
                || row.state() == SegmentState.COPY_SEGMENT_FINISHED
                || row.endOffset() < logStart()) {
            return false;
        }
        int epoch = row.leaderEpochs().lastEpoch();
        boolean uploadedSince = row.endOffset() <= summary.highestOffsets().getOrDefault(epoch, -1L);
        boolean overtakenByLaterEpoch =
                summary.highestOffsets().higherKey(epoch) != null && row.version() < lastUploadVersion;
        return !uploadedSince && !overtakenByLaterEpoch;
    }

    /** Returns how the uploads are stalled, if the attempts keep failing, or began more than {@code stalledAfter} ago. */
    public Optional<Stall> stall(Instant now, Duration stalledAfter) {
        SegmentRecord last = lastAttempt();
        if (last == null || (log != null && !log.topic().uploadsEnabled())) {
            return Optional.empty();
        }
        long dueMs = now.minus(stalledAfter).toEpochMilli();
        long firstMs = attempts.stream()
                .mapToLong(SegmentRecord::eventTimestampMs)
                .min()
                .orElseThrow();
        boolean isOverdue = firstMs <= dueMs && lastUploadMs <= dueMs;
        return isOverdue || keepsFailing(last)
                ? stallOfAttempts(last, Instant.ofEpochMilli(firstMs), dueMs)
                : Optional.empty();
    }

    /** Counts only the last broker's attempts since the last upload, because a former leader can leave some behind. */
    private boolean keepsFailing(SegmentRecord last) {
        long begun = attempts.stream()
                .filter(row -> row.brokerId() == last.brokerId() && row.eventTimestampMs() >= lastUploadMs)
                .count();
        return begun - (last.state() == SegmentState.COPY_SEGMENT_STARTED ? 1 : 0) >= FAILURES_OF_A_STALL;
    }

    /** Describes a stall that the caller has observed since the given time, and that no upload attempt explains. */
    public Stall stallSince(Instant since) {
        return notStarted(Objects.requireNonNull(log), since, describeWaiting());
    }

    /** Says what is waiting, without a full stop. */
    public String describeWaiting() {
        long bytes = waitingBytes();
        return (bytes < 0 ? "records" : Formats.bytes(bytes)) + " are waiting to be uploaded from offset "
                + nextOffset();
    }

    /**
     * Returns what a later call of {@link #lastDueOffset} needs; null if no record is waiting.
     *
     * @param earlier the previous result, which stays valid until that offset is uploaded or {@code segment.ms} changes
     */
    public @Nullable FirstWaiting firstWaiting(@Nullable FirstWaiting earlier) {
        if (log == null || !recordsWait() || !log.hasRecordAfter(newestTieredMs())) {
            return null;
        }
        long segmentMs = log.topic().segmentMs();
        boolean isValid = earlier != null && earlier.offset() == nextOffset() && earlier.segmentMs() == segmentMs;
        return isValid
                ? earlier
                : new FirstWaiting(
                        nextOffset(),
                        log.newestMs().orElseThrow(),
                        segmentMs,
                        log.bytes().orElse(-1));
    }

    /**
     * Estimates the last offset that the leader should have uploaded by now, because its segment is closed and any
     * delay that the topic configures has passed. Returns -1 unless it is certain that there is such a segment.
     *
     * @param firstOffsetSince looks up a timestamp, or returns -1. Only used if the topic delays its uploads by time
     */
    public long lastDueOffset(Instant now, @Nullable FirstWaiting first, LongUnaryOperator firstOffsetSince) {
        if (log == null || !log.topic().uploadsEnabled() || !recordsWait()) {
            return -1;
        }
        // Kafka uploads a segment as soon as one of the two delays is over.
        long lagBytes = log.topic().copyLagBytes();
        long bySize = lagBytes > 0
                ? offsetAfter((double) waitingBytes() - lagBytes - log.topic().segmentBytes(), log)
                : -1;
        return log.topic().copyLagMs() < 0
                ? bySize
                : Math.max(bySize, lastOffsetDueByTime(log, now, first, firstOffsetSince));
    }

    private long lastOffsetDueByTime(
            PartitionLog log, Instant now, @Nullable FirstWaiting first, LongUnaryOperator firstOffsetSince) {
        long lagMs = log.topic().copyLagMs();
        long segmentBytes = log.topic().segmentBytes();
        long dueMs = lagMs == 0 ? Long.MAX_VALUE : now.toEpochMilli() - lagMs;
        boolean closedByTime = first != null
                && isSpanAbove(first.segmentMs(), first.newestMs(), log)
                && dueMs - first.segmentMs() >= first.newestMs();
        double dueBytes = 0;
        if (lagMs == 0 || (log.newestMs().isPresent() && !log.hasRecordAfter(dueMs))) {
            dueBytes = waitingBytes() - segmentBytes;
        } else if (waitingBytes() > 2 * segmentBytes
                && log.newestMs().stream().anyMatch(newestMs -> !isInTheFuture(newestMs, now))
                // Looking up a timestamp that lies within the tiered segments would cause a remote read.
                && newestTieredMs() <= dueMs) {
            long offset = firstOffsetSince.applyAsLong(dueMs + 1);
            // With a delay, a healthy partition is always close to the limit, so the estimate needs a margin.
            dueBytes = offset < 0 ? 0 : waitingBytesBefore(offset, log) - 2 * segmentBytes;
        }
        return Math.max(closedByTime ? nextOffset() : -1, offsetAfter(dueBytes, log));
    }

    /** Estimates the offset at which this many waiting bytes end, from the average record size, or -1 for no bytes. */
    private long offsetAfter(double bytes, PartitionLog log) {
        return bytes <= 0 ? -1 : nextOffset() + (long) (bytes / waitingBytes() * (log.end() - nextOffset()));
    }

    /** Estimates the size of the waiting records before an offset from their average size. */
    private double waitingBytesBefore(long offset, PartitionLog log) {
        return (double) (offset - nextOffset()) / (log.end() - nextOffset()) * waitingBytes();
    }

    /** Returns whether a record's timestamp, in milliseconds, is further ahead than clocks usually differ. */
    public static boolean isInTheFuture(long timestampMs, Instant now) {
        return timestampMs > now.plus(Duration.ofMinutes(1)).toEpochMilli();
    }

    /** Handles the situation in which uploads have begun. Anything that happened before {@code dueMs} is overdue. */
    private Optional<Stall> stallOfAttempts(SegmentRecord last, Instant since, long dueMs) {
        int broker = last.brokerId();
        String upload = "the upload of offsets " + last.startOffset() + " to " + last.endOffset();
        boolean running = last.state() == SegmentState.COPY_SEGMENT_STARTED;
        if (last.eventTimestampMs() > dueMs) {
            long failures = running ? attempts.size() - 1 : attempts.size();
            String detail = upload + " has failed at least " + Formats.count(failures, "time")
                    + ", most recently on broker " + broker;
            String advice =
                    "Search the log of broker " + broker + " for 'Error occurred while copying' and 'Copy failed'.";
            // A restart or a leader change leaves one unfinished attempt.
            return failures < 2 ? Optional.empty() : Optional.of(new Stall(Cause.FAILS, broker, since, detail, advice));
        } else if (running && (log == null || log.leader() == broker)) {
            String leads = log == null
                    ? "If broker " + broker + " still leads the partition,"
                    : "Broker " + broker + " is running and leads the partition, so";
            String advice =
                    leads + " take a thread dump, and then restart the broker or move the leader. If the dump shows"
                            + " a kafka-rlm thread inside the storage plugin, configure a timeout for that plugin."
                            + " Otherwise, an error such as OutOfMemoryError has ended the copy task, which Kafka"
                            + " does not restart.";
            String detail = upload + " is hanging on broker " + broker + ", or its copy task has died";
            return Optional.of(new Stall(Cause.HANGS, broker, since, detail, advice));
        }
        return log == null ? Optional.empty() : Optional.of(notStarted(log, since, upload + " did not finish"));
    }

    private Stall notStarted(PartitionLog log, Instant since, String what) {
        if (waitsForTransaction()) {
            String detail = "a transaction is open at offset " + log.stable()
                    + ", and Kafka does not upload past an open transaction: " + what;
            String advice = "The producer has to commit or abort the transaction. If the transaction is hanging, you"
                    + " can find it with 'kafka-transactions.sh find-hanging'.";
            return new Stall(Cause.OPEN_TRANSACTION, log.leader(), since, detail, advice);
        }
        String advice = "Search the log of broker " + log.leader()
                + " for 'is not ready', 'late leader' and 'Custom metadata size', and check its copy quota and threads."
                + " If that shows nothing, restart the broker or move the leader. Note that a lower"
                + " segment.ms or segment.bytes only takes effect with the next record.";

        String detail = what + ", but broker " + log.leader() + " has not started an upload";
        return new Stall(Cause.NOT_STARTED, log.leader(), since, detail, advice);
    }

    /**
     * Whether an open transaction is holding up the next upload. Transactional producers nearly always have one open,
     * so we blame a transaction only if at most one segment's worth of waiting records comes before it, estimated from
     * their average size.
     */
    public boolean waitsForTransaction() {
        if (log == null || log.stable() >= log.end() || !recordsWait() || !attempts.isEmpty()) {
            return false;
        }
        return waitingBytesBefore(log.stable(), log) <= log.topic().segmentBytes();
    }

    /** Whether the waiting records span more than {@code segment.ms}, which nearly always means that a segment is closed. */
    public boolean hasSegmentClosedByTime(Brokers brokers) {
        if (log == null || !isSpanAbove(log.topic().segmentMs(), newestTieredMs(), log)) {
            return false;
        }
        long firstMs = firstWaitingMs(brokers);
        return firstMs >= 0 && isSpanAbove(log.topic().segmentMs(), firstMs, log);
    }

    /** Whether the log's newest record is known to be more than {@code spanMs} later than a time. */
    private static boolean isSpanAbove(long spanMs, long fromMs, PartitionLog log) {
        return log.hasRecordAfter(LongMath.saturatedAdd(fromMs, spanMs));
    }

    private long newestTieredMs() {
        return max(tiered, SegmentRecord::maxTimestampMs);
    }

    /** The timestamp of the first record that is newer than all tiered ones, or -1. Causes no remote read. */
    public long firstWaitingMs(Brokers brokers) {
        return log == null || !log.hasRecordAfter(newestTieredMs())
                ? -1
                : brokers.firstRecordSince(log.partition(), newestTieredMs() + 1)
                        .map(ListOffsetsResultInfo::timestamp)
                        .orElse(-1L);
    }

    /** Whether the log has records that are not tiered. */
    public boolean recordsWait() {
        return log != null && log.end() > nextOffset();
    }

    /** The bytes that only the brokers have, or -1 if that is not known. */
    public long waitingBytes() {
        return hasLocalRows ? CountedLog.untieredBytes(tiered, log).orElse(-1) : -1;
    }

    /** The last attempt to upload the records that wait, or null. */
    public @Nullable SegmentRecord lastAttempt() {
        return attempts.isEmpty() ? null : attempts.get(attempts.size() - 1);
    }

    /** Whether records are waiting, but the leader has not reported their size, so that we cannot see a backlog. */
    public boolean lacksSize() {
        return log != null
                && log.topic().uploadsEnabled()
                && recordsWait()
                && log.bytes().isEmpty();
    }
}
