package dev.shelfmark.tool.check.outcome;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.rules.GapRules;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentCoverage;
import dev.shelfmark.tool.support.cluster.Expiry;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Finds leaders whose log starts at offsets that have already been deleted, for example by the previous leader. Those
 * offsets have {@linkplain Expiry expired}, so they are no gap, and a probe skips them. However, the leader keeps
 * sending consumers there, so a consumer from the beginning gets no records at all.
 *
 * <p>A healthy partition looks the same for a moment after a crash, and if retention runs while we read. The monitor
 * therefore waits until the state has lasted, and a single run asks the leader again after a pause.
 */
public final class LogStartCheck {

    private static final Duration PAUSE = Duration.ofSeconds(5);

    /** By default, Kafka's tasks run twice in this time, and either may correct the log start offset. */
    private static final Duration GRACE = Duration.ofMinutes(1);

    private static final String ADVICE = "If 'shelfmark check' prints a kafka-delete-records.sh command for the"
            + " partition, run it, because it frees the consumers and costs no records. Otherwise, the bucket may still"
            + " have the records, so run 'shelfmark check' with --bucket and without --inventory, and resolve the"
            + " partition's other findings first.";

    private final @Nullable Brokers brokers;
    private final boolean isSingleRun;
    private final Map<TopicIdPartition, Finding> suspects = new LinkedHashMap<>();
    private final List<String> justStarted = new ArrayList<>();

    public LogStartCheck(@Nullable Brokers brokers, boolean isSingleRun) {
        this.brokers = brokers;
        this.isSingleRun = isSingleRun;
    }

    /** Returns the partition's {@link PartitionOutcome#deletedStart}, and notes a finding for {@link #finish}. */
    public Backlog observe(
            PartitionSnapshot snapshot, PartitionLog log, PartitionOutcome earlier, boolean mayMissObjects) {
        if (!snapshot.hasLeaderOffsets()) {
            return Backlog.NONE;
        }
        long start = snapshot.log().start();
        List<SegmentRecord> finished = snapshot.rows().in(COPY_SEGMENT_FINISHED);
        long localStart = Objects.requireNonNull(snapshot.tiered()).localStart();
        long firstRetained = new Expiry(log.topic(), snapshot.log(), log, snapshot.now())
                .firstRetained(snapshot.rows().all(), finished, localStart);
        if (firstRetained == start) {
            return Backlog.NONE;
        }
        Backlog deletedStart = earlier.deletedStart().seen(start, start, snapshot.now());
        if (isSingleRun && willCorrectItself(snapshot, log)) {
            justStarted.add(snapshot.partition().topicPartition().toString());
        } else if (isSingleRun || deletedStart.hasWaited(GRACE, snapshot.now())) {
            suspects.put(
                    snapshot.partition(), finding(snapshot, log.leader(), start, firstRetained - 1, mayMissObjects));
        }
        return deletedStart;
    }

    /** After a start, the copy task corrects the log start offset just before it looks up the highest tiered offset. */
    private static boolean willCorrectItself(PartitionSnapshot snapshot, PartitionLog log) {
        return log.topic().uploadsEnabled()
                && Objects.requireNonNull(snapshot.tiered()).latestTiered() < 0;
    }

    private static Finding finding(
            PartitionSnapshot snapshot, int leader, long first, long last, boolean mayMissObjects) {
        String detail = "broker " + leader + " still starts the log with the expired offsets " + first + " to " + last
                + ", which are in no segment, so consumers from the beginning get no records";
        Finding finding = Finding.of(FindingCause.DELETED_LOG_START, snapshot.place(), detail)
                .withOffsets(first, last, null)
                .withAdvice(ADVICE);
        // Rows may merely be lost, so the brokers' own reports or the bucket must show that the records are gone.
        SegmentCoverage readable = new SegmentCoverage(snapshot.rows().in(COPY_SEGMENT_FINISHED), List.of());
        boolean areGone = haveBrokersDeleted(snapshot, first, last)
                || (!mayMissObjects && GapRules.isProvedLost(snapshot, readable, finding));
        return areGone ? finding.withAction(new Finding.MoveLogStart()) : finding;
    }

    private static boolean haveBrokersDeleted(PartitionSnapshot snapshot, long first, long last) {
        RangeSet<Long> deleted = TreeRangeSet.create();
        snapshot.rows().all().stream()
                .filter(Expiry::isDeletedByBroker)
                .forEach(row -> deleted.add(Range.closedOpen(row.startOffset(), row.endOffset() + 1)));
        return deleted.encloses(Range.closed(first, last));
    }

    /** Returns the findings that the leaders confirm. Call this after all partitions have been observed. */
    public List<Finding> finish() {
        dropMovedStarts();
        if (isSingleRun && !suspects.isEmpty()) {
            Backoff.sleep(PAUSE);
            dropMovedStarts();
        }
        return List.copyOf(suspects.values());
    }

    /** Returns the partitions that a single run has not reported, because their leaders may yet correct themselves. */
    public List<String> justStarted() {
        return justStarted;
    }

    private void dropMovedStarts() {
        if (brokers == null || suspects.isEmpty()) {
            return;
        }
        Map<TopicIdPartition, PartitionLog> logs = brokers.logs(suspects.keySet().stream()
                .map(TopicIdPartition::topic)
                .distinct()
                .toList());
        suspects.entrySet().removeIf(suspect -> {
            PartitionLog log = logs.get(suspect.getKey());
            return log == null
                    || !Objects.equals(log.start(), suspect.getValue().startOffset());
        });
    }
}
