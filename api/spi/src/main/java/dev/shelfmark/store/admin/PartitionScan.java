package dev.shelfmark.store.admin;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.Prefetched.Scope;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads many partitions in batches, called <em>sets</em>, so that the number of requests depends on the number of rows
 * rather than the number of partitions. One set is in memory at a time. Methods fail like those of the listing.
 *
 * <p>A broker's sets leave a damaged partition out, whereas a scan identifies the damaged row and shows all the others.
 */
public final class PartitionScan {

    private static final int FEWEST_KEYS = 200;

    private final CatalogueListing listing;
    private final Runnable beforeEachRequest;

    /**
     * Creates a scan.
     *
     * @param beforeEachRequest may show progress, or throw to abort the scan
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

    /**
     * Prefetches {@linkplain Partition#allSegments all segments}, and then each summary, which is at least as new as
     * those segments.
     */
    public void readAll(List<PartitionKey> keys, Consumer<Partition> each) {
        read(keys, Scope.SEGMENTS_AND_SUMMARY, each);
    }

    private void read(List<PartitionKey> keys, Scope scope, Consumer<Partition> each) {
        iterate(keys, scope).forEachRemaining(each);
    }

    /**
     * Iterates over the partitions, in the order of the keys. A set is read when the iteration reaches its first
     * partition.
     */
    public Iterator<Partition> iterate(List<PartitionKey> keys, Scope scope) {
        return inSets(keys, set -> listing.prefetch(set, scope), (key, rows) -> new Partition(this, key, rows));
    }

    /**
     * Iterates over the partitions like {@link #iterate}, and returns the segments that match in each. For the parameters, see
     * {@link CatalogueListing#search}.
     */
    public Iterator<Pages<SegmentRecord>> search(List<PartitionKey> keys, Kept kept, SegmentSearch search) {
        return inSets(
                keys,
                set -> listing.search(set, kept, search, null).pages(),
                (key, first) -> pages(
                        first,
                        after -> listing.search(List.of(key), kept, search, after)
                                .pages()
                                .get(0)));
    }

    /** Iterates over the partitions like {@link #iterate}, with the answer of {@link CatalogueListing#mayHaveChanges} for each. */
    public Iterator<Boolean> mayHaveChanges(List<PartitionKey> keys, ChangeSearch search) {
        return inSets(keys, set -> listing.mayHaveChanges(set, search), (key, answer) -> answer);
    }

    /** Reads the next set whenever the iteration needs it, and makes an item of each partition's share. */
    private <S, T> Iterator<T> inSets(
            List<PartitionKey> keys, Function<List<PartitionKey>, List<S>> read, BiFunction<PartitionKey, S, T> item) {
        return new Iterator<>() {
            private Iterator<S> set = Collections.emptyIterator();
            private int next;
            private int wanted = CatalogueListing.MAX_PAGE;

            @Override
            public boolean hasNext() {
                return next < keys.size();
            }

            @Override
            public T next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                if (!set.hasNext()) {
                    beforeEachRequest.run();
                    List<PartitionKey> asked = ofOneRequest(keys, next, wanted, PartitionKey::clusterId);
                    List<S> answers = read.apply(asked);
                    // Sending many more keys than the store gets to would cost nearly as much as its answer.
                    wanted = Math.min(CatalogueListing.MAX_PAGE, Math.max(FEWEST_KEYS, 2 * answers.size()));
                    set = answers.iterator();
                }
                return item.apply(keys.get(next++), set.next());
            }
        };
    }

    private Pages<SegmentRecord> pages(
            @Nullable Page<SegmentRecord> first, Function<@Nullable String, Page<SegmentRecord>> read) {
        return Pages.of(after -> {
            if (after == null && first != null) {
                return first;
            }
            beforeEachRequest.run();
            return read.apply(after);
        });
    }

    /**
     * Passes each partition's subtotals to the consumer, in the order of the list. A large partition has several
     * subtotals. For the parameters, see {@link CatalogueListing#totals}.
     */
    public void addUp(
            List<ListedPartition> partitions,
            SegmentCriteria criteria,
            long newSinceMs,
            BiConsumer<ListedPartition, Subtotal> each) {
        int next = 0;
        while (next < partitions.size()) {
            beforeEachRequest.run();
            List<ListedPartition> set = ofOneRequest(
                    partitions,
                    next,
                    CatalogueListing.MAX_PAGE,
                    listed -> listed.key().clusterId());
            for (Subtotal first : listing.totals(set, criteria, newSinceMs, null)) {
                ListedPartition partition = partitions.get(next++);
                Subtotal part = first;
                each.accept(partition, part);
                while (part.next() != null) {
                    beforeEachRequest.run();
                    part = listing.totals(List.of(partition), criteria, newSinceMs, part.next())
                            .get(0);
                    each.accept(partition, part);
                }
            }
        }
    }

    /** Returns the partitions for one request, from position {@code first}, all in the same cluster. */
    private static <T> List<T> ofOneRequest(List<T> partitions, int first, int most, Function<T, String> clusterOf) {
        String clusterId = clusterOf.apply(partitions.get(first));
        return partitions.subList(first, partitions.size()).stream()
                .takeWhile(partition -> clusterOf.apply(partition).equals(clusterId))
                .limit(most)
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

        /** Returns all live or all deleted segments, in the same order as {@link CatalogueListing#segments}. */
        public Pages<SegmentRecord> segments(Kept kept) {
            return scan.pages(
                    kept == Kept.LIVE ? prefetched.live() : prefetched.deleted(),
                    after -> scan.listing.segments(key, kept, after, CatalogueListing.MAX_PAGE));
        }

        /**
         * Returns the listings that together have all live and deleted segments, at the lowest cost. Read them in
         * order. A segment that is deleted meanwhile may appear twice, and then the later record counts.
         */
        public List<Pages<SegmentRecord>> allSegments() {
            return prefetched.all() == null
                    ? List.of(segments(Kept.LIVE), segments(Kept.DELETED))
                    : List.of(scan.pages(
                            prefetched.all(),
                            after -> scan.listing.allSegments(key, after, CatalogueListing.MAX_PAGE)));
        }

        /** Returns the summary. Fails like {@link CatalogueListing#summary}. */
        public PartitionSummary summary() {
            PartitionSummary summary = prefetched.summary();
            return summary == null ? scan.listing.summary(key) : summary;
        }
    }
}
