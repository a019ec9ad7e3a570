package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads many partitions in sets, so that the number of requests follows the number of rows, not that of partitions.
 * Only the first pages of three sets are in memory at a time: the caller's, and two that are read meanwhile. All callbacks
 * run on the caller's thread. Methods fail like those of the listing.
 */
public final class PartitionScan {

    private final CatalogueListing listing;
    private final Runnable beforeEachRequest;

    /**
     * Creates a scan.
     *
     * @param beforeEachRequest may show progress, or throw to stop
     */
    public PartitionScan(CatalogueListing listing, Runnable beforeEachRequest) {
        this.listing = listing;
        this.beforeEachRequest = beforeEachRequest;
    }

    /** Passes on each partition, in the order of the keys, with its live segments read ahead. */
    public void readLive(List<PartitionKey> keys, Consumer<Partition> each) {
        readLiveSets(keys, set -> set.forEach(each));
    }

    /**
     * Passes on each partition, in the order of the keys, with its live and deleted segments read ahead. A caller that
     * takes the live segments and then the deleted ones gets them as they were read in that order.
     */
    public void readSegments(List<PartitionKey> keys, Consumer<Partition> each) {
        readLiveSets(keys, live -> readDeletedSets(live, set -> set.forEach(each)));
    }

    /** Same as {@link #readSegments}, and reads each head ahead too, after the segments. */
    public void readAll(List<PartitionKey> keys, Consumer<Partition> each) {
        readLiveSets(keys, live -> readDeletedSets(live, set -> withHeads(set).forEach(each)));
    }

    private void readLiveSets(List<PartitionKey> keys, Consumer<List<Partition>> eachSet) {
        try (ReadAhead sets = new ReadAhead(listing, keys)) {
            int done = 0;
            while (done < keys.size()) {
                beforeEachRequest.run();
                List<Partition> set = new ArrayList<>();
                for (Page<SegmentRecord> page : sets.nextSet()) {
                    set.add(new Partition(this, keys.get(done), Map.of(Kept.LIVE, page), null));
                    done++;
                }
                eachSet.accept(set);
            }
        }
    }

    private void readDeletedSets(List<Partition> partitions, Consumer<List<Partition>> eachSet) {
        int done = 0;
        while (done < partitions.size()) {
            beforeEachRequest.run();
            List<PartitionKey> keys = keysOf(partitions.subList(done, partitions.size()));
            List<Partition> set = new ArrayList<>();
            for (Page<SegmentRecord> page : listing.firstPages(keys, Kept.DELETED)) {
                set.add(partitions.get(done).withFirstPage(Kept.DELETED, page));
                done++;
            }
            eachSet.accept(set);
        }
    }

    private List<Partition> withHeads(List<Partition> set) {
        beforeEachRequest.run();
        Map<PartitionKey, PartitionHead> heads = listing.heads(keysOf(set));
        return set.stream()
                .map(partition -> partition.withHead(heads.get(partition.key)))
                .toList();
    }

    private static List<PartitionKey> keysOf(List<Partition> set) {
        return set.stream().map(Partition::key).toList();
    }

    /** A partition with what was read ahead of it. The rest is read when it is asked for. */
    public static final class Partition {

        private final PartitionScan scan;
        private final PartitionKey key;
        private final Map<Kept, Page<SegmentRecord>> firstPages;
        private final @Nullable PartitionHead head;

        private Partition(
                PartitionScan scan,
                PartitionKey key,
                Map<Kept, Page<SegmentRecord>> firstPages,
                @Nullable PartitionHead head) {
            this.scan = scan;
            this.key = key;
            this.firstPages = firstPages;
            this.head = head;
        }

        /** Returns a partition of which nothing is read ahead. */
        public static Partition of(CatalogueListing listing, PartitionKey key) {
            return new Partition(new PartitionScan(listing, () -> {}), key, Map.of(), null);
        }

        /** Returns the partition's key. */
        public PartitionKey key() {
            return key;
        }

        /** Returns all live or all deleted segments, as {@link CatalogueListing#segments} orders them. */
        public Pages<SegmentRecord> segments(Kept kept) {
            Page<SegmentRecord> first = firstPages.get(kept);
            return Pages.of(after -> {
                if (after == null && first != null) {
                    return first;
                }
                scan.beforeEachRequest.run();
                return scan.listing.segments(key, kept, after, CatalogueListing.MAX_PAGE);
            });
        }

        /** Returns the head, and fails like {@link CatalogueListing#head}. */
        public PartitionHead head() {
            return head == null ? scan.listing.head(key) : head;
        }

        private Partition withFirstPage(Kept kept, Page<SegmentRecord> page) {
            if (hasUnreadPages()) {
                return this;
            }
            Map<Kept, Page<SegmentRecord>> pages = new EnumMap<>(Kept.class);
            pages.putAll(firstPages);
            pages.put(kept, page);
            return new Partition(scan, key, pages, null);
        }

        private Partition withHead(@Nullable PartitionHead read) {
            return hasUnreadPages() ? this : new Partition(scan, key, firstPages, read);
        }

        /** If so, nothing more may be read ahead: it would be older than those pages, which come before it. */
        private boolean hasUnreadPages() {
            for (Page<SegmentRecord> page : firstPages.values()) {
                if (page.next() != null) {
                    return true;
                }
            }
            return false;
        }
    }
}
