package dev.shelfmark.plugin.failover;

import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionSummary;
import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The highest tiered offset of a partition that the plugin has acknowledged to this broker. The broker may have dropped
 * its local copy of all records up to that offset, so the catalogue must cover them.
 *
 * <p>For example, a leader has uploaded offsets up to 199 in epoch 4, so its watermark is {@code {4=199}}. After a
 * failover the catalogue ends at offset 99 of that epoch. The catalogue is then below the watermark, so lookups fail
 * until the broker has replayed the lost upload from its journal.
 *
 * @param minVersion the first version of the {@linkplain Generations generation} in which the offset was acknowledged
 * @param offsets the highest acknowledged offset of the latest leader epoch; empty if there is none. If an unclean
 *     election has since brought back an earlier epoch, that epoch's offset is included too. Unmodifiable
 * @param raisedAtSeconds when an offset was last acknowledged, in seconds since 1970 like a generation's number
 */
record Watermark(long minVersion, NavigableMap<Integer, Long> offsets, long raisedAtSeconds) {

    /** The watermark of a partition without an acknowledged offset. Every catalogue has reached it. */
    static final Watermark NONE = atVersion(0);

    Watermark {
        offsets = Collections.unmodifiableNavigableMap(new TreeMap<>(offsets));
    }

    static Watermark atVersion(long minVersion) {
        return new Watermark(minVersion, Collections.emptyNavigableMap(), 0);
    }

    /**
     * Returns the watermark for an offset that is being acknowledged now, while the partition is at the given version.
     */
    static Watermark of(long version, int epoch, long offset, Instant now) {
        return new Watermark(
                Generations.firstVersionOf(version), new TreeMap<>(Map.of(epoch, offset)), now.getEpochSecond());
    }

    /** Whether, in each epoch of {@code wanted}, the highest offset is at least the wanted offset. */
    static boolean reach(Map<Integer, Long> highestOffsets, Map<Integer, Long> wanted) {
        for (Map.Entry<Integer, Long> offset : wanted.entrySet()) {
            if (highestOffsets.getOrDefault(offset.getKey(), Long.MIN_VALUE) < offset.getValue()) {
                return false;
            }
        }
        return true;
    }

    /** Returns the offset of the latest epoch, or {@link EpochOffset#NONE} if there is no epoch. */
    static EpochOffset latestOf(NavigableMap<Integer, Long> offsets) {
        Map.Entry<Integer, Long> latest = offsets.lastEntry();
        return latest == null ? EpochOffset.NONE : new EpochOffset(latest.getKey(), latest.getValue());
    }

    long generation() {
        return Generations.of(minVersion);
    }

    /** Whether this offset has already been acknowledged. */
    boolean covers(int epoch, long offset) {
        return reach(offsets, Map.of(epoch, offset));
    }

    /**
     * Merges two watermarks, keeping the higher offset in each epoch. A later epoch replaces the earlier epochs,
     * because the catalogue has no gap below it, and after an unclean election an earlier epoch may never reach its old
     * offset again.
     */
    Watermark raisedTo(Watermark other) {
        Watermark before = inGenerationOf(other.minVersion);
        Watermark added = other.inGenerationOf(minVersion);
        NavigableMap<Integer, Long> merged = new TreeMap<>(added.offsets);
        if (merged.isEmpty() || before.offsets.ceilingKey(merged.lastKey()) != null) {
            before.offsets.forEach((epoch, offset) -> merged.merge(epoch, offset, Math::max));
        }
        return new Watermark(
                Math.max(minVersion, other.minVersion),
                merged,
                Math.max(before.raisedAtSeconds, added.raisedAtSeconds));
    }

    private Watermark inGenerationOf(long version) {
        return isVoidAt(version) ? atVersion(version) : this;
    }

    /**
     * Whether the watermark no longer applies, because a repair or the end of tiering has since begun a generation, and
     * may have lowered offsets on purpose. A generation that began before the watermark was raised does not count,
     * because this broker may have kept uploading to a second primary database that never saw it.
     */
    boolean isVoidAt(long version) {
        return version >= voidingVersion();
    }

    /** Returns the lowest version at which this watermark is void. */
    long voidingVersion() {
        return Generations.firstVersion(Math.max(generation(), raisedAtSeconds) + 1);
    }

    /**
     * Whether the catalogue has everything that was acknowledged. Otherwise the database has lost commits. Only the watermark's own epochs
     * count: after an unclean election, another epoch may have higher offsets that are not in this replica's log.
     */
    boolean isReachedBy(PartitionSummary summary) {
        return isVoidAt(summary.version())
                || (summary.version() >= minVersion && reach(summary.storedOffsets(), offsets));
    }

    /** Describes how a partition falls short of this watermark, as a sentence without a full stop. */
    String describeLoss(PartitionSummary summary) {
        if (summary.version() < minVersion) {
            return "the partition is at version " + summary.version() + ", but this broker has seen version "
                    + minVersion;
        }
        Map<Integer, Long> found = new TreeMap<>(summary.highestOffsets());
        found.keySet().retainAll(offsets.keySet());
        return "its highest offset in each leader epoch is " + found + ", but this broker has seen " + offsets;
    }
}
