package dev.shelfmark.plugin.failover;

import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** One record of a broker's {@link Journal}, about one partition. */
sealed interface JournalEntry {

    /** Returns a lower bound for the partition's watermark once this entry is written. */
    Watermark watermark();

    /**
     * A rise in the watermark, together with the rows between its old and its new position.
     *
     * @param from for each epoch, the offset just below these rows. The rows can be replayed without leaving a gap only
     *     if the catalogue has reached these offsets
     * @param segments the finished segments between {@code from} and the watermark, by ascending offset. Segments that
     *     retention had already deleted are left out
     */
    record Uploads(Watermark watermark, Map<Integer, Long> from, List<SegmentRecord> segments)
            implements JournalEntry {}

    /**
     * One commit in the deletion of a whole partition, after its topic was deleted or its tiering was turned off.
     *
     * @param watermark the start of the new generation if this commit set the deletion mark or deleted the last
     *     segment; otherwise {@link Watermark#NONE}
     * @param generation the generation in which the segments were deleted
     * @param firstOffset the lowest start offset among the segments in this commit
     * @param states the state that each segment has reached, by its id
     */
    record Deletions(Watermark watermark, long generation, long firstOffset, Map<UUID, SegmentState> states)
            implements JournalEntry {

        /** Whether this commit withdrew the highest offsets, because all segments were deleted or being deleted. */
        boolean endsTiering() {
            return !watermark.equals(Watermark.NONE);
        }
    }

    /**
     * A watermark without rows. It preserves a partition's watermark after the partition's other entries have expired.
     *
     * @param highestRecorded the highest offset that the journal has ever recorded for this replica, or empty if this
     *     entry does not say
     */
    record WatermarkOnly(Watermark watermark, Optional<EpochOffset> highestRecorded) implements JournalEntry {

        WatermarkOnly(Watermark watermark) {
            this(watermark, Optional.empty());
        }
    }

    /** Kafka has stopped the partition, so this broker no longer relies on its uploads. */
    record Stopped() implements JournalEntry {
        @Override
        public Watermark watermark() {
            return Watermark.NONE;
        }
    }
}
