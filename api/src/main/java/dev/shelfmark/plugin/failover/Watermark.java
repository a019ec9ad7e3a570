package dev.shelfmark.plugin.failover;

import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionHead;
import java.time.Instant;
import java.util.Comparator;
import java.util.Map;

/**
 * How far this replica's Kafka was told that a partition is tiered. Kafka may have dropped its local copy of all records up
 * to there, so the catalogue must cover them.
 *
 * @param minVersion the first version of the {@linkplain Generations generation} in which Kafka was told
 * @param epoch the leader epoch of the offset; -1 if Kafka was told nothing in that generation
 * @param offset the last tiered offset of that epoch
 * @param toldAtSeconds when Kafka was told, in seconds since 1970, as generations are numbered
 */
record Watermark(long minVersion, int epoch, long offset, long toldAtSeconds) {

    /** Of a partition about which Kafka was told nothing. Every catalogue has reached it. */
    static final Watermark NONE = atVersion(0);

    /** The log of a replica has its epochs in ascending order, so a later epoch is further on, whatever its offset. */
    private static final Comparator<Watermark> ORDER = Comparator.comparingInt(Watermark::epoch)
            .thenComparingLong(Watermark::offset)
            .thenComparingLong(Watermark::minVersion);

    /** Returns a watermark that asks for a version, and for no offset. */
    static Watermark atVersion(long minVersion) {
        return new Watermark(minVersion, -1, -1, 0);
    }

    /** Returns the watermark of an offset that Kafka is told now, from a partition with this head. */
    static Watermark of(PartitionHead head, int epoch, long offset, Instant now) {
        return new Watermark(Generations.firstVersionOf(head.version()), epoch, offset, now.getEpochSecond());
    }

    long generation() {
        return Generations.of(minVersion);
    }

    boolean hasOffset() {
        return epoch >= 0;
    }

    /** Whether telling Kafka this offset is no news. */
    boolean covers(int otherEpoch, long otherOffset) {
        return otherEpoch < epoch || (otherEpoch == epoch && otherOffset <= offset);
    }

    /** Returns the further of the two watermarks, in the later of their generations. */
    Watermark merge(Watermark other) {
        Watermark mine = inGenerationOf(other.minVersion);
        Watermark theirs = other.inGenerationOf(minVersion);
        return ORDER.compare(mine, theirs) >= 0 ? mine : theirs;
    }

    private Watermark inGenerationOf(long version) {
        if (Generations.of(version) <= generation()) {
            return this;
        }
        return isVoidAt(version) ? atVersion(version) : new Watermark(version, epoch, offset, toldAtSeconds);
    }

    /**
     * Whether a repair, or the end of the topic's tiering, has begun a generation since Kafka was told. These may lower offsets
     * on purpose. One that began earlier does not count: this broker may have gone on uploading through a second primary.
     */
    boolean isVoidAt(long version) {
        return version >= voidingVersion();
    }

    /** Returns the lowest version at which this watermark is void. */
    long voidingVersion() {
        return Generations.firstVersion(Math.max(generation(), toldAtSeconds) + 1);
    }

    /**
     * Whether the catalogue has all that Kafka was told. Otherwise it is <em>behind</em>. Only the watermark's own epoch
     * counts: after an unclean election, another epoch may have higher offsets that are not in this replica's log.
     */
    boolean isReachedBy(PartitionHead head) {
        return isVoidAt(head.version()) || (head.version() >= minVersion && isReachedBy(head.storedOffsets()));
    }

    /** Whether these highest offsets have reached the watermark's offset. */
    boolean isReachedBy(Map<Integer, Long> highestOffsets) {
        return !hasOffset() || highestOffsets.getOrDefault(epoch, Long.MIN_VALUE) >= offset;
    }

    /** Says what a head that is behind lacks, as a sentence without a full stop. */
    String describeLoss(PartitionHead head) {
        if (head.version() < minVersion) {
            return "it is at version " + head.version() + ", and this broker has seen version " + minVersion;
        }
        Long highest = head.highestOffsets().get(epoch);
        return "it has " + (highest == null ? "no offset" : "the offsets up to " + highest) + " of leader epoch "
                + epoch + ", and this broker has seen them tiered up to " + offset;
    }
}
