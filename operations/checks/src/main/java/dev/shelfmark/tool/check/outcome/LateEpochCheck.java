package dev.shelfmark.tool.check.outcome;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Finds logs whose first segment has leader epochs that begin after a log start offset that is only in the remote storage.
 * Kafka looks a segment up by epoch and offset, so consumers from the beginning get nothing, whichever replica leads.
 *
 * <p>We wait and ask again as {@link LogStartCheck} does. However, a log start offset that moves is no sign of health
 * here, because retention goes on while the consumers are stuck.
 */
public final class LateEpochCheck {

    private static final String SKIP = "The segment was uploaded that way, usually after compaction or a deletion had"
            + " removed those records, and no election changes it. Start consumers where its epochs begin"
            + " (docs/guides/troubleshooting.md#the-first-segment-has-no-leader-epoch).";

    /**
     * @param segmentsStart where the finished segments begin. Other rules report a log that starts before them
     * @param epochsStart where the leader epochs of those segments begin
     */
    private record Suspect(Finding.Place place, long start, long localStart, long segmentsStart, long epochsStart) {

        boolean lacksEpoch() {
            long first = Math.max(start, segmentsStart);
            return first < localStart && first < epochsStart;
        }

        /** If the leader has stopped answering, its last answer stands. */
        Suspect with(Answer<PartitionLog> answer) {
            return answer.map(log -> new Suspect(place, log.start(), log.localStart(), segmentsStart, epochsStart))
                    .orElse(this);
        }
    }

    private final @Nullable Leaders leaders;
    private final boolean isSingleRun;
    private final Map<TopicIdPartition, Suspect> suspects = new LinkedHashMap<>();

    public LateEpochCheck(@Nullable Leaders leaders, boolean isSingleRun) {
        this.leaders = leaders;
        this.isSingleRun = isSingleRun;
    }

    /** Returns the partition's {@link PartitionOutcome#withoutEpoch}, and notes a suspect for {@link #finish}. */
    public Backlog observe(PartitionSnapshot snapshot, PartitionLog log, Backlog earlier) {
        if (snapshot.log() == null) {
            return earlier;
        }
        long segmentsStart = Long.MAX_VALUE;
        long epochsStart = Long.MAX_VALUE;
        for (SegmentRecord row : snapshot.rows().in(COPY_SEGMENT_FINISHED)) {
            if (!snapshot.isBelowLogStart(row)) {
                segmentsStart = Math.min(segmentsStart, row.startOffset());
                epochsStart = Math.min(epochsStart, row.leaderEpochs().startOffset(0));
            }
        }
        Suspect suspect =
                new Suspect(snapshot.place(), snapshot.goneBefore(), log.localStart(), segmentsStart, epochsStart);
        if (!suspect.lacksEpoch()) {
            return Backlog.NONE;
        }
        Backlog withoutEpoch = earlier.seen(snapshot.goneBefore(), log.localStart() - 1, snapshot.now());
        if (isSingleRun || withoutEpoch.hasWaited(LogStartCheck.GRACE, snapshot.now())) {
            suspects.put(snapshot.partition(), suspect);
        }
        return withoutEpoch;
    }

    /** Returns the findings. Call this after all partitions have been observed. */
    public List<Finding> finish() {
        askAgain();
        if (isSingleRun && !suspects.isEmpty()) {
            Ticker.SYSTEM.sleep(LogStartCheck.PAUSE);
            askAgain();
        }
        return suspects.values().stream().map(LateEpochCheck::finding).toList();
    }

    private void askAgain() {
        if (leaders == null || suspects.isEmpty()) {
            return;
        }
        var logs = leaders.logs(
                suspects.keySet().stream().map(TopicIdPartition::topic).collect(Collectors.toSet()));
        suspects.keySet().retainAll(logs.keySet());
        suspects.replaceAll((id, suspect) -> suspect.with(Objects.requireNonNull(logs.get(id))));
        suspects.values().removeIf(suspect -> !suspect.lacksEpoch() || suspect.start < suspect.segmentsStart);
    }

    private static Finding finding(Suspect suspect) {
        long start = suspect.start;
        String detail = "the first segment has no leader epoch for the log start offset " + start
                + ", so consumers from the beginning get no records. Its epochs begin at offset " + suspect.epochsStart;
        return Finding.of(FindingCause.UNREADABLE_TOPIC, suspect.place, detail)
                .withOffsets(start, suspect.epochsStart - 1, null)
                .withAdvice(SKIP);
    }
}
