package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentRecord.EpochRange;
import dev.shelfmark.tool.cluster.Coverage;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds offsets of a partition that no readable segment holds. */
final class GapRules {

    private GapRules() {}

    static List<Finding> evaluate(PartitionSnapshot snapshot, SegmentCoverage coverage) {
        List<Finding> gaps = new ArrayList<>(betweenSegments(snapshot, coverage));
        Set<Long> reported = gaps.stream().map(Finding::startOffset).collect(Collectors.toSet());
        belowLocalLog(snapshot, coverage).stream()
                .filter(gap -> !reported.contains(gap.startOffset()))
                .forEach(gaps::add);
        afterLastSegment(snapshot, coverage).ifPresent(gaps::add);
        return gaps;
    }

    /**
     * Finds gaps within and between leader epochs. An epoch continues where its last segment ended; its first segment
     * continues where a lower epoch ended. A gap that a broker is working on is none.
     */
    private static List<Finding> betweenSegments(PartitionSnapshot snapshot, SegmentCoverage coverage) {
        List<SegmentRecord> inFlight = snapshot.rows().all().stream()
                .filter(row -> row.state() != COPY_SEGMENT_FINISHED && snapshot.isInFlight(row))
                .toList();
        List<Finding> gaps = new ArrayList<>();
        NavigableMap<Integer, Long> ends = new TreeMap<>();
        for (SegmentRecord segment : coverage.segments()) {
            for (EpochRange range : segment.epochRanges()) {
                long start = Math.max(snapshot.log().start(), expectedStart(ends, range));
                long end = actualStart(segment, range) - 1;
                if (start <= end
                        && inFlight.stream().noneMatch(row -> row.startOffset() <= end && start <= row.endOffset())) {
                    gaps.add(gap(FindingType.GAP, snapshot, start, end, range.epoch()));
                }
                ends.merge(range.epoch(), range.end(), Math::max);
            }
        }
        return gaps;
    }

    /** The offset at which a range should begin, given where each epoch has ended so far. The first may begin anywhere. */
    private static long expectedStart(NavigableMap<Integer, Long> ends, EpochRange range) {
        Long own = ends.get(range.epoch());
        if (own != null) {
            return own + 1;
        }
        return ends.headMap(range.epoch()).values().stream()
                .mapToLong(end -> end + 1)
                .max()
                .orElse(Long.MAX_VALUE);
    }

    /** The first epoch begins inside its segment if records were deleted before the upload. That is no gap. */
    private static long actualStart(SegmentRecord segment, EpochRange range) {
        return range.epoch() == segment.leaderEpochs().epoch(0) ? segment.startOffset() : range.start();
    }

    /** Finds gaps between the log start and the first offset on the leader's disk. */
    private static List<Finding> belowLocalLog(PartitionSnapshot snapshot, SegmentCoverage coverage) {
        if (snapshot.log().start() < 0) {
            return List.of();
        }
        List<Finding> gaps = new ArrayList<>();
        for (Coverage.Gap gap : Coverage.gaps(
                snapshot.partition(), snapshot.log().start(), snapshot.localStart(), coverage.segments())) {
            FindingType kind = gap.atAnEnd() ? FindingType.NOT_COVERED : FindingType.GAP;
            gaps.add(gap(kind, snapshot, gap.start(), gap.end(), null));
        }
        return gaps;
    }

    /** Brokers do not upload again what the head counts as tiered. Without its segment it is lost with the local copy. */
    private static Optional<Finding> afterLastSegment(PartitionSnapshot snapshot, SegmentCoverage coverage) {
        long start = coverage.segments().stream()
                .mapToLong(row -> row.endOffset() + 1)
                .reduce(snapshot.log().start(), Math::max);
        long end = snapshot.rows().highestOffset();
        // After an unclean election the head's last epoch may be none of the log's.
        boolean ofThisLog = snapshot.rows()
                        .head()
                        .highestOffsets()
                        .ceilingKey(snapshot.log().leaderEpoch())
                != null;
        if (snapshot.isTiered()
                && !snapshot.isLeaderless()
                && ofThisLog
                && snapshot.localStart() <= start
                && start <= end) {
            return Optional.of(gap(FindingType.NOT_COVERED, snapshot, start, end, null));
        }
        return Optional.empty();
    }

    private static Finding gap(
            FindingType kind, PartitionSnapshot snapshot, long start, long end, @Nullable Integer epoch) {
        return Finding.of(kind, snapshot.place(), "no readable segment holds offsets " + start + " to " + end)
                .withOffsets(start, end, epoch);
    }
}
