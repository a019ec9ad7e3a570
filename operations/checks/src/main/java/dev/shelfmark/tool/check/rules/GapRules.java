package dev.shelfmark.tool.check.rules;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import com.google.common.collect.Range;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentCoverage;
import dev.shelfmark.tool.check.snapshot.SegmentObjects;
import dev.shelfmark.tool.support.log.Gap;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.util.List;

/** Finds offsets of a partition that no readable segment holds. */
public final class GapRules {

    /** Replaces the usual advice, which is to search the bucket. */
    private static final String AFTER_SEARCH = "The command found no usable segment for these offsets in the bucket."
            + " Keep the objects that other findings name, and restore missing ones if you can. Otherwise, give the"
            + " offsets up with 'shelfmark repair --retire TOPIC', which needs a catalogue."
            + " docs/guides/repair.md#move-consumers-past-a-gap says when consumers need your help.";

    private static final String UNTIL_NEXT_UPLOAD = "These offsets were given up, but consumers cannot pass them yet."
            + " The finding ends with the partition's next upload, which you can force"
            + " (docs/guides/repair.md#if-the-first-or-last-segment-is-lost).";

    private GapRules() {}

    /**
     * Returns the gaps among the offsets that have not expired.
     *
     * @param coverage the segments that can be read once the partition is repaired
     * @param firstRetained the offset before which everything has expired
     */
    static List<Gap> find(PartitionSnapshot snapshot, SegmentCoverage coverage, long firstRetained) {
        return snapshot.gapsLeftBy(coverage.segments()).stream()
                .flatMap(gap -> gap.from(firstRetained).stream())
                .filter(gap -> !snapshot.rows().omits(gap))
                .toList();
    }

    /** Returns a finding for each of these gaps. */
    static List<Finding> evaluate(PartitionSnapshot snapshot, SegmentCoverage coverage, List<Gap> gaps) {
        return gaps.stream()
                .map(gap -> finding(snapshot, gap))
                .map(gap -> isProvedLost(snapshot, coverage, gap) ? gap.withAction(new Finding.MoveConsumers()) : gap)
                .toList();
    }

    /**
     * Whether both the leader and the bucket are known to lack the missing records. Only then do we advise moving
     * consumers past the gap.
     */
    public static boolean isProvedLost(PartitionSnapshot snapshot, SegmentCoverage coverage, Finding gap) {
        boolean leaderLacksRecords = snapshot.leaderOffsets() != null && gap.cause() != FindingCause.ONLY_LOCAL;
        if (!leaderLacksRecords || !snapshot.areObjectsDecidable() || snapshot.mayMissObjects()) {
            return false;
        }
        // The gap is what the readable segments leave open, so only the bucket's other segments could fill it.
        return snapshot.decidableObjects().stream()
                .filter(objects -> !coverage.contains(objects.id()))
                .noneMatch(objects -> mayHoldRecordsOf(gap, objects, snapshot));
    }

    /** The objects' own description or their row gives their offsets. Without either, they may hold any records. */
    private static boolean mayHoldRecordsOf(Finding gap, SegmentObjects objects, PartitionSnapshot snapshot) {
        SegmentRecord segment =
                objects.row(snapshot.now()).orElse(snapshot.rows().find(objects.id()));
        Range<Long> missing = gap.offsets();
        return segment == null
                || (segment.startOffset() < missing.upperEndpoint() && missing.lowerEndpoint() <= segment.endOffset());
    }

    private static Finding finding(PartitionSnapshot snapshot, Gap gap) {
        String detail =
                "no readable segment holds offsets " + gap.start() + " to " + gap.last() + otherEpoch(snapshot, gap);
        if (gap.position() == Gap.Position.ON_DISK) {
            return Finding.of(FindingCause.ONLY_LOCAL, snapshot.place(), gap, detail);
        }
        Finding finding =
                Finding.of(gap.isInner() ? FindingCause.INNER_GAP : FindingCause.GAP, snapshot.place(), gap, detail);
        if (snapshot.rows().givenUp().includes(gap)) {
            return finding.withAdvice(UNTIL_NEXT_UPLOAD);
        }
        return snapshot.objects() == null ? finding : finding.withAdvice(AFTER_SEARCH);
    }

    /**
     * Explains a gap that the rows' offsets do not show. It proves no unclean election, because replicas can also disagree
     * about the epoch of offsets that compaction has emptied.
     */
    private static String otherEpoch(PartitionSnapshot snapshot, Gap gap) {
        LeaderLog log = snapshot.log();
        return snapshot.rows().in(COPY_SEGMENT_FINISHED).stream()
                .filter(row -> row.holds(gap.start()))
                .flatMap(row -> row.epochRanges().stream())
                .filter(range -> range.start() <= gap.start() && gap.start() <= range.end())
                .filter(range -> log != null && !log.mayHave(range.epoch(), gap.start()))
                .findFirst()
                .map(range -> ". A segment has offset " + gap.start() + " in leader epoch " + range.epoch()
                        + ", but the leader's log has it in another epoch. If the topic was once compacted, these"
                        + " offsets may simply be empty")
                .orElse("");
    }
}
