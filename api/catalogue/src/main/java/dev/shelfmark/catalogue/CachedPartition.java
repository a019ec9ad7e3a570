package dev.shelfmark.catalogue;

import com.github.benmanes.caffeine.cache.Cache;
import dev.shelfmark.catalogue.index.IndexEditor;
import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The cache's entry for one partition, which knows how to bring itself up to date.
 *
 * <p>As long as the index is current, readers take no lock. A thread that reads the store or applies a change holds the
 * lock, so a partition is loaded only once, however many threads ask for it.
 */
final class CachedPartition implements BatchedVersionCheck.Versioned {

    /** The weight of an empty partition in the cache, measured in segments. */
    static final int EMPTY_WEIGHT = 8;

    private final PartitionKey key;
    private final BoundedReads store;
    private final Ticker ticker;
    private final CatalogueListener listener;
    private final ReentrantLock lock = new ReentrantLock();
    private IndexEditor editor = new IndexEditor();
    private volatile @Nullable View view;
    private volatile long notBeforeNanos;
    private int reportedWeight;

    /** The last commit that this broker sent, whatever its outcome. */
    private volatile @Nullable PartitionCommit lastSent;

    /** True while a background load is queued or running. */
    final AtomicBoolean loading = new AtomicBoolean();

    CachedPartition(PartitionKey key, BoundedReads store, CatalogueListener listener) {
        this.key = key;
        this.store = store;
        this.listener = listener;
        this.ticker = store.ticker;
        this.notBeforeNanos = ticker.nanoTime();
    }

    /**
     * An index and its age.
     *
     * @param index the partition's segments
     * @param checkedAtNanos the start of the last request that confirmed the index, as a {@link Ticker#nanoTime()}
     */
    private record View(PartitionIndex index, long checkedAtNanos) {
        /** Whether the last check began at or after the given time. */
        boolean isCheckedSince(long nanos) {
            return checkedAtNanos - nanos >= 0;
        }
    }

    boolean isLoaded() {
        return view != null;
    }

    /** Returns the index if it was confirmed by a check that began at or after the given time, else null. */
    @Nullable
    PartitionIndex checkedSince(long nanos) {
        View current = view;
        return current != null && isFresh(current, nanos) ? current.index() : null;
    }

    /** Returns the number of cached segments. */
    int size() {
        View current = view;
        return current == null ? 0 : current.index().size();
    }

    /** Returns this entry's weight in the cache, measured in segments. */
    int weight() {
        return EMPTY_WEIGHT + size();
    }

    /**
     * Returns an index that the store has confirmed at or after the given time. If the cached index is older, this
     * reads the changes first.
     *
     * @param waitNanos how long to wait for another thread, and how long the store may be silent
     * @throws CatalogueException.TimedOut if another thread holds the lock for too long
     * @throws StoreException if the store cannot be read
     */
    PartitionIndex refresh(long checkedAtOrAfterNanos, long waitNanos) {
        PartitionIndex known = checkedSince(checkedAtOrAfterNanos);
        if (known != null) {
            return known;
        }
        if (!lock(waitNanos)) {
            throw new CatalogueException.TimedOut("partition " + key + " is still being read by another thread after "
                    + TimeUnit.NANOSECONDS.toMillis(waitNanos) + " ms");
        }
        try {
            View current = view;
            if (current == null) {
                return load(waitNanos, "the partition was not in memory");
            }
            return isFresh(current, checkedAtOrAfterNanos) ? current.index() : readChanges(current, waitNanos);
        } finally {
            lock.unlock();
        }
    }

