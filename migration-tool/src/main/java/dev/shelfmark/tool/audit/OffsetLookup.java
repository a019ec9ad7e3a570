package dev.shelfmark.tool.audit;

import dev.shelfmark.catalogue.index.IndexEditor;
import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.CatalogueListing;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Explains a lookup. The brokers' index decides which segments answer; this class says why others do not. */
final class OffsetLookup {

    /** A segment that holds the offset; {@code answer} says whether a broker would read from it. */
    record Candidate(SegmentRecord segment, boolean answer, String why) {}

    private OffsetLookup() {}

    /** Returns the segments that hold an offset, the answer first. Without an epoch, each is tried with its own. */
    static List<Candidate> ofOffset(CatalogueListing listing, PartitionKey key, long offset, @Nullable Integer epoch) {
        List<SegmentRecord> holding = new ArrayList<>();
        PartitionSummary summary = listing.read(key, new Selection.Holding(offset), holding::add);
        holding.replaceAll(segment -> DeletionMark.applyTo(segment, summary));
        IndexEditor editor = new IndexEditor();
        holding.forEach(editor::put);
        PartitionIndex index = editor.index(summary);
        return holding.stream()
                .map(segment -> evaluate(segment, index, offset, epoch == null ? epochFrom(segment, offset) : epoch))
                .sorted(Comparator.comparing(Candidate::answer).reversed())
                .toList();
    }

    private static Candidate evaluate(SegmentRecord segment, PartitionIndex index, long offset, int epoch) {
        if (index.lookup(epoch, offset, Function.identity())
                .map(SegmentRecord::segmentId)
                .equals(Optional.of(segment.segmentId()))) {
            return new Candidate(
                    segment, true, "selected: the latest upload that contains offset " + offset + " in epoch " + epoch);
        }
        LeaderEpochs epochs = segment.leaderEpochs();
        int position = epochs.position(epoch);
        String why = "another segment that contains the offset in epoch " + epoch + " finished uploading later";
        if (segment.state() != SegmentState.COPY_SEGMENT_FINISHED) {
            why = "not readable, because its state is " + segment.state();
        } else if (position < 0) {
            why = "does not contain epoch " + epoch;
        } else if (!epochs.holds(position, offset, segment.endOffset())) {
            why = "its epoch " + epoch + " only covers offsets " + epochs.startOffset(position) + " to "
                    + epochs.endOffset(position, segment.endOffset());
        }
        return new Candidate(segment, false, why);
    }

    /**
     * Finds what Kafka's RemoteLogManager does: the first finished segment, by leader epoch and start offset, that has a
     * record of this time or later and ends at or after an offset.
     */
    static List<Candidate> ofTimestamp(Iterable<SegmentRecord> live, Instant time, long offset) {
        Comparator<SegmentRecord> order = Comparator.comparingInt((SegmentRecord segment) -> epochFrom(segment, offset))
                .thenComparing(SegmentRecord::startOffset)
                .thenComparing(SegmentRecord::finishedVersion, Comparator.reverseOrder());
        SegmentRecord first = null;
        for (SegmentRecord segment : live) {
            if (segment.state() == SegmentState.COPY_SEGMENT_FINISHED
                    && segment.maxTimestampMs() >= time.toEpochMilli()
                    && segment.endOffset() >= offset
                    && (first == null || order.compare(segment, first) < 0)) {
                first = segment;
            }
        }
        if (first == null) {
            return List.of();
        }
        String why = "selected: the first segment of epoch " + epochFrom(first, offset) + " with a record dated " + time
                + " or later";
        return List.of(new Candidate(first, true, why));
    }

    /** The epoch of the segment's first record at or after an offset. */
    private static int epochFrom(SegmentRecord segment, long offset) {
        LeaderEpochs epochs = segment.leaderEpochs();
        int i = 0;
        while (i < epochs.size() - 1
                && epochs.endOffset(i, segment.endOffset()) < Math.max(offset, epochs.startOffset(i))) {
            i++;
        }
        return epochs.epoch(i);
    }
}
