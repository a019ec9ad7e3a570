package dev.shelfmark.store;

import java.util.random.RandomGenerator;

/**
 * Identifies a partition's last commit. The version alone is not enough, because after the database has lost commits,
 * different commits can reach the same version. Each commit therefore also has a random stamp.
 *
 * @param version the partition's version after the commit; 0 if the partition was never written
 * @param stamp the commit's stamp, or {@link #NO_STAMP}
 */
public record CommitId(long version, long stamp) {

    /** The stamp of a commit that was imported, or written before the catalogue had stamps. */
    public static final long NO_STAMP = 0;

    /** The commit id of a partition that was never written. */
    public static final CommitId NONE = new CommitId(0, NO_STAMP);

    /** Returns a stamp for a new commit. */
    public static long newStamp(RandomGenerator random) {
        return random.nextLong(NO_STAMP + 1, Long.MAX_VALUE);
    }

    /** Whether the two ids refer to the same commit. If either has no stamp, only the versions are compared. */
    public boolean matches(CommitId other) {
        return version == other.version && (stamp == other.stamp || stamp == NO_STAMP || other.stamp == NO_STAMP);
    }
}
