package dev.shelfmark.tool.check.outcome;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.Excerpt;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.check.snapshot.PartitionRows;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Finds partitions that keep more than their retention allows, or less than it promises. */
public final class RetentionCheck {

    /** A partition's size in the remote storage, and that of the records that only the brokers have; -1 if unknown. */
    public record Sizes(RemoteSize remote, long waitingBytes) {}

    /** An overdue partition that may only be waiting while its leader deletes a backlog. */
    private record Queued(int leader, Finding finding) {}

    private final Sources sources;
    private final KnownCauses causes;
    private final CheckOptions options;
    private final Instant now;
    private final List<Finding> findings = new ArrayList<>();
    private final List<Queued> queued = new ArrayList<>();
    private final Set<Integer> leadersCatchingUp = new HashSet<>();
    private final List<String> dueForUnknownTime = new ArrayList<>();

    public RetentionCheck(Sources sources, KnownCauses causes, CheckOptions options, Instant now) {
        this.sources = sources;
        this.causes = causes;
        this.options = options;
        this.now = now;
    }

    /** Returns a finding if a deletion has been failing or hanging for too long. */
    public Optional<Finding> stalledDeletion(PartitionSnapshot snapshot, @Nullable PartitionLog log) {
        return deletions(snapshot, log)
                .stall(now, options.stalledAfter)
                .map(stall -> snapshot.finding(FindingCause.STALLED_DELETION, stall.segment(), stall.detail())
                        .withSince(stall.since()));
    }

    private DeletionProgress deletions(PartitionSnapshot snapshot, @Nullable PartitionLog log) {
        return new DeletionProgress(sources, snapshot.key(), snapshot.rows().all(), log);
    }

    /**
     * Returns what is due in a partition now, and notes any findings for {@link #finish}.
     *
     * @param isReported whether the partition already has a finding about its deletions
     */
    public PartitionOutcome.Retention observe(
            PartitionSnapshot snapshot, PartitionLog log, Sizes sizes, Backlog earlier, boolean isReported) {
        RetentionProgress progress = new RetentionProgress(
                oldestRows(snapshot.rows()), log, sizes.remote().bytes(), sizes.waitingBytes());
        if (isLosingRecords(progress, deletions(snapshot, log))) {
            findings.add(loss(snapshot.place(), log, progress));
        }
        RetentionProgress.Due due = progress.due(
                        now, uncounted(snapshot, sizes.remote()), snapshot.unacknowledgedFrom())
                .orElse(null);
        if (due == null) {
            return new PartitionOutcome.Retention(
                    Backlog.NONE, Duration.ZERO, sizes.remote().bytes(), progress.oldestMs());
        }
        Backlog backlog = earlier.seen(due.firstEnd(), due.lastEnd(), now);
        if (backlog.isMoving(now, options.stalledAfter)) {
            leadersCatchingUp.add(log.leader());
        }
        // A retention may have been lowered a moment ago, so only a blocker tells us more than we have seen ourselves.
        Instant seen = backlog.since().orElseThrow();
        Instant since = due.blockedSince() != null && due.blockedSince().isBefore(seen) ? due.blockedSince() : seen;
        Duration overdueFor = Duration.between(since, now);
        if (!isReported) {
            judge(overdue(snapshot.place(), log, due).withSince(since), log, due, backlog, overdueFor);
        }
        return new PartitionOutcome.Retention(
                backlog, overdueFor, sizes.remote().bytes(), progress.oldestMs());
    }

    /** Returns the sizes of the finished segments that the plugin may hide from retention, by id. */
    private static Map<UUID, Integer> uncounted(PartitionSnapshot snapshot, RemoteSize remote) {
        Map<UUID, Integer> sizes = new HashMap<>(remote.secondCopies());
        long unacknowledged = snapshot.unacknowledgedFrom();
        snapshot.rows().in(SegmentState.COPY_SEGMENT_FINISHED).stream()
                .filter(row -> row.startOffset() >= unacknowledged)
                .forEach(row -> sizes.put(row.segmentId(), row.sizeInBytes()));
        return sizes;
    }

    /**
     * A manager that cannot write its topic leaves no trace of its failed deletions. However, an idle topic is just as
     * silent after delete-records, so silence counts only if retention had a reason of its own to begin deleting.
     */
    private boolean isLosingRecords(RetentionProgress progress, DeletionProgress deletions) {
        return progress.hasExpiredTooEarly(now)
                && (deletions.isFailingOnKafkasManager()
                        || (deletions.isSilentOnKafkasManager(now) && progress.isOldestLeftoverDueBySize()));
    }

    /** Returns the rows up to the first one that an excerpt omits. */
    private static Collection<SegmentRecord> oldestRows(PartitionRows rows) {
        Excerpt excerpt = rows.excerpt();
        return excerpt == null || excerpt.omittedBefore() <= excerpt.omittedAfter()
                ? rows.all()
                : rows.all().stream()
                        .filter(row -> row.startOffset() <= excerpt.omittedAfter())
                        .toList();
    }

    private void judge(
            Finding finding, PartitionLog log, RetentionProgress.Due due, Backlog backlog, Duration overdueFor) {
        if (overdueFor.compareTo(options.stalledAfter) <= 0 && !backlog.hasWaited(options.stalledAfter, now)) {
            dueForUnknownTime.add(log.partition().toString());
        } else if (due.blocker() != null || overdueFor.compareTo(options.age) > 0) {
            findings.add(finding);
        } else {
            queued.add(new Queued(log.leader(), finding));
        }
    }

    private Finding overdue(Finding.Place place, PartitionLog log, RetentionProgress.Due due) {
        String detail = "at least " + Formats.bytes(due.bytes()) + " in "
                + Formats.count(due.segments().size(), "segment") + " should have been deleted";
        SegmentRecord blocker = due.blocker();
        if (blocker == null) {
            return Finding.of(FindingCause.OVERDUE_RETENTION, place, detail + " by broker " + log.leader())
                    .withAdvice(causes.ofBroker(log.leader()).orElse(""));
        }
        String cause = ", but a record between offsets " + blocker.startOffset() + " and " + blocker.endOffset()
                + " is dated " + Formats.time(Instant.ofEpochMilli(blocker.maxTimestampMs()));
        return Finding.of(FindingCause.OVERDUE_RETENTION, place, detail + cause)
                .withOffsets(blocker.startOffset(), blocker.endOffset(), null)
                .withAdvice("A timestamp in the future keeps its segment and all later ones from expiring. If you no"
                        + " longer need any record up to that segment's end, move the consumer groups past it, and then"
                        + " run kafka-delete-records.sh with the next offset."
                        + " Set message.timestamp.after.max.ms to reject such records.");
    }

    private static Finding loss(Finding.Place place, PartitionLog log, RetentionProgress progress) {
        String detail = "deletions fail on broker " + log.leader() + ", and the log start offset has advanced to "
                + log.start() + ", which leaves " + progress.describeRetained() + " of the "
                + Formats.bytes(log.topic().retentionBytes()) + " that retention.bytes should keep";
        return Finding.of(FindingCause.EXPIRED_TOO_EARLY, place, detail);
    }

    /** Returns the findings. Call this after all partitions have been observed. */
    public List<Finding> finish() {
        queued.stream()
                .filter(partition -> !leadersCatchingUp.contains(partition.leader()))
                .forEach(partition -> findings.add(partition.finding()));
        return findings;
    }

    /** The partitions in which a segment is due, but not for long as far as we know. */
    public List<String> dueForUnknownTime() {
        return dueForUnknownTime;
    }
}
