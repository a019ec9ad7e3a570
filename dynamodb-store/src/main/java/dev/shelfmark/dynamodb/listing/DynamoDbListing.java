package dev.shelfmark.dynamodb.listing;

import dev.shelfmark.dynamodb.cluster.ClusterTable;
import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.HistoryItem;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.ItemKeys.Index;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.SegmentItem;
import dev.shelfmark.dynamodb.items.SummaryItem;
import dev.shelfmark.dynamodb.schema.TableSchema;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.Excerpt;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.Matches;
import dev.shelfmark.store.admin.Prefetched;
import dev.shelfmark.store.admin.Prefetched.Scope;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.admin.SegmentSearch;
import dev.shelfmark.store.admin.TopicPattern;
import dev.shelfmark.store.cluster.ClusterRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * Lists the catalogue without scanning the table. Partitions come from the registry (see {@link ItemKeys}), and their
 * summaries are read in batches. Live segments come from the index {@code live}. To find deleted segments, we read all
 * of the partition's segments and filter out the live ones.
 *
 * <p>Reads are strongly consistent, because someone may delete data on the basis of a listing. Although that doubles
 * the price, listing a million segments costs only about two cents.
 *
 * <p>DynamoDB bills a filtered query for every item that it examines. A caller that wants both live and deleted
 * segments, in any order, therefore gets them {@linkplain #allSegments in one pass} over the table.
 */
public final class DynamoDbListing implements CatalogueListing {

    /**
     * How many times to look for a missing summary. A new partition's registry item and its summary are written in one
     * transaction, but they can become visible a few milliseconds apart.
     */
    private static final int READS_OF_SUMMARIES = 4;

    /** Selects everything that is not in the index of live segments, so that each segment is in one listing, whatever its state. */
    private static final String NOT_LIVE = "attribute_not_exists(#position)";

    private final CatalogueStore store;
    private final DynamoDbTable table;
    private final ParallelReads parallel;

    public DynamoDbListing(CatalogueStore store, DynamoDbTable table, ParallelReads parallel) {
        this.store = store;
        this.table = table;
        this.parallel = parallel;
    }

    @Override
    public void verify() {
        TableSchema.require(table);
    }

    /**
     * Limits a listing to about 3,000 read units per second. The limit has to be fixed, because DynamoDB's latency does
     * not show how much of the table's capacity is left.
     */
    @Override
    public double rowsPerSecond() {
        return 20_000;
    }

    @Override
    public List<ClusterRecord> clusters() {
        return new ClusterTable(table).list();
    }

    @Override
    public Page<ListedPartition> partitions(String clusterId, @Nullable String after, int limit) {
        Query query = page(registry(clusterId), after, limit);
        return partitions(clusterId, query, (topicId, name) -> true, limit);
    }

    /**
     * Reads the registry in pages of a megabyte, which is about 8,000 partitions, and then reads the summaries of the
     * matching topics only. We can filter by the name in the registry, because Kafka cannot rename a topic.
     */
    @Override
    public Page<ListedPartition> partitions(String clusterId, TopicPattern topics, @Nullable String after, int limit) {
        String registry = registry(clusterId);
        Query query = new Query(registry).after(after == null ? Map.of() : ItemKeys.of(registry, after));
        return partitions(clusterId, query, topics::matches, limit);
    }

    private static String registry(String clusterId) {
        return ItemKeys.registry(ItemKeys.cluster(clusterId));
    }

    private Page<ListedPartition> partitions(
            String clusterId, Query query, BiPredicate<UUID, String> isSelected, int limit) {
        String registry = registry(clusterId);
        Call call = table.reading("list.partitions", "listing of the partitions of cluster " + clusterId);
        List<Listed<ListedPartition>> listed = new ArrayList<>();
        List<PartitionKey> keys = new ArrayList<>();
        List<Item> items = call.page(query);
        int examined = 0;
        while (examined < items.size() && keys.size() + listed.size() < size(limit)) {
            Item item = items.get(examined++);
            try {
                PartitionKey key = ItemKeys.registered(clusterId, item.sortKey());
                if (firstName(item)
                        .map(name -> isSelected.test(key.topicId(), name))
                        .orElse(true)) {
                    keys.add(key);
                }
            } catch (IllegalArgumentException e) {
                String advice = "; Shelfmark did not write this item of " + registry + ", so delete it yourself";
                listed.add(new Unreadable<>("item " + item.sortKey(), e.getMessage() + advice));
            }
        }
        Map<String, Item> summaries = summaryItems(call, keys);
        for (PartitionKey key : keys) {
            Item summary = summaries.get(ItemKeys.partition(key));
            // A missing summary is reported as damage, unless the registry item is gone too, which means that the
            // partition has just been removed.
            if (summary != null || call.get(registry, ItemKeys.registered(key)).isPresent()) {
                listed.add(listedPartition(key, summary));
            }
        }
        listed.removeIf(item -> item instanceof Found<ListedPartition> found
                && !isSelected.test(found.value().key().topicId(), found.value().topicName()));
        return new Page<>(
                listed, examined < items.size() ? items.get(examined - 1).sortKey() : query.next(ItemKeys.SK));
    }

    /** Returns the topic name in a registry item, or empty if the writer did not know the name. */
    private static Optional<String> firstName(Item registered) {
        return Optional.ofNullable(registered.attributes().get(ItemKeys.FIRST_TOPIC_NAME))
                .map(AttributeValue::s)
                .filter(name -> !name.isEmpty());
    }

    /** Returns the summaries that exist, by their partition key. */
    private Map<String, Item> summaryItems(Call call, List<PartitionKey> partitions) {
        Map<String, Item> summaries = new HashMap<>();
        int reads = 0;
        do {
            List<Map<String, AttributeValue>> missing = partitions.stream()
                    .map(ItemKeys::partition)
                    .filter(pk -> !summaries.containsKey(pk))
                    .map(pk -> ItemKeys.of(pk, ItemKeys.SUMMARY))
                    .toList();
            call.batch(missing).forEach(item -> summaries.put(item.text(ItemKeys.PK), item));
            reads++;
        } while (summaries.size() < partitions.size()
                && reads < READS_OF_SUMMARIES
                && table.pause(call.deadline(), reads + 1));
        return summaries;
    }

    private static Listed<ListedPartition> listedPartition(PartitionKey key, @Nullable Item summary) {
        String id = TextualId.of(key.topicId()) + "-" + key.partition();
        if (summary == null) {
            return new Unreadable<>(id, "it is registered, but has no partition summary");
        }

        return listed(
                id,
                summary,
                item -> ListedPartition.of(key, SummaryItem.parse(item).summary()));
    }

    @Override
    public Page<SegmentRecord> segments(PartitionKey key, Kept kept, @Nullable String after, int limit) {
        Query query = segmentsQuery(key, kept, after, limit);
        return segments(key, kept == Kept.LIVE ? query : query.filter(NOT_LIVE), sortKey(kept));
    }

    private static Query segmentsQuery(PartitionKey key, Kept kept, @Nullable String after, int limit) {
        Query query = page(ItemKeys.partition(key), kept == Kept.LIVE ? null : after, limit);
        if (kept == Kept.LIVE) {
            // The first page starts after a space, which sorts before every position. DynamoDB rejects an empty key.
            return query.index(Index.LIVE).where("#position > ?", after == null ? " " : after);
        }
        return query.where("begins_with(sk, ?)", ItemKeys.SEGMENT_PREFIX);
    }

    private static String sortKey(Kept kept) {
        return kept == Kept.LIVE ? ItemKeys.POSITION : ItemKeys.SK;
    }

    /**
     * Gets a segment with a given id by its key. For any other search, DynamoDB sends only the matches, but still reads and
     * bills every item, because the table has no index of states or times.
     */
    @Override
    public Matches search(List<PartitionKey> keys, Kept kept, SegmentSearch search, @Nullable String after) {
        UUID id = search.segmentId();
        if (id != null) {
            return Matches.among(pagesWithSegment(keys, kept, id), search);
        }

        List<Matches> ofEach = parallel.readLeading(keys, key -> {
            List<String> required = kept == Kept.LIVE ? List.of() : List.of(NOT_LIVE);
            Query query = SegmentItem.filter(segmentsQuery(key, kept, after, MAX_PAGE), required, search);
            Page<SegmentRecord> page = segments(key, query, sortKey(kept));
            return new Matches(List.of(page), Math.max(1, query.examined()));
        });
        return new Matches(
                ofEach.stream().flatMap(each -> each.pages().stream()).toList(),
                ofEach.stream().mapToInt(Matches::rows).sum());
    }

    private List<Page<SegmentRecord>> pagesWithSegment(List<PartitionKey> keys, Kept kept, UUID id) {
        Map<String, Listed<SegmentRecord>> found = new HashMap<>();
        table
                .reading("list.segments", "search for segment " + TextualId.of(id))
                .batch(keys.stream()
                        .map(key -> ItemKeys.of(ItemKeys.partition(key), ItemKeys.segment(id)))
                        .toList())
                .stream()
                .filter(item -> item.attributes().containsKey(ItemKeys.POSITION) == (kept == Kept.LIVE))
                .forEach(item ->
                        found.put(item.text(ItemKeys.PK), listed(SegmentItem.id(item), item, SegmentItem::parse)));
        return keys.stream()
                .map(key -> new Page<>(
                        Stream.ofNullable(found.get(ItemKeys.partition(key))).toList(), null))
                .toList();
    }

    @Override
    public Page<SegmentRecord> allSegments(PartitionKey key, @Nullable String after, int limit) {
        Query query = page(ItemKeys.partition(key), after, limit).where("begins_with(sk, ?)", ItemKeys.SEGMENT_PREFIX);
        return segments(key, query, ItemKeys.SK);
    }

    private Page<SegmentRecord> segments(PartitionKey key, Query query, String sortKey) {
        Call call = table.reading("list.segments", "listing of the segments of " + key);
        List<Listed<SegmentRecord>> segments = new ArrayList<>();
        call.page(query).forEach(item -> segments.add(listed(SegmentItem.id(item), item, SegmentItem::parse)));
        return new Page<>(segments, query.next(sortKey));
    }

    @Override
    public List<Optional<Excerpt>> excerpts(List<Excerpt.Request> requests) {

        return parallel.readLeading(requests, request -> ExcerptReader.read(store, table, request));
    }

    @Override
    public List<Prefetched> prefetch(List<PartitionKey> keys, Scope scope) {

        return parallel.readLeading(keys, key -> prefetchOne(key, scope));
    }

    private Prefetched prefetchOne(PartitionKey key, Scope scope) {
        if (scope == Scope.SEGMENTS_AND_SUMMARY) {
            Page<SegmentRecord> all = allSegments(key, null, MAX_PAGE);
            try {
                return Prefetched.inOnePass(all, all.next() == null ? summary(key) : null);
            } catch (StoreException.Corrupt | StoreException.PartialCommit reportedWhenReadAlone) {
                return Prefetched.inOnePass(all, null);
            }
        }
        Page<SegmentRecord> live = segments(key, Kept.LIVE, null, MAX_PAGE);
        boolean withDeleted = scope == Scope.ALL_SEGMENTS && live.next() == null;
        return new Prefetched(live, withDeleted ? segments(key, Kept.DELETED, null, MAX_PAGE) : null, null);
    }

    /**
     * Also makes sure that the partition has both its summary and its registry item, or neither. The first commit
     * writes them together, but a restored table may have only one of them. Brokers never read the registry, so they
     * would go on using a partition that no listing shows.
     */
    @Override
    public PartitionSummary summary(PartitionKey key) {
        Call call = table.reading("list.partitions", "registry item of " + key);
        for (int reads = 1; ; reads++) {
            PartitionSummary summary = CatalogueListing.super.summary(key);
            boolean isRegistered = call.get(registry(key.clusterId()), ItemKeys.registered(key))
                    .isPresent();
            if (summary.isLost() || isRegistered == (summary.version() > 0)) {
                return summary;
            }
            if (reads == READS_OF_SUMMARIES || !table.pause(call.deadline(), reads + 1)) {
                String lack = isRegistered ? "has no partition summary" : "is missing from the list of partitions";
                throw new StoreException.PartialCommit(
                        "partition " + key + " " + lack + ", as happens if " + table
                                + " was restored to a moment in the middle of the partition's first commit",
                        summary.version(),
                        summary.version());
            }
        }
    }

    private static Query page(String pk, @Nullable String after, int limit) {
        return new Query(pk).limit(size(limit)).after(after == null ? Map.of() : ItemKeys.of(pk, after));
    }

    /**
     * Lists the history. A page's position is the version of its last change rather than an item's key, because one
     * item holds all changes of a commit, and a page may end in the middle of them.
     */
    @Override
    public Page<RecordedChange> history(PartitionKey key, @Nullable String after, int limit) {
        return historySince(key, Long.MIN_VALUE, after, limit);
    }

    /** The older items are not sent, but DynamoDB still reads and bills them. */
    @Override
    public Page<RecordedChange> historySince(PartitionKey key, long sinceMs, @Nullable String after, int limit) {
        long afterVersion = after == null ? 0 : Long.parseLong(after);
        Call call = table.reading("list.history", "listing of the history of " + key);
        Query query = page(ItemKeys.history(key), null, limit).where("sk > ?", ItemKeys.changed(afterVersion));
        if (sinceMs > 0) {
            // The negation keeps a damaged item, so that it is reported.
            query.filter("NOT #" + HistoryItem.RECORDED_AT + " < ?", sinceMs);
        }
        List<Listed<RecordedChange>> changes = new ArrayList<>();
        long last = afterVersion;
        Instant now = Instant.now();
        for (Item item : call.page(query)) {
            for (Step step : steps(item, now)) {
                if (step.version() > afterVersion) {
                    if (changes.size() == size(limit)) {
                        return new Page<>(changes, Long.toString(last));
                    }
                    changes.add(step.change());
                    last = step.version();
                }
            }
        }
        return new Page<>(changes, query.next(ItemKeys.SK));
    }

    /** A change, with its position in the listing. */
    private record Step(long version, Listed<RecordedChange> change) {}

    private static List<Step> steps(Item item, Instant now) {
        try {
            return HistoryItem.expired(item, now)
                    ? List.of()
                    : HistoryItem.parse(item).stream()
                            .map(change -> new Step(change.change().version(), new Found<>(change)))
                            .toList();
        } catch (StoreException.Corrupt e) {
            long version = item.number(ItemKeys.SK, item.sortKey());
            return List.of(new Step(version, new Unreadable<>(Long.toString(version), String.valueOf(e.getMessage()))));
        }
    }

    private static <T> Listed<T> listed(String id, Item item, Function<Item, T> parse) {
        try {
            return new Found<>(parse.apply(item));
        } catch (StoreException.Corrupt e) {
            return new Unreadable<>(id, String.valueOf(e.getMessage()));
        }
    }

    private static int size(int limit) {
        return Math.min(limit, MAX_PAGE);
    }

    @Override
    public String historyPosition(long version) {
        return Long.toString(version);
    }

    @Override
    public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        return store.read(key, selection, segments);
    }

    @Override
    public void close() {
        table.close();
    }
}
