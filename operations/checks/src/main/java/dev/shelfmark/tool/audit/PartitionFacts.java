package dev.shelfmark.tool.audit;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.snapshot.PartitionRows;
import dev.shelfmark.tool.support.cluster.UploadProgress;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the catalogue and the leader know of a partition.
 *
 * @param log null if the brokers were not asked, or do not have the topic
 * @param live the segments that are not deleted, by start offset, without those that are not part of the log
 * @param damaged whether the summary's count of live segments differs from the rows, so that brokers refuse the partition
 */
record PartitionFacts(
        int number, @Nullable PartitionLog log, List<SegmentRecord> live, UploadProgress uploads, boolean damaged) {

    static PartitionFacts of(int number, @Nullable PartitionLog log, PartitionRows rows, List<Finding> findings) {
        boolean damaged = findings.stream()
                .map(Finding::cause)
                .anyMatch(cause -> cause == FindingCause.SUMMARY_MISMATCH || cause == FindingCause.UNREADABLE_ROW);
        Set<String> outsideLog = findings.stream()
                .filter(finding -> finding.kind() == FindingType.OUTSIDE_LOG)
                .flatMap(finding -> Stream.ofNullable(finding.segmentId()))
                .collect(Collectors.toSet());
        List<SegmentRecord> live = rows.live().stream()
                .filter(segment -> outsideLog.isEmpty() || !outsideLog.contains(TextualId.of(segment.segmentId())))
                .toList();
        return new PartitionFacts(number, log, live, new UploadProgress(rows.summary(), rows.all(), log), damaged);
    }

    /** Returns the live segments in a state, by start offset. */
    List<SegmentRecord> segmentsIn(SegmentState state) {
        return live.stream().filter(segment -> segment.state() == state).toList();
    }
}
