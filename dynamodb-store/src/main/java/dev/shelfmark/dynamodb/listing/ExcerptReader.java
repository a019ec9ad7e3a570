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
 * Reads one partition's {@link Excerpt}: the summary, the index {@code live} from both ends, and the index
 * {@code changes} from the newest change backwards. For a healthy partition, each of the three queries ends after one
 * short page. No index has just the unfinished segments, so those in the middle of the log are left out.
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
                readUntil(upwards, rows -> passMargin(rows, row -> row.startOffset() > request.upTo()));
        long omittedAfter = Long.MAX_VALUE;
        long omittedBefore = -1;
        if (upwards.hasMore()) {
            Query downwards = query(Index.LIVE).descending();
            List<SegmentRecord> last =
                    readUntil(downwards, rows -> passMargin(rows, row -> row.startOffset() < request.from()));
            if (last.isEmpty() || segments.size() >= CatalogueListing.MAX_PAGE) {
                return Optional.empty();
            }
            // Further segments may start at the same offset as the one at which a query has stopped.
            omittedAfter = lastOf(first).startOffset() - 1;
            omittedBefore = downwards.hasMore() ? lastOf(last).startOffset() + 1 : -1;
        }
        // This comes last, so that it shows any commit that the other queries have overlapped with.
        readUntil(query(Index.CHANGES).descending(), this::explainTheEnds);
        return Optional.of(new Excerpt(summary, List.copyOf(segments.values()), omittedAfter, omittedBefore));
    }

    private boolean passMargin(List<SegmentRecord> rows, Predicate<SegmentRecord> isBeyondRequest) {
        return rows.stream()
                        .filter(row -> row.finished() || request.isOfLeftovers())
                        .filter(isBeyondRequest)
                        .count()
                > Excerpt.MARGIN;
    }

    /**
     * Whether the newest changes reach back far enough. If uploads have failed, we need the first failure since the
     * last success. If a deletion is unfinished, we need the last one that did finish.
     */
    private boolean explainTheEnds(List<SegmentRecord> changes) {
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

    /** Reads growing pages until the segments that the query has found are enough, or the excerpt is full. */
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
