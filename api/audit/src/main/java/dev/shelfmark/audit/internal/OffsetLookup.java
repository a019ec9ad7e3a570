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
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.store.admin.SegmentCriteria;
import dev.shelfmark.store.admin.SegmentSearch;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Looks up an offset or a time, and explains the result. For an offset, the answer comes from the same index that brokers
 * use. In both kinds of lookup, a segment qualifies only if the {@link CurrentLog} still has its record.
 */
public final class OffsetLookup {

    private static final Lookup NOTHING = new Lookup(List.of());

    private final CatalogueListing listing;
    private final Partition partition;
    private final @Nullable CurrentLog leader;

    /** @param leader the log as the partition's leader has it, or null to infer it from the catalogue */
    public OffsetLookup(CatalogueListing listing, Partition partition, @Nullable CurrentLog leader) {
        this.listing = listing;
        this.partition = partition;
        this.leader = leader;
    }

    /**
     * Returns the segments that hold an offset, beginning with the one that a broker would read. If no epoch is given,
     * each segment is tried with the epoch that it has at that offset.
     */
    public Lookup ofOffset(long offset, @Nullable Integer epoch) {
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
        // A caller who names the epoch knows more than the catalogue, but not more than the leader.
        CurrentLog log = epoch != null && leader == null ? (anyEpoch, anyOffset) -> Optional.empty() : log();
        return new Lookup(holding.stream()
                .sorted(Comparator.comparingInt((SegmentRecord segment) -> epochFrom(segment, offset))
                        .reversed())
                .map(segment ->
                        evaluate(segment, index, log, offset, epoch == null ? epochFrom(segment, offset) : epoch))
                .sorted(Comparator.comparing(Candidate::answer).reversed())
                .toList());
    }

    private CurrentLog log() {
        return leader == null ? new InferredLog(listing, Values.key(partition)) : leader;
    }

    /** As in a broker, a lookup finds no segment in a deleted partition. */
    private static boolean isDeleted(PartitionSummary summary) {
        return summary.deletion() == PartitionDeletion.DELETE_PARTITION_FINISHED;
    }

    private Candidate evaluate(SegmentRecord segment, PartitionIndex index, CurrentLog log, long offset, int epoch) {
        if (index.lookup(epoch, offset, Function.identity())
                .map(SegmentRecord::segmentId)
                .equals(Optional.of(segment.segmentId()))) {
            Optional<String> absent = log.whyAbsent(epoch, offset);
            return candidate(
                    segment,
                    absent.isEmpty(),
                    absent.orElse("selected: the latest upload that contains offset " + offset + " in epoch " + epoch));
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
     * Searches as Kafka's RemoteLogManager does: for the first finished segment that has a record with this timestamp or a
     * later one, ends at or after the given offset, and is in the log up to its last record. The result also has the segments
     * that the search has passed over.
     */
    public Lookup ofTimestamp(Instant time, long offset) {
        PartitionKey key = Values.key(partition);
        PartitionSummary summary = listing.summary(key);
        if (isDeleted(summary) || DeletionMark.isOn(summary)) {
            return NOTHING;
        }
        long any = Long.MAX_VALUE;
        SegmentCriteria finished =
                new SegmentCriteria(Set.of(SegmentState.COPY_SEGMENT_FINISHED), Long.MIN_VALUE, any, any, offset);
        Iterable<SegmentRecord> byStartOffset = new PartitionScan(listing, () -> {})
                .search(List.of(key), Kept.LIVE, new SegmentSearch(finished, Conditions.millis(time), null))
                .next();

        List<Candidate> candidates = new ArrayList<>();
        SegmentRecord first = null;
        for (SegmentRecord segment : byStartOffset) {
            if (first != null && segment.startOffset() > first.startOffset()) {
                break;
            }
            Optional<String> absent = log().whyAbsent(epochFrom(segment, segment.endOffset()), segment.endOffset());
            if (absent.isPresent()) {
                candidates.add(candidate(segment, false, absent.get()));
            } else if (first == null || segment.finishedVersion() > first.finishedVersion()) {
                first = segment;
            }
        }
        if (first != null) {
            String why = "selected: the first segment of epoch " + epochFrom(first, offset) + " with a record dated "
                    + time + " or later";
            candidates.add(0, candidate(first, true, why));
        }
        return new Lookup(candidates);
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
