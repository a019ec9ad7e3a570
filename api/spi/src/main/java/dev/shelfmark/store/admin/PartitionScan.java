package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.Prefetched.Scope;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads many partitions in sets, so that the number of requests depends on the number of rows rather than the number of
 * partitions. One set is in memory at a time. Methods fail like those of the listing.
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

    /** Passes each partition to the consumer, in the order of the keys, with its live segments prefetched. */
    public void readLive(List<PartitionKey> keys, Consumer<Partition> each) {
        read(keys, Scope.LIVE_SEGMENTS, each);
    }

    /**
     * Like {@link #readLive}, but also prefetches the deleted segments. They are read after the live ones, so a segment
     * that is deleted in between is not missed.
     */
    public void readSegments(List<PartitionKey> keys, Consumer<Partition> each) {
        read(keys, Scope.ALL_SEGMENTS, each);
    }

    /** Like {@link #readSegments}, but also prefetches each summary, which is at least as new as the segments. */
    public void readAll(List<PartitionKey> keys, Consumer<Partition> each) {
        read(keys, Scope.SEGMENTS_AND_SUMMARY, each);
    }

    private void read(List<PartitionKey> keys, Scope scope, Consumer<Partition> each) {
        int next = 0;
        while (next < keys.size()) {
            beforeEachRequest.run();
            for (Prefetched prefetched : listing.prefetch(keysOfOneRequest(keys, next), scope)) {
                each.accept(new Partition(this, keys.get(next++), prefetched));
            }
        }
    }

    /** Returns up to a page of keys that belong to one cluster. */
    private static List<PartitionKey> keysOfOneRequest(List<PartitionKey> keys, int first) {
        String clusterId = keys.get(first).clusterId();
        return keys.subList(first, keys.size()).stream()
                .takeWhile(key -> key.clusterId().equals(clusterId))
                .limit(CatalogueListing.MAX_PAGE)
                .toList();
    }

    /** A partition with its prefetched rows. Anything else is read on demand. */
    public static final class Partition {

        private final PartitionScan scan;
        private final PartitionKey key;
        private final Prefetched prefetched;

        private Partition(PartitionScan scan, PartitionKey key, Prefetched prefetched) {
            this.scan = scan;
            this.key = key;
            this.prefetched = prefetched;
        }

        /** Returns a partition that reads everything on demand. */
        public static Partition of(CatalogueListing listing, PartitionKey key) {
            return new Partition(new PartitionScan(listing, () -> {}), key, Prefetched.NOTHING);
        }

        /** Returns the partition's key. */
        public PartitionKey key() {
            return key;
        }

        /** Returns all live or all deleted segments, as {@link CatalogueListing#segments} orders them. */
        public Pages<SegmentRecord> segments(Kept kept) {
            Page<SegmentRecord> first = kept == Kept.LIVE ? prefetched.live() : prefetched.deleted();
            return Pages.of(after -> {
                if (after == null && first != null) {
                    return first;
                }
                scan.beforeEachRequest.run();
                return scan.listing.segments(key, kept, after, CatalogueListing.MAX_PAGE);
            });
        }

        /** Returns the summary, and fails like {@link CatalogueListing#summary}. */
        public PartitionSummary summary() {
            PartitionSummary summary = prefetched.summary();
            return summary == null ? scan.listing.summary(key) : summary;
        }
    }
}
