package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the uploads of a partition are stalled, for {@code check} and {@code explain}.
 *
 * <p>We distinguish two situations, because they leave different evidence:
 *
 * <ul>
 *   <li><b>An upload has begun</b>, so it has left a row with the broker's time. If the first such attempt is too old,
 *       uploads are stalled. They are <em>failing</em> if there were recent further attempts, and <em>hanging</em> if
 *       the last attempt is also old and its broker still leads the partition.
 *   <li><b>No upload has begun.</b> That is normal while all untiered records are in the active segment, and a client
 *       cannot see where that segment starts. So we report a stall only if a segment must have been closed, either
 *       because more than twice {@code segment.bytes} is waiting, or because the waiting records span more than
 *       {@code segment.ms}.
 * </ul>
 *
 * <p>For example, with segments of 1 GiB, a partition that has 800 MiB waiting and no attempt is healthy, whereas one
 * with 3 GiB waiting is stalled. In neither situation do we report a stall if an upload has finished recently.
 */
public final class UploadProgress {

    /** How long an upload may take. This is enough for a segment of 1 GiB at 1.7 MiB per second. */
    public static final Duration DEFAULT_STALLED_AFTER = Duration.ofMinutes(10);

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

    /**
     * Stalled uploads.
     *
     * @param broker the broker that should upload; null if the partition has no leader
     * @param since null if it is not known
     */
    public record Stall(
            Cause cause, @Nullable Integer broker, @Nullable Instant since, String detail, String advice) {}

