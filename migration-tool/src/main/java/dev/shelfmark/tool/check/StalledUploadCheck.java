package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.support.cluster.UploadProgress;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/** Finds partitions whose uploads hang, fail or do not begin. It may ask the leaders for timestamps. */
final class StalledUploadCheck {

    private final @Nullable Brokers brokers;
    private final Map<TopicIdPartition, PartitionLog> logs;

    /** Asks the brokers, if there are any, for the logs of the selected topics. */
    StalledUploadCheck(@Nullable Brokers brokers, Topics topics) {
        this.brokers = brokers;
        this.logs = brokers == null ? Map.of() : brokers.logs(topics.selectedNames());
    }

    /** Returns the first offset on the leader's disk from which this check counts the waiting records, or -1. */
    long localStart(TopicIdPartition partition) {
        PartitionLog log = logs.get(partition);
        return log == null ? -1 : log.localStart();
    }

    /**
     * Returns a partition's findings. If its uploads have stalled, one finding for the stall replaces the findings for
     * the unfinished attempts.
     */
    List<Finding> withStall(PartitionSnapshot snapshot, List<Finding> findings) {
        if (!snapshot.topic().existence().exists() || findings.stream().anyMatch(Finding::needsRecovery)) {
            return findings;
        }
        UploadProgress uploads =
                new UploadProgress(snapshot.rows().summary(), snapshot.rows().all(), logs.get(snapshot.partition()));

        UploadProgress.Stall stall = uploads.stall(snapshot.now(), snapshot.options().stalledAfter, brokers)
                .orElse(null);
        if (stall == null) {
            return findings;
        }
        Set<String> attempts = snapshot.rows().in(COPY_SEGMENT_STARTED).stream()
                .filter(uploads::isPendingAttempt)
                .map(row -> TextualId.of(row.segmentId()))
                .collect(Collectors.toSet());
        String unfinished =
                attempts.size() > 1 ? "; " + Formats.count(attempts.size()) + " attempts are unfinished" : "";
        String detail = stall.detail() + unfinished + ". " + stall.advice();

        List<Finding> merged = new ArrayList<>(findings);
        merged.removeIf(
                finding -> finding.cause() == FindingCause.DANGLING_COPY && attempts.contains(finding.segmentId()));
        merged.add(Finding.of(FindingCause.STALLED_UPLOAD, snapshot.place(), detail)
                .withSince(stall.since()));
        return merged;
    }
}
