package dev.shelfmark.tool.check.snapshot;

import com.google.common.collect.Iterables;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentIdOrder;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.Excerpt;
import dev.shelfmark.store.admin.Pages;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.tool.support.log.Gap;
import dev.shelfmark.tool.support.log.GivenUpGaps;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One partition's summary and rows, as read from the catalogue.
 *
 * @param summary read after the rows, so at least as new as the rows
 * @param summaryError why the summary cannot be read or does not match its last commit, or null. If there is an error,
 *     {@code summary} contains only a version
 * @param partialVersion the highest version that is left of a commit that is only partly there, or 0
 * @param byId the live rows by start offset, then the deleted rows, without those that stand for gaps
 * @param byState the same rows in the same order, grouped by state
 * @param ofGaps the rows that stand for gaps, which are or were given up
 * @param unreadable the error for each unreadable row, by segment id. An unreadable summary is listed under the empty
 *     string
 * @param excerpt the part of the partition that a quick check read; null if the whole partition was read
 */
public record PartitionRows(
        PartitionSummary summary,
        @Nullable String summaryError,
        long partialVersion,
        Map<UUID, SegmentRecord> byId,
        Map<SegmentState, List<SegmentRecord>> byState,
        List<SegmentRecord> ofGaps,
        Map<String, String> unreadable,
        @Nullable Excerpt excerpt) {

    /** Returns the rows of an excerpt. */
    public static PartitionRows of(Excerpt excerpt) {
        Map<UUID, SegmentRecord> rows = inOrder(excerpt.segments());
        rows.replaceAll((id, row) -> DeletionMark.applyTo(row, excerpt.summary()));
        return new PartitionRows(
                excerpt.summary(),
                null,
                0,
                rows,
                groupByState(rows.values()),
                ofGaps(excerpt.segments()),
                Map.of(),
                excerpt);
    }

    private static Map<UUID, SegmentRecord> inOrder(Collection<SegmentRecord> segments) {
        Map<UUID, SegmentRecord> rows = new LinkedHashMap<>();
        segments.stream()
                .filter(row -> !row.standsForGap())
                .sorted(Comparator.comparing((SegmentRecord row) -> !row.state().live())
                        .thenComparingLong(SegmentRecord::startOffset)
                        .thenComparing(SegmentRecord::segmentId, SegmentIdOrder::compare))
                .forEach(row -> rows.put(row.segmentId(), row));
        return rows;
    }

    private static List<SegmentRecord> ofGaps(Collection<SegmentRecord> rows) {
        return rows.stream().filter(SegmentRecord::standsForGap).toList();
    }

    private static Map<SegmentState, List<SegmentRecord>> groupByState(Collection<SegmentRecord> rows) {
        Map<SegmentState, List<SegmentRecord>> groups = new EnumMap<>(SegmentState.class);
        for (SegmentRecord row : rows) {
            groups.computeIfAbsent(row.state(), state -> new ArrayList<>()).add(row);
        }
        return groups;
    }

    /**
     * Reads a partition with the store's listing API. Unlike the reads that brokers use, a listing returns the rows
     * even if their summary is lost.
     *
     * @param listedVersion the partition's version when it was listed, or 0. It is used only if the summary cannot be
     *     read
     */
    public static PartitionRows read(PartitionScan.Partition partition, long listedVersion, Runnable beforeEachPage) {
        Map<UUID, SegmentRecord> found = new LinkedHashMap<>();
        Map<String, String> unreadable = new LinkedHashMap<>();
        for (Pages<SegmentRecord> pages : partition.allSegments()) {
            pages.beforeEachPage(beforeEachPage)
                    .onUnreadable(row -> unreadable.put(row.id(), row.reason()))
                    .forEach(row -> found.put(row.segmentId(), row));
        }
        Map<UUID, SegmentRecord> rows = inOrder(found.values());
        List<SegmentRecord> ofGaps = ofGaps(found.values());
        String summaryError = null;
        long version = listedVersion;
        long partialVersion = 0;
        // Try twice, so that we do not mistake a commit in progress for damage.
        for (int attempt = 0; attempt < 2; attempt++) {
            try {
                PartitionSummary summary = partition.summary();
                rows.replaceAll((id, row) -> DeletionMark.applyTo(row, summary));
                return new PartitionRows(summary, null, 0, rows, groupByState(rows.values()), ofGaps, unreadable, null);
            } catch (StoreException.PartialCommit e) {
                summaryError = String.valueOf(e.getMessage());
                // The listing may lack the partition, if the part that is missing is its entry in that list.
                version = Math.max(version, e.summaryVersion());
                partialVersion = e.newestVersion();
            } catch (StoreException.Corrupt e) {
                summaryError = String.valueOf(e.getMessage());
                // Blame the summary only if all rows were readable. A store may read the last commit's segments
                // together with the summary, so the error can also come from one of those segments.
                if (unreadable.isEmpty()) {
                    unreadable.put("", summaryError);
                }
            }
        }
        PartitionSummary unknown = PartitionSummary.NEW.with(version, new TreeMap<>());
        return new PartitionRows(
                unknown, summaryError, partialVersion, rows, groupByState(rows.values()), ofGaps, unreadable, null);
    }

    /** Leaves out some rows, although the summary goes on counting them. */
    PartitionRows without(Predicate<SegmentRecord> isLeftOut) {
        Map<UUID, SegmentRecord> rest = new LinkedHashMap<>(byId);
        rest.values().removeIf(isLeftOut);
        return new PartitionRows(
                summary, summaryError, partialVersion, rest, groupByState(rest.values()), ofGaps, unreadable, excerpt);
    }

    /** Whether rows may have been left out, in which case they cannot be compared with the summary's count. */
    public boolean isExcerpt() {
        return excerpt != null;
    }

    /** Whether no row was left out that starts at or after this offset. */
    public boolean hasAllFrom(long offset) {
        return excerpt == null || excerpt.omittedBefore() <= Math.max(offset, excerpt.omittedAfter());
    }

    /** Whether a gap is only apparent, because the excerpt leaves out the rows of its offsets. */
    public boolean omits(Gap gap) {
        return excerpt != null && excerpt.omits(gap.start(), gap.last());
    }

    public Collection<SegmentRecord> all() {
        return byId.values();
    }

    /** Returns what the operator has given up. An excerpt may lack some of it. */
    public GivenUpGaps givenUp() {
        return new GivenUpGaps(ofGaps, in(SegmentState.COPY_SEGMENT_FINISHED));
    }

    public List<SegmentRecord> live() {
        List<SegmentRecord> live = new ArrayList<>(all());
        live.removeIf(row -> !row.state().live());
        return live;
    }

    public List<SegmentRecord> in(SegmentState state) {
        return Collections.unmodifiableList(byState.getOrDefault(state, List.of()));
    }

    @Nullable
    public SegmentRecord find(UUID segmentId) {
        return byId.get(segmentId);
    }

    /** The highest version found anywhere in the partition. */
    public long newestVersion() {
        long newest = Math.max(summary.version(), partialVersion);
        for (SegmentRecord row : Iterables.concat(all(), ofGaps)) {
            newest = Math.max(newest, row.version());
        }
        return newest;
    }

    /** The highest offset that the summary keeps for its last leader epoch, or -1. */
    public long highestOffset() {
        Map.Entry<Integer, Long> ofLastEpoch = summary.highestOffsets().lastEntry();
        return ofLastEpoch == null ? -1 : ofLastEpoch.getValue();
    }
}