    private final PartitionSummary summary;
    private final @Nullable PartitionLog log;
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
     * @param log null if the brokers were not asked
     */
    public UploadProgress(PartitionSummary summary, Collection<SegmentRecord> rows, @Nullable PartitionLog log) {
        this.summary = summary;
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

    private static long max(Collection<SegmentRecord> rows, ToLongFunction<SegmentRecord> value) {
        return rows.stream().mapToLong(value).max().orElse(-1);
    }

    private boolean isBeyondLogEnd(long offset) {
        return log != null && log.end() >= 0 && offset >= log.end();
    }

    private long logStart() {
        return log == null ? 0 : log.start();
    }

    /** Returns the first offset that has not been uploaded yet. */
    private long nextOffset() {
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

    /**
     * Returns how the uploads are stalled, if they have been for longer than {@code stalledAfter}.
     *
     * @param brokers the brokers, which we ask for timestamps only if a closed segment may be waiting
     */
    public Optional<Stall> stall(Instant now, Duration stalledAfter, @Nullable Brokers brokers) {
        long dueMs = now.minus(stalledAfter).toEpochMilli();
        if (lastUploadMs > dueMs || (log != null && !log.topic().uploadsEnabled())) {
            return Optional.empty();
        }
        SegmentRecord lastAttempt = lastAttempt();
        if (lastAttempt != null) {
            return stallOfAttempts(lastAttempt, dueMs);
        }
        if (log == null || brokers == null || !recordsWait()) {
            return Optional.empty();
        }
        return stallOfBacklog(log, brokers, now, dueMs);
    }

    /** Handles the situation in which no upload has begun, by looking for proof that a closed segment is waiting. */
    private Optional<Stall> stallOfBacklog(PartitionLog log, Brokers brokers, Instant now, long dueMs) {
        TopicInfo topic = log.topic();
        // Kafka uploads a segment as soon as one of its two limits is reached.
        boolean byTime = topic.copyLagMs() >= 0
                && isOverdue(log, brokers, now, dueMs - topic.copyLagMs(), 0).orElse(topic.copyLagMs() == 0);
        if (byTime
                || (topic.copyLagBytes() > 0
                        && isOverdue(log, brokers, now, dueMs, topic.copyLagBytes())
                                .orElse(true))) {
            return notStarted(
                    log,
                    null,
                    Formats.bytes(waitingBytes()) + " are waiting to be uploaded from offset " + nextOffset());
        }
        long closedMs = topic.copyLagMs() < 0 ? -1 : closedByTimeMs(log, brokers);
        if (closedMs < 0 || closedMs > dueMs - log.topic().copyLagMs()) {
            return Optional.empty();
        }
        return notStarted(
                log,
                Instant.ofEpochMilli(closedMs),
                "the records from offset " + nextOffset() + " span more than segment.ms");
    }

    /**
     * Returns whether a whole segment was already waiting at some time, with at least {@code lagBytes} after it. Empty if
     * enough is waiting now, but the records' timestamps do not tell since when.
     *
     * <p>The age of the first record would not do. A segment may take hours to fill, and a burst may then close several
     * segments just before the leader's next round of uploads.
     */
    private Optional<Boolean> isOverdue(PartitionLog log, Brokers brokers, Instant now, long timeMs, long lagBytes) {
        long segmentBytes = log.topic().segmentBytes();
        // Twice the size, because one segment may have closed a moment ago.
        if (waitingBytes() - lagBytes <= 2 * segmentBytes) {
            return Optional.of(false);
        }
        if (log.newestMs() <= timeMs) {
            return Optional.of(true);
        }
        // Asking for a time that the tiered segments reach would cause a remote read.
        boolean canAskLeader =
                !isInTheFuture(log.newestMs(), now) && max(tiered, SegmentRecord::maxTimestampMs) <= timeMs;
        long offset = canAskLeader ? brokers.firstOffsetSince(log.partition(), timeMs + 1) : -1;
        // With a delay, a healthy partition is always close to the limit, so the estimate needs a margin.
        long limit = log.topic().copyLagMs() == 0 ? segmentBytes : 2 * segmentBytes;
        return offset < 0 ? Optional.empty() : Optional.of(waitingBytesBefore(offset, log) - lagBytes > limit);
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
    private Optional<Stall> stallOfAttempts(SegmentRecord last, long dueMs) {
        long firstAttemptMs = attempts.stream()
                .mapToLong(SegmentRecord::eventTimestampMs)
                .min()
                .orElseThrow();
        if (firstAttemptMs > dueMs) {
            return Optional.empty();
        }
        Instant since = Instant.ofEpochMilli(firstAttemptMs);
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
        return log == null ? Optional.empty() : notStarted(log, since, upload + " did not finish");
    }

    private Optional<Stall> notStarted(PartitionLog log, @Nullable Instant since, String what) {
        if (log.leader() < 0) {
            String detail = what + ", and the partition has no leader";
            return Optional.of(new Stall(Cause.NOT_STARTED, null, since, detail, "Start one of its replicas."));
        }
        if (waitsForTransaction()) {
            String detail = "a transaction is open at offset " + log.stable()
                    + ", and Kafka does not upload past an open transaction: " + what;
            String advice = "The producer has to commit or abort the transaction. If the transaction is hanging, you"
                    + " can find it with 'kafka-transactions.sh find-hanging'.";
            return Optional.of(new Stall(Cause.OPEN_TRANSACTION, log.leader(), since, detail, advice));
        }
        String advice = "Search the log of broker " + log.leader()
                + " for 'is not ready' and 'Custom metadata size', and check its copy quota and threads."
                + " If that shows nothing, restart the broker or move the leader. Note that a lower"
                + " segment.ms or segment.bytes only takes effect with the next record.";

        String detail = what + ", but broker " + log.leader() + " has not started an upload";
        return Optional.of(new Stall(Cause.NOT_STARTED, log.leader(), since, detail, advice));
    }

    /**
     * Whether an open transaction is holding up the next upload. Transactional producers nearly always have one open,
     * so we blame a transaction only if at most one segment's worth of waiting records comes before it, estimated from
     * their average size.
     */
    public boolean waitsForTransaction() {
        if (log == null || log.stable() < 0 || log.stable() >= log.end() || !recordsWait() || !attempts.isEmpty()) {
            return false;
        }
        return waitingBytesBefore(log.stable(), log) <= log.topic().segmentBytes();
    }

    /** Whether {@code segment.ms} has closed a segment that waits for its upload, however small that segment is. */
    public boolean hasSegmentClosedByTime(Brokers brokers) {
        return log != null && closedByTimeMs(log, brokers) >= 0;
    }

    /**
     * Returns when {@code segment.ms} closed the first waiting segment, or -1 if it has not. Kafka closes a segment at
     * the first record that is more than {@code segment.ms} newer than the segment's first record.
     */
    private long closedByTimeMs(PartitionLog log, Brokers brokers) {
        long newestTieredMs = max(tiered, SegmentRecord::maxTimestampMs);
        long segmentMs = log.topic().segmentMs();
        long firstMs = log.newestMs() - newestTieredMs > segmentMs ? firstWaitingMs(brokers) : -1;
        return firstMs >= 0 && log.newestMs() - firstMs > segmentMs
                ? brokers.firstTimestampSince(log.partition(), firstMs + segmentMs + 1)
                : -1;
    }

    /** The timestamp of the first record that is newer than all tiered ones, or -1. Causes no remote read. */
    public long firstWaitingMs(Brokers brokers) {
        long newestTieredMs = max(tiered, SegmentRecord::maxTimestampMs);
        return log == null || log.newestMs() <= newestTieredMs
                ? -1
                : brokers.firstTimestampSince(log.partition(), newestTieredMs + 1);
    }

    /** Whether the log has records that are not tiered. */
    public boolean recordsWait() {
        return log != null && log.end() > nextOffset();
    }

    /** The bytes that only the brokers have, or -1 if that is not known. */
    public long waitingBytes() {
        if (log == null || log.bytes() < 0 || log.localStart() < 0) {
            return -1;
        }
        long localStart = log.localStart();
        long tieredLocalBytes = tiered.stream()
                .filter(row -> row.endOffset() >= localStart)
                .mapToLong(SegmentRecord::sizeInBytes)
                .sum();
        return Math.max(0, log.bytes() - tieredLocalBytes);
    }

    /** The last attempt to upload the records that wait, or null. */
    public @Nullable SegmentRecord lastAttempt() {
        return attempts.isEmpty() ? null : attempts.get(attempts.size() - 1);
    }

    /** Whether the leader is uploading a backlog of this partition, which occupies one of its few copy threads. */
    public boolean isCatchingUp(Instant now, Duration stalledAfter) {
        return log != null
                && log.topic().copyLagMs() == 0
                && lastUploadMs > now.minus(stalledAfter).toEpochMilli()
                && waitingBytes() > 2 * log.topic().segmentBytes();
    }

    /** Whether records are waiting, but the leader has not told their size, without which a backlog cannot be seen. */
    public boolean lacksSize() {
        return log != null && log.topic().uploadsEnabled() && recordsWait() && log.bytes() < 0;
    }
}
