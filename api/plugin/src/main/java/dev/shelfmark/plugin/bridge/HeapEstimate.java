package dev.shelfmark.plugin.bridge;

import dev.shelfmark.errors.LogThrottle;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.TopicIdPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Estimates whether Kafka's own manager would fit into this broker's heap after a rollback. That manager keeps every
 * segment of every replica in memory, and all brokers would start it at the same moment. Not thread-safe.
 */
final class HeapEstimate {

    /** The size measured in docs/design/performance.md, plus an allowance for custom metadata. */
    static final long BYTES_PER_SEGMENT = 700;

    /** How much of the free heap the manager may use. The rest is left to the broker and its garbage collector. */
    private static final double USABLE_SHARE = 0.75;

    private static final Logger LOG = LoggerFactory.getLogger(HeapEstimate.class);

    private final ToLongFunction<TopicIdPartition> liveSegments;
    private final PluginEnvironment environment;
    private final Map<TopicIdPartition, Long> counts = new HashMap<>();
    private final LogThrottle warnings = new LogThrottle(Duration.ofMinutes(10));

    /** @param liveSegments reads the number of live segments in a partition from the store */
    HeapEstimate(ToLongFunction<TopicIdPartition> liveSegments, PluginEnvironment environment) {
        this.liveSegments = liveSegments;
        this.environment = environment;
    }

    /** Returns {@code STARTABLE} or {@code NOT_ENOUGH_HEAP}, or {@code CHECKING} if the store cannot be read. */
    TopicManagerStatus check(Set<TopicIdPartition> replicas) {
        long segments;
        try {
            segments = countSegments(replicas);
        } catch (StoreException e) {
            warnings.log(
                    e.getClass(),
                    omitted -> LOG.warn("This broker's segments cannot be counted for a rollback: {}", e.getMessage()));
            return TopicManagerStatus.CHECKING;
        }
        long needed = segments * BYTES_PER_SEGMENT;
        long usable = (long) (environment.freeHeapBytes() * USABLE_SHARE);
        if (needed <= usable) {
            return TopicManagerStatus.STARTABLE;
        }
        warnings.log(
                TopicManagerStatus.NOT_ENOUGH_HEAP,
                omitted -> LOG.warn(
                        "After a rollback Kafka's own manager would need {} MiB of heap for {} segments, and this"
                                + " broker can spare {} MiB. Restart the broker with a larger heap first",
                        needed >> 20,
                        segments,
                        usable >> 20));
        return TopicManagerStatus.NOT_ENOUGH_HEAP;
    }

    /** Makes the next check count the segments again. */
    void forgetCounts() {
        counts.clear();
    }

    private long countSegments(Set<TopicIdPartition> replicas) {
        return replicas.stream()
                .mapToLong(partition -> counts.computeIfAbsent(partition, liveSegments::applyAsLong))
                .sum();
    }
}
