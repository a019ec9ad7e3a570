package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.SegmentRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Checks a partition summary against its rows. A highest offset above all
 * segments is normal, because it is kept after the segments are deleted.
 */
final class SummaryRules {

    /** A recounted summary skips this many versions, so that its version is above that of any lost commit. */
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
        PartitionHead head = rows.head();
        Totals totals = Totals.of(rows);
        NavigableMap<Integer, Long> offsetsToRaise = offsetsToRaise(rows);
        List<Finding> findings = new ArrayList<>();

        Optional<String> mismatch = Optional.ofNullable(rows.headError()).or(() -> mismatch(head, totals));
        if (mismatch.isPresent()) {
            PartitionHead recounted = new PartitionHead(
                    Math.max(head.version(), totals.newestVersion()) + VERSION_JUMP,
                    place.topic(),
                    totals.liveSegments(),
                    Math.max(head.maxOffsetSpan(), totals.widestSpan()),
                    head.deletion(),
                    offsetsToRaise);
            findings.add(Finding.of(FindingCause.HEAD_MISMATCH, place, mismatch.get())
                    .withAction(new Finding.PutSummary(head.version(), recounted)));
        }
        boolean headExists = rows.headError() == null && head.version() > 0;
        if (headExists) {
            offsetsToRaise.forEach((epoch, end) -> findings.add(highestOffsetTooLow(place, head, epoch, end)));
        }
        return findings;
    }

    private static Optional<String> mismatch(PartitionHead head, Totals totals) {
        if (totals.liveSegments() != head.liveSegments()) {
            return Optional.of("the partition summary counts " + head.liveSegments() + " live segments, but there are "
                    + totals.liveSegments());
        }
        if (totals.widestSpan() > head.maxOffsetSpan()) {
            return Optional.of("the partition summary says that the largest segment spans " + head.maxOffsetSpan()
                    + " offsets, but one segment spans " + totals.widestSpan());
        }
        if (totals.newestVersion() > head.version()) {
            return Optional.of("the partition summary is at version " + head.version()
                    + ", but one segment is at version " + totals.newestVersion());
        }
        return Optional.empty();
    }

    /** The last finished offset of each leader epoch for which the summary keeps a lower offset, or no offset. */
    private static NavigableMap<Integer, Long> offsetsToRaise(PartitionRows rows) {
        NavigableMap<Integer, Long> highestOffsets = rows.head().highestOffsets();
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

    private static Finding highestOffsetTooLow(Finding.Place place, PartitionHead head, int epoch, long end) {
        Long kept = head.highestOffsets().get(epoch);
        String detail =
                "the recorded highest offset is " + Objects.toString(kept, "none") + ", but a segment ends at " + end;
        return Finding.of(FindingCause.HIGHEST_OFFSET_TOO_LOW, place, detail)
                .withOffsets(kept, end, epoch)
                .withAction(new Finding.RaiseHighestOffset(epoch, end));
    }
}
