package dev.shelfmark.tool.check.rules;

import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionRows;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.support.console.Formats;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;

/** Finds the problems that can be detected from a partition's rows alone, without the brokers or the bucket. */
public final class RowRules {

    private RowRules() {}

    public static List<Finding> evaluate(PartitionSnapshot snapshot) {
        PartitionRows rows = snapshot.rows();
        Finding.Place place = snapshot.place();
        List<Finding> findings = new ArrayList<>();
        rows.unreadable()
                .forEach((id, why) -> findings.add(Finding.of(FindingCause.UNREADABLE_ROW, place, why)
                        .withSegment(id.isEmpty() ? null : id)
                        .withAction(new Finding.DiscardUnreadable())));
        // We can compare the summary with the rows only if we have all of them.
        if (rows.unreadable().isEmpty() && !rows.isExcerpt()) {
            findings.addAll(SummaryRules.evaluate(rows, place));
        }
        for (SegmentRecord row : rows.live()) {
            Optional<String> error = epochError(row);
            if (error.isPresent()) {
                // This finding needs no action. Such a row also contradicts its objects, so ContradictionRule supplies
                // the repair.
                findings.add(Finding.of(FindingCause.EPOCHS_OUTSIDE_SEGMENT, place, row, error.get()));
            }
        }
        purgeBacklog(snapshot).ifPresent(findings::add);
        return findings;
    }

    /**
     * Describes what is wrong with a row's leader epochs, if anything. The first epoch may begin inside the segment, if
     * records were deleted. An epoch may also begin right after the segment's last offset, in which case it is empty.
     */
    public static Optional<String> epochError(SegmentRecord row) {
        LeaderEpochs epochs = row.leaderEpochs();
        if (epochs.startOffset(0) < row.startOffset()) {
            return Optional.of(describeStart(epochs, 0) + ", but the segment begins at " + row.startOffset());
        }
        for (int i = 0; i < epochs.size(); i++) {
            if (i > 0 && epochs.startOffset(i) < epochs.startOffset(i - 1)) {
                return Optional.of(describeStart(epochs, i) + ", before epoch " + epochs.epoch(i - 1));
            }
            if (epochs.startOffset(i) > row.endOffset() + 1) {
                return Optional.of(describeStart(epochs, i) + ", after the segment's end at " + row.endOffset());
            }
        }
        return Optional.empty();
    }

    private static String describeStart(LeaderEpochs epochs, int index) {
        return "epoch " + epochs.epoch(index) + " begins at " + epochs.startOffset(index);
    }

    private static Optional<Finding> purgeBacklog(PartitionSnapshot snapshot) {
        long dueMs = snapshot.now().minus(snapshot.options().purgeAfter).toEpochMilli();
        LongSummaryStatistics due = new LongSummaryStatistics();
        for (SegmentRecord deleted : snapshot.rows().in(DELETE_SEGMENT_FINISHED)) {
            if (deleted.eventTimestampMs() < dueMs) {
                due.accept(deleted.eventTimestampMs());
            }
        }
        if (due.getCount() == 0) {
            return Optional.empty();
        }
        String detail = "overdue for purging: " + Formats.count(due.getCount(), "row") + " of deleted segments";
        return Optional.of(Finding.of(FindingCause.PURGE_BACKLOG, snapshot.place(), detail)
                .withSince(Instant.ofEpochMilli(due.getMin())));
    }
}
