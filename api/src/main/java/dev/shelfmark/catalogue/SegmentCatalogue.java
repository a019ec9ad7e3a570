package dev.shelfmark.catalogue;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.shelfmark.catalogue.CachedPartition.View;
import dev.shelfmark.catalogue.index.IndexEditor;
import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.catalogue.index.SegmentColumns;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.VersionReading;
import java.time.Duration;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The catalogue: answers lookups and lists, and records changes.
 *
 * <p>Every answer agrees with a check of the store that began no earlier than the allowed staleness before the call. If
 * that is not possible, the call throws a {@link StoreException} or a {@link CatalogueException}; it never returns an
 * empty answer instead. During an outage of the store, led partitions are answered from the cache for a limited time.
 *
 * <p>Lookups take a function that creates the answer in the caller's own type. Thread-safe.
 */
public final class SegmentCatalogue {

    private static final int TXN_INDEX_PAGE = 64;
    /** With a lower staleness, a shared check would expire before a retention pass has used it for all partitions. */
    private static final Duration SHARED_LOOK_FROM = Duration.ofSeconds(1);

    private static final Duration WAIT_WHEN_MEMORY_WILL_DO = Duration.ofMillis(500);

    private final CatalogueSettings settings;
    private final long leaderMaxStalenessNanos;
    private final CatalogueListener listener;
    private final Executor backgroundLoads;
    private final Leadership leadership = new Leadership();
    private final RecentFailure recentFailure = new RecentFailure();
    private final OutageCheck outageCheck;
    private final Cache<PartitionKey, CachedPartition> cache;
    private final CommitLoop writer;
    private final Supplier<ReadPatience> patience;
    private final BoundedReads reads;
    private final SeenVersions versions;
    private final CircuitBreaker breaker;

    /** Null if the store cannot read several versions at once, or the allowed staleness is too short. */
    private final @Nullable BatchedVersionCheck sharedCheck;

    /**
     * Creates a catalogue whose callers wait for the store on their own threads. Does not close the store.
     *
     * @param backgroundLoads loads partitions into the cache ahead of need; may reject tasks
     */
    public SegmentCatalogue(
            CatalogueStore store, CatalogueSettings settings, CatalogueListener listener, Executor backgroundLoads) {
        this(
                store,
                new SeenVersions(),
                settings,
                listener,
                backgroundLoads,
                null,
                () -> new ReadPatience(settings.readTimeout(), Duration.ZERO),
                () -> {});
    }

    /**
     * Creates a catalogue that limits how long each calling thread waits. Does not close the store.
     *
     * @param versions what this broker has seen, also before its last start
     * @param backgroundLoads loads partitions into the cache ahead of need; may reject tasks
     * @param readers run the reads of the store, so that callers can abandon them; null for the callers' own threads
     * @param patience returns how long the calling thread may wait
     * @param whenRecovered runs when the store answers again after a failure, on the thread that notices it
     */
    public SegmentCatalogue(
            CatalogueStore store,
            SeenVersions versions,
            CatalogueSettings settings,
            CatalogueListener listener,
            Executor backgroundLoads,
            @Nullable Executor readers,
            Supplier<ReadPatience> patience,
            Runnable whenRecovered) {
        this.patience = patience;
        this.reads = new BoundedReads(store, versions, readers);
        this.versions = versions;
        this.breaker = new CircuitBreaker(whenRecovered);
        this.settings = settings;
        this.leaderMaxStalenessNanos = settings.leaderMaxStaleness().toNanos();
        this.listener = listener;
        this.backgroundLoads = backgroundLoads;
        this.outageCheck = new OutageCheck(store, recentFailure, backgroundLoads);
        this.cache = Caffeine.newBuilder()
                .maximumWeight(settings.maxCachedSegments())
                .weigher((PartitionKey key, CachedPartition partition) -> partition.weight())
                .evictionListener((key, partition, cause) ->
                        Objects.requireNonNull(partition).drop())
                // The cache's maintenance is short. Without this it would use the common pool.
                .executor(Runnable::run)
                .build();
        this.writer = new CommitLoop(store, versions, cache, listener);
        boolean sharing = settings.leaderMaxStaleness().compareTo(SHARED_LOOK_FROM) >= 0;
        this.sharedCheck = sharing && store instanceof VersionReading reading
                ? new BatchedVersionCheck(reading, reads, cache, leadership, settings)
                : null;
    }

