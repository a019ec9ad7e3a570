package dev.shelfmark.catalogue;

import java.time.Duration;

/**
 * The size of the cache, and how stale its answers may be.
 *
 * @param maxCachedSegments the maximum number of cached segments, over all partitions
 * @param leaderMaxStaleness how long calls about a partition that this broker leads are answered from memory before the
 *     store is asked again. The broker sees its own commits at once, so in practice this limits how long a former
 *     leader can give outdated answers
 * @param followerMaxStaleness the corresponding limit for other partitions. With zero, the store is asked before every
 *     answer
 * @param outageMaxStaleness the limit for the partitions that this broker leads while the store cannot be reached
 * @param readTimeout how long a call may wait for another thread that is reading the same partition. Not used by a
 *     catalogue that has a {@link ReadCircuitBreaker.ReadPolicy} for each thread
 */
public record CatalogueSettings(
        long maxCachedSegments,
        Duration leaderMaxStaleness,
        Duration followerMaxStaleness,
        Duration outageMaxStaleness,
        Duration readTimeout) {

    /** Returns the values that the plugin uses by default. */
    public static CatalogueSettings defaults() {
        return new CatalogueSettings(
                1_000_000, Duration.ofSeconds(5), Duration.ZERO, Duration.ofMinutes(5), Duration.ofSeconds(15));
    }
}
