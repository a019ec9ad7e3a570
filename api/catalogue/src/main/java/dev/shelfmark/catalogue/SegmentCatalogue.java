package dev.shelfmark.catalogue;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.catalogue.index.IndexEditor;
import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.BatchVersionReader;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers lookups and lists from a cache in front of the store, and records changes through its {@link #writer}.
 *
 * <p>Apart from followers' polls, no answer is staler than {@link CatalogueSettings} allows. If the store cannot
 * confirm the cached state in time, the call throws a {@link StoreException} or a {@link CatalogueException}, because
 * Kafka would act on an empty answer by deleting data. During an outage, the cache may still answer for a limited time
 * if this broker leads the partition. Beyond that, callers decide for themselves what a {@link #rememberedIndex} proves.
 *
 * <p>Lookups take a function that creates the answer in the caller's own type. Thread-safe.
 */
public final class SegmentCatalogue {

    private static final int TXN_INDEX_PAGE = 64;

    /** How long we wait for the store if the cache could answer instead. */
    private static final Duration SHORT_WAIT = Duration.ofMillis(500);

    private final BoundedReads reads;
    private final PartitionGuard guard;
    private final Ticker ticker;
    private final CatalogueSettings settings;
    private final CatalogueListener listener;
    private final ReadCircuitBreaker circuitBreaker;
    private final Cache<PartitionKey, CachedPartition> cache;
    private final CacheDemand demand;
    private final CommitLoop writer;
    private final BatchedVersionCheck batchedCheck;
    private final FollowedPartitions followed;
    private final FirstPolls firstPolls;
    private final SetReader firstLoads;
    private final AtomicBoolean isLoadingSets = new AtomicBoolean();

    /**
     * The partitions that this broker leads, each with the {@link Ticker#nanoTime()} of Kafka's latest announcement.
     */
    private final Map<PartitionKey, Long> led = new ConcurrentHashMap<>();

    /** For each partition that this broker leads, the time since which it has been the leader without a break. */
    private final Map<PartitionKey, Long> firstLed = new ConcurrentHashMap<>();

    /** The partitions that could not be loaded last time, because rows are missing or unreadable. */
    private final Set<PartitionKey> damaged = ConcurrentHashMap.newKeySet();

    /** Creates a catalogue whose callers wait for the store on their own threads. Does not close the store. */
    public SegmentCatalogue(
            CatalogueStore store, CatalogueSettings settings, CatalogueListener listener, Executor backgroundLoads) {
        this(
                new BoundedReads(
                        store,
                        CheckedServer.unconditional(),
                        Runnable::run,
                        () -> new ReadPolicy(settings.readTimeout(), Duration.ZERO, true)),
                PartitionGuard.NONE,
                settings,
                listener,
                backgroundLoads);
    }

    /**
     * Creates a broker's catalogue.
     *
     * @param guard rejects answers and commits that would be wrong because the store has lost commits
     * @param backgroundLoads preloads partitions into the cache; may reject tasks
     */
    public SegmentCatalogue(
            BoundedReads reads,
            PartitionGuard guard,
            CatalogueSettings settings,
            CatalogueListener listener,
            Executor backgroundLoads) {
        this.reads = reads;
        this.guard = guard;
        this.ticker = reads.ticker;
        this.settings = settings;
        this.listener = listener;
        this.circuitBreaker = new ReadCircuitBreaker(reads.store, backgroundLoads, ticker);
        this.cache = Caffeine.newBuilder()
                .maximumWeight(settings.maxCachedSegments())
                .weigher((PartitionKey key, CachedPartition partition) -> partition.weight())
                // The cache's maintenance is quick, and should not run on the JVM's common pool.
                .executor(Runnable::run)
                .build();
        this.demand = new CacheDemand(settings.maxCachedSegments(), led.keySet(), ticker, listener);
        this.writer = new CommitLoop(reads, guard, cache, listener);
        this.batchedCheck = new BatchedVersionCheck(reads, settings.leaderMaxStaleness());
        this.followed = new FollowedPartitions(reads);
        this.firstPolls = new FirstPolls(reads, guard);
        this.firstLoads = new SetReader(reads, new FirstLoads());
    }

    /** Returns the writer, which keeps this catalogue's cache up to date. */
    public CommitLoop writer() {
        return writer;
    }

    /**
     * Finds the finished segment that holds an offset in an epoch, as {@link PartitionIndex#lookup} does. Leaves the
     * answer to {@code inGap} if no segment holds the offset although later offsets have been tiered. A lookup past the
     * last segment therefore costs nothing extra.
     */
    public Optional<SegmentRecord> lookupOr(
            PartitionKey key, int epoch, long offset, Supplier<Optional<SegmentRecord>> inGap) {
        PartitionGuard.Check check = guard.beforeRead(key);
        PartitionIndex cached = cachedIndex(key);
        PartitionIndex index =
                cached != null ? cached : partialIndex(key, new Selection.Holding(offset, true), unused -> {});
        Optional<SegmentRecord> found = index.lookup(epoch, offset, Function.identity());
        if (found.isPresent()) {
            check.requireUnlocked(index.summary());
            return found;
        }
        check.requireComplete(index.summary());
        if (cached == null && mayHaveBeenTiered(index.summary(), epoch, offset)) {
            // The segment was either deleted or lost. A full load tells which, because it fails if the number of rows
            // differs from the summary's count. Without this check, consumers would silently skip a lost segment.
            index = fullIndex(key);
            found = index.lookup(epoch, offset, Function.identity());
        }
        boolean isFollowed = index.summary().highestOffsets().tailMap(epoch, true).values().stream()
                .anyMatch(highest -> highest > offset);
        return isFollowed ? found.or(inGap) : found;
    }

    /** Returns all segments of a partition, as the store confirms them during this call, and so fails in an outage. */
    public PartitionIndex confirmedIndex(PartitionKey key) {
        PartitionGuard.Check check = guard.beforeRead(key);
        ReadPolicy caller = reads.readPolicy.get();
        circuitBreaker.checkAllowed(caller);
        PartitionIndex index = refresh(key, cacheEntry(key), ticker.nanoTime(), caller.idleTimeout());
        check.requireComplete(index.summary());
        return requireNotDeleted(key, index);
    }

    /** Finds the next segment that may have a transaction index. See {@link PartitionIndex#nextWithTxnIndex}. */
    public <T> Optional<T> nextWithTxnIndex(
            PartitionKey key, int epoch, long offset, Function<SegmentRecord, T> mapper) {
        PartitionGuard.Check check = guard.beforeRead(key);
        // If the partition is known to be damaged, insist on a full load. A partial read could skip a lost row, and
        // consumers would then see aborted records as committed.
        PartitionIndex cached = damaged.contains(key) ? fullIndex(key) : cachedIndex(key);
        if (cached != null) {
            check.requireComplete(cached.summary());
            return cached.nextWithTxnIndex(epoch, offset, mapper);
        }
        Selection.Position after = null;
        while (true) {
            TreeSet<Selection.Position> read = new TreeSet<>();
            PartitionIndex page = partialIndex(
                    key,
                    new Selection.WithTxnIndex(offset, TXN_INDEX_PAGE, after),
                    segment -> read.add(new Selection.Position(segment.startOffset(), segment.segmentId())));
            check.requireComplete(page.summary());
            Optional<T> found = page.nextWithTxnIndex(epoch, offset, mapper);
            if (found.isPresent() || read.isEmpty() || read.last().equals(after)) {
                return found;
            }
            after = read.last();
            // Kafka asks for each epoch in turn, even for those without transactions, so stop at the epoch's end.
            if (!mayHaveBeenTiered(page.summary(), epoch, Math.max(offset, after.startOffset()))) {
                return Optional.empty();
            }
        }
    }

    private static boolean mayHaveBeenTiered(PartitionSummary summary, int epoch, long offset) {
        Long highest = summary.highestOffsets().get(epoch);
        return mayHaveLostHighestOffsets(summary) || (highest != null && offset <= highest);
    }

    /**
     * Whether the summary counts segments but has no highest offsets, which may mean that the offsets were lost. That
     * is also normal until the first upload has finished, so the caller must look at the segments to be sure.
     */
    private static boolean mayHaveLostHighestOffsets(PartitionSummary summary) {
        return summary.highestOffsets().isEmpty() && summary.liveSegments() > 0;
    }

    /**
     * Returns, by epoch, the highest offset that was ever in a finished segment. Only a repair or the end of a topic's
     * tiering can lower these offsets.
     */
    public Map<Integer, Long> highestOffsets(PartitionKey key) {
        return indexWithHighestOffsets(key, () -> summaryOnly(key)).highestOffsets();
    }

    /**
     * Returns the {@link #highestOffsets} for a follower's periodic poll. Unlike all other answers, this one may be a
     * few polls old (see {@link FollowedPartitions}).
     */
    public Map<Integer, Long> pollHighestOffsets(PartitionKey key) {
        if (led.containsKey(key)) {
            return highestOffsets(key);
        }
        Duration wait = reads.readPolicy.get().idleTimeout();
        Supplier<PartitionIndex> summary =
                () -> firstPolls.takeSummary(key, wait).orElseGet(() -> summaryOnly(key));
        return followed.poll(key, wait, guard.beforeRead(key), () -> indexWithHighestOffsets(key, summary));
    }

    private PartitionIndex summaryOnly(PartitionKey key) {
        return partialIndex(key, new Selection.SummaryOnly(), unused -> {});
    }

    private PartitionIndex indexWithHighestOffsets(PartitionKey key, Supplier<PartitionIndex> summary) {
        if (led.containsKey(key)) {
            // If the answer is too low, a leader uploads segments again, so we do not rely on the summary alone. This
            // costs nothing extra, because the first retention cycle loads the partition anyway.
            return fullIndex(key);
        }
        PartitionGuard.Check check = guard.beforeRead(key);
        PartitionIndex index = cachedIndex(key);
        if (index == null) {
            index = requireNotDeleted(key, summary.get());
            if (mayHaveLostHighestOffsets(index.summary())) {
                index = partialIndex(key, new Selection.All(), unused -> {});
            }
        }
        // Missing rows are harmless here, because too low an offset only makes a follower keep more on its disk.
        check.requireUnlocked(index.summary());
        return index;
    }

    /**
     * Returns a partition's finished segments if they are already in memory, which saves the guard a read. The result
     * must not be used as an answer for Kafka, because it has not passed the guard and may be slightly stale.
     */
    public Optional<KnownSegments> knownSegments(PartitionKey key) {
        Long ledSince = led.get(key);
        if (ledSince == null) {
            return firstPolls.takeSegments(key);
        }
        return Optional.ofNullable(cache.getIfPresent(key))
                .map(cached -> cached.checkedSince(earliestCheck(settings.leaderMaxStaleness(), ledSince)))
                .map(index -> new KnownSegments(index, Long.MIN_VALUE));
    }

    /**
     * Returns what a leader has in memory of a partition, without asking the store or the guard. Returns empty unless
     * the store has confirmed the index within the given time and during this leadership, no commit is in doubt since,
     * and the partition is not being deleted.
     */
    public Optional<PartitionIndex> rememberedIndex(PartitionKey key, Duration maxAge) {
        return Optional.ofNullable(cache.getIfPresent(key))
                .map(cached -> confirmedWhileLeading(key, cached, maxAge))
                .filter(index -> index.summary().deletion() == PartitionDeletion.NONE);
    }

    private @Nullable PartitionIndex confirmedWhileLeading(PartitionKey key, CachedPartition cached, Duration maxAge) {
        Long firstLedAt = firstLed.get(key);
        return firstLedAt == null ? null : cached.checkedSince(earliestCheck(maxAge, firstLedAt));
    }

    /** Returns one epoch's entry in the {@link #highestOffsets}. */
    public Optional<Long> highestOffset(PartitionKey key, int epoch) {
        return Optional.ofNullable(highestOffsets(key).get(epoch));
    }

    /** Lists the live segments, in order. The iterator works on a snapshot in memory, and need not be closed. */
    public <T> Iterator<T> list(PartitionKey key, Function<SegmentRecord, T> mapper) {
        return fullIndex(key).list(mapper);
    }

    /** Lists the live segments of an epoch, in order. See {@link #list(PartitionKey, Function)}. */
    public <T> Iterator<T> list(PartitionKey key, int epoch, Function<SegmentRecord, T> mapper) {
        return fullIndex(key).list(epoch, mapper);
    }

    /** Returns the total size of an epoch's live segments. As in Kafka's own manager, each segment counts in full. */
    public long sizeInBytes(PartitionKey key, int epoch) {
        return fullIndex(key).sizeInBytes(epoch);
    }

    /**
     * Records that this broker leads these partitions. Never blocks.
     *
     * <p>Kafka repeats this call whenever a follower stops or rejoins. A repeated call can also mean that another
     * broker was briefly the leader without our noticing, so the next lookup checks the store. During an outage, the
     * cache may still answer. That is safe because this broker has not been a follower in between, so any records that
     * the other leader uploaded are still on this broker's disk.
     *
     * @param partitions the partitions, in the order in which Kafka will ask for them
     */
    public void onBecomeLeader(Set<PartitionKey> partitions) {
        for (PartitionKey key : partitions) {
            long now = ticker.nanoTime();
            firstLed.putIfAbsent(key, now);
            led.put(key, now);
        }
        firstLoads.add(partitions);
        stopFollowing(partitions);
    }

    /**
     * Records that this broker follows these partitions. Never blocks.
     *
     * @param partitions the partitions, in the order in which Kafka will poll them
     */
    public void onBecomeFollower(Set<PartitionKey> partitions) {
        stopLeading(partitions);
        firstPolls.add(partitions);
    }

    /** Records that this broker no longer has these partitions, and removes them from the cache. Never blocks. */
    public void onStopPartitions(Set<PartitionKey> partitions) {
        stopLeading(partitions);
        stopFollowing(partitions);
        damaged.removeAll(partitions);
        cache.invalidateAll(partitions);
    }

    private void stopLeading(Set<PartitionKey> partitions) {
        firstLoads.remove(partitions);
        for (PartitionKey key : partitions) {
            firstLed.remove(key);
            if (led.remove(key) != null) {
                demand.forget(key);
                // If we kept the entry, each commit of the next leader would make this broker reload the partition.
                cache.invalidate(key);
            }
        }
    }

    private void stopFollowing(Set<PartitionKey> partitions) {
        firstPolls.remove(partitions);
        followed.forget(partitions);
    }

    /** Drops everything that is cached for a partition, after its commits were replayed or it was repaired. */
    public void invalidate(PartitionKey key) {
        cache.invalidate(key);
        firstPolls.invalidate(key);
        followed.forget(Set.of(key));
        damaged.remove(key);
    }

    /** Returns a view of the partitions that could not be loaded last time, because rows are missing or unreadable. */
    public Set<PartitionKey> damagedPartitions() {
        return Collections.unmodifiableSet(damaged);
    }

    public void invalidateCache() {
        cache.asMap().keySet().forEach(cache::invalidate);
        firstLoads.restart();
        firstPolls.restart();
        followed.clear();
    }

    /** Records that the store answered, so that reads try it again at once. */
    public void onStoreAvailable() {
        circuitBreaker.recordSuccess();
    }

    public int ledPartitions() {
        return led.size();
    }

    /** Returns which share of the cache the partitions that this broker leads need. Above 1, they do not fit. */
    public double cacheDemand() {
        return demand.ratio();
    }

    /** Returns the number of segments in the cache, over all partitions. */
    public long cachedSegments() {
        return cache.asMap().values().stream().mapToLong(CachedPartition::size).sum();
    }

    /**
     * Returns a current index if the partition is cached. Otherwise returns null, because a {@link #partialIndex} is
     * faster than a full load.
     */
    private @Nullable PartitionIndex cachedIndex(PartitionKey key) {
        CachedPartition cached = cache.getIfPresent(key);
        return cached != null && cached.isLoaded() ? requireNotDeleted(key, currentIndex(key, cached)) : null;
    }

    /** Returns a current and complete index, and loads the partition if necessary. */
    private PartitionIndex fullIndex(PartitionKey key) {
        PartitionGuard.Check check = guard.beforeRead(key);
        PartitionIndex index = currentIndex(key, cacheEntry(key));
        check.requireComplete(index.summary());
        return requireNotDeleted(key, index);
    }

    /**
     * Reads the selected segments from the store, and returns them as an index. If this broker leads the partition, the
     * whole partition is then loaded in the background, together with any others that are waiting. That happens only if
     * the cache has room, because a lookup must not evict other partitions.
     */
    private PartitionIndex partialIndex(PartitionKey key, Selection selection, Consumer<SegmentRecord> observer) {
        IndexEditor editor = new IndexEditor();
        PartitionSummary summary = read(key, selection, observer.andThen(editor::put));
        if (firstLoads.isQueued(key)) {
            circuitBreaker.runInBackground(
                    isLoadingSets,
                    () -> firstLoads.readAll(reads.readPolicy.get().idleTimeout()));
        } else if (led.containsKey(key) && summary.liveSegments() <= freeCapacity()) {
            CachedPartition cached = cacheEntry(key);
            circuitBreaker.runInBackground(cached.loading, () -> currentIndex(key, cached));
        }
        return requireNotDeleted(key, editor.index(summary));
    }

    private PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        ReadPolicy caller = reads.readPolicy.get();
        circuitBreaker.checkAllowed(caller);
        try {
            PartitionSummary summary =
                    reads.read(key, selection, segments, caller.idleTimeout().toNanos());
            circuitBreaker.recordSuccess();
            return summary;
        } catch (StoreException e) {
            circuitBreaker.recordFailure(e);
            throw e;
        }
    }

    /**
     * Returns the cached index if it is fresh enough, and otherwise asks the store. During an outage, a leader may fall
     * back on a stale index.
     */
    private PartitionIndex currentIndex(PartitionKey key, CachedPartition cached) {
        Long ledSince = led.get(key);
        long since = earliestCheck(
                ledSince == null ? settings.followerMaxStaleness() : settings.leaderMaxStaleness(), ledSince);
        PartitionIndex fresh = cached.checkedSince(since);
        if (fresh != null) {
            listener.answeredFromMemory();
            return fresh;
        }
        ReadPolicy caller = reads.readPolicy.get();
        PartitionIndex stale =
                caller.cacheInOutage() ? confirmedWhileLeading(key, cached, settings.outageMaxStaleness()) : null;
        if (stale == null) {
            circuitBreaker.checkAllowed(caller);
            return refresh(key, cached, since, caller.idleTimeout());
        }
        if (!circuitBreaker.isPaused(key)) {
            try {
                return refresh(key, cached, since, SHORT_WAIT);
            } catch (StoreException.Unavailable | CatalogueException.TimedOut | CatalogueException.Busy e) {
                // Fall back on the stale index. Other failures need an operator's attention, so they are thrown.
            }
        }
        listener.answeredDuringOutage();
        return stale;
    }

    /**
     * Returns the time after which the store must have confirmed a cached index. A confirmation from before this broker
     * became the leader is too old, because another leader may have written since.
     */
    private long earliestCheck(Duration staleness, @Nullable Long ledSince) {
        long byAge = ticker.nanoTime() - staleness.toNanos();
        return ledSince == null || byAge - ledSince > 0 ? byAge : ledSince;
    }

    private PartitionIndex refresh(PartitionKey key, CachedPartition cached, long since, Duration wait) {
        try {
            if (!cached.isLoaded()) {
                firstLoads.await(key, wait);
            }
            if (cached.isLoaded() && led.containsKey(key)) {
                checkInBatch(key, cached, since, wait);
            }
            PartitionIndex index = cached.refresh(since, wait.toNanos());
            onRefreshed(key, cached);
            return index;
        } catch (StoreException.Corrupt e) {
            onDamaged(key);
            throw e;
        } catch (CatalogueException.Busy e) {
            circuitBreaker.recordBusy();
            throw e;
        } catch (StoreException | CatalogueException.TimedOut e) {
            if (e instanceof StoreException failure) {
                circuitBreaker.recordFailure(failure);
            }
            if (e instanceof StoreException.Unavailable || e instanceof CatalogueException.TimedOut) {
                circuitBreaker.recordRefreshFailure(key, loadedPartitions().map(Map.Entry::getKey));
            }
            throw e;
        }
    }

    private void onRefreshed(PartitionKey key, CachedPartition cached) {
        circuitBreaker.recordRefresh(key);
        damaged.remove(key);
        demand.record(key, cached.weight());
        cached.updateWeight(cache);
    }

    /** Drops the cached partition, because a damaged partition must not be used for answers. */
    private void onDamaged(PartitionKey key) {
        damaged.add(key);
        cache.invalidate(key);
    }

    /**
     * Loads the partitions that this broker leads, several at a time. This only fills the cache, so each answer still
     * passes through {@link #currentIndex} and the guard.
     */
    private final class FirstLoads implements SetReader.Purpose {

        @Override
        public Optional<SetReader.Plan> plan(PartitionKey key, PartitionSummary summary) {
            return Optional.of(
                    new SetReader.Plan(new Selection.All(), CachedPartition.EMPTY_WEIGHT + summary.liveSegments()));
        }

        @Override
        public long room() {
            return freeCapacity();
        }

        @Override
        public SetReader.Receiver beforeRead(PartitionKey key, Selection.InSet selection) {
            CachedPartition cached = cacheEntry(key);
            return (segments, summary, beganNanos) -> {
                try {
                    if (cached.offerLoad(segments, summary, beganNanos)) {
                        onRefreshed(key, cached);
                    }
                } catch (StoreException.Corrupt e) {
                    onDamaged(key);
                }
            };
        }
    }

    private void checkInBatch(PartitionKey key, CachedPartition cached, long since, Duration wait) {
        boolean timeForAnotherTry = wait.compareTo(SHORT_WAIT) > 0;
        try {
            batchedCheck.check(
                    key.clusterId(),
                    () -> cached.checkedSince(since) == null ? batchFor(key, cached) : Map.of(),
                    timeForAnotherTry ? SHORT_WAIT : wait);
        } catch (StoreException.Unavailable | CatalogueException.Busy e) {
            if (!timeForAnotherTry) {
                throw e;
            }
        }
    }

    /** Returns the given partition, together with the broker's other partitions that will soon need a check. */
    private Map<PartitionKey, CachedPartition> batchFor(PartitionKey key, CachedPartition cached) {
        Duration half = settings.leaderMaxStaleness().dividedBy(2);
        Map<PartitionKey, CachedPartition> due = new HashMap<>(Map.of(key, cached));
        loadedPartitions()
                .filter(other ->
                        led.containsKey(other.getKey()) && !other.getKey().equals(key))
                .filter(other -> other.getValue().checkedSince(earliestCheck(half, led.get(other.getKey()))) == null)
                .limit(BatchVersionReader.MAX_PARTITIONS - 1)
                .forEach(other -> due.put(other.getKey(), other.getValue()));
        return due;
    }

    private PartitionIndex requireNotDeleted(PartitionKey key, PartitionIndex index) {
        if (DeletionMark.isOn(index.summary())) {
            guard.onDeletionMark(key);
            throw new StoreException.Unavailable(
                    "all segments of partition " + key
                            + " are being deleted, so lookups have to wait until the deletion is recorded",
                    null);
        }
        if (index.summary().deletion() == PartitionDeletion.DELETE_PARTITION_FINISHED) {
            throw new CatalogueException.PartitionDeleted("partition " + key + " is deleted");
        }
        return index;
    }

    private CachedPartition cacheEntry(PartitionKey key) {
        return cache.get(key, unused -> new CachedPartition(key, reads, listener));
    }

    private Stream<Map.Entry<PartitionKey, CachedPartition>> loadedPartitions() {
        return cache.asMap().entrySet().stream()
                .filter(entry -> entry.getValue().isLoaded());
    }

    private long freeCapacity() {
        return settings.maxCachedSegments()
                - cache.policy().eviction().orElseThrow().weightedSize().orElseThrow();
    }
}
