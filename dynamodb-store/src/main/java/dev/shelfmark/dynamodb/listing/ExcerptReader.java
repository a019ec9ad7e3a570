package dev.shelfmark.dynamodb.listing;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.ItemKeys.Index;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.SegmentItem;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.Excerpt;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Reads the two ends of a partition's log (an {@link Excerpt}), so that a quick check does not pay for the segments in
 * between. After the partition summary, we query the oldest live segments, then the newest ones, and finally the
 * segments that have changed most recently. In a healthy partition, each of these queries needs one short page.
 *
 * <p>The queries do not share a snapshot, so we start again if a segment is newer than the summary. Unfinished segments
 * in the middle of the log may be left out, because no index can find them cheaply.
 */
final class ExcerptReader {

    /** Six typical segments stay below 4 KB, which is one read unit. */
    private static final int FIRST_PAGE = 6;

    private static final int ATTEMPTS = 3;

    private final Excerpt.Request request;
    private final Call call;
    private final Map<UUID, SegmentRecord> segments = new HashMap<>();

    private ExcerptReader(DynamoDbTable table, Excerpt.Request request) {
        this.request = request;
        this.call = table.reading("list.excerpt", "listing of the ends of " + request.key());
    }

    /** Returns empty if the partition is damaged, keeps changing, or has too many segments at its ends. */
    static Optional<Excerpt> read(CatalogueStore store, DynamoDbTable table, Excerpt.Request request) {
        try {
            for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
                PartitionSummary summary = store.read(request.key(), new Selection.ById(Set.of()), none -> {});
                Optional<Excerpt> excerpt =
                        summary.isLost() ? Optional.empty() : new ExcerptReader(table, request).read(summary);
                if (excerpt.isEmpty()
                        || excerpt.get().segments().stream().allMatch(row -> row.version() <= summary.version())) {
                    return excerpt;
                }
            }
            return Optional.empty();
        } catch (StoreException.Corrupt | StoreException.PartialCommit reportedByTheListing) {
            return Optional.empty();
        }
    }

    private Optional<Excerpt> read(PartitionSummary summary) {
        Query upwards = query(Index.LIVE);
        List<SegmentRecord> first =
                readUntil(upwards, rows -> hasFullMargin(rows, row -> row.startOffset() > request.upTo()));
        long omittedAfter = Long.MAX_VALUE;
        long omittedBefore = -1;
        if (upwards.hasMore()) {
            Query downwards = query(Index.LIVE).descending();
            List<SegmentRecord> last =
                    readUntil(downwards, rows -> hasFullMargin(rows, row -> row.startOffset() < request.from()));
            if (last.isEmpty() || segments.size() >= CatalogueListing.MAX_PAGE) {
                return Optional.empty();
            }
            // A query may stop between two segments with the same start offset, so that offset counts as omitted.
            omittedAfter = lastOf(first).startOffset() - 1;
            omittedBefore = downwards.hasMore() ? lastOf(last).startOffset() + 1 : -1;
        }
        // We read the changes last, so that they reveal any commit that was made during the other queries.
        readUntil(query(Index.CHANGES).descending(), this::reachBackFarEnough);
        return Optional.of(new Excerpt(summary, List.copyOf(segments.values()), omittedAfter, omittedBefore));
    }

    /** Whether a query has found more than {@link Excerpt#MARGIN} segments beyond the requested offsets. */
    private boolean hasFullMargin(List<SegmentRecord> rows, Predicate<SegmentRecord> isBeyondRequest) {
        return rows.stream()
                        .filter(row -> row.finished() || request.isOfLeftovers())
                        .filter(isBeyondRequest)
                        .count()
                > Excerpt.MARGIN;
    }

    /**
     * Whether we have read enough of the recent changes to tell how long the partition has been stalled. If uploads are
     * failing, we need all attempts since the last success. If a deletion is unfinished, we need the last one that did
     * finish.
     */
    private boolean reachBackFarEnough(List<SegmentRecord> changes) {
        if (changes.size() < Excerpt.MARGIN) {
            return false;
        }
        if (request.isOfLeftovers()) {
            return true;
        }
        long lastUpload = segments.values().stream()
                .mapToLong(SegmentRecord::finishedVersion)
                .max()
                .orElse(0);
        boolean lacksFailures = lastOf(changes).version() > lastUpload
                && has(row -> row.state().inDeletion() && row.finishedVersion() == 0 && row.version() > lastUpload);
        boolean lacksDeletion = has(row -> row.state() == SegmentState.DELETE_SEGMENT_STARTED)
                && !has(row -> !row.state().live() && row.finishedVersion() != 0);
        return !lacksFailures && !lacksDeletion;
    }

    private boolean has(Predicate<SegmentRecord> condition) {
        return segments.values().stream().anyMatch(condition);
    }

    /** Adds ever larger pages to the excerpt until it is full, or the query has found enough or has ended. */
    private List<SegmentRecord> readUntil(Query query, Predicate<List<SegmentRecord>> areEnough) {
        List<SegmentRecord> found = new ArrayList<>();
        while (segments.size() < CatalogueListing.MAX_PAGE) {
            int room = CatalogueListing.MAX_PAGE - segments.size();
            for (Item item : call.page(query.limit(Math.min(room, Math.max(FIRST_PAGE, found.size() / 2))))) {
                if (SegmentItem.is(item)) {
                    SegmentRecord segment = SegmentItem.parse(item);
                    found.add(segment);
                    segments.put(segment.segmentId(), segment);
                }
            }
            if (!query.hasMore() || areEnough.test(found)) {
                break;
            }
        }
        return found;
    }

    private Query query(Index index) {
        return new Query(ItemKeys.partition(request.key())).index(index);
    }

    private static SegmentRecord lastOf(List<SegmentRecord> rows) {
        return rows.get(rows.size() - 1);
    }
}
