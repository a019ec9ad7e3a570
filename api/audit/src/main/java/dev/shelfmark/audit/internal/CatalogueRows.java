package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.AuditException;
import dev.shelfmark.audit.Change;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.Partition;
import dev.shelfmark.audit.UnreadableRow;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange.OfSegment;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.CatalogueListing.Unreadable;
import dev.shelfmark.store.admin.ChangeSearch;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.Pages;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.store.admin.Prefetched.Scope;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.admin.SegmentCriteria;
import dev.shelfmark.store.admin.SegmentSearch;
import dev.shelfmark.store.admin.SegmentSum;
import dev.shelfmark.store.cluster.ClusterRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads a listing's rows as an audit must see them: with the deletion mark applied, and with every unreadable row
 * reported.
 */
public final class CatalogueRows {

    /** How many history entries are processed together, so that one request can read their segments. */
    private static final int CHANGES_OF_BATCH = 500;

    /** The order of partitions in every answer. */
    public static final Comparator<ListedPartition> ORDER = Comparator.comparing(ListedPartition::topicName)
            .thenComparing(partition -> partition.key().clusterId())
            .thenComparing(partition -> partition.key().topicId())
            .thenComparingInt(partition -> partition.key().partition());

    private final CatalogueListing listing;
    private final Runnable beforeEachRequest;
    private final Consumer<UnreadableRow> unreadable;

    /**
     * @param beforeEachRequest may show progress, or throw to abort the read
     * @param unreadable is called for each row that is left out, and may throw to abort the read
     */
    public CatalogueRows(CatalogueListing listing, Runnable beforeEachRequest, Consumer<UnreadableRow> unreadable) {
        this.listing = listing;
        this.beforeEachRequest = beforeEachRequest;
        this.unreadable = unreadable;
    }

    /** Returns a reader of the same listing that reports its unreadable rows to another handler. */
    CatalogueRows onUnreadable(Consumer<UnreadableRow> handler) {
        return new CatalogueRows(listing, beforeEachRequest, handler);
    }

    /** Returns a reader of the same listing that first runs a check, which may throw, before each request. */
    CatalogueRows checking(Runnable check) {
        Runnable both = () -> {
            check.run();
            beforeEachRequest.run();
        };
        return new CatalogueRows(listing, both, unreadable);
    }

    /** Returns the listing itself, whose reads fail at an unreadable row. */
    public CatalogueListing listing() {
        return listing;
    }

    /**
     * A partition with its segments.
     *
     * @param segments a lazy stream, which reads from the store as it is consumed
     */
    public record PartitionRows(ListedPartition partition, Stream<SegmentRecord> segments) {}

    /**
     * Returns the selected clusters. Throws if there are none, because an empty answer would wrongly suggest that
     * nothing is tiered.
     */
    List<ClusterRecord> clusters(Filter filter) {
        List<ClusterRecord> registered = listing.clusters();
        List<ClusterRecord> selected = registered.stream()
                .filter(cluster ->
                        filter.cluster().map(cluster.clusterId()::equals).orElse(true))
                .toList();
        if (selected.isEmpty()) {
            List<String> ids = registered.stream().map(ClusterRecord::clusterId).toList();
            String problem = ids.isEmpty()
                    ? "no cluster is registered in this catalogue"
                    : "cluster " + filter.cluster().orElseThrow() + " is not registered in this catalogue, which has "
                            + ids;
            throw new AuditException(
                    AuditException.Kind.UNKNOWN_CLUSTER, problem + "; do the settings name the right database?", null);
        }
        return selected;
    }

    /** Returns the partitions that a filter selects, in {@link #ORDER}. */
    public List<ListedPartition> partitions(Filter filter) {
        Conditions conditions = new Conditions(filter, Set.of());
        List<ListedPartition> selected = new ArrayList<>();
        for (ClusterRecord cluster : clusters(filter)) {
            String id = cluster.clusterId();
            Iterable<ListedPartition> found = readByKey(id, conditions).orElseGet(() -> listed(id, conditions));
            found.forEach(selected::add);
        }
        selected.removeIf(partition -> !conditions.selectsNumber(partition.key()));
        selected.sort(ORDER);
        return selected;
    }

    private Iterable<ListedPartition> listed(String clusterId, Conditions conditions) {
        Pages<ListedPartition> pages = conditions
                .topics()
                .map(topics -> listing.partitions(clusterId, topics))
                .orElseGet(() -> listing.partitions(clusterId));
        return reporting(pages, "cluster " + clusterId).beforeEachPage(beforeEachRequest);
    }

