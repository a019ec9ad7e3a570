package dev.shelfmark.tool.explain;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.explain.Statement.Situation;
import dev.shelfmark.tool.explain.Statement.Subject;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.kafka.Unknown;
import dev.shelfmark.tool.support.log.UploadProgress;
import dev.shelfmark.tool.support.log.UploadProgress.Stall;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Explains the uploads and deletions of one partition. */
final class PartitionExplainer {

    private static final long DAY_MS = Duration.ofDays(1).toMillis();

    private final PartitionFacts partition;
    private final Instant now;
    private final Duration stalledAfter;

    PartitionExplainer(PartitionFacts partition, Instant now, Duration stalledAfter) {
        this.partition = partition;
        this.now = now;
        this.stalledAfter = stalledAfter;
    }

    /** Tells why the newest records are not tiered. Empty if damage or the topic's settings explain that. */
    Optional<PartitionNote> uploads(@Nullable Brokers brokers) {
        PartitionLog log = partition.log();
        TopicInfo settings = partition.settings();
        if (partition.damaged() || (settings != null && !settings.uploadsEnabled())) {
            return Optional.empty();
        }
        Unknown unknown = partition.whyLogIsUnknown();
        if (unknown != null) {
            return unknown.cause() == Unknown.Cause.NO_LEADER
                    ? note(
                            Situation.NO_LEADER,
                            0,
                            "the partition's leader is not available.",
                            "Start one of its replicas.")
                    : note(
                            Situation.NO_LEADER,
                            0,
                            "the state of the uploads is unknown, because " + unknown.why() + ".",
                            "");
        }
        Optional<Stall> stall = partition.uploads().stall(now, stalledAfter);
        if (stall.isPresent()) {
            return stall.map(this::stalled);
        }
        SegmentRecord attempt = partition.uploads().lastAttempt();
        if (attempt != null) {
            return lastAttempt(attempt);
        }
        return log == null || brokers == null ? Optional.empty() : waitingRecords(log, brokers);
    }

    private PartitionNote stalled(Stall stall) {
        String text = "since " + Formats.time(stall.since()) + ", " + stall.detail() + ".";
        return new PartitionNote(
                partition.number(),
                Statement.ofFinding(Subject.TIERING, FindingType.STALLED_UPLOAD, text, stall.advice()),
                stall.since().toEpochMilli(),
                stall.cause() + " " + stall.broker());
    }

    private Optional<PartitionNote> lastAttempt(SegmentRecord attempt) {
        long changedMs = attempt.eventTimestampMs();
        String broker = "broker " + attempt.brokerId();
        String upload = offsets(attempt) + " " + RelativeTime.of(changedMs, now) + ".";
        if (attempt.state() == SegmentState.COPY_SEGMENT_STARTED) {
            return note(Situation.UPLOADING, changedMs, broker + " began to upload " + upload, "");
        }
        return note(Situation.UPLOAD_FAILED, changedMs, broker + " failed to upload " + upload, "");
    }

    private Optional<PartitionNote> waitingRecords(PartitionLog log, Brokers brokers) {
        UploadProgress uploads = partition.uploads();
        if (!uploads.recordsWait()) {
            return note(Situation.UP_TO_DATE, 0, "no records are waiting to be uploaded.", "");
        }
        long bytes = uploads.waitingBytes();
        String askAgain = "Run this command again in " + Formats.duration(stalledAfter.toMillis()) + ".";
        boolean hasFutureDate =
                log.newestMs().stream().anyMatch(newestMs -> UploadProgress.isInTheFuture(newestMs, now));
        boolean inClosedSegments =
                bytes > log.topic().segmentBytes() || (!hasFutureDate && uploads.hasSegmentClosedByTime(brokers));
        if (uploads.waitsForTransaction() && (inClosedSegments || bytes < 0)) {
            return note(
                    Situation.OPEN_TRANSACTION,
                    0,
                    "a transaction is open at offset " + log.stable()
                            + ", and Kafka does not upload past an open transaction.",
                    askAgain);
        }
        if (inClosedSegments) {
            return note(
                    Situation.BACKLOG,
                    0,
                    (bytes < 0 ? "records" : Formats.bytes(bytes))
                            + " are waiting to be uploaded, partly in closed segments.",
                    askAgain);
        }
        if (hasFutureDate) {
            String text = "a record on disk is dated "
                    + Formats.time(Instant.ofEpochMilli(log.newestMs().orElseThrow()))
                    + ", which is in the future. Kafka measures segment.ms and local.retention.ms from record"
                    + " timestamps, so the active segment may not roll until it reaches segment.bytes ("
                    + Formats.bytes(log.topic().segmentBytes()) + ").";
            return note(
                    Situation.LOCAL_FUTURE_TIMESTAMP,
                    0,
                    text,
                    "Correct the producer's timestamps. You can set message.timestamp.after.max.ms to"
                            + " reject such records.");
        }
        return activeSegment(log.topic(), bytes, uploads.firstWaitingMs(brokers));
    }

