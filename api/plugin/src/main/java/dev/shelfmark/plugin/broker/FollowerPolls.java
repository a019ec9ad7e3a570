package dev.shelfmark.plugin.broker;

import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.PartitionKey;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Answers a follower's poll with, normally, one request to the catalogue. Kafka asks for the highest offset of each
 * leader epoch in turn, starting with the latest, until it gets an answer. For up to five seconds, these calls reuse
 * the first call's result. That is safe because only a repair or the end of tiering lowers these offsets, and a
 * follower that sees too low an offset merely keeps more data on its disk.
 *
 * <p>For example, a partition is in epoch 9, and its last upload was in epoch 6. Kafka then asks for epochs 9, 8, 7 and
 * 6, and only the first of these four calls reads the catalogue.
 *
 * <p>Thread-safe.
 */
public final class FollowerPolls {

    private static final Duration LONGEST_POLL = Duration.ofSeconds(5);

    private final Map<PartitionKey, Poll> unfinished = new ConcurrentHashMap<>();
    private final Ticker ticker;

    private record Poll(Map<Integer, Long> offsets, int lastEpoch, Deadline end) {}

    public FollowerPolls(Ticker ticker) {
        this.ticker = ticker;
    }

    /** Returns the highest offset of an epoch. Asks the catalogue unless the call continues a follower's poll. */
    public Optional<Long> highestOffset(SegmentCatalogue catalogue, PartitionKey key, int epoch) {
        if (BrokerThread.current() != BrokerThread.FOLLOWER) {
            return catalogue.highestOffset(key, epoch);
        }
        Poll poll = unfinished.remove(key);
        if (poll == null || epoch >= poll.lastEpoch() || poll.end().passed()) {
            poll = new Poll(catalogue.pollHighestOffsets(key), epoch, Deadline.in(LONGEST_POLL, ticker));
        }
        Long highest = poll.offsets().get(epoch);
        if (highest == null) {
            unfinished.put(key, new Poll(poll.offsets(), epoch, poll.end()));
        }
        return Optional.ofNullable(highest);
    }

    public void forget(PartitionKey key) {
        unfinished.remove(key);
    }
}