    /**
     * Reads a partition directly if the filter gives its topic id and number, so that a loop over {@link Filter#of}
     * does not search the whole cluster each time. Returns empty for any other filter, and if the partition is missing
     * or damaged. The caller then uses the listing, which knows how to report that.
     */
    private Optional<Iterable<ListedPartition>> readByKey(String clusterId, Conditions conditions) {
        return conditions.onlyKey(clusterId).flatMap(key -> {
            try {
                beforeEachRequest.run();
                PartitionSummary summary = listing.read(key, new Selection.SummaryOnly(), segment -> {});
                return summary.version() == 0
                        ? Optional.empty()
                        : Optional.of(List.of(ListedPartition.of(key, summary)));
            } catch (StoreException.Corrupt | StoreException.PartialCommit reportedByListing) {
                return Optional.empty();
            }
        });
    }

    /**
     * Returns each partition, in the given order, with its live segments and optionally its deleted ones. The live
     * segments come first, so that we do not miss a segment that is deleted during the scan.
     */
    public Iterator<PartitionRows> segments(List<ListedPartition> partitions, boolean withDeleted) {
        List<Kept> kinds = withDeleted ? List.of(Kept.LIVE, Kept.DELETED) : List.of(Kept.LIVE);
        Iterator<PartitionScan.Partition> scan =
                scan().iterate(keys(partitions), withDeleted ? Scope.ALL_SEGMENTS : Scope.LIVE_SEGMENTS);
        return partitions.stream()
                .map(partition -> {
                    PartitionScan.Partition scanned = scan.next();
                    Stream<SegmentRecord> stored = LazyStreams.flatten(
                            kinds.iterator(),
                            kept -> reporting(scanned.segments(kept), partition.key())
                                    .iterator());
                    return new PartitionRows(
                            partition,
                            stored.map(row ->
                                    partition.isMarked() ? DeletionMark.covered(row, partition.version()) : row));
                })
                .iterator();
    }

    /**
     * Returns each partition, in the given order, with the segments that meet the conditions. The store filters them where it
     * can, but not under the deletion mark, which it ignores.
     */
    Iterator<PartitionRows> segments(List<ListedPartition> partitions, Conditions conditions) {
        Optional<Kept> kept = conditions.searchable();
        Predicate<ListedPartition> byStore = partition -> kept.isPresent() && !partition.isMarked();
        Iterator<Pages<SegmentRecord>> searched = scan().search(
                        keys(partitions.stream().filter(byStore).toList()),
                        kept.orElse(Kept.LIVE),
                        conditions.segments());
        Iterator<PartitionRows> listed =
                segments(partitions.stream().filter(byStore.negate()).toList(), conditions.includesDeleted());
        return partitions.stream()
                .map(partition -> new PartitionRows(
                        partition,
                        byStore.test(partition)
                                ? LazyStreams.of(reporting(searched.next(), partition.key()))
                                : listed.next().segments().filter(conditions.segments()::selects)))
                .iterator();
    }

    private static List<PartitionKey> keys(List<ListedPartition> partitions) {
        return partitions.stream().map(ListedPartition::key).toList();
    }

    /**
     * Returns the partitions whose history may mention a segment. Ids are unique within a cluster, so the segment's row
     * rules out the cluster's other partitions. Once the row has been purged, any of them may have had the segment.
     */
    List<ListedPartition> thatMayHaveHad(UUID segmentId, List<ListedPartition> partitions) {
        SegmentSearch search = new SegmentSearch(
                SegmentCriteria.inStates(EnumSet.allOf(SegmentState.class)), Long.MIN_VALUE, segmentId);
        List<PartitionKey> keys = keys(partitions);
        Set<PartitionKey> having = new HashSet<>();
        for (Kept kept : Kept.values()) {
            Iterator<Pages<SegmentRecord>> found = scan().search(keys, kept, search);
            keys.forEach(
                    key -> found.next().onUnreadable(row -> having.add(key)).forEach(row -> having.add(key)));
        }
        Set<String> clusters = having.stream().map(PartitionKey::clusterId).collect(Collectors.toSet());
        return partitions.stream()
                .filter(each -> having.contains(each.key())
                        || !clusters.contains(each.key().clusterId()))
                .toList();
    }

