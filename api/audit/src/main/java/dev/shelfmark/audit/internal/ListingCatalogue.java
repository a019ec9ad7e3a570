package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.AuditException;
import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.audit.Change;
import dev.shelfmark.audit.Changes;
import dev.shelfmark.audit.Cluster;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.Lookup;
import dev.shelfmark.audit.Partition;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.audit.Topic;
import dev.shelfmark.audit.UnreadableRow;
import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.PacedListing;
import dev.shelfmark.store.admin.RecordedChange;
import java.time.Clock;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigException;
import org.slf4j.LoggerFactory;

/** Implements the audit API on top of a store's listing. */
public final class ListingCatalogue implements Catalogue {

    private final CatalogueStore store;
    private final CatalogueRows rows;
    private final Clock clock;
    private final boolean allowsOutdated;

    /** Shared with the views that {@link #onUnreadable} and {@link #allowingOutdated} return. */
    private final AtomicBoolean closed;

    /**
     * Creates a catalogue that reads its segments from {@code rows}. The store is used only for the warnings, and is
     * closed with the catalogue. It also answers for outdated clusters, because a command deals with those itself.
     */
    public ListingCatalogue(CatalogueStore store, CatalogueRows rows, Clock clock) {
        this(store, rows, clock, true, new AtomicBoolean());
    }

    private ListingCatalogue(
            CatalogueStore store, CatalogueRows rows, Clock clock, boolean allowsOutdated, AtomicBoolean closed) {
        this.store = store;
        this.clock = clock;
        this.allowsOutdated = allowsOutdated;
        this.closed = closed;
        this.rows = rows.checking(() -> requireOpen(closed));
    }

    /**
     * Fails if the catalogue is closed. We check this ourselves, because a closed store would report that it is
     * unavailable, and so invite a pointless retry.
     */
    private static void requireOpen(AtomicBoolean closed) {
        if (closed.get()) {
            throw new IllegalStateException("the catalogue is closed; consume its streams before you close it");
        }
    }

    private <T> T ask(Supplier<T> question) {
        requireOpen(closed);
        return Failures.translating(question);
    }

