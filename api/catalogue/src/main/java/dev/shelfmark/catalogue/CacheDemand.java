package dev.shelfmark.catalogue;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.PartitionKey;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Adds up how much cache the partitions that this broker leads would need, and warns once if they do not fit. Nothing
 * else would tell the operator, because all answers stay correct: the broker merely reads whole partitions from the
 * store in every retention cycle. Thread-safe.
 */
final class CacheDemand {

    /** Kafka asks for every partition within a few cycles. We wait that long, so that the advice covers all of them. */
    private static final Duration ALL_PARTITIONS_ASKED = Duration.ofMinutes(2);

    private final long capacity;
    private final Set<PartitionKey> led;
    private final Ticker ticker;
    private final CatalogueListener listener;
    private final Map<PartitionKey, Integer> weights = new HashMap<>();
    private long total;
    private @Nullable Deadline warningDue;
    private boolean hasWarned;

    /** @param led a view of the partitions that this broker leads */
    CacheDemand(long capacity, Set<PartitionKey> led, Ticker ticker, CatalogueListener listener) {
        this.listener = listener;
        this.capacity = capacity;
        this.led = led;
        this.ticker = ticker;
    }

    /** Records a partition's weight, which still counts after the cache has evicted the partition. */
    synchronized void record(PartitionKey key, int weight) {
        if (!led.contains(key)) {
            return;
        }
        Integer before = weights.put(key, weight);
        total += weight - (before == null ? 0 : before);
        if (total <= capacity) {
            warningDue = null;
            return;
        }
        if (warningDue == null) {
            warningDue = Deadline.in(ALL_PARTITIONS_ASKED, ticker);
        }
        if (!hasWarned && (weights.size() >= led.size() || warningDue.passed())) {
            hasWarned = true;
            listener.cacheIsTooSmall(total, capacity);
        }
    }

    /** Forgets a partition that this broker no longer leads. */
    synchronized void forget(PartitionKey key) {
        Integer before = weights.remove(key);
        total -= before == null ? 0 : before;
    }

    synchronized double ratio() {
        return (double) total / capacity;
    }
}
