package dev.shelfmark.tool.cluster;

import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.cli.console.Formats;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.PartitionLog;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the uploads of a partition are stalled, for {@code check} and {@code explain}.
 *
 * <p>Uploads that hang or fail leave rows, dated by the broker's clock. Uploads that never begin leave nothing, and no
 * client can see where a broker's segments end. They count only if more waits than the active segment can hold.
 */
public final class UploadProgress {

    /** How long an upload may take. A segment of 1 GiB needs that long at 1.7 MiB a second. */
    public static final Duration PATIENCE = Duration.ofMinutes(10);

    /** How uploads are stalled. */
    public enum Cause {
        /** The last upload began and did not end. */
        HANGS,
        /** Uploads begin again and again, and none finishes. */
        FAILS,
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

    private final @Nullable PartitionLog log;
    private final long nextOffset;
    private long tieredLocalBytes;
    private long newestTieredMs = -1;
    private long lastUploadMs = -1;
    private long attempts;
    private long firstAttemptMs = Long.MAX_VALUE;
    private @Nullable SegmentRecord lastAttempt;

    /** @param log null if the brokers were not asked */
    public UploadProgress(PartitionHead head, @Nullable PartitionLog log) {
        Map.Entry<Integer, Long> highest = head.highestOffsets().lastEntry();
        this.log = log;
        this.nextOffset = Math.max(highest == null ? 0 : highest.getValue() + 1, log == null ? 0 : log.start());
    }

    /** Takes each row of the partition, in any order. Deleted rows count too, because Kafka deletes a failed upload. */
    public void add(SegmentRecord segment) {
        if (awaited(segment)) {
            attempts++;
            firstAttemptMs = Math.min(firstAttemptMs, segment.eventTimestampMs());
            if (lastAttempt == null || segment.version() > lastAttempt.version()) {
                lastAttempt = segment;
            }
        } else if (segment.state() == SegmentState.COPY_SEGMENT_FINISHED) {
            lastUploadMs = Math.max(lastUploadMs, segment.eventTimestampMs());
            newestTieredMs = Math.max(newestTieredMs, segment.maxTimestampMs());
            tieredLocalBytes += log != null && segment.endOffset() >= log.localStart() ? segment.sizeInBytes() : 0;
        }
    }

    /** Whether a row is an attempt to upload records that still wait, and not the remains of a replaced upload. */
    public boolean awaited(SegmentRecord segment) {
        return segment.finishedVersion() == 0
                && segment.state() != SegmentState.COPY_SEGMENT_FINISHED
                && segment.endOffset() >= nextOffset;
    }

    /**
     * Returns how the uploads are stalled, if they have been for longer than {@code patience}.
     *
     * @param brokers asked for timestamps, and only if the waiting records may span more than {@code segment.ms}
     */
    public Optional<Stall> stall(Instant now, Duration patience, @Nullable Brokers brokers) {
        long dueMs = now.minus(patience).toEpochMilli();
        if (lastUploadMs > dueMs
                || (log != null && (!log.topic().tiered() || log.topic().copyDisabled()))) {
            return Optional.empty();
        } else if (lastAttempt != null) {
            return firstAttemptMs > dueMs ? Optional.empty() : unfinished(lastAttempt, dueMs);
        } else if (log == null || !recordsWait() || log.topic().copyLagMs() < 0) {
            return Optional.empty();
        } else if (log.topic().copyLagMs() == 0
                && waitingBytes() > 2 * log.topic().segmentBytes()) {
            // Twice the size, because one segment may have closed a moment ago.
            return notStarted(log, null, Formats.bytes(waitingBytes()) + " wait from offset " + nextOffset);
        }
        long closedMs = brokers == null ? -1 : closedByTimeMs(log, brokers);
        return closedMs < 0 || closedMs > dueMs - log.topic().copyLagMs()
                ? Optional.empty()
                : notStarted(
                        log,
                        Instant.ofEpochMilli(closedMs),
                        "the records from offset " + nextOffset + " span more than segment.ms");
    }