    /**
     * Applies events to a partition, in order.
     *
     * @return the outcome of each event, in order. Events are committed together as far as one commit can hold them
     * @throws StoreException if the store failed, or the deadline passed. Some events may be applied; repeating them is
     *     safe
     */
    public List<WriteOutcome> write(PartitionKey key, String topicName, List<MetadataEvent> events, Deadline deadline) {
        List<WriteOutcome> outcomes;
        try {
            outcomes = writer.write(key, topicName, events, deadline);
        } catch (StoreException.Corrupt e) {
            drop(key);
            throw e;
        }
        CachedPartition cached = cache.getIfPresent(key);
        if (cached != null) {
            weigh(key, cached);
        }
        return outcomes;
    }

    /** Returns a handle, for callers that use the partition often. */
    public PartitionHandle handle(PartitionKey key) {
        return new PartitionHandle(key);
    }

    /**
     * Returns the cached index of a led partition if it is current. Otherwise returns null, and the caller uses the
     * other methods, which check the store. Does not count as an answer from the cache.
     *
     * @param calledAtNanos the time of the call, by {@link System#nanoTime()}. Reading the clock again would take a
     *     good part of a lookup's time
     */
    public @Nullable PartitionIndex held(PartitionHandle partition, long calledAtNanos) {
        Leadership.Term term = partition.term(leadership);
        CachedPartition cached = partition.cached(cache, calledAtNanos);
        if (term == null || cached == null) {
            return null;
        }
        View held = cached.view();
        return held != null
                        && cached.holds(held, leaderLooksFrom(calledAtNanos, term.sinceNanos()))
                        && !deleted(held.index())
                ? held.index()
                : null;
    }

    /** Finds the finished segment to read an offset of an epoch from. See {@link PartitionIndex#lookup}. */
    public <T> Optional<T> lookup(PartitionKey key, int epoch, long offset, Function<SegmentRecord, T> as) {
        return read(key, epoch, offset, ofRecord(as));
    }

    /** Same as {@link #lookup}, but without creating a {@link SegmentRecord}. */
    public <T> Optional<T> read(PartitionKey key, int epoch, long offset, SegmentColumns.Reader<T> as) {
        PartitionIndex held = ifHeld(key);
        if (held != null) {
            return exists(key, held).lookup(epoch, offset, as);
        }
        PartitionIndex holding = readOnly(key, new Selection.Holding(offset, true));
        loadAhead(key, holding.head());
        Optional<T> found = exists(key, holding).lookup(epoch, offset, as);
        if (found.isPresent() || !wasTiered(holding.head(), epoch, offset)) {
            return found;
        }
        // The segment was deleted, or its record is lost. Only the whole partition tells: it is refused if it has other
        // segments than its head counts. Without this, consumers would skip the gap.
        return exists(key, index(key)).lookup(epoch, offset, as);
    }

    private static boolean wasTiered(PartitionHead head, int epoch, long offset) {
        Long highest = head.highestOffsets().get(epoch);
        return highest != null && offset <= highest;
    }

