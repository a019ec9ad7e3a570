package dev.shelfmark.tool.check.rules;

import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.check.snapshot.TopicExistence;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicStatus;
import java.util.List;
import org.apache.kafka.common.TopicIdPartition;

/**
 * Withdraws the findings about a topic that was deleted, or whose tiering was turned off, while it was being checked.
 * In that case we fetched the leader's offsets before Kafka deleted the segments, so the deleted segments look as if
 * they were lost or still had to be uploaded.
 */
public final class EndedTopics {

    private EndedTopics() {}

    /**
     * Returns the findings unchanged, or an empty list if the topic has been deleted or is no longer tiered. We ask the
     * brokers only if the rows show recent deletions that could explain the findings.
     */
    public static List<Finding> confirm(PartitionSnapshot snapshot, List<Finding> findings, Sources sources) {
        Brokers brokers = sources.brokers();
        Leaders leaders = sources.leaders();
        if (brokers == null || leaders == null || findings.isEmpty() || !mayHaveEnded(snapshot, findings)) {
            return findings;
        }
        TopicIdPartition partition = snapshot.partition();
        if (brokers.topicStatus(partition.topicId(), partition.topic()).presence() == TopicStatus.Presence.GONE) {
            return List.of();
        }
        PartitionLog log =
                Answer.onlyKnown(leaders.logs(List.of(partition.topic()))).get(partition);
        return log != null && log.topic().isTieringOff() ? List.of() : findings;
    }

    private static boolean mayHaveEnded(PartitionSnapshot snapshot, List<Finding> findings) {
        boolean lacksSegments =
                snapshot.rows().in(SegmentState.COPY_SEGMENT_FINISHED).isEmpty()
                        || findings.stream()
                                .anyMatch(finding -> finding.cause().severity() == FindingCause.Severity.LOSS);
        return snapshot.topic().existence() == TopicExistence.PRESENT
                && !snapshot.isTieringOff()
                && lacksSegments
                && snapshot.rows().all().stream()
                        .anyMatch(row -> row.state().inDeletion()
                                && row.finishedVersion() != 0
                                && snapshot.isRecent(row.eventTimestampMs()));
    }
}
