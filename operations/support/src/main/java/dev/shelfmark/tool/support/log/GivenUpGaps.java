package dev.shelfmark.tool.support.log;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.Streams;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.CatalogueListing;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicIdPartition;

/**
 * The offsets of one partition that an operator has given up, as the catalogue records them.
 *
 * <p>Each gap has {@linkplain SegmentRecord#isGivenUpGap a row of its own}, with the offsets and leader epochs of the
 * missing records, and with the time at which they were given up. The retired row of a lost segment could not serve,
 * because a retired second copy leaves the same row, which would then excuse the loss of the surviving copy.
 *
 * <p>Records that a finished row holds no longer count as given up, even before a repair has ended the gap's row.
 */
public final class GivenUpGaps {

    /** The next step after another command has accepted a loss, because only {@code repair} records a gap. */
    public static final String HOW_TO_RECORD = "'shelfmark check' reports the gaps as a loss until you record that they"
            + " are given up, so run 'shelfmark repair --retire TOPIC' for their topics, with the bucket";

    /** The rows as they are stored. */
    private final List<SegmentRecord> rows;

    private final RecordSet held = new RecordSet();

    /** Finds the given-up gaps among a partition's deleted rows. */
    public GivenUpGaps(Iterable<SegmentRecord> deleted, Iterable<SegmentRecord> finished) {
        rows = Streams.stream(deleted).filter(SegmentRecord::isGivenUpGap).toList();
        if (!rows.isEmpty()) {
            finished.forEach(held::add);
        }
    }

    /**
     * Reads a partition's given-up gaps without its live rows, for a caller that asks only about offsets that no finished
     * row holds. An unreadable row gives nothing up.
     */
    public static GivenUpGaps read(CatalogueListing listing, PartitionKey key) {
        return new GivenUpGaps(
                listing.segments(key, CatalogueListing.Kept.DELETED).onUnreadable(reportedByCheck -> {}), List.of());
    }

    /** Returns those of a cluster's gaps that its catalogue does not {@linkplain #accepts accept}. */
    public static List<Gap> notAccepted(List<Gap> gaps, CatalogueListing listing, String clusterId) {
        Map<TopicIdPartition, GivenUpGaps> byPartition = new HashMap<>();
        return gaps.stream()
                .filter(gap -> !gap.isPassed()
                        || !byPartition
                                .computeIfAbsent(gap.partition(), id -> read(listing, KafkaMapping.key(clusterId, id)))
                                .accepts(gap))
                .toList();
    }

    public boolean isEmpty() {
        return rows.isEmpty();
    }

    /** Whether a gap needs nobody's attention, because it was given up as a whole, and the plugin takes consumers past it. */
    public boolean accepts(Gap gap) {
        return gap.isPassed() && includes(gap);
    }

    /** Whether all records of a gap were given up. Where their epochs are unknown, their offsets decide. */
    public boolean includes(Gap gap) {
        if (rows.isEmpty()) {
            return false;
        }
        Optional<SegmentRecord> known = rowOf(gap, Instant.EPOCH);
        return includesOffsets(
                        gap.start(), known.map(SegmentRecord::startOffset).orElse(gap.end()))
                && known.map(this::notYetGivenUp).orElse(List.of()).isEmpty();
    }

    /** Whether the offsets from {@code start} to before {@code end} were given up, in whatever epochs. */
    private boolean includesOffsets(long start, long end) {
        return start >= end || offsetsOf(any -> true).encloses(Range.closedOpen(start, end));
    }

    /** Returns the offsets at which records of a leader's log were given up, rather than those of another log. */
    public RangeSet<Long> offsetsIn(LeaderLog log) {
        return offsetsOf(row -> log.membershipOf(row) == LeaderLog.Membership.WHOLE);
    }