    /**
     * Finds the next segment of an epoch that may have a transaction index. See
     * {@link PartitionIndex#nextWithTxnIndex}.
     */
    public <T> Optional<T> nextWithTxnIndex(PartitionKey key, int epoch, long offset, Function<SegmentRecord, T> as) {
        PartitionIndex held = ifHeld(key);
        if (held != null) {
            return exists(key, held).nextWithTxnIndex(epoch, offset, ofRecord(as));
        }
        Selection.Position after = null;
        while (true) {
            LastPosition last = new LastPosition(after);
            PartitionIndex page = readOnly(key, new Selection.WithTxnIndex(offset, TXN_INDEX_PAGE, after), last);
            loadAhead(key, page.head());
            Optional<T> found = exists(key, page).nextWithTxnIndex(epoch, offset, ofRecord(as));
            if (found.isPresent()
                    || Objects.equals(last.position, after)
                    || !mayComeLater(page.head(), epoch, offset, Objects.requireNonNull(last.position))) {
                return found;
            }
            after = last.position;
        }
    }

    /**
     * Whether a finished segment after a position may have records of the epoch at or after the offset. Kafka asks for
     * each epoch in turn, also for those without transactions. So the search must not continue past the end of the
     * epoch.
     */
    private static boolean mayComeLater(PartitionHead head, int epoch, long offset, Selection.Position position) {
        Long highest = head.highestOffsets().get(epoch);
        return highest != null && highest >= offset && highest >= position.startOffset();
    }

    /** Returns the highest offset of an epoch that was ever in a finished segment. Deletions do not lower it. */
    public Optional<Long> highestOffset(PartitionKey key, int epoch) {
        PartitionIndex index = ifHeld(key);
        if (index == null) {
            index = readOnly(key, new Selection.HeadOnly());
            loadAhead(key, index.head());
        }
        return Optional.ofNullable(exists(key, index).head().highestOffsets().get(epoch));
    }

    /**
     * Lists the live segments, in order. The iterator continues over the current state and needs neither the store nor
     * a close.
     */
    public <T> Iterator<T> list(PartitionKey key, Function<SegmentRecord, T> as) {
        return readAll(key, ofRecord(as));
    }

    /** Same as {@link #list(PartitionKey, Function)}, but without creating {@link SegmentRecord}s. */
    public <T> Iterator<T> readAll(PartitionKey key, SegmentColumns.Reader<T> as) {
        return exists(key, indexToList(key)).list(as);
    }

    /** Lists the live segments of an epoch, in order. See {@link #list(PartitionKey, Function)}. */
    public <T> Iterator<T> list(PartitionKey key, int epoch, Function<SegmentRecord, T> as) {
        return readAll(key, epoch, ofRecord(as));
    }

    /** Same as {@link #list(PartitionKey, int, Function)}, but without creating {@link SegmentRecord}s. */
    public <T> Iterator<T> readAll(PartitionKey key, int epoch, SegmentColumns.Reader<T> as) {
        return exists(key, indexToList(key)).list(epoch, as);
    }

    private static <T> SegmentColumns.Reader<T> ofRecord(Function<SegmentRecord, T> as) {
        return (segments, position) -> as.apply(segments.segment(position));
    }

    /**
     * Returns the total size in bytes of the live segments of an epoch. As in Kafka's manager, each counts with its
     * whole size.
     */
    public long sizeInBytes(PartitionKey key, int epoch) {
        return exists(key, index(key)).sizeInBytes(epoch);
    }

    /**
     * Reads the versions of partitions that this broker follows and has seen nothing of yet. So it notices if the store
     * loses their records before this broker leads them.
     */
    public void learn(Collection<PartitionKey> partitions) {
        for (PartitionKey key : partitions) {
            if (!versions.knows(key) && leadership.term(key) == null) {
                readOnly(key, new Selection.HeadOnly());
            }
        }
    }

    /** Records that this broker leads these partitions. Never blocks. */
    public void leads(Set<PartitionKey> partitions) {
        leadership.leads(partitions);
    }

    /** Records that this broker does not lead these partitions. Never blocks. */
    public void follows(Set<PartitionKey> partitions) {
        leadership.leadsNoMore(partitions);
    }

    /** Records that this broker no longer has these partitions, and removes them from the cache. Never blocks. */
    public void stops(Set<PartitionKey> partitions) {
        leadership.leadsNoMore(partitions);
        versions.forget(partitions);
        partitions.forEach(this::drop);
    }

