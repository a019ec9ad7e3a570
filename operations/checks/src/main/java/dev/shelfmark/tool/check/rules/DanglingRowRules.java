package dev.shelfmark.tool.check.rules;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentCoverage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Finds uploads and deletions that never finished. A broker works on the segments of a partition one after another, so
 * we know that it has abandoned a segment if it no longer leads the partition, or has moved on to a later segment. Only
 * then do we propose to retire the row.
 */
final class DanglingRowRules {

    private enum Operation {
        UPLOAD(FindingCause.DANGLING_COPY, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED),
        DELETION(FindingCause.DANGLING_DELETE, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);

        private final FindingCause cause;
        private final SegmentState started;
        private final SegmentState finished;

        Operation(FindingCause cause, SegmentState started, SegmentState finished) {
            this.cause = cause;
            this.started = started;
            this.finished = finished;
        }
    }

    private DanglingRowRules() {}

    static List<Finding> evaluate(PartitionSnapshot snapshot, SegmentCoverage coverage) {
        if (snapshot.isPaused()) {
            return List.of();
        }
        List<Finding> findings = new ArrayList<>();
        for (Operation operation : Operation.values()) {
            List<SegmentRecord> unfinished = snapshot.rows().in(operation.started);
            if (unfinished.isEmpty()) {
                continue;
            }
            Map<Integer, Long> lastVersionByBroker = snapshot.rows().all().stream()
                    .filter(row -> row.state() == operation.started || row.state() == operation.finished)
                    .collect(Collectors.toMap(SegmentRecord::brokerId, SegmentRecord::version, Math::max));
            for (SegmentRecord row : unfinished) {
                if (!snapshot.isRecent(row.eventTimestampMs()) && !coverage.contains(row.segmentId())) {
                    findings.add(dangling(snapshot, operation.cause, row, lastVersionByBroker));
                }
            }
        }
        return findings;
    }

    private static Finding dangling(
            PartitionSnapshot snapshot, FindingCause cause, SegmentRecord row, Map<Integer, Long> lastVersionByBroker) {
        Integer leader = snapshot.topic().leaders().get(snapshot.key().partition());
        String begun = "unfinished " + (row.state() == COPY_SEGMENT_STARTED ? "upload" : "deletion")
                + " started by broker " + row.brokerId();
        if (leader == null) {
            return snapshot.leftover(
                    cause,
                    row,
                    begun + "; it may still be running, because the leader is unknown (add"
                            + " --bootstrap-server to find out)");
        }
        if (leader != row.brokerId()) {
            return snapshot.leftover(cause, row, begun + "; broker " + leader + " is now the leader")
                    .withAction(snapshot.retirementOf(row));
        }
        if (lastVersionByBroker.getOrDefault(leader, -1L) > row.version()) {
            return snapshot.leftover(cause, row, begun + ", which has since moved on to a later segment")
                    .withAction(snapshot.retirementOf(row));
        }
        return snapshot.leftover(
                cause,
                row,
                begun + ", which is still the leader and has not moved on to a later segment; check its"
                        + " log for failures");
    }
}
