package dev.shelfmark.tool.check.outcome;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.rules.GapRules;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentCoverage;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.ReadProbe;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.log.ExpiredOffsets;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Finds leaders whose log starts at offsets that have already been deleted, for example by the previous leader. Those
 * offsets have {@linkplain ExpiredOffsets expired}, so they are no gap, and a probe skips them. However, the leader keeps
 * sending consumers there, so a consumer from the beginning gets no records at all. Where the plugin passes
 * the gap, that is only worth a note.
 *
 * <p>A healthy partition looks the same for a moment after a crash, and if retention runs while we read. The monitor
 * therefore waits until the state has lasted, and a single run asks the leader again after a pause.
 *
 * <p>The cure is delete-records, which cannot be undone. The metadata and the bucket might be those of a staging copy
 * with the same ids, so we print that command only after a probe has shown that the leader itself skips the offsets.
 */
public final class LogStartCheck {

    static final Duration PAUSE = Duration.ofSeconds(5);

    /** By default, Kafka's tasks run twice in this time, and either may correct the log start offset. */
    static final Duration GRACE = Duration.ofMinutes(1);

    private static final String GUIDE = " (docs/guides/troubleshooting.md#consumers-are-stuck-at-the-start).";
    private static final String ASK_LEADER = "The leader has not confirmed that these offsets are missing. Resolve any"
            + " failures to read, and run 'shelfmark check --probe' with --bucket" + GUIDE;
    private static final String SEARCH_BUCKET = "The bucket may still have the records, so run 'shelfmark check' with"
            + " --bucket and without --inventory, and resolve the other findings first" + GUIDE;
    private static final String GIVE_UP = "The leader finds no record at these offsets either. Unless you can restore"
            + " the records, move the consumer groups past them, and only then run the kafka-delete-records.sh"
            + " command that 'shelfmark check' prints.";
    private static final String NO_BUCKET =
            " The bucket was not searched, so first run 'shelfmark check' with --bucket.";

    /** What shows that the objects are gone. A lack of rows does not, because the rows may merely be lost. */
    private enum ProofOfLoss {
        NONE,
        REPORTED_AS_DELETED,
        NOT_IN_BUCKET
    }

    private record Suspect(Finding finding, PartitionLog log, ProofOfLoss evidence, boolean isPassed) {
        /** An unknown start confirms nothing either. The run reports such a partition as not examined. */
        boolean isConfirmedBy(@Nullable PartitionLog current) {
            return current != null && Objects.equals(current.start(), finding.startOffset());
        }
    }

    private final @Nullable Leaders leaders;
    private final boolean isSingleRun;
    private final boolean hasPlugin;
    private final Map<TopicIdPartition, Suspect> suspects = new LinkedHashMap<>();
    private final List<String> justStarted = new ArrayList<>();
    private final List<String> passed = new ArrayList<>();

    public LogStartCheck(@Nullable Leaders leaders, boolean isSingleRun, boolean hasPlugin) {
        this.leaders = leaders;
        this.hasPlugin = hasPlugin;
        this.isSingleRun = isSingleRun;
    }

    /** Returns the partition's {@link PartitionOutcome#deletedStart}, and notes a finding for {@link #finish}. */
    public Backlog observe(PartitionSnapshot snapshot, PartitionLog log, PartitionOutcome earlier) {
        LeaderLog range = snapshot.log();
        TieredOffsets tiered = snapshot.leaderOffsets();
        if (range == null || tiered == null) {
            return Backlog.NONE;
        }
        long start = range.start();
        List<SegmentRecord> finished = snapshot.rows().in(COPY_SEGMENT_FINISHED);
        long firstRetained = new ExpiredOffsets(log.topic(), range, log, snapshot.now())
                .firstRetained(snapshot.rows().all(), finished, tiered.localStart());
        if (firstRetained == start) {
            return Backlog.NONE;
        }
        Backlog deletedStart = earlier.deletedStart().seen(start, start, snapshot.now());
        if (isSingleRun && willCorrectItself(tiered, log)) {
            justStarted.add(snapshot.partition().topicPartition().toString());
        } else if (isSingleRun || deletedStart.hasWaited(GRACE, snapshot.now())) {
            Finding finding = finding(snapshot, log.leader(), start, firstRetained - 1);
            ProofOfLoss evidence = snapshot.mayMissObjects() ? ProofOfLoss.NONE : evidence(snapshot, finding);
            suspects.put(
                    snapshot.partition(), new Suspect(finding, log, evidence, hasPlugin && isPassed(snapshot, range)));
        }
        return deletedStart;
    }

    /**
     * Whether the plugin takes a consumer from the log start offset to the first segment. Kafka does not ask it about an
     * offset without a leader epoch, and it leaves an offset out of range while that offset's segment is being deleted.
     */
    private static boolean isPassed(PartitionSnapshot snapshot, LeaderLog log) {
        return log.firstEpoch().isPresent()
                && snapshot.rows().in(SegmentState.DELETE_SEGMENT_STARTED).stream()
                        .noneMatch(row -> row.holds(log.start()))
                && snapshot.gapsLeftBy(snapshot.rows().in(COPY_SEGMENT_FINISHED)).stream()
                        .anyMatch(gap -> gap.beginsLog() && gap.isPassed());
    }

