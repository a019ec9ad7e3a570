package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.store.admin.CatalogueListing.MAX_PAGE;

import dev.shelfmark.jdbc.partition.Rows;
import dev.shelfmark.jdbc.partition.SegmentColumns;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentIdOrder;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.CatalogueListing.Listed;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.Prefetched;
import dev.shelfmark.store.admin.Prefetched.Scope;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Collects the rows that {@link PartitionPrefetch} returns for one partition. */
final class PrefetchedRows implements SetStatements.Collector {

    private static final Comparator<SegmentRecord> AS_LISTED = Comparator.comparingLong(SegmentRecord::startOffset)
            .thenComparing(SegmentRecord::segmentId, SegmentIdOrder::compare);

    private final List<SegmentRecord> live = new ArrayList<>();
    private final List<SegmentRecord> deleted = new ArrayList<>();
    private PartitionSummary summary = PartitionSummary.NEW;
    private boolean hasUnreadableRow;

    /** Adds a row, which holds either the summary or a segment. */
    @Override
    public void add(ResultSet row) throws SQLException {
        try {
            if (row.getObject("summary_version") != null) {
                summary = Rows.summary(row);
            } else {
                (row.getBoolean("is_deleted") ? deleted : live).add(SegmentColumns.read(row));
            }
        } catch (StoreException.Corrupt | IllegalArgumentException reportedByThePages) {
            hasUnreadableRow = true;
        }
    }

    Prefetched toPrefetched(Scope scope) {
        boolean isLarge = summary.liveSegments() > MAX_PAGE || live.size() > MAX_PAGE || deleted.size() > MAX_PAGE;
        if (isLarge || hasUnreadableRow) {
            return Prefetched.NOTHING;
        }
        return switch (scope) {
            case LIVE_SEGMENTS -> new Prefetched(toPage(live), null, null);
            case ALL_SEGMENTS -> new Prefetched(toPage(live), toPage(deleted), null);
            case SEGMENTS_AND_SUMMARY -> new Prefetched(toPage(live), toPage(deleted), summary);
        };
    }

    private static Page<SegmentRecord> toPage(List<SegmentRecord> segments) {
        return new Page<>(
                segments.stream()
                        .sorted(AS_LISTED)
                        .<Listed<SegmentRecord>>map(Found::new)
                        .toList(),
                null);
    }
}
