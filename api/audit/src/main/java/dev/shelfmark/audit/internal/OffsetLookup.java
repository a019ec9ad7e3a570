package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.Lookup;
import dev.shelfmark.audit.Lookup.Candidate;
import dev.shelfmark.audit.Partition;
import dev.shelfmark.catalogue.index.IndexEditor;
import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Looks up an offset or a time, and explains the result. For an offset, the answer comes from the same index that
 * brokers use, and this class explains why the other segments do not qualify.
 */
record OffsetLookup(CatalogueListing listing, Partition partition) {

    private static final Lookup NOTHING = new Lookup(List.of());

    /**
     * Returns the segments that hold an offset, beginning with those that a broker would read. If no epoch is given,
     * each segment is tried with the epoch that it has at that offset.
     */
    Lookup ofOffset(long offset, @Nullable Integer epoch) {
        if (offset < 0 || (epoch != null && epoch < 0)) {
            throw new IllegalArgumentException("an offset or a leader epoch cannot be negative");
        }
        List<SegmentRecord> holding = new ArrayList<>();
        PartitionSummary summary = listing.read(Values.key(partition), new Selection.Holding(offset), holding::add);
        if (isDeleted(summary)) {
            return NOTHING;
        }
        holding.replaceAll(segment -> DeletionMark.applyTo(segment, summary));
        IndexEditor editor = new IndexEditor();
        holding.forEach(editor::put);
        PartitionIndex index = editor.index(summary);
        return new Lookup(holding.stream()
                .sorted(Comparator.comparingInt((SegmentRecord segment) -> epochFrom(segment, offset))
                        .reversed())
                .map(segment -> evaluate(segment, index, offset, epoch == null ? epochFrom(segment, offset) : epoch))
                .sorted(Comparator.comparing(Candidate::answer).reversed())
                .toList());
    }

    /** As in a broker, a lookup finds no segment in a deleted partition. */
    private static boolean isDeleted(PartitionSummary summary) {
        return summary.deletion() == PartitionDeletion.DELETE_PARTITION_FINISHED;
    }

    private Candidate evaluate(SegmentRecord segment, PartitionIndex index, long offset, int epoch) {
        if (index.lookup(epoch, offset, Function.identity())
                .map(SegmentRecord::segmentId)
                .equals(Optional.of(segment.segmentId()))) {
            return candidate(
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
        return candidate(segment, false, why);
    }

    private Candidate candidate(SegmentRecord segment, boolean answer, String why) {
        return new Candidate(Values.segment(partition, segment), answer, why);
    }

    /**
     * Searches as Kafka's RemoteLogManager does: for the first finished segment, by leader epoch and start offset, that has
     * a record with this timestamp or a later one, and ends at or after the given offset. Kafka passes over the segments that
     * an unclean election has abandoned. Only the leader knows them for sure, so we infer them from the other segments, and
     * list those that we have passed over.
     */
    Lookup ofTimestamp(Instant time, long offset) {
        PartitionKey key = Values.key(partition);
        PartitionSummary summary = listing.summary(key);
        if (isDeleted(summary)) {
            return NOTHING;
        }
        List<SegmentRecord> matching = new ArrayList<>();
        NavigableMap<Integer, Long> epochStarts = new TreeMap<>();
        for (SegmentRecord segment : listing.segments(key, Kept.LIVE)) {
            segment.leaderEpochs().toMap().forEach((epoch, start) -> epochStarts.merge(epoch, start, Math::min));
            if (DeletionMark.applyTo(segment, summary).finished()
                    && segment.maxTimestampMs() >= Conditions.millis(time)
                    && segment.endOffset() >= offset) {
                matching.add(segment);
            }
        }
        matching.sort(Comparator.comparingInt((SegmentRecord segment) -> epochFrom(segment, offset))
                .thenComparing(SegmentRecord::startOffset)
                .thenComparing(SegmentRecord::finishedVersion, Comparator.reverseOrder()));

        List<Candidate> candidates = new ArrayList<>();
        for (SegmentRecord segment : matching) {
            Optional<String> abandoned = whyAbandoned(segment, epochStarts);
            if (abandoned.isEmpty()) {
                String why = "selected: the first segment of epoch " + epochFrom(segment, offset)
                        + " with a record dated " + time + " or later";
                candidates.add(0, candidate(segment, true, why));
                break;
            }
            candidates.add(candidate(segment, false, abandoned.get()));
        }
        return new Lookup(candidates);
    }

    /** After a clean election, a later epoch begins only after the last offset that an earlier leader has uploaded. */
    private static Optional<String> whyAbandoned(SegmentRecord segment, NavigableMap<Integer, Long> epochStarts) {
        return epochStarts.tailMap(segment.leaderEpochs().lastEpoch(), false).entrySet().stream()
                .filter(later -> later.getValue() <= segment.endOffset())
                .findFirst()
                .map(later -> "probably abandoned by an unclean election, because epoch " + later.getKey()
                        + " began at offset " + later.getValue() + " or earlier");
    }

    /** Returns the epoch of the segment's first record at or after the given offset. */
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