    /** After a start, the copy task corrects the log start offset just before it looks up the highest tiered offset. */
    private static boolean willCorrectItself(TieredOffsets tiered, PartitionLog log) {
        return log.topic().uploadsEnabled() && tiered.latestTiered() < 0;
    }

    private static Finding finding(PartitionSnapshot snapshot, int leader, long first, long last) {
        String detail = "broker " + leader + " still starts the log with the expired offsets " + first + " to " + last
                + ", which are in no known segment, so consumers from the beginning probably get no records";
        return Finding.of(FindingCause.DELETED_LOG_START, snapshot.place(), detail)
                .withOffsets(first, last, null);
    }

    /** The bucket overrules the brokers' reports, because somebody may have undeleted the objects since. */
    private static ProofOfLoss evidence(PartitionSnapshot snapshot, Finding finding) {
        if (snapshot.objects() == null) {
            return haveBrokersDeleted(snapshot, finding) ? ProofOfLoss.REPORTED_AS_DELETED : ProofOfLoss.NONE;
        }
        SegmentCoverage readable = new SegmentCoverage(snapshot.rows().in(COPY_SEGMENT_FINISHED), List.of());
        return GapRules.isProvedLost(snapshot, readable, finding) ? ProofOfLoss.NOT_IN_BUCKET : ProofOfLoss.NONE;
    }

    private static boolean haveBrokersDeleted(PartitionSnapshot snapshot, Finding finding) {
        RangeSet<Long> deleted = TreeRangeSet.create();
        snapshot.rows().all().stream()
                .filter(ExpiredOffsets::isDeletedByBroker)
                .forEach(row -> deleted.add(Range.closedOpen(row.startOffset(), row.endOffset() + 1)));
        return deleted.encloses(finding.offsets());
    }

    /**
     * Returns the findings. Call this after all partitions have been observed.
     *
     * @param reads null if probes are off
     */
    public List<Finding> finish(@Nullable ReadCheck reads) {
        dropMovedStarts();
        if (isSingleRun && !suspects.isEmpty()) {
            Ticker.SYSTEM.sleep(PAUSE);
            dropMovedStarts();
        }
        List<Finding> findings = new ArrayList<>();
        suspects.forEach((partition, suspect) -> {
            Finding finding = conclude(suspect, reads);
            if (suspect.isPassed() && finding.cause() == FindingCause.DELETED_LOG_START) {
                passed.add(partition.topicPartition().toString());
            } else {
                findings.add(finding);
            }
        });
        return findings;
    }

    private Finding conclude(Suspect suspect, @Nullable ReadCheck reads) {
        Finding finding = suspect.finding();
        if (reads == null) {
            return finding.withAdvice(ASK_LEADER);
        }
        ReadProbe probe = reads.probe(suspect.log());
        boolean hasRead = probe.result() == ReadProbe.Result.READ;
        if (hasRead && probe.offset() <= Objects.requireNonNull(finding.endOffset())) {
            String detail = "broker " + probe.leader() + " has just read offset " + probe.offset()
                    + ", which is in no known segment, so the broker seems to use other metadata than this command";
            return Finding.of(FindingCause.NOT_EXAMINED, finding.place(), detail)
                    .withAdvice(
                            "Make sure that the catalogue belongs to these brokers, and not to a clone of their cluster.");
        }
        // A probe also finds nothing if the records lack timestamps, so that result counts only with the bucket's.
        boolean foundNothing = probe.result() == ReadProbe.Result.NOT_FOUND;
        Finding withCommand = finding.withAction(new Finding.MoveLogStart());
        return switch (suspect.evidence()) {
            case NONE -> finding.withAdvice(SEARCH_BUCKET);
            case REPORTED_AS_DELETED ->
                hasRead ? withCommand.withAdvice(GIVE_UP + NO_BUCKET) : finding.withAdvice(ASK_LEADER);
            case NOT_IN_BUCKET ->
                hasRead || foundNothing ? withCommand.withAdvice(GIVE_UP) : finding.withAdvice(ASK_LEADER);
        };
    }

    /** Returns the partitions that a single run has not reported, because their leaders may yet correct themselves. */
    public List<String> justStarted() {
        return justStarted;
    }

    /** Returns the partitions that {@link #finish} has not reported, because the plugin passes their expired offsets. */
    public List<String> passed() {
        return passed;
    }

    private void dropMovedStarts() {
        if (leaders == null || suspects.isEmpty()) {
            return;
        }
        Map<TopicIdPartition, PartitionLog> logs = Answer.onlyKnown(leaders.logs(
                suspects.keySet().stream().map(TopicIdPartition::topic).collect(Collectors.toSet())));
        suspects.entrySet().removeIf(suspect -> !suspect.getValue().isConfirmedBy(logs.get(suspect.getKey())));
        suspects.replaceAll((id, old) ->
                new Suspect(old.finding(), Objects.requireNonNull(logs.get(id)), old.evidence(), old.isPassed()));
    }
}
