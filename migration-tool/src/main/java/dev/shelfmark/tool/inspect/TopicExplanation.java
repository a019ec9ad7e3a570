package dev.shelfmark.tool.inspect;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.cli.console.Formats;
import dev.shelfmark.tool.cluster.UploadProgress;
import dev.shelfmark.tool.cluster.UploadProgress.Stall;
import dev.shelfmark.tool.inspect.PartitionFacts.RetentionPass;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.PartitionLog;
import dev.shelfmark.tool.kafka.TopicInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What {@code explain} says about a topic. Partitions in the same situation share one statement, which is told of the
 * oldest case, so that any topic fits a screen.
 */
final class TopicExplanation {

    private static final long DAY_MS = Duration.ofDays(1).toMillis();
    private static final int NAMED_PARTITIONS = 8;

    /** What a statement is about, in the order of the output. */
    enum Subject {
        TOPIC,
        CATALOGUE,
        TIERING,
        REMOTE,
        LOCAL,
        RETENTION,
        PREVIEW,
        UNKNOWN;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * One answer.
     *
     * @param next the next step; empty if there is none
     * @param partitions all that are in this situation; empty if it is the topic's
     */
    record Statement(Subject subject, String text, String next, List<Integer> partitions) {}

    private record Case(Subject subject, int partition, long sinceMs, String text, String next) {}

    private final @Nullable TopicInfo topic;
    private final Instant now;
    private final Duration patience;
    private final List<Statement> statements = new ArrayList<>();
    private final Map<String, List<Case>> situations = new LinkedHashMap<>();
    private final SegmentTotals remote;
    private int currentPartition;
    private long lastUploadMs;
    private long localBytes;
    private long waitingBytes;
    private long remoteOnlyMs = -1;
    private int unknownSizes;

    /** @param topic null if the brokers were not asked, or do not have the topic */
    TopicExplanation(@Nullable TopicInfo topic, Instant now, Duration patience) {
        this.topic = topic;
        this.now = now;
        this.patience = patience;
        this.remote = new SegmentTotals(now);
    }

    /** Adds a statement about the whole topic. */
    void say(Subject subject, String text, String next) {
        statements.add(new Statement(subject, text, next, List.of()));
    }

    /** Notes a situation of the current partition. */
    private void note(Subject subject, String situation, long sinceMs, String text, String next) {
        Case example = new Case(subject, currentPartition, sinceMs, text, next);
        situations.computeIfAbsent(situation, unused -> new ArrayList<>()).add(example);
    }

    /** @param open whether the partition's leader uses the catalogue; if not, that explains its uploads */
    void add(PartitionFacts partition, boolean open, @Nullable Brokers brokers) {
        currentPartition = partition.number();
        storage(partition);
        if (open && !partition.damaged() && (topic == null || (topic.tiered() && !topic.copyDisabled()))) {
            uploads(partition.log(), partition.uploads(), brokers);
        }
    }

    /** Counts what a partition has where, and tells what retention does with it next. */
    private void storage(PartitionFacts partition) {
        if (partition.damaged()) {
            String text = "DAMAGED: rows were lost or changed by hand. The remote figures below may be wrong.";
            note(Subject.CATALOGUE, "damaged", 0, text, "Run 'shelfmark check'.");
        }
        PartitionLog log = partition.log();
        for (SegmentRecord segment : partition.live()) {
            long changedMs = segment.eventTimestampMs();
            if (segment.state() == SegmentState.COPY_SEGMENT_FINISHED) {
                remote.add(segment);
                lastUploadMs = Math.max(lastUploadMs, changedMs);
                if (log != null && segment.endOffset() < log.localStart()) {
                    remoteOnlyMs = Math.max(remoteOnlyMs, Math.min(changedMs, segment.maxTimestampMs()));
                }
            } else if (segment.state() == SegmentState.DELETE_SEGMENT_STARTED
                    && changedMs < now.minus(patience).toEpochMilli()) {
                String text =
                        "the deletion of " + offsets(segment) + " began " + when(changedMs) + " and has not ended.";
                note(Subject.RETENTION, "deleting", changedMs, text, "Run 'shelfmark check'.");
            }
        }
        if (log != null) {
            unknownSizes += log.bytes() < 0 ? 1 : 0;
            localBytes += Math.max(0, log.bytes());
            waitingBytes += Math.max(0, partition.uploads().waitingBytes());
            if (log.topic().tiered()) {
                retention(log, partition.retention(null, null, now));
            }
        }
    }

