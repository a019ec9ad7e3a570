package dev.shelfmark.tool.repair;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What the catalogue has of one partition.
 *
 * @param head read after the rows, so it is at least as new
 * @param torn why the store gives no head that fits its last commit, or null. The head then has only its version
 * @param byId the live rows by start offset, then the deleted ones
 * @param unreadable why rows cannot be read, by their ids
 * @param unreadableLive how many of those are listed as live
 */
record Rows(
        PartitionHead head,
        @Nullable String torn,
        Map<UUID, SegmentRecord> byId,
        Map<String, String> unreadable,
        int unreadableLive) {

    /**
     * Reads a partition by the listings, which also show rows whose head is lost.
     *
     * @param listedVersion its version in the list of partitions, or 0
     */
    static Rows read(CatalogueListing listing, PartitionKey key, long listedVersion, Runnable beforeEachPage) {
        Map<UUID, SegmentRecord> rows = new LinkedHashMap<>();
        Map<String, String> unreadable = new LinkedHashMap<>();
        Consumer<Kept> read = kept -> listing.segments(key, kept)
                .beforeEachPage(beforeEachPage)
                .onUnreadable(row -> unreadable.put(row.id(), row.reason()))
                .forEach(row -> rows.put(row.segmentId(), row));
        read.accept(Kept.LIVE);
        int live = unreadable.size();
        read.accept(Kept.DELETED);
        String failure = null;
        // Twice, so that a commit that is being applied does not pass for damage.
        for (int attempt = 0; attempt < 2; attempt++) {
            try {
                return new Rows(listing.head(key), null, rows, unreadable, live);
            } catch (StoreException.Corrupt | StoreException.PartialCommit e) {
                failure = String.valueOf(e.getMessage());
            }
        }
        PartitionHead head = new PartitionHead(listedVersion, "", 0, 0, PartitionDeletion.NONE, new TreeMap<>());
        return new Rows(head, failure, rows, unreadable, live);
    }

    Collection<SegmentRecord> all() {
        return byId.values();
    }

    List<SegmentRecord> live() {
        return all().stream().filter(row -> row.state().live()).toList();
    }

    List<SegmentRecord> in(SegmentState state) {
        return all().stream().filter(row -> row.state() == state).toList();
    }
}