    /** Opens the store that the settings name, and checks that it can be read. */
    public static Catalogue open(SettingsFile settings) {
        StoreProvider provider =
                settings.provider(ServiceLoader.load(StoreProvider.class, StoreProvider.class.getClassLoader()).stream()
                        .map(ServiceLoader.Provider::get)
                        .toList());
        Map<String, Object> values = settings.storeSettings(provider, Map.of());
        CatalogueStore store;
        try {
            store = provider.open(new StoreContext(
                    values, Retention.NONE, StoreContext.Role.READER, "shelfmark-audit", StoreListener.NONE));
        } catch (ConfigException e) {
            throw new AuditException(AuditException.Kind.SETTINGS, settings + ": " + e.getMessage(), e);
        }
        store.connectionWarning().ifPresent(LoggerFactory.getLogger(Catalogue.class)::warn);
        try {
            return Failures.translating(() -> {
                store.listing().verify();
                return of(store, PacedListing.of(store.listing()), Clock.systemUTC());
            });
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
    }

    /** Creates a catalogue that throws when it meets an unreadable row or an outdated cluster. */
    public static Catalogue of(CatalogueStore store, CatalogueListing listing, Clock clock) {
        return new ListingCatalogue(
                store, new CatalogueRows(listing, () -> {}, ListingCatalogue::fail), clock, false, new AtomicBoolean());
    }

    static void fail(UnreadableRow row) {
        throw new AuditException(AuditException.Kind.UNREADABLE, row + "; run 'shelfmark check'", null);
    }

    @Override
    public Catalogue onUnreadable(Consumer<UnreadableRow> handler) {
        return new ListingCatalogue(store, rows.onUnreadable(handler), clock, allowsOutdated, closed);
    }

    @Override
    public Catalogue allowingOutdated() {
        return new ListingCatalogue(store, rows, clock, true, closed);
    }

    /** Returns the reasons for which a question must fail, as {@link #warnings} words them. */
    private List<String> objections(Filter filter) {
        return allowsOutdated ? List.of() : warnings(filter);
    }

    /** Asks a question that has no right answer if the filter's rows are outdated or incomplete. */
    private <T> T askIfCurrent(Filter filter, Supplier<T> question) {
        Warnings.requireNone(objections(filter));
        return ask(question);
    }

    @Override
    public List<Cluster> clusters() {
        return ask(() -> rows.listing().clusters().stream().map(Values::cluster).toList());
    }

    @Override
    public List<String> warnings(Filter filter) {
        Function<String, ClusterStatus> read = id -> ClusterStatus.read(store.administration(), id, clock.instant());
        // Every lookup comes here, so we list the clusters only if the filter names no registered one.
        return ask(() -> filter.cluster()
                .map(read)
                .filter(status -> status.record().isPresent())
                .map(Stream::of)
                .orElseGet(() -> rows.clusters(filter).stream().map(cluster -> read.apply(cluster.clusterId())))
                .flatMap(status -> Warnings.of(status, store.listing(), filter))
                .toList());
    }

    @Override
    public List<Partition> partitions(Filter filter) {
        return listed(filter).stream().map(Values::partition).toList();
    }

    private List<ListedPartition> listed(Filter filter) {
        return askIfCurrent(filter, () -> rows.partitions(filter));
    }

    @Override
    public List<Topic> topics(Filter filter) {
        return askIfCurrent(filter, () -> new TopicTotals(rows, filter, clock.instant()).fromStore());
    }

    @Override
    public List<Topic> topics(Filter filter, Consumer<Segment> counted) {
        return askIfCurrent(filter, () -> new TopicTotals(rows, filter, clock.instant()).fromRows(counted));
    }

    @Override
    public Stream<Segment> segments(Filter filter) {
        Conditions conditions = new Conditions(filter, Conditions.LIVE);
        return LazyStreams.flatten(rows.segments(listed(filter), conditions), found -> {
            Partition partition = Values.partition(found.partition());
            return found.segments()
                    .map(record -> Values.segment(partition, record))
                    .iterator();
        });
    }

    @Override
    public Lookup lookUp(Partition partition, long offset) {
        return askLookup(partition, lookup -> lookup.ofOffset(offset, null));
    }

    @Override
    public Lookup lookUp(Partition partition, long offset, int leaderEpoch) {
        return askLookup(partition, lookup -> lookup.ofOffset(offset, leaderEpoch));
    }

    @Override
    public Lookup lookUpTime(Partition partition, Instant time, long fromOffset) {
        return askLookup(partition, lookup -> lookup.ofTimestamp(time, fromOffset));
    }

    private Lookup askLookup(Partition partition, Function<OffsetLookup, Lookup> question) {
        return askIfCurrent(
                Filter.of(partition), () -> question.apply(new OffsetLookup(rows.listing(), partition, null)));
    }

    @Override
    public Stream<Change> history(Filter filter) {
        if (filter.olderThan().isPresent() || filter.fromOffset().isPresent()) {
            throw new IllegalArgumentException("olderThan and fromOffset select segments, but not changes: " + filter);
        }
        Conditions conditions = new Conditions(filter, EnumSet.allOf(SegmentState.class));
        List<String> objections = objections(filter);
        List<ListedPartition> partitions = ask(() -> {
            UUID segmentId = conditions.changes().segmentId();
            return segmentId == null
                    ? rows.partitions(filter)
                    : rows.thatMayHaveHad(segmentId, rows.partitions(filter));
        });
        return LazyStreams.flatten(
                rows.thatMayHaveChanges(partitions, conditions.changes()),
                partition -> {
                    Stream<RecordedChange> entries =
                            LazyStreams.of(rows.history(partition.key(), conditions.changes()));
                    return rows.changes(
                                    partition,
                                    entries.filter(conditions::selects).iterator())
                            .iterator();
                },
                () -> Warnings.requireNone(objections));
    }

    @Override
    public String oldestPosition(Filter filter) {
        return ask(() -> HistoryFeed.begin(
                rows, filter, partition -> Cursor.before(partition).acceptingGapsUpTo(partition.version())));
    }

    @Override
    public String newestPosition(Filter filter) {
        return ask(() -> HistoryFeed.begin(rows, filter, partition -> PartitionFeed.newest(rows, partition)));
    }

    @Override
    public Changes changesAfter(String position) {
        return ask(() -> {
            HistoryFeed feed = new HistoryFeed(rows, FeedPosition.parse(position));
            return feed.poll(allowsOutdated);
        });
    }

    @Override
    public void close() {
        closed.set(true);
        store.close();
    }
}