    private void retention(PartitionLog log, RetentionPass pass) {
        SegmentRecord oldest = pass.oldestKept();
        long limitMs = log.topic().retentionMs();
        if (pass.segments() > 0) {
            String text = Formats.bytes(pass.bytes()) + " in " + Formats.count(pass.segments(), "segment")
                    + " are due for deletion. The leader deletes every 30 s by default.";
            String next = "If they stay, search the leader's log for 'RLMExpirationTask' and failed deletions.";
            note(Subject.RETENTION, "due", 0, text, next);
        } else if (oldest != null && (limitMs >= 0 || pass.bytesToGrow() >= 0)) {
            long newestMs = oldest.maxTimestampMs();
            List<String> ends = new ArrayList<>();
            if (limitMs >= 0) {
                ends.add(when(newestMs, limitMs) + ", because its newest record is dated "
                        + Formats.time(Instant.ofEpochMilli(newestMs)));
            }
            if (pass.bytesToGrow() >= 0) {
                ends.add("when the partition has grown by " + Formats.bytes(pass.bytesToGrow()));
            }
            boolean future = limitMs >= 0 && newestMs > now.plus(patience).toEpochMilli();
            String text = "the oldest segment (" + offsets(oldest) + ") is deleted " + String.join(", or ", ends) + ".";
            String next = "That date keeps all later segments too. kafka-delete-records.sh with offset "
                    + (oldest.endOffset() + 1) + " deletes the segment.";
            note(Subject.RETENTION, future ? "future" : "kept", newestMs, text, future ? next : "");
        }
    }

    /** Tells why a partition's newest records are not tiered. */
    private void uploads(@Nullable PartitionLog log, UploadProgress uploads, @Nullable Brokers brokers) {
        Stall stall = uploads.stall(now, patience, brokers).orElse(null);
        SegmentRecord attempt = uploads.lastAttempt();
        if (stall != null) {
            Instant since = stall.since();
            String text =
                    "STALLED" + (since == null ? "" : " since " + Formats.time(since)) + ": " + stall.detail() + ".";
            String situation = stall.cause() + " " + stall.broker();
            note(Subject.TIERING, situation, since == null ? 0 : since.toEpochMilli(), text, stall.advice());
        } else if (log != null && log.end() < 0) {
            note(Subject.TIERING, "offline", 0, "no leader answers.", "Start one of its replicas.");
        } else if (attempt != null) {
            String verb = attempt.state() == SegmentState.COPY_SEGMENT_STARTED ? " began" : " failed";
            String text = "broker " + attempt.brokerId() + verb + " to upload " + offsets(attempt) + " "
                    + when(attempt.eventTimestampMs()) + ".";
            note(Subject.TIERING, verb, attempt.eventTimestampMs(), text, "");
        } else if (log != null && !uploads.recordsWait()) {
            note(Subject.TIERING, "done", 0, "no record waits for an upload.", "");
        } else if (log != null && uploads.waitingBytes() > log.topic().segmentBytes()) {
            String text = Formats.bytes(uploads.waitingBytes()) + " wait, in part in closed segments."
                    + (log.stable() >= 0 && log.stable() < log.end()
                            ? " A transaction is open at offset " + log.stable() + "."
                            : "");
            note(Subject.TIERING, "closed", 0, text, "Ask again in " + Formats.duration(patience.toMillis()) + ".");
        } else if (log != null && brokers != null) {
            activeSegment(log, uploads.waitingBytes(), uploads.firstWaitingMs(brokers));
        }
    }

    private void activeSegment(PartitionLog log, long bytes, long firstMs) {
        TopicInfo limits = log.topic();
        long localMs = log.topic().localRetentionMs();
        long ageMs = firstMs < 0 ? 0 : now.toEpochMilli() - firstMs;
        String byTime = firstMs < 0
                ? "after " + Formats.duration(limits.segmentMs())
                : ageMs > limits.segmentMs()
                        ? "with the next record"
                        : "with a record " + when(firstMs, limits.segmentMs());
        String text = "the active segment" + (bytes < 0 ? "" : " (" + Formats.bytes(bytes) + ")")
                + " has not rolled. It rolls by segment.bytes at " + Formats.bytes(limits.segmentBytes())
                + ", or by segment.ms " + byTime + "."
                + (localMs < 0 || localMs >= limits.segmentMs()
                        ? ""
                        : " It also rolls after " + Formats.duration(localMs) + " without a record.");
        boolean lingers = localMs >= 0 && ageMs > Math.max(DAY_MS, localMs) && limits.segmentMs() > DAY_MS;
        String next = Formats.duration(ageMs)
                + " of data stay on disk only because the segment does not roll. Set segment.ms=" + DAY_MS
                + " (1 d) or less.";
        note(Subject.TIERING, "active", now.toEpochMilli() - ageMs, text, lingers ? next : "");
    }

