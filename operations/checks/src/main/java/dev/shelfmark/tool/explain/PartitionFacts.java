package dev.shelfmark.tool.explain;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.snapshot.PartitionRows;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.kafka.Unknown;
import dev.shelfmark.tool.support.log.UploadProgress;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the catalogue and the leader know of a partition.
 *
 * @param settings null if the brokers were not asked, or do not have the topic
 * @param log null in the same cases, and if the leader has not answered
 * @param whyLogIsUnknown null unless the leader was asked in vain
 * @param live the segments that are not deleted, by start offset, without those that are not part of the log
 * @param damaged whether the summary's count of live segments differs from the rows, so that brokers refuse the partition
 * @param isProtected whether the plugin shortens the lists that retention gets
 * @param hiddenFrom the start offset from which retention sees no segment for now
 * @param latestTiered the last offset that the leader considers uploaded, or -1 if it has named none
 */
record PartitionFacts(
        int number,
        @Nullable TopicInfo settings,
        @Nullable PartitionLog log,
        @Nullable Unknown whyLogIsUnknown,
        List<SegmentRecord> live,
        UploadProgress uploads,
        boolean damaged,
        boolean isProtected,
        long hiddenFrom,
        long latestTiered) {

    static PartitionFacts of(
            PartitionSnapshot snapshot,
            @Nullable Answer<PartitionLog> answer,
            List<Finding> findings,
            boolean isProtected) {
        PartitionLog log = answer == null ? null : answer.known().orElse(null);
        PartitionRows rows = snapshot.rows();
        boolean damaged = findings.stream()
                .map(Finding::cause)
                .anyMatch(cause -> cause == FindingCause.SUMMARY_MISMATCH || cause == FindingCause.UNREADABLE_ROW);
        Set<String> outsideLog = findings.stream()
                .filter(finding ->
                        finding.kind() == FindingType.OUTSIDE_LOG || finding.kind() == FindingType.EARLIER_LOG)
                .flatMap(finding -> Stream.ofNullable(finding.segmentId()))
                .collect(Collectors.toSet());
        List<SegmentRecord> live = rows.live().stream()
                .filter(segment -> outsideLog.isEmpty() || !outsideLog.contains(TextualId.of(segment.segmentId())))
                .toList();
        UploadProgress uploads = new UploadProgress(rows.summary(), rows.all(), log);
        long hiddenFrom = isProtected ? snapshot.unacknowledgedFrom() : Long.MAX_VALUE;
        TieredOffsets tiered = snapshot.leaderOffsets();
        return new PartitionFacts(
                snapshot.key().partition(),
                log == null ? snapshot.topic().info() : log.topic(),
                log,
                answer == null ? null : answer.unknown().orElse(null),
                live,
                uploads,
                damaged,
                isProtected,
                hiddenFrom,
                tiered == null ? -1 : tiered.latestTiered());
    }

    /** Returns the live segments in a state, by start offset. */
    List<SegmentRecord> segmentsIn(SegmentState state) {
        return live.stream().filter(segment -> segment.state() == state).toList();
    }
}