    /** Empties the cache. */
    public void forget() {
        cache.asMap().keySet().forEach(this::drop);
    }

    private void drop(PartitionKey key) {
        cache.asMap().computeIfPresent(key, (unused, partition) -> {
            partition.drop();
            return null;
        });
    }

    /** Records that the store answered, so that reads try it again at once. */
    public void storeAnswers() {
        recentFailure.succeeded();
        breaker.succeeded();
    }

    /** Returns the number of partitions that this broker leads. */
    public int ledPartitions() {
        return leadership.size();
    }

    public long cachedSegments() {
        return cache.asMap().values().stream().mapToLong(CachedPartition::size).sum();
    }

    private static PartitionIndex exists(PartitionKey key, PartitionIndex index) {
        if (deleted(index)) {
            throw new CatalogueException.PartitionDeleted("partition " + key + " is deleted");
        }
        return index;
    }

    private static boolean deleted(PartitionIndex index) {
        return index.head().deletion() == PartitionDeletion.DELETE_PARTITION_FINISHED;
    }

    /**
     * Returns a current index if the partition is cached. Otherwise returns null: one read of the store is faster than
     * loading the partition.
     */
    private @Nullable PartitionIndex ifHeld(PartitionKey key) {
        CachedPartition cached = cache.getIfPresent(key);
        return cached != null && cached.view() != null ? index(key, cached) : null;
    }

    /** Loads a led partition in the background if there is room. Lookups must not evict what others need. */
    private void loadAhead(PartitionKey key, PartitionHead head) {
        if (leadership.ledSince(key).isPresent()
                && head.liveSegments() + heldWeight() <= settings.maxCachedSegments()) {
            loadInBackground(key);
        }
    }

    private long heldWeight() {
        return cache.policy().eviction().orElseThrow().weightedSize().orElseThrow();
    }

    private void loadInBackground(PartitionKey key) {
        CachedPartition cached = cache.get(key, this::newPartition);
        if (!cached.claimsBackgroundLoad()) {
            return;
        }
        try {
            backgroundLoads.execute(() -> {
                try {
                    index(key, cached);
                } catch (StoreException | CatalogueException e) {
                    // Nobody waits for this load. Whoever needs the partition reads it and gets the error.
                } finally {
                    cached.backgroundLoadEnded();
                }
            });
        } catch (RuntimeException | Error e) {
            // No memory, no thread, or the plugin is closing. The caller has its answer anyway.
            cached.backgroundLoadEnded();
        }
    }

    private PartitionIndex index(PartitionKey key) {
        return index(key, cache.get(key, this::newPartition));
    }

    /** Kafka lists one partition after the other, so a check for one of them is shared with others if possible. */
    private PartitionIndex indexToList(PartitionKey key) {
        CachedPartition cached = cache.get(key, this::newPartition);
        OptionalLong ledSince = leadership.ledSince(key);
        View held = cached.view();
        if (sharedCheck != null && held != null && ledSince.isPresent() && !recentFailure.justFailed()) {
            long checkedAtOrAfter = leaderLooksFrom(System.nanoTime(), ledSince.getAsLong());
            if (!cached.holds(held, checkedAtOrAfter)) {
                check(sharedCheck, key, cached, checkedAtOrAfter);
            }
        }
        return index(key, cached);
    }

    private void check(BatchedVersionCheck shared, PartitionKey key, CachedPartition cached, long checkedAtOrAfter) {
        try {
            shared.at(key, cached, checkedAtOrAfter, WAIT_WHEN_MEMORY_WILL_DO.toNanos());
        } catch (StoreException.Unavailable e) {
            // Not thrown: index() decides whether the cache may answer.
            recentFailure.failed();
        } catch (CatalogueException.Busy e) {
            // index() tries for this partition alone.
        }
    }

    private CachedPartition newPartition(PartitionKey key) {
        return new CachedPartition(key, reads, listener);
    }

