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
 * Only the first pages of one set are in memory at a time. Methods fail like those of the listing.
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
        readSets(unread(keys), Kept.LIVE, set -> set.forEach(each));
    }

    /**
     * Passes on each partition, in the order of the keys, with its segments and its head read ahead. A caller that takes
     * the live segments, then the deleted ones, then the head, gets them as they were read in that order.
     */
    public void readAll(List<PartitionKey> keys, Consumer<Partition> each) {
        readSets(
                unread(keys),
                Kept.LIVE,
                live -> readSets(live, Kept.DELETED, set -> withHeads(set).forEach(each)));
    }

    private List<Partition> unread(List<PartitionKey> keys) {
        return keys.stream()
                .map(key -> new Partition(this, key, Map.of(), null))
                .toList();
    }

    private void readSets(List<Partition> partitions, Kept kept, Consumer<List<Partition>> eachSet) {
        int done = 0;
        while (done < partitions.size()) {
            beforeEachRequest.run();
            List<Partition> set = new ArrayList<>();
            for (Page<SegmentRecord> page :
                    listing.firstPages(leadingKeys(partitions.subList(done, partitions.size())), kept)) {
                set.add(partitions.get(done).withFirstPage(kept, page));
                done++;
            }
            eachSet.accept(set);
        }
    }

    private List<Partition> withHeads(List<Partition> set) {
        beforeEachRequest.run();
        Map<PartitionKey, PartitionHead> heads = listing.heads(leadingKeys(set));
        return set.stream()
                .map(partition -> partition.withHead(heads.get(partition.key)))
                .toList();
    }

    /** Returns the keys that one request may name. */
    private static List<PartitionKey> leadingKeys(List<Partition> partitions) {
        String clusterId = partitions.get(0).key.clusterId();
        return partitions.stream()
                .map(Partition::key)
                .takeWhile(key -> key.clusterId().equals(clusterId))
                .limit(CatalogueListing.MAX_PAGE)
                .toList();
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
