package dev.shelfmark.store;

import java.time.Instant;

/**
 * Computes a partition's <em>generation</em>, which is the leading digits of its version.
 *
 * <p>An ordinary commit raises the version by one for each change. However, a repair begins a new generation, and so
 * does the end of a partition's tiering, either with the deletion mark or with the deletion of the last segment. The
 * version then jumps to a multiple of a billion. Only these operations may lower the highest offsets, so the jump tells
 * brokers to discard the offsets that they saw earlier. Stores need no special support for this, because commits and
 * caches already compare versions.
 *
 * <p>A generation's number is the time at which it began, so that a number lost in a failover is not used again. In the
 * version 1,798,300,000,000,000,017 the first ten digits are seconds since 1970, and the 17 counts the changes since
 * then.
 */
public final class Generations {

    private static final long VERSIONS_PER_GENERATION = 1_000_000_000L;

    /**
     * A time in the year 2255. A clock that shows a later time must be wrong, and would leave no room for further
     * generations.
     */
    private static final long MAX_SECONDS = 9_000_000_000L;

    private Generations() {}

    /** Returns the generation of a version; 0 until the partition's first jump. */
    public static long of(long version) {
        return version / VERSIONS_PER_GENERATION;
    }

    /** Returns the first version of a generation. */
    public static long firstVersion(long generation) {
        return generation * VERSIONS_PER_GENERATION;
    }

    /** Returns the first version of the generation that the given version belongs to. */
    public static long firstVersionOf(long version) {
        return firstVersion(of(version));
    }

    /** Returns the lowest version that is in a later generation than the given version. */
    public static long firstVersionAfter(long version) {
        return firstVersion(of(version) + 1);
    }

    /**
     * Returns the first version of a generation that begins now. It is always in a later generation than
     * {@code version}, even if the clock is behind.
     */
    public static long begin(long version, Instant now) {
        long seconds = Math.max(0, Math.min(now.getEpochSecond(), MAX_SECONDS));
        return Math.max(firstVersionAfter(version), firstVersion(seconds));
    }
}
