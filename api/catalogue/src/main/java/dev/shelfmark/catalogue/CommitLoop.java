package dev.shelfmark.catalogue;

import com.github.benmanes.caffeine.cache.Cache;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Commits events with optimistic locking. The loop applies the events to the partition's current state, and commits the
 * result on the condition that the version is unchanged. After a conflict or an unknown outcome, it reads the partition
 * and tries again.
 *
 * <p>An event is never applied twice. If a commit was applied but its answer was lost, the next read reveals that. If
 * the commit is still in flight, either it or its retry fails with a version conflict.
 */
public final class CommitLoop {

    private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(5), Duration.ofSeconds(1));

    private final CatalogueStore store;
    private final BoundedReads reads;
    private final PartitionGuard guard;
    private final Ticker ticker;
    private final Cache<PartitionKey, CachedPartition> cache;
    private final CatalogueListener listener;

    CommitLoop(
            BoundedReads reads,
            PartitionGuard guard,
            Cache<PartitionKey, CachedPartition> cache,
            CatalogueListener listener) {
        this.guard = guard;
        this.store = reads.store;
        this.reads = reads;
        this.ticker = reads.ticker;
        this.cache = cache;
        this.listener = listener;
    }

    /**
     * Applies events to a partition, in order.
     *
     * @return the outcome of each event, in order. As many events as possible share a commit
     * @throws StoreException if the store failed, or the deadline passed. Some events may have been applied, but it is
     *     safe to repeat them
     */
    public List<WriteOutcome> write(PartitionKey key, String topicName, List<MetadataEvent> events, Deadline deadline) {
        List<WriteOutcome> outcomes = new ArrayList<>(events.size());
        int maxBatch = store.maxSegmentsPerCommit();
        for (int from = 0; from < events.size(); from += maxBatch) {
            List<MetadataEvent> batch = events.subList(from, Math.min(events.size(), from + maxBatch));
            try {
                outcomes.addAll(writeBatch(key, topicName, batch, deadline));
            } catch (StoreException.Corrupt e) {
                cache.invalidate(key);
                throw e;
            }
        }
        ifCached(key).ifPresent(cached -> cached.updateWeight(cache));
        return outcomes;
    }

    private List<WriteOutcome> writeBatch(
            PartitionKey key, String topicName, List<MetadataEvent> events, Deadline deadline) {

        Optional<PartitionUpdate> fromMemory = prepareFromCache(key, topicName, events);
        PartitionUpdate unanswered = null;
        for (int attempt = 1; ; attempt++) {
            StoreException failure;
            try {
                PartitionGuard.Check check = guard.beforeRead(key);
                PartitionUpdate update = fromMemory.isPresent()
                        ? fromMemory.get()
                        : prepareFromStore(key, topicName, events, attempt == 1);
                fromMemory = Optional.empty();
                // Check for lost commits first, because a new commit on top of them would hide the loss.
                check.requireComplete(update.base());
                if (unanswered != null && unanswered.isFoundBy(update)) {
                    // Our earlier commit was applied after all. We must not apply its events again, because some could
                    // now be refused. For example, a segment that has finished cannot be added again.
                    return acknowledge(key, unanswered);
                }
                update.withdrawOffsetsIfTieringEnded();
                Optional<PartitionCommit> commit = update.commit();
                unanswered = commit.isPresent() ? update : unanswered;
                if (commit.isEmpty() || commit(key, commit.get().stamped(ticker.jitter()), update.summary())) {
                    return acknowledge(key, update);
                }
                listener.conflicted();
                failure = new StoreException.Unavailable(
                        "partition " + key + " keeps being changed by other writers, so this write gave up after "
                                + attempt + " attempts",
                        null);
            } catch (StoreException.OutcomeUnknown e) {
                listener.outcomeUnknown();
                failure = e;
            } catch (StoreException.Unavailable e) {
                failure = e;
            }
            pause(attempt, deadline, failure);
        }
    }

    private List<WriteOutcome> acknowledge(PartitionKey key, PartitionUpdate update) {
        Trail.committed(key, update);
        guard.beforeAcknowledging(key, update);
        return update.outcomes();
    }

    /**
     * Builds the update from the cached partition, which saves a read. This is safe because the commit itself verifies
     * our assumptions. The store applies it only at the cached version, and only if there is no record of the new
     * segments, not even a deleted record that the cache does not hold.
     *
     * <p>Returns empty if the update changes nothing, or if an event would be refused or ignored, because no commit
     * would verify those outcomes.
     */
    private Optional<PartitionUpdate> prepareFromCache(PartitionKey key, String topicName, List<MetadataEvent> events) {
        return ifCached(key)
                .flatMap(cached -> cached.prepareUpdate(topicName, events))
                .filter(update -> update.changesSomething() && allDone(update));
    }

    private static boolean allDone(PartitionUpdate update) {
        return update.outcomes().stream().allMatch(WriteOutcome.Done.class::isInstance);
    }

    /**
     * Builds the update from a read of the store.
     *
     * @param assumeNew whether to assume that the added segments are new, instead of looking them up. The commit
     *     verifies this, as in {@link #prepareFromCache}
     */
    private PartitionUpdate prepareFromStore(
            PartitionKey key, String topicName, List<MetadataEvent> events, boolean assumeNew) {
        Set<UUID> added = new HashSet<>();
        Set<UUID> ids = new HashSet<>();
        for (MetadataEvent event : events) {
            if (event instanceof AddSegment add) {
                (assumeNew ? added : ids).add(add.segment().segmentId());
            } else if (event instanceof UpdateSegment update && !added.contains(update.segmentId())) {
                ids.add(update.segmentId());
            }
        }
        Map<UUID, SegmentRecord> stored = new HashMap<>();
        boolean marks = events.stream().anyMatch(MetadataEvent.MarkSegments.class::isInstance);
        PartitionSummary summary = reads.readOnThisThread(
                key,
                marks ? new Selection.All() : new Selection.ById(ids),
                segment -> stored.put(segment.segmentId(), segment));
        // An earlier attempt may have committed these events, so make sure that the cache is not behind when we report
        // success.
        ifCached(key).ifPresent(cached -> cached.expireUnlessAt(summary.lastCommit()));
        PartitionUpdate update = new PartitionUpdate(summary, stored::get);
        events.forEach(event -> update.apply(topicName, event));
        // An event that is refused or ignored is not committed, so nothing would verify that the added segments are
        // new. In that case we start again and look them up.
        return added.isEmpty() || allDone(update) ? update : prepareFromStore(key, topicName, events, false);
    }

    private boolean commit(PartitionKey key, PartitionCommit commit, PartitionSummary after) {
        long sentAt = ticker.nanoTime();
        ifCached(key).ifPresent(cached -> cached.onSending(commit));
        CommitResult result;
        try {
            reads.checkedServer.require();
            result = store.commit(key, commit);
        } catch (RuntimeException | Error e) {
            // The commit may have been applied, so the cache may be outdated. However, a commit that only starts
            // uploads cannot affect a lookup, so readers need not wait for the store because of it.
            if (mayBeApplied(e) && !beginsCopies(commit)) {
                ifCached(key).ifPresent(CachedPartition::expire);
            }
            throw e;
        }
        if (result instanceof CommitResult.VersionConflict) {
            ifCached(key).ifPresent(CachedPartition::expire);
            return false;
        }

        // Look the cache entry up again, because it may have been loaded just before this commit was applied.
        ifCached(key)
                .ifPresent(cached -> cached.applyCommit(
                        commit, after.withStamp(commit.summary().stamp()), sentAt));
        return true;
    }

    /**
     * Whether a failed commit may have been applied. That includes any unexpected failure, such as an
     * OutOfMemoryError.
     */
    private static boolean mayBeApplied(Throwable failure) {
        return failure instanceof StoreException.OutcomeUnknown || !(failure instanceof StoreException);
    }

    private static boolean beginsCopies(PartitionCommit commit) {
        return commit.changes().stream()
                .allMatch(change -> change instanceof StateChange.OfSegment segment
                        && segment.from() == null
                        && segment.to() == SegmentState.COPY_SEGMENT_STARTED);
    }

    private Optional<CachedPartition> ifCached(PartitionKey key) {
        return Optional.ofNullable(cache.getIfPresent(key));
    }

    private void pause(int attempt, Deadline deadline, StoreException failure) {
        Duration pause = BACKOFF.pause(attempt, ticker.jitter());
        if (Thread.currentThread().isInterrupted() || pause.toNanos() >= deadline.nanosLeft() || !ticker.sleep(pause)) {
            throw failure;
        }
    }
}