    /**
     * Lets the store add up live segments. The store ignores the deletion mark, so the caller must pass only unmarked
     * partitions.
     */
    void addUp(
            List<ListedPartition> unmarked,
            SegmentCriteria criteria,
            long newSinceMs,
            BiConsumer<ListedPartition, SegmentSum> each) {
        scan().addUp(unmarked, criteria, newSinceMs, (partition, part) -> {
            part.unreadable().forEach(row -> report(row, partition.key()));
            each.accept(partition, part.sum());
        });
    }

    /** Returns the partitions, in the given order, without those in whose history the store rules out a match. */
    Iterator<ListedPartition> thatMayHaveChanges(List<ListedPartition> partitions, ChangeSearch search) {
        Iterator<Boolean> answers = scan().mayHaveChanges(keys(partitions), search);
        return partitions.stream().filter(partition -> answers.next()).iterator();
    }

    /** Returns a partition's history. The store may leave out the entries that the search does not select. */
    Pages<RecordedChange> history(PartitionKey key, ChangeSearch search) {
        Pages<RecordedChange> pages =
                Pages.of(after -> listing.searchHistory(key, search, after, CatalogueListing.MAX_PAGE));
        return reporting(pages, key).beforeEachPage(beforeEachRequest);
    }

    /** Returns a partition's history. The store may leave out the entries up to the given version. */
    Pages<RecordedChange> historyAfter(PartitionKey key, long version) {
        Pages<RecordedChange> pages = Pages.of(after -> listing.history(
                key, after == null ? listing.historyPosition(version) : after, CatalogueListing.MAX_PAGE));
        return reporting(pages, key).beforeEachPage(beforeEachRequest);
    }

    /** Whether one of the rows that have changed after a version meets a condition. */
    boolean anyChangedSince(PartitionKey key, long version, Predicate<SegmentRecord> condition) {
        beforeEachRequest.run();
        AtomicBoolean found = new AtomicBoolean();
        listing.read(key, new Selection.ChangedSince(version), row -> found.compareAndSet(false, condition.test(row)));
        return found.get();
    }

    /** Converts history entries, and adds their segments, which are read as the stream is consumed. */
    Stream<Change> changes(ListedPartition listed, Iterator<RecordedChange> entries) {
        Partition partition = Values.partition(listed);
        return LazyStreams.flatten(LazyStreams.batches(entries, CHANGES_OF_BATCH), batch -> {
            Set<UUID> ids =
                    batch.stream().flatMap(entry -> segmentId(entry).stream()).collect(Collectors.toSet());
            Map<UUID, SegmentRecord> segments = segmentsById(listed.key(), ids);
            return batch.stream()
                    .map(entry ->
                            Values.change(partition, entry, segmentId(entry).map(segments::get)))
                    .iterator();
        });
    }

    private static Optional<UUID> segmentId(RecordedChange recorded) {
        return recorded.change() instanceof OfSegment change ? Optional.of(change.segmentId()) : Optional.empty();
    }

    /**
     * Returns the segments with these ids that the store still has. If a read meets an unreadable row, the row is
     * reported, and all segments of that read are left out.
     */
    private Map<UUID, SegmentRecord> segmentsById(PartitionKey key, Set<UUID> ids) {
        Map<UUID, SegmentRecord> segments = new HashMap<>();
        try {
            PartitionSummary summary =
                    listing.read(key, new Selection.ById(ids), segment -> segments.put(segment.segmentId(), segment));
            segments.replaceAll((id, segment) -> DeletionMark.applyTo(segment, summary));
            return segments;
        } catch (StoreException.Corrupt e) {
            unreadable.accept(new UnreadableRow("a row of " + key, String.valueOf(e.getMessage())));
            return Map.of();
        } catch (StoreException.PartialCommit busy) {
            if (ids.size() < 2) {
                throw busy;
            }
            // On DynamoDB, a read fails if a commit overlaps it. Split the read in two, because shorter reads are more
            // likely to succeed.
            List<UUID> all = List.copyOf(ids);
            Map<UUID, SegmentRecord> both =
                    new HashMap<>(segmentsById(key, Set.copyOf(all.subList(0, all.size() / 2))));
            both.putAll(segmentsById(key, Set.copyOf(all.subList(all.size() / 2, all.size()))));
            return both;
        }
    }

    private PartitionScan scan() {
        return new PartitionScan(listing, beforeEachRequest);
    }

    private <T> Pages<T> reporting(Pages<T> pages, Object place) {
        return pages.onUnreadable(row -> report(row, place));
    }

    private void report(Unreadable<?> row, Object place) {
        unreadable.accept(new UnreadableRow("row " + row.id() + " of " + place, row.reason()));
    }
}
