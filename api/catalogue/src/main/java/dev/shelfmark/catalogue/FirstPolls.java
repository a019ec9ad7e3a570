package dev.shelfmark.catalogue;

import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Prefetches what a follower needs when it first asks for a partition's highest tiered offset, so that a starting
 * broker does not send a request for each partition. Kafka asks again periodically, and we call each such request a
 * poll. {@link FollowedPartitions} handles the later polls.
 *
 * <p>Besides the summary, we read the recent segments that the {@link PartitionGuard} writes to the broker's journal
 * before the poll is answered. They cannot be written in advance, because only Kafka's call shows which epoch is in this
 * replica's log. The result is kept only until that poll. Thread-safe.
 */
final class FirstPolls implements SetReader.Purpose {

    /** A prefetched result that is older than this is not used. */
    private static final Duration MAX_AGE = Duration.ofMinutes(1);

    private final Map<PartitionKey, Slot> slots = new ConcurrentHashMap<>();
    private final PartitionGuard guard;
    private final Ticker ticker;
    private final SetReader sets;

    /**
     * Holds a partition's result. It is created before the read, so that {@link #invalidate} also discards a read in
     * progress.
     */
    private static final class Slot {
        private final AtomicBoolean isPolled = new AtomicBoolean();
        private volatile @Nullable KnownSegments known;
        private volatile long readAtNanos;
    }

    FirstPolls(BoundedReads reads, PartitionGuard guard) {
        this.guard = guard;
        this.ticker = reads.ticker;
        this.sets = new SetReader(reads, this);
    }

    void add(Collection<PartitionKey> partitions) {
        sets.add(partitions);
    }

    void remove(Collection<PartitionKey> partitions) {
        sets.remove(partitions);
        partitions.forEach(this::invalidate);
    }

    void invalidate(PartitionKey key) {
        slots.remove(key);
    }

    /** Discards all results, and treats the next poll of each partition as its first. */
    void restart() {
        slots.clear();
        sets.restart();
    }

    /**
     * Returns the prefetched index, which holds the summary, on a partition's first poll. Returns empty for later
     * polls, and if the partition was not prefetched or the result is too old.
     *
     * @throws StoreException if the store cannot be read
     */
    Optional<PartitionIndex> takeSummary(PartitionKey key, Duration wait) {
        sets.await(key, wait);
        Slot slot = slots.get(key);
        Optional<KnownSegments> known = contentOf(slot);
        if (slot == null || known.isEmpty() || slot.isPolled.getAndSet(true)) {
            invalidate(key);
            return Optional.empty();
        }
        if (known.get().index().size() == 0) {
            invalidate(key);
        }
        return known.map(KnownSegments::index);
    }

    /** Removes and returns the segments that were prefetched for the guard. */
    Optional<KnownSegments> takeSegments(PartitionKey key) {
        return contentOf(slots.remove(key));
    }

    private Optional<KnownSegments> contentOf(@Nullable Slot slot) {
        return Optional.ofNullable(slot)
                .filter(found -> found.known != null && ticker.nanoTime() - found.readAtNanos < MAX_AGE.toNanos())
                .map(found -> found.known);
    }

    @Override
    public Optional<SetReader.Plan> plan(PartitionKey key, PartitionSummary summary) {
        return Optional.of(guard.firstOffsetNeededAfterPoll(key, summary)
                .filter(offset -> summary.liveSegments() <= SetReader.MAX_SEGMENTS)
                .map(offset ->
                        new SetReader.Plan(new Selection.Overlapping(offset, Long.MAX_VALUE), summary.liveSegments()))
                .orElseGet(() -> new SetReader.Plan(new Selection.SummaryOnly(), 0)));
    }

    /** There is no limit, because a set is read only when a poll needs it, and the next polls release its memory. */
    @Override
    public long room() {
        return Long.MAX_VALUE;
    }

    @Override
    public SetReader.Receiver beforeRead(PartitionKey key, Selection.InSet selection) {
        long firstOffset = selection instanceof Selection.Overlapping range ? range.firstOffset() : Long.MAX_VALUE;
        Slot slot = new Slot();
        slots.put(key, slot);
        return (segments, summary, beganNanos) -> {
            slot.readAtNanos = beganNanos;
            slot.known = new KnownSegments(segments.index(summary), firstOffset);
        };
    }
}
