package dev.shelfmark.plugin.metrics;

import java.util.Map;

/**
 * The bean {@code dev.shelfmark:type=partitions,broker=…}: metrics for the partitions that a broker currently leads.
 */
public interface LedPartitionsMXBean {

    /**
     * Returns the size in bytes of each topic's finished segments, before compression by the storage plugin. All but
     * the 500 largest topics are summed as {@code (other)}.
     */
    Map<String, Long> getRemoteBytes();

    /**
     * Returns how many seconds the broker has been trying to finish an upload, by {@code topic-partition}. Only times
     * above 20 seconds are included, and at most the 20 longest.
     */
    Map<String, Long> getUploadPendingSeconds();
}