    private boolean lock(long waitNanos) {
        try {
            return lock.tryLock(waitNanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoreException.Unavailable("interrupted while waiting for partition " + key, e);
        }
    }

    private PartitionIndex load(long idleTimeoutNanos, String reason) {
        long began = ticker.nanoTime();
        // Load into a new editor. If a load into the old one failed halfway, leftover segments that have since been
        // deleted could make up for missing ones, and the summary's count would not reveal the error.
        IndexEditor all = new IndexEditor();
        PartitionSummary summary = store.read(key, new Selection.All(), all::put, idleTimeoutNanos);
        return publishLoad(all, summary, began, reason);
    }

    /**
     * Accepts the rows that {@link SetReader} has read, unless another thread has already loaded the partition. The
     * rows were read without the lock. That is safe because any commit by this broker in the meantime has called
     * {@link #expire}, so the next reader checks the store.
     *
     * @param began when the read began, which must be after this object was put into the cache
     * @return whether the rows were accepted
     * @throws StoreException.Corrupt if segments are missing
     */
    boolean offerLoad(IndexEditor all, PartitionSummary summary, long began) {
        if (!lock.tryLock()) {
            return false;
        }
        try {
            if (view != null) {
                return false;
            }
            publishLoad(all, summary, began, "this broker leads the partition");
            return true;
        } finally {
            lock.unlock();
        }
    }

    private PartitionIndex publishLoad(IndexEditor all, PartitionSummary summary, long began, String reason) {
        PartitionIndex index = all.index(summary);
        index.requireAllSegments(key);
        listener.loaded(index.size(), ticker.nanoTime() - began);
        Trail.loaded(key, index, reason);
        editor = all;
        return publish(index, began);
    }

    private PartitionIndex readChanges(View current, long idleTimeoutNanos) {
        long began = ticker.nanoTime();
        PartitionSummary before = current.index().summary();
        List<SegmentRecord> changes = new ArrayList<>();
        PartitionSummary summary =
                store.read(key, new Selection.ChangedSince(before.version()), changes::add, idleTimeoutNanos);
        if (summary.lastCommit().matches(before.lastCommit())) {
            return publish(current.index(), began);
        }
        if (!isOwnCommit(before, summary)) {
            // After a failover, another writer may have built on an older version than ours, so its changes may not fit
            // the cache.
            return load(idleTimeoutNanos, "the partition has changed in the database");
        }
        PartitionIndex index = applyChanges(changes, summary.after(before));
        // The size differs from the summary's count if a segment was deleted and purged between two checks, in which
        // case we reload the partition.
        return index.size() == summary.liveSegments()
                ? publish(index, began)
                : load(idleTimeoutNanos, "the number of segments in memory was out of date");
    }

    /** Whether the only change between the two summaries is the last commit that this broker sent. */
    private boolean isOwnCommit(PartitionSummary before, PartitionSummary after) {
        PartitionCommit sent = lastSent;
        return sent != null
                && sent.expected().matches(before.lastCommit())
                && sent.summary().lastCommit().matches(after.lastCommit());
    }

    /**
     * Records a commit before it is sent, because a reader may find it in the store before we get the acknowledgement.
     */
    void onSending(PartitionCommit commit) {
        lastSent = new PartitionCommit(commit.expected(), commit.summary(), List.of(), List.of());
    }

    /**
     * Applies changes to the editor. If that fails, for example with an OutOfMemoryError, the editor may have lost
     * segments that it still counts. We therefore drop the cached index, and the next reader loads the partition again.
     */
    private PartitionIndex applyChanges(List<SegmentRecord> changes, PartitionSummary summary) {
        try {
            changes.forEach(editor::put);
            return editor.index(summary);
        } catch (RuntimeException | Error e) {
            view = null;
            expire();
            throw e;
        }
    }

    private PartitionIndex publish(PartitionIndex index, long checkedAtNanos) {
        view = new View(index, checkedAtNanos);
        return index;
    }

    /**
     * Applies events to the cached state and returns the resulting update, without reading the store.
     *
     * @return the update, or empty if nothing is cached, the cached state has expired, or another thread holds the lock
     */
    Optional<PartitionUpdate> prepareUpdate(String topicName, List<MetadataEvent> events) {
        if (!lock.tryLock()) {
            return Optional.empty();
        }
        try {
            View current = view;
            if (current == null || !current.isCheckedSince(notBeforeNanos)) {
                return Optional.empty();
            }
            PartitionUpdate update = new PartitionUpdate(
                    current.index().summary(), id -> editor.find(id).orElse(null));
            events.forEach(event -> update.apply(topicName, event));
            return Optional.of(update);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Applies an acknowledged commit if the cached partition is at the state that the commit started from. Otherwise it
     * expires the partition, so that the next reader checks the store.
     *
     * @param summary the summary after the commit, with all highest offsets
     * @param sentAtNanos when the commit was sent, at which time the store still had the expected version
     */
    void applyCommit(PartitionCommit commit, PartitionSummary summary, long sentAtNanos) {
        if (!lock.tryLock()) {
            expire();
            return;
        }
        try {
            View current = view;
            if (current == null || !current.index().summary().lastCommit().matches(commit.expected())) {
                expire();
                return;
            }
            publish(applyChanges(commit.segments(), summary), sentAtNanos);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Records that this commit was the store's latest at or after the given time. If the cached index is at the same
     * commit, it counts as checked at that time.
     */
    @Override
    public void confirmVersion(CommitId lastCommit, long checkedAtNanos) {
        if (!lock.tryLock()) {
            // Another thread is reading the store, and will find out for itself.
            return;
        }
        try {
            View current = view;
            if (current != null
                    && current.index().summary().lastCommit().matches(lastCommit)
                    && !current.isCheckedSince(checkedAtNanos)) {
                publish(current.index(), checkedAtNanos);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Expires the cached partition unless it is at the commit that a read has just found in the store. */
    void expireUnlessAt(CommitId stored) {
        // Expire even if nothing is cached yet, because a load that began earlier may still be running.
        View current = view;
        if (!stored.matches(
                current == null ? CommitId.NONE : current.index().summary().lastCommit())) {
            expire();
        }
    }

    /** Makes the next reader check the store, whatever staleness is allowed. */
    void expire() {
        notBeforeNanos = ticker.nanoTime();
    }

    /**
     * Whether a view may serve a read. The store must have confirmed it since the given time, and also since the last
     * {@link #expire()}.
     */
    private boolean isFresh(View current, long checkedAtOrAfterNanos) {
        return current.isCheckedSince(checkedAtOrAfterNanos) && current.isCheckedSince(notBeforeNanos);
    }

    /** Tells the cache about the partition's new weight, if that has changed by more than a sixteenth. */
    void updateWeight(Cache<PartitionKey, CachedPartition> cache) {
        if (recordWeightIfChanged()) {
            cache.asMap().replace(key, this, this);
        }
    }

    /** Whether the weight has changed enough since the cache was last updated. If so, remembers the new weight. */
    private synchronized boolean recordWeightIfChanged() {
        int weight = weight();
        if (Math.abs(weight - reportedWeight) <= reportedWeight / 16) {
            return false;
        }
        reportedWeight = weight;
        return true;
    }
}
