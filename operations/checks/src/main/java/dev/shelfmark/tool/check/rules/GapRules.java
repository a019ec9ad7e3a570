package dev.shelfmark.tool.check.rules;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentRecord.EpochRange;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentCoverage;
import dev.shelfmark.tool.check.snapshot.SegmentObjects;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.log.Coverage;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds offsets of a partition that no readable segment holds. */
public final class GapRules {

    /** Replaces the usual advice, which is to search the bucket. */
    private static final String AFTER_SEARCH = "The command found no usable segment for these offsets in the bucket."
            + " Keep the objects that other findings name, and restore missing ones if you can. Otherwise,"
            + " docs/guides/repair.md#move-consumers-past-a-gap says when consumers need your help.";

    private GapRules() {}

    static List<Finding> evaluate(PartitionSnapshot snapshot, SegmentCoverage coverage) {
        List<SegmentRecord> segments = coverage.segments().stream()
                .flatMap(segment -> LeaderLog.beforeCut(segment, snapshot::cutOf))
                .toList();
        List<Finding> gaps = new ArrayList<>(betweenSegments(snapshot, segments));
        Set<Long> reported = gaps.stream().map(Finding::startOffset).collect(Collectors.toSet());
        inTieredRange(snapshot, segments).stream()
                .filter(gap -> !reported.contains(gap.startOffset()))
                .forEach(gaps::add);
        return gaps.stream()
                .map(gap -> isProvedLost(snapshot, coverage, gap) ? gap.withAction(new Finding.MoveConsumers()) : gap)
                .toList();
    }

    /**
     * Removes the gaps that are already explained by findings about missing objects, so that the operator sees each
     * loss only once. A repair needs both findings, because the gap remains after the rows are retired.
     */
    public static List<Finding> withoutRepetitions(List<Finding> findings) {
        RangeSet<Long> lost = TreeRangeSet.create();
        findings.stream()
                .filter(finding -> finding.cause() == FindingCause.ROW_WITHOUT_OBJECT)
                .forEach(finding -> lost.add(offsetsOf(finding)));
        return findings.stream()
                .filter(finding -> finding.kind() != FindingType.GAP || !lost.encloses(offsetsOf(finding)))
                .toList();
    }

    public static Range<Long> offsetsOf(Finding finding) {
        return Range.closedOpen(
                Objects.requireNonNull(finding.startOffset()), Objects.requireNonNull(finding.endOffset()) + 1);
    }

    /**
     * Finds gaps within and between leader epochs. Within an epoch, each segment should begin where the previous
     * segment ended, and the epoch's first segment should begin where the earlier epochs ended. Offsets that a broker
     * is uploading or deleting are not a gap.
     */
    private static List<Finding> betweenSegments(PartitionSnapshot snapshot, List<SegmentRecord> segments) {
        List<SegmentRecord> inFlight = new ArrayList<>(snapshot.rows().all());
        inFlight.removeIf(row -> row.finished() || !snapshot.isInFlight(row));
        List<Finding> gaps = new ArrayList<>();
        NavigableMap<Integer, Long> ends = new TreeMap<>();
        for (SegmentRecord segment : segments) {
            for (EpochRange range : segment.epochRanges()) {
                long start = Math.max(snapshot.goneBefore(), expectedStart(ends, range));
                long end = actualStart(segment, range) - 1;
                if (start <= end
                        && inFlight.stream().noneMatch(row -> row.startOffset() <= end && start <= row.endOffset())) {
                    gaps.addAll(gapInEpoch(snapshot, start, end, range.epoch()));
                }
                ends.merge(range.epoch(), range.end(), Math::max);
            }
        }
        return gaps;
    }

    /**
     * Returns the offset at which a range should begin, given where each epoch ends so far. The first epoch may begin
     * anywhere, which we express as {@code Long.MAX_VALUE}.
     */
    private static long expectedStart(NavigableMap<Integer, Long> ends, EpochRange range) {
        Long own = ends.get(range.epoch());
        if (own != null) {
            return own + 1;
        }
        Collection<Long> ofLowerEpochs = ends.headMap(range.epoch()).values();
        return ofLowerEpochs.isEmpty() ? Long.MAX_VALUE : Collections.max(ofLowerEpochs) + 1;
    }

    /**
     * Returns where a range begins, treating a segment's first epoch as starting with the segment. That epoch can begin
     * later if records were deleted before the upload, which is not a gap.
     */
    private static long actualStart(SegmentRecord segment, EpochRange range) {
        return range.epoch() == segment.leaderEpochs().epoch(0) ? segment.startOffset() : range.start();
    }

    private static List<Finding> gapInEpoch(PartitionSnapshot snapshot, long start, long end, int epoch) {
        TieredOffsets tiered = snapshot.leaderOffsets();
        long localStart = tiered == null ? Long.MAX_VALUE : tiered.localStart();
        List<Finding> findings = new ArrayList<>();
        for (Coverage.Gap gap : Coverage.splitAt(localStart, snapshot.partition(), start, end + 1, end + 1)) {
            findings.add(finding(snapshot, gap, epoch));
        }
        return findings;
    }

    /** Finds gaps between the log start and the last offset that the leader considers tiered. */
    private static List<Finding> inTieredRange(PartitionSnapshot snapshot, List<SegmentRecord> segments) {
        LogRange log = snapshot.log();
        TieredOffsets ofLeader = snapshot.leaderOffsets();
        if (log == null || ofLeader == null) {
            return List.of();
        }
        TieredOffsets tiered = Coverage.expectedBy(ofLeader, snapshot.rows().summary(), log, snapshot::cutOf);
        return Coverage.gaps(snapshot.partition(), log, tiered, segments).stream()
                .map(gap -> finding(snapshot, gap, null))
                .toList();
    }

    /**
     * Whether both the leader and the bucket are known to lack the missing records. Only then do we advise moving
     * consumers past the gap.
     */
    public static boolean isProvedLost(PartitionSnapshot snapshot, SegmentCoverage coverage, Finding gap) {
        boolean leaderLacksRecords = snapshot.leaderOffsets() != null && gap.cause() != FindingCause.ONLY_LOCAL;
        if (!leaderLacksRecords || !snapshot.areObjectsDecidable()) {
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
        return segment == null || overlaps(gap, segment);
    }

    static boolean overlaps(Finding gap, SegmentRecord segment) {
        return segment.startOffset() <= Objects.requireNonNull(gap.endOffset())
                && Objects.requireNonNull(gap.startOffset()) <= segment.endOffset();
    }

    private static Finding finding(PartitionSnapshot snapshot, Coverage.Gap gap, @Nullable Integer epoch) {
        FindingCause ifRemote =
                gap.isPassed() && gap.start() > snapshot.goneBefore() ? FindingCause.INNER_GAP : FindingCause.GAP;
        FindingCause cause = gap.position() == Coverage.Position.LOCAL ? FindingCause.ONLY_LOCAL : ifRemote;
        Finding finding = Finding.of(
                        cause,
                        snapshot.place(),
                        "no readable segment holds offsets " + gap.start() + " to " + gap.last())
                .withOffsets(gap.start(), gap.last(), epoch);
        return cause == ifRemote && snapshot.objects() != null ? finding.withAdvice(AFTER_SEARCH) : finding;
    }
}