    /** Like {@link #offsetsIn}, without a leader: a gap's epochs must lie between those of the log's segments around it. */
    public RangeSet<Long> offsetsBetween(List<SegmentRecord> segments) {
        return offsetsOf(row -> segments.stream()
                .flatMap(segment -> segment.epochRanges().stream())
                .noneMatch(range -> (range.start() < row.startOffset()
                                && range.epoch() > row.leaderEpochs().epoch(0))
                        || (range.start() > row.endOffset()
                                && range.epoch() < row.leaderEpochs().lastEpoch())));
    }

    private RangeSet<Long> offsetsOf(Predicate<SegmentRecord> counts) {
        RangeSet<Long> offsets = TreeRangeSet.create();
        rows.stream().filter(counts).forEach(row -> offsets.addAll(held.lacking(row)));
        return offsets;
    }

    /** Returns when the last of an included gap's offsets were given up. */
    public Instant timeOf(Gap gap) {
        return Instant.ofEpochMilli(rows.stream()
                .filter(row -> row.startOffset() < gap.end() && gap.start() <= row.endOffset())
                .mapToLong(SegmentRecord::eventTimestampMs)
                .max()
                .orElseThrow());
    }

    /** Returns the rows that give up a gap. Offsets that were given up earlier keep their row, and so their time. */
    public List<SegmentRecord> toGiveUp(Gap gap, Instant now) {
        return rowOf(gap, now).map(this::notYetGivenUp).orElse(List.of());
    }

    /**
     * Returns the rows that end each given-up gap which has left the log, or of which a finished row holds records again.
     * The rest of such a gap stays given up, in new rows that come first.
     */
    public List<SegmentRecord> toEnd(Predicate<SegmentRecord> hasLeftLog, Instant now) {
        List<SegmentRecord> changed = new ArrayList<>();
        for (SegmentRecord row : rows) {
            if (hasLeftLog.test(row) || held.intersects(row)) {
                changed.addAll(
                        without(held, row).stream().filter(hasLeftLog.negate()).toList());
                changed.add(row.toBuilder()
                        .brokerId(Actor.ENDED_GAP)
                        .eventTimestampMs(now.toEpochMilli())
                        .build());
            }
        }
        return changed;
    }

    private List<SegmentRecord> notYetGivenUp(SegmentRecord wanted) {
        RecordSet givenUp = new RecordSet();
        rows.forEach(row -> without(held, row).forEach(givenUp::add));
        return without(givenUp, wanted);
    }

    /** Returns a new row for the part of a gap whose epochs are known. */
    private static Optional<SegmentRecord> rowOf(Gap gap, Instant now) {
        return Optional.ofNullable(gap.epochs().firstEntry())
                .map(first -> row(
                        UUID.randomUUID(),
                        Range.closedOpen(first.getValue(), gap.end()),
                        gap.epochs(),
                        now.toEpochMilli()));
    }

    /** Cuts some records out of a gap's row. The parts' ids follow from the row's, so that this can be repeated. */
    private static List<SegmentRecord> without(RecordSet records, SegmentRecord row) {
        return records.lacking(row).asRanges().stream()
                .map(offsets -> row(
                        UUID.nameUUIDFromBytes((row.segmentId() + " " + offsets).getBytes(StandardCharsets.UTF_8)),
                        offsets,
                        row.leaderEpochs().toMap(),
                        row.eventTimestampMs()))
                .toList();
    }

    private static SegmentRecord row(UUID id, Range<Long> offsets, Map<Integer, Long> epochs, long timeMs) {
        long start = offsets.lowerEndpoint();
        long end = offsets.upperEndpoint();
        return SegmentRecord.builder(
                        id, start, end - 1, LeaderEpochs.of(Gap.epochsWithin(new TreeMap<>(epochs), start, end)))
                .state(SegmentState.DELETE_SEGMENT_FINISHED)
                .txnIndexEmpty(true)
                .brokerId(Actor.GIVEN_UP_GAP)
                .eventTimestampMs(timeMs)
                .build();
    }
}
