package dev.shelfmark.store.admin;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.ClusterRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lists everything that a store keeps, page by page, for audits, exports and comparisons. Brokers do not use it. It
 * needs an auditor's privileges and changes nothing. The methods that return {@link Pages} go through all pages.
 *
 * <ul>
 *   <li><b>Pages</b>: each call makes one bounded request, or a small fixed number of them, whatever the size of the
 *       catalogue. {@link PacedListing} limits the load on the store. Only a page without {@link Page#next} is the last
 *       one; any page may have fewer items than requested, or none.
 *   <li><b>Consistency</b>: each page is strongly consistent, but pages are read at different times. Read again before
 *       you report a conclusion that depends on several pages.
 *   <li><b>Concurrent writes</b>: an item that exists and matches throughout the listing is returned exactly once. An
 *       item that appears or disappears during the listing may or may not be returned.
 *   <li><b>Unreadable rows</b> are returned as items and do not end the listing.
 *   <li><b>Threads</b>, <b>time</b>, <b>failures</b> and <b>clusters</b>: as for {@link CatalogueStore}.
 * </ul>
 */
public interface CatalogueListing extends AutoCloseable {

    /** The maximum number of items per page, whatever limit the caller gives. */
    int MAX_PAGE = 1000;

    /**
     * Connects if necessary, and checks that the schema exists, has a version that this build supports, and can be
     * read.
     */
    void verify();

    /**
     * Returns the maximum number of rows per second that a {@link PacedListing} reads, unless its caller chooses a
     * rate. The default is infinite, which suits a store that slows down gradually as it gets busy. A store needs a
     * limit if it answers at full speed and then suddenly throttles all of its clients, as DynamoDB does.
     */
    default double rowsPerSecond() {
        return Double.POSITIVE_INFINITY;
    }

    /**
     * Returns the records of all clusters, ordered by cluster id.
     *
     * @throws StoreException.Corrupt if a record cannot be understood
     */
    List<ClusterRecord> clusters();

    /**
     * Lists a cluster's partitions, including every one that was ever written. Each store has its own fixed order.
     *
     * @param clusterId the cluster
     * @param after {@link Page#next} of the previous page, or null for the first
     * @param limit the maximum number of items, at least 1
     */
    Page<ListedPartition> partitions(String clusterId, @Nullable String after, int limit);

    /** Returns all partitions of a cluster. */
    default Pages<ListedPartition> partitions(String clusterId) {
        return Pages.of(after -> partitions(clusterId, after, MAX_PAGE));
    }

    /**
     * Lists the partitions of the given topics, in the same order as the listing of all partitions. The default reads
     * all partitions, so a store should override it if it can do better. An unreadable row is returned unless it is
     * known to belong to another topic.
     *
     * @param clusterId the cluster
     * @param topics the topics
     * @param after {@link Page#next} of the previous page, or null for the first
     * @param limit the maximum number of items, at least 1
     */
    default Page<ListedPartition> partitions(String clusterId, TopicPattern topics, @Nullable String after, int limit) {
        Page<ListedPartition> page = partitions(clusterId, after, limit);
        List<Listed<ListedPartition>> items = new ArrayList<>(page.items());
        items.removeIf(item -> item instanceof Found<ListedPartition> found
                && !topics.matches(found.value().key().topicId(), found.value().topicName()));
        return new Page<>(items, page.next());
    }

    /** Returns all partitions of the given topics. */
    default Pages<ListedPartition> partitions(String clusterId, TopicPattern topics) {
        return Pages.of(after -> partitions(clusterId, topics, after, MAX_PAGE));
    }

    /**
     * Lists the segments of a partition. Live segments are ordered by start offset, then by id as an unsigned number.
     * Deleted segments are in the store's own order.
     *
     * <p>Brokers never bring a deleted segment back, so a caller that lists the live segments first and the deleted
     * ones after them misses no segment that existed at the start. A segment that is deleted in between may be in both
     * lists.
     *
     * @param key the partition
     * @param kept which segments to list
     * @param after {@link Page#next} of the previous page, or null for the first
     * @param limit the maximum number of items, at least 1
     */
    Page<SegmentRecord> segments(PartitionKey key, Kept kept, @Nullable String after, int limit);

    /** Returns all live or all deleted segments of a partition. */
    default Pages<SegmentRecord> segments(PartitionKey key, Kept kept) {
        return Pages.of(after -> segments(key, kept, after, MAX_PAGE));
    }

    /**
     * Continues a listing of a partition's live and deleted segments together, in the store's own order. It is called
     * only if {@link #prefetch} has returned {@link Prefetched#all}, so other stores need not implement it.
     *
     * @param key the partition
     * @param after {@link Page#next} of the previous page
     * @param limit the maximum number of items, at least 1
     */
    default Page<SegmentRecord> allSegments(PartitionKey key, @Nullable String after, int limit) {
        throw new UnsupportedOperationException(getClass().getName() + " lists live and deleted segments separately");
    }

    /**
     * Reads the rows of the first few partitions in a list. The store decides how many partitions to read together, so
     * that the number of rows stays bounded. Use {@link PartitionScan} to go through a whole list.
     *
     * @param keys from 1 to {@link #MAX_PAGE} partitions of one cluster
     * @return at least one result, in the order of the keys
     */
    default List<Prefetched> prefetch(List<PartitionKey> keys, Prefetched.Scope scope) {
        return List.of(new Prefetched(segments(keys.get(0), Kept.LIVE, null, MAX_PAGE), null, null));
    }

    /**
     * Reads the {@linkplain Excerpt excerpts} of the first few partitions in a list. The store decides how many
     * partitions to read together, so that the number of rows stays bounded. The cost must not depend on the segments
     * that an excerpt omits.
     *
     * <p>A store may decline any partition, and the caller then lists that partition in full. It must decline if the
     * excerpt would have an unreadable row, or more than {@link #MAX_PAGE} segments. By default, all are declined.
     *
     * @param requests from 1 to {@link #MAX_PAGE} partitions of one cluster
     * @return at least one result, in the order of the requests; empty for a partition that is declined
     */
    default List<Optional<Excerpt>> excerpts(List<Excerpt.Request> requests) {
        return Collections.nCopies(requests.size(), Optional.empty());
    }

    /**
     * Adds up the live segments of the first few partitions in a list, as many as the store can handle in a bounded
     * time. Records are counted in their stored state, ignoring any deletion mark. The default reads every segment, so
     * a store should override it if its server can compute sums. {@link PartitionScan#addUp} goes through a whole list.
     *
     * @param partitions from 1 to {@link #MAX_PAGE} partitions of one cluster. Their live segment counts help a store
     *     to divide the work, and need not be current
     * @param criteria which live segments to count
     * @param newSinceMs the time from which an upload counts towards {@link SegmentSum#newBytes}
     * @param after null, or {@link Subtotal#next} of the first partition to continue with that partition alone
     * @return at least one result, in the order of the partitions
     */
    default List<Subtotal> totals(
            List<ListedPartition> partitions, SegmentCriteria criteria, long newSinceMs, @Nullable String after) {
        List<PartitionKey> keys = partitions.stream().map(ListedPartition::key).toList();
        return leadingPages(keys, Kept.LIVE, after).stream()
                .map(page -> Subtotal.of(page, criteria, newSinceMs))
                .toList();
    }

    /**
     * Finds segments in the first few partitions of a list, as many as the store can examine in a bounded time. Each
     * partition's segments come in the order of {@link #segments}. Records are selected in their stored state, ignoring any
     * deletion mark, and an unreadable row is returned unless it is known not to match. The default reads every segment, so
     * a store should override it if it has an index, or if its server can filter. {@link PartitionScan#search} goes through
     * a whole list.
     *
     * @param keys from 1 to {@link #MAX_PAGE} partitions of one cluster
     * @param kept among which segments to search
     * @param after null, or {@link Page#next} of the same search, in which case its partition is the only key
     */
    default Matches search(List<PartitionKey> keys, Kept kept, SegmentSearch search, @Nullable String after) {
        return Matches.among(leadingPages(keys, kept, after), search);
    }

    /** Reads a page of each of the first few partitions, or the next page of the first partition. */
    private List<Page<SegmentRecord>> leadingPages(List<PartitionKey> keys, Kept kept, @Nullable String after) {
        List<Prefetched> set = after == null && kept == Kept.LIVE
                ? prefetch(keys, Prefetched.Scope.LIVE_SEGMENTS)
                : List.of(Prefetched.NOTHING);
        List<Page<SegmentRecord>> pages = new ArrayList<>();
        for (int i = 0; i < set.size(); i++) {
            Page<SegmentRecord> live = set.get(i).live();
            pages.add(live == null ? segments(keys.get(i), kept, after, MAX_PAGE) : live);
        }
        return pages;
    }

    /**
     * Lists the history of a partition, oldest change first. Expired changes are left out even if they are not purged
     * yet. The history may have gaps, even at its beginning, because it lacks changes that were imported or that were
     * committed while no history was recorded.
     *
     * @param key the partition
     * @param after {@link Page#next} of the previous page, or null for the first
     * @param limit the maximum number of items, at least 1
     */
    Page<RecordedChange> history(PartitionKey key, @Nullable String after, int limit);

    /**
     * Does the same as {@link #history(PartitionKey, String, int)}, but may leave out the changes that were recorded before
     * {@code sinceMs}, in milliseconds since 1970. The default leaves out nothing.
     */
    default Page<RecordedChange> historySince(PartitionKey key, long sinceMs, @Nullable String after, int limit) {
        return history(key, after, limit);
    }

    /**
     * Does the same as {@link #history(PartitionKey, String, int)}, but may leave out the changes that the search does not
     * select. The default leaves out what {@link #historySince} does.
     */
    default Page<RecordedChange> searchHistory(
            PartitionKey key, ChangeSearch search, @Nullable String after, int limit) {
        return historySince(key, search.sinceMs(), after, limit);
    }

    /**
     * Tells for the first few partitions of a list whether {@link #searchHistory} is worth a request. False means that the
     * partition's history has neither a change that the search selects, nor an unreadable row that might be one. True is
     * always allowed, and is the default, so a store should override this if its server can examine many partitions at once.
     * {@link PartitionScan#mayHaveChanges} goes through a whole list.
     *
     * @param keys from 1 to {@link #MAX_PAGE} partitions of one cluster
     * @return at least one result, in the order of the keys
     */
    default List<Boolean> mayHaveChanges(List<PartitionKey> keys, ChangeSearch search) {
        return Collections.nCopies(keys.size(), true);
    }

    /** Returns the whole history of a partition. */
    default Pages<RecordedChange> history(PartitionKey key) {
        return Pages.of(after -> history(key, after, MAX_PAGE));
    }

    /**
     * Returns the value of {@code after} that makes {@link #history} skip the changes up to the given version. It must
     * never skip a later change. The default is null, which skips nothing.
     */
    default @Nullable String historyPosition(long version) {
        return null;
    }

    /** Same as {@link CatalogueStore#read}: one partition at one version. */
    PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments);

    /**
     * Reads a partition's whole summary, including the highest offsets. A listing that begins afterwards sees every
     * change up to the summary's version.
     */
    default PartitionSummary summary(PartitionKey key) {
        return read(key, new Selection.ById(Set.of()), segment -> {});
    }

    /** Closes all connections. Safe to call twice. */
    @Override
    void close();

    /** Which segments to list. */
    enum Kept {
        /** Segments whose state is {@link SegmentState#live()}. */
        LIVE,
        /** Segments that are DELETE_SEGMENT_FINISHED and not purged yet. */
        DELETED
    }

    /**
     * A page of a listing.
     *
     * @param items the items; may be empty
     * @param next where the next page begins, in the store's own format; null for the last page
     */
    record Page<T>(List<Listed<T>> items, @Nullable String next) {
        public Page {
            items = List.copyOf(items);
        }
    }

    /** A row of the store. */
    sealed interface Listed<T> {}

    /**
     * A row that could be read.
     *
     * @param value its contents
     */
    record Found<T>(T value) implements Listed<T> {}

    /**
     * A row that cannot be understood: it is damaged, or a newer build wrote it. An operator must act.
     *
     * @param id identifies the row: the textual id of a segment, {@code TOPICID-PARTITION}, or the version of a change
     * @param reason why the row cannot be understood
     */
    record Unreadable<T>(String id, String reason) implements Listed<T> {}
}
