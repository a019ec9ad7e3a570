package dev.shelfmark.catalogue;

import java.time.Duration;

/**
 * How current answers are, and the size of the cache.
 *
 * @param maxCachedSegments the maximum number of cached segments, over all partitions
 * @param leaderMaxStaleness the maximum age of the last check of the store for a partition that this broker leads. The
 *     broker's own commits count as checks, so in practice this limits how long a stale leader answers
 * @param followerMaxStaleness the same for other partitions; zero reads the store for every answer
 * @param outageMaxStaleness the same for led partitions while the store cannot be reached
 * @param readTimeout how long a call may wait for another thread that is reading the same partition. Not used by a
 *     catalogue that has a {@link StoreHealth.ReadPolicy} for each thread
 */
public record CatalogueSettings(
        long maxCachedSegments,
        Duration leaderMaxStaleness,
        Duration followerMaxStaleness,
        Duration outageMaxStaleness,
        Duration readTimeout) {

    /** Returns the documented defaults of the plugin's settings. */
    public static CatalogueSettings defaults() {
        return new CatalogueSettings(
                1_000_000, Duration.ofSeconds(5), Duration.ZERO, Duration.ofMinutes(5), Duration.ofSeconds(15));
    }
}