    private Optional<PartitionNote> activeSegment(TopicInfo topic, long bytes, long firstMs) {
        String state = bytes < 0
                ? "records are waiting to be uploaded. Their size is unknown, so they may or may not all"
                        + " be in the active segment."
                : "the active segment (" + Formats.bytes(bytes) + ") has not rolled.";
        String text = state + " It will roll when it reaches segment.bytes (" + Formats.bytes(topic.segmentBytes())
                + "), or because of segment.ms " + rollByTime(topic.segmentMs(), firstMs) + ".";
        long localMs = topic.localRetentionMs();
        if (localMs >= 0 && localMs < topic.segmentMs()) {
            text += " Because of local.retention.ms, it will also roll after " + Formats.duration(localMs)
                    + " without a new record.";
        }

        long ageMs = firstMs < 0 ? 0 : now.toEpochMilli() - firstMs;
        String next = "";
        if (bytes >= 0 && localMs >= 0 && ageMs > Math.max(DAY_MS, localMs) && topic.segmentMs() > DAY_MS) {
            next = Formats.duration(ageMs)
                    + " of data remain on disk only because the segment has not rolled. Set segment.ms=" + DAY_MS
                    + " (1 d) or less.";
        }
        return note(Situation.ACTIVE_SEGMENT, now.toEpochMilli() - ageMs, text, next);
    }

    private String rollByTime(long segmentMs, long firstMs) {
        if (firstMs < 0) {
            return "after " + Formats.duration(segmentMs);
        }
        if (now.toEpochMilli() - firstMs > segmentMs) {
            return "with the next record";
        }
        return "with the first record that arrives " + RelativeTime.after(firstMs, segmentMs, now) + " or later";
    }

    /** Tells what the topic's own retention deletes next. */
    Optional<PartitionNote> retention() {
        PartitionLog log = partition.log();
        if (log == null || !log.topic().tiered()) {
            return Optional.empty();
        }
        if (partition.hiddenFrom() <= log.start()) {
            String text =
                    "the leader has missed the upload of the oldest segment, which therefore stays until the leader"
                            + " has uploaded or deleted its own copy of the records.";
            return note(Situation.NEXT_DELETION, 0, text, "");
        }
        RetentionForecast cycle = RetentionForecast.of(partition, RetentionForecast.Overrides.NONE, now);
        if (cycle.segments() > 0) {
            String text = (cycle.exact() ? "" : "at least ") + Formats.bytes(cycle.bytes()) + " in "
                    + Formats.count(cycle.segments(), "segment")
                    + " are due for deletion. By default, the leader applies retention every 30 seconds.";
            return note(
                    Situation.DELETION_DUE,
                    0,
                    text,
                    "If the segments remain, search the leader's log for 'RLMExpirationTask' and for"
                            + " failed deletions.");
        }
        return Optional.ofNullable(cycle.oldestKept())
                .flatMap(oldest -> nextDeletion(oldest, cycle, log.topic().retentionMs()));
    }

    private Optional<PartitionNote> nextDeletion(SegmentRecord oldest, RetentionForecast cycle, long retentionMs) {
        long newestMs = oldest.maxTimestampMs();
        List<String> conditions = new ArrayList<>();
        if (retentionMs >= 0) {
            conditions.add(RelativeTime.after(newestMs, retentionMs, now) + ", because its newest record is dated "
                    + Formats.time(Instant.ofEpochMilli(newestMs)));
        }
        if (cycle.bytesToGrow() >= 0) {
            conditions.add("when the partition has grown by " + (cycle.exact() ? "" : "at most ")
                    + Formats.bytes(cycle.bytesToGrow()));
        }
        if (conditions.isEmpty()) {
            return Optional.empty();
        }
        String text = "the oldest segment (" + offsets(oldest) + ") will be deleted " + String.join(", or ", conditions)
                + ".";
        if (retentionMs >= 0 && UploadProgress.isInTheFuture(newestMs, now.plus(stalledAfter))) {
            String next = "That timestamp also prevents all later segments from expiring. If you no longer need"
                    + " any record up to the segment's end, move the consumer groups past it, and then run"
                    + " kafka-delete-records.sh with offset "
                    + (oldest.endOffset() + 1)
                    + ".";
            return note(Situation.REMOTE_FUTURE_TIMESTAMP, newestMs, text, next);
        }
        return note(Situation.NEXT_DELETION, newestMs, text, "");
    }

    private Optional<PartitionNote> note(Situation situation, long sinceMs, String text, String next) {
        return Optional.of(new PartitionNote(partition.number(), Statement.of(situation, text, next), sinceMs, ""));
    }

    private static String offsets(SegmentRecord segment) {
        return "offsets " + segment.startOffset() + " to " + segment.endOffset();
    }
}
