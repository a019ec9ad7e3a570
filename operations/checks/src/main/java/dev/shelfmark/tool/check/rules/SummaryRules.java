package dev.shelfmark.tool.check.rules;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionRows;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Checks a partition summary against its rows. It is normal for a highest offset to lie beyond all segments, because
 * the summary keeps that offset after the segments have been deleted.
 */
final class SummaryRules {

    /**
     * When we rebuild a summary, we raise its version by this much, so that it exceeds the version of any lost commit.
     */
    private static final long VERSION_JUMP = 1_000_000;

    /** The totals that the summary should have, computed from the rows. */
    private record Totals(long liveSegments, long widestSpan, long newestVersion) {

        static Totals of(PartitionRows rows) {
            long liveSegments = 0;
            long widestSpan = 0;
            long newestVersion = 0;
            for (SegmentRecord row : rows.all()) {
                newestVersion = Math.max(newestVersion, row.version());
                if (row.state().live()) {
                    liveSegments++;
                    widestSpan = Math.max(widestSpan, row.endOffset() - row.startOffset());
                }
            }
            return new Totals(liveSegments, widestSpan, newestVersion);
        }
    }

    private SummaryRules() {}

    /** Compares a summary with the rows of its partition, all of which must be readable. */
    static List<Finding> evaluate(PartitionRows rows, Finding.Place place) {
        PartitionSummary summary = rows.summary();
        Totals totals = Totals.of(rows);
        NavigableMap<Integer, Long> offsetsToRaise = offsetsToRaise(rows);
        List<Finding> findings = new ArrayList<>();

        Optional<String> mismatch = Optional.ofNullable(rows.summaryError()).or(() -> mismatch(summary, totals));
        if (mismatch.isPresent()) {
            PartitionSummary recounted = new PartitionSummary(
                    rows.newestVersion() + VERSION_JUMP,
                    place.topic(),
                    totals.liveSegments(),
                    Math.max(summary.maxOffsetSpan(), totals.widestSpan()),
                    summary.deletion(),
                    offsetsToRaise);
            findings.add(Finding.of(FindingCause.SUMMARY_MISMATCH, place, mismatch.get())
                    .withAction(new Finding.PutSummary(summary.version(), recounted)));
        }
        boolean summaryExists = rows.summaryError() == null && summary.version() > 0;
        if (summaryExists) {
            offsetsToRaise.forEach((epoch, end) -> findings.add(highestOffsetTooLow(place, summary, epoch, end)));
        }
        return findings;
    }

    private static Optional<String> mismatch(PartitionSummary summary, Totals totals) {
        if (totals.liveSegments() != summary.liveSegments()) {
            return Optional.of("the partition summary counts " + summary.liveSegments()
                    + " live segments, but there are " + totals.liveSegments());
        }
        if (totals.widestSpan() > summary.maxOffsetSpan()) {
            return Optional.of("the partition summary says that the largest segment spans " + summary.maxOffsetSpan()
                    + " offsets, but one segment spans " + totals.widestSpan());
        }
        if (totals.newestVersion() > summary.version()) {
            return Optional.of("the partition summary is at version " + summary.version()
                    + ", but one segment is at version " + totals.newestVersion());
        }
        return Optional.empty();
    }

    /** Returns the correct highest offset for each leader epoch whose value in the summary is missing or too low. */
    private static NavigableMap<Integer, Long> offsetsToRaise(PartitionRows rows) {
        NavigableMap<Integer, Long> highestOffsets = rows.summary().highestOffsets();
        NavigableMap<Integer, Long> ends = new TreeMap<>();
        for (SegmentRecord row : rows.in(COPY_SEGMENT_FINISHED)) {
            LeaderEpochs epochs = row.leaderEpochs();
            for (int i = 0; i < epochs.size(); i++) {
                long end = epochs.endOffset(i, row.endOffset());
                long kept = highestOffsets.getOrDefault(epochs.epoch(i), -1L);
                if (end >= epochs.startOffset(i) && end > kept) {
                    ends.merge(epochs.epoch(i), end, Math::max);
                }
            }
        }
        return ends;
    }

    private static Finding highestOffsetTooLow(Finding.Place place, PartitionSummary summary, int epoch, long end) {
        Long kept = summary.highestOffsets().get(epoch);
        String detail =
                "the recorded highest offset is " + Objects.toString(kept, "none") + ", but a segment ends at " + end;
        return Finding.of(FindingCause.HIGHEST_OFFSET_TOO_LOW, place, detail)
                .withOffsets(kept, end, epoch)
                .withAction(new Finding.RaiseHighestOffset(epoch, end));
    }
}