    private PartitionIndex index(PartitionKey key, CachedPartition cached) {
        long now = System.nanoTime();
        OptionalLong ledSince = leadership.ledSince(key);
        long checkedAtOrAfter = ledSince.isPresent()
                ? leaderLooksFrom(now, ledSince.getAsLong())
                : now - settings.followerMaxStaleness().toNanos();
        View held = cached.view();
        if (held != null && cached.holds(held, checkedAtOrAfter)) {
            listener.answeredFromMemory();
            return held.index();
        }
        ReadPatience caller = patience.get();
        boolean memoryWillDo = caller.cacheInOutage()
                && held != null
                && ledSince.isPresent()
                && cached.holds(held, later(now - settings.outageMaxStaleness().toNanos(), ledSince.getAsLong()));
        if (memoryWillDo
                && (recentFailure.justFailed() || cached.recentFailure().justFailed())) {
            listener.answeredDuringOutage();
            return Objects.requireNonNull(held).index();
        }
        if (!memoryWillDo) {
            breaker.check(caller);
        }
        try {
            Duration wait = memoryWillDo ? WAIT_WHEN_MEMORY_WILL_DO : caller.silence();
            PartitionIndex index =
                    cached.current(checkedAtOrAfter, wait.toNanos()).index();
            recentFailure.succeeded();
            breaker.succeeded();
            cached.recentFailure().succeeded();
            weigh(key, cached);
            return index;
        } catch (StoreException.Unavailable | CatalogueException.TimedOut e) {
            if (e instanceof StoreException.Unavailable unavailable) {
                breaker.failed(unavailable);
            }
            cached.recentFailure().failed();
            recentFailure.failed();
            outageCheck.check(key, cache.asMap());
            if (!memoryWillDo) {
                throw e;
            }
            listener.answeredDuringOutage();
            return Objects.requireNonNull(held).index();
        } catch (CatalogueException.Busy e) {
            // The store was not asked, so this is no outage.
            if (!memoryWillDo) {
                throw e;
            }
            listener.answeredDuringOutage();
            return Objects.requireNonNull(held).index();
        } catch (StoreException e) {
            breaker.failed(e);
            if (e instanceof StoreException.Corrupt) {
                // Nothing may be answered from what was read before.
                drop(key);
            }
            throw e;
        }
    }

    /**
     * Returns the earliest start of a check that counts for a leader. Checks from before it led do not count, because
     * another leader may have written since.
     */
    private long leaderLooksFrom(long now, long ledSinceNanos) {
        return later(now - leaderMaxStalenessNanos, ledSinceNanos);
    }

    private static long later(long nanos, long otherNanos) {
        return nanos - otherNanos > 0 ? nanos : otherNanos;
    }

    private void weigh(PartitionKey key, CachedPartition cached) {
        if (cached.needsWeighing()) {
            cache.asMap().replace(key, cached, cached);
        }
    }

    private PartitionIndex readOnly(PartitionKey key, Selection selection) {
        return readOnly(key, selection, new LastPosition(null));
    }

    private PartitionIndex readOnly(PartitionKey key, Selection selection, LastPosition last) {
        ReadPatience caller = patience.get();
        breaker.check(caller);
        IndexEditor editor = new IndexEditor();
        try {
            PartitionHead head = reads.read(
                    key,
                    selection,
                    segment -> {
                        editor.put(segment);
                        last.advance(new Selection.Position(segment.startOffset(), segment.segmentId()));
                    },
                    caller.silence().toNanos());
            breaker.succeeded();
            return editor.index(head);
        } catch (StoreException e) {
            breaker.failed(e);
            throw e;
        }
    }

    /** The position of the last segment of a page, or the page's start if it has none. */
    private static final class LastPosition {
        private Selection.@Nullable Position position;

        LastPosition(Selection.@Nullable Position position) {
            this.position = position;
        }

        void advance(Selection.Position to) {
            if (position == null || position.compareTo(to) < 0) {
                position = to;
            }
        }
    }
}
