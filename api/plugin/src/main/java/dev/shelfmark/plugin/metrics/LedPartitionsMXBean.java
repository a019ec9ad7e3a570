package dev.shelfmark.plugin.metrics;

import java.util.Map;

/** The bean {@code dev.shelfmark:type=partitions,broker=…}: metrics of the partitions that a broker leads now. */
public interface LedPartitionsMXBean {

    /**
     * Returns the bytes of finished segments by topic, before compression by the storage plugin. All but the 500 largest
     * topics are summed as {@code (other)}.
     */
    Map<String, Long> getRemoteBytes();

    /**
     * Returns for how many seconds the broker has been trying to finish an upload, by {@code topic-partition}. Only
     * times above 20 seconds are included, and at most the 20 longest.
     */
    Map<String, Long> getUploadPendingSeconds();
}