    /** Returns the statements, by subject. Call it once, after the last partition. */
    List<Statement> end() {
        Instant oldest = remote.oldest();
        String stored = Formats.bytes(remote.bytes()) + " in " + Formats.count(remote.segments(), "segment")
                + (oldest == null ? "" : ", back to " + Formats.time(oldest) + " at least")
                + ". The last upload finished " + when(lastUploadMs) + ".";
        say(Subject.REMOTE, remote.segments() == 0 ? "Nothing." : stored, "");
        if (topic != null) {
            settings(topic);
        }
        situations.forEach((situation, cases) -> {
            Case first = Collections.min(cases, Comparator.comparingLong(Case::sinceMs));
            List<Integer> all = cases.stream().map(Case::partition).distinct().toList();
            List<String> others = all.stream()
                    .filter(number -> number != first.partition())
                    .limit(NAMED_PARTITIONS)
                    .map(String::valueOf)
                    .toList();
            int more = all.size() - 1 - others.size();
            String likewise = others.isEmpty()
                    ? ""
                    : " Similar: partition " + String.join(", ", others) + (more > 0 ? " and " + more + " more." : ".");
            String text = "Partition " + first.partition() + ": " + first.text() + likewise;
            statements.add(new Statement(first.subject(), text, first.next(), all));
        });
        statements.sort(Comparator.comparing(Statement::subject));
        return statements;
    }

    private void settings(TopicInfo info) {
        if (!info.tiered() && info.cleanupPolicy().contains("compact")) {
            say(Subject.TIERING, "OFF: Kafka does not tier compacted topics.", "");
        } else if (!info.tiered()) {
            say(Subject.TIERING, "OFF: remote.storage.enable is false.", set(info, "remote.storage.enable=true"));
        } else if (info.copyDisabled()) {
            say(
                    Subject.TIERING,
                    "PAUSED: remote.log.copy.disable is true. What is tiered can still be read.",
                    set(info, "remote.log.copy.disable=false"));
        } else if (info.copyLagMs() == 0) {
            say(Subject.TIERING, "Enabled.", "");
        } else {
            String delay = info.copyLagMs() < 0
                    ? "remote.copy.lag.bytes"
                    : "remote.copy.lag.ms (" + Formats.duration(info.copyLagMs()) + ")";
            say(Subject.TIERING, "Enabled. Closed segments wait for " + delay + ".", "");
        }
        String size = unknownSizes > 0
                ? "The size is not known: it needs a leader for each partition, and Describe on the cluster."
                : Formats.bytes(localBytes) + " on the leaders' disks, " + Formats.bytes(waitingBytes)
                        + " of it not tiered.";
        String fromDisk = " Records after " + Formats.time(Instant.ofEpochMilli(remoteOnlyMs)) + " are read from disk.";
        say(Subject.LOCAL, remoteOnlyMs < 0 ? size : size + fromDisk, "");
        String inAll = "In all: " + limits(info.retentionMs(), info.retentionBytes()) + ".";
        String onDisk = " On disk: " + limits(info.localRetentionMs(), info.localRetentionBytes()) + ".";
        say(Subject.RETENTION, info.tiered() ? inAll + onDisk : inAll, "");
    }

    private static String set(TopicInfo info, String setting) {
        return "kafka-configs.sh --bootstrap-server ... --alter --topic " + info.name() + " --add-config " + setting;
    }

    private static String limits(long ms, long bytes) {
        String size = Formats.bytes(bytes) + " a partition";
        if (ms < 0) {
            return bytes < 0 ? "unlimited" : size;
        }
        return Formats.duration(ms) + (bytes < 0 ? "" : " or " + size);
    }

    private static String offsets(SegmentRecord segment) {
        return "offsets " + segment.startOffset() + " to " + segment.endOffset();
    }

    private String when(long ms) {
        return when(ms, 0);
    }

    /** Such as {@code 5 min ago} or {@code in 2 d}. A setting may be as large as a long, so the sum is a double. */
    private String when(long ms, long laterMs) {
        long fromNow = (long) ((double) ms - now.toEpochMilli() + laterMs) / 1000 * 1000;
        String distance = Formats.duration(Math.max(1000, Math.abs(fromNow)));
        return fromNow > 0 ? "in " + distance : distance + " ago";
    }
}