    private Optional<Stall> unfinished(SegmentRecord last, long dueMs) {
        Instant since = Instant.ofEpochMilli(firstAttemptMs);
        int broker = last.brokerId();
        String upload = "the upload of offsets " + last.startOffset() + " to " + last.endOffset();
        boolean running = last.state() == SegmentState.COPY_SEGMENT_STARTED;
        if (last.eventTimestampMs() > dueMs) {
            long failures = running ? attempts - 1 : attempts;
            String detail = upload + " has failed " + Formats.count(failures) + " times, last on broker " + broker;
            String advice =
                    "Search the log of broker " + broker + " for 'Error occurred while copying' and 'Copy failed'.";
            // One unfinished attempt is what a restart or a leader change leaves.
            return failures < 2 ? Optional.empty() : Optional.of(new Stall(Cause.FAILS, broker, since, detail, advice));
        } else if (running && (log == null || log.leader() == broker)) {
            String leads = log == null
                    ? "If broker " + broker + " still leads the partition,"
                    : "Broker " + broker + " runs and leads the partition:";
            String advice = leads + " restart it or move the leader. Then set a timeout in the storage plugin.";
            return Optional.of(new Stall(Cause.HANGS, broker, since, upload + " hangs on broker " + broker, advice));
        }
        return log == null ? Optional.empty() : notStarted(log, since, upload + " did not finish");
    }

    private static Optional<Stall> notStarted(PartitionLog log, @Nullable Instant since, String what) {
        if (log.leader() < 0) {
            String detail = what + ", and the partition has no leader";
            return Optional.of(new Stall(Cause.NOT_STARTED, null, since, detail, "Start one of its replicas."));
        }
        String advice =
                "Search the log of broker " + log.leader() + " for 'catalogue is not ready' and 'Custom metadata size',"
                        + " and check its copy quota and threads; else restart it or move the leader. A lowered segment.ms or segment.bytes"
                        + " applies only with the next record.";
        if (log.stable() >= 0 && log.stable() < log.end()) {
            advice = "Nothing is uploaded beyond the open transaction at offset " + log.stable()
                    + ": run 'kafka-transactions.sh find-hanging'. " + advice;
        }
        String detail = what + ", and broker " + log.leader() + " begins no upload";
        return Optional.of(new Stall(Cause.NOT_STARTED, log.leader(), since, detail, advice));
    }

    /** Kafka closes a segment at the first record that is more than {@code segment.ms} newer than the segment's first. */
    private long closedByTimeMs(PartitionLog log, Brokers brokers) {
        long segmentMs = log.topic().segmentMs();
        long firstMs = log.newestMs() - newestTieredMs > segmentMs ? firstWaitingMs(brokers) : -1;
        return firstMs >= 0 && log.newestMs() - firstMs > segmentMs
                ? brokers.firstTimestampSince(log.partition(), firstMs + segmentMs + 1)
                : -1;
    }

    /** The timestamp of the first record that is newer than all tiered ones, or -1. Causes no remote read. */
    public long firstWaitingMs(Brokers brokers) {
        return log == null || log.newestMs() <= newestTieredMs
                ? -1
                : brokers.firstTimestampSince(log.partition(), newestTieredMs + 1);
    }

    /** Whether the log has records that are not tiered. */
    public boolean recordsWait() {
        return log != null && log.end() > nextOffset;
    }

    /** The bytes that only the brokers have, or -1 if that is not known. */
    public long waitingBytes() {
        return log == null || log.bytes() < 0 ? -1 : Math.max(0, log.bytes() - tieredLocalBytes);
    }

    /** The last attempt to upload the records that wait, or null. */
    public @Nullable SegmentRecord lastAttempt() {
        return lastAttempt;
    }
}
