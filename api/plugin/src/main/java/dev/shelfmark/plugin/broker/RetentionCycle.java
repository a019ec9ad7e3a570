package dev.shelfmark.plugin.broker;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;

import dev.shelfmark.plugin.broker.LocalLogs.LogStart;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * Decides which segments one run of Kafka's retention task may see, so that it deletes no more than
 * {@code retention.bytes} requires. Segments are only ever left out of a list, and never changed.
 *
 * <p>Kafka lists the partition, adds up the sizes, goes through each epoch's list until it finds a segment to keep,
 * moves the log start offset, and then deletes one segment after the other. Its sum is too high in two situations:
 *
 * <ul>
 *   <li><b>Segments lie below the log start offset</b>, for example because their deletion has failed. With 20 segments
 *       and a limit of 16, a cycle expires 4, and if their deletion fails, the next cycle expires 4 more.
 *   <li><b>The leader does not know the highest tiered offset yet</b>, so it counts a segment twice if it is both local
 *       and tiered (KAFKA-20732).
 * </ul>
 *
 * <p>An {@link Ordinary} cycle therefore sees neither of these, and is followed by a {@link CleanUp} if there are
 * <i>pending deletions</i>: segments that Kafka deletes without moving the log start offset. It is safe to hide the beginning
 * of a list below that offset, and the end of a list. A segment in between must stay, because Kafka would otherwise
 * move the log start offset past it.
 *
 * <p>Each segment is judged when it is listed, because a failover or a repair can bring rows back at any moment. Not
 * thread-safe; a cycle belongs to one thread.
 */
sealed interface RetentionCycle {

    /** Whether a segment belongs in the partition's list, which Kafka reads to its end before any other list. */
    boolean showsInPartition(RemoteLogSegmentMetadata segment);

    /** Whether a segment belongs in the list of one of its epochs, from which Kafka selects what to delete. */
    boolean showsInEpoch(RemoteLogSegmentMetadata segment);

    /** Explains to an operator why this cycle has just hidden a segment. */
    String whyHidden(RemoteLogSegmentMetadata segment);

    /** How Kafka's retention treats a segment in DELETE_SEGMENT_STARTED. */
    enum UnfinishedDeletions {
        /** From 4.0 on, Kafka finishes the deletion without counting the segment or moving the log start offset. */
        ARE_RETRIED,
        /** Kafka 3.9 counts and expires the segment like a finished one. */
        EXPIRE_AGAIN;

        private boolean retries(RemoteLogSegmentMetadata segment) {
            return this == ARE_RETRIED && segment.state() == DELETE_SEGMENT_STARTED;
        }
    }

    /** A cycle that sees what Kafka should count, and so expires segments by the topic's limits. */
    final class Ordinary implements RetentionCycle {

        private final LogStart log;
        private final long knownOffset;
        private final UnfinishedDeletions deletions;
        private final Runnable onPendingDeletion;
        private final OffsetRanges finished = new OffsetRanges();

        /** The start of the first segment that Kafka may also count as a local one. */
        private long countsTwiceFrom = Long.MAX_VALUE;

        /**
         * @param knownOffset the highest tiered offset that the leader is certain to know
         * @param onPendingDeletion is told whenever a pending deletion is hidden
         */
        Ordinary(LogStart log, long knownOffset, UnfinishedDeletions deletions, Runnable onPendingDeletion) {
            this.log = log;
            this.knownOffset = knownOffset;
            this.deletions = deletions;
            this.onPendingDeletion = onPendingDeletion;
        }

        /**
         * {@inheritDoc}
         *
         * <p>Once this list has had the same sum as the epochs' lists, Kafka 4.3 takes its sum from here alone. The
         * pending deletions must therefore be missing here too. Segments that count twice must stay, so that the sums differ.
         */
        @Override
        public boolean showsInPartition(RemoteLogSegmentMetadata segment) {
            return examine(segment);
        }

        @Override
        public boolean showsInEpoch(RemoteLogSegmentMetadata segment) {
            return examine(segment) && segment.startOffset() < countsTwiceFrom && !isReplaced(segment);
        }

        @Override
        public String whyHidden(RemoteLogSegmentMetadata segment) {
            if (log.isAfter(segment)) {
                return "they lie before the log, which starts at offset " + log.offset() + " in epoch " + log.epoch()
                        + ". A clean-up cycle will try to delete them";
            }
            if (deletions.retries(segment)) {
                return "their deletion has begun. A clean-up cycle will try to finish it";
            }
            return isReplaced(segment)
                    ? "their deletion has begun, and Kafka already counts the same offsets in newer segments or on disk"
                    : "the leader may not know yet that the offsets from " + countsTwiceFrom
                            + " on are tiered, and would count their local copies as well";
        }

        /** Takes note of a segment, and returns false if it is a pending deletion. */
        private boolean examine(RemoteLogSegmentMetadata segment) {
            if (log.isAfter(segment) || deletions.retries(segment)) {
                onPendingDeletion.run();
                return false;
            }
            if (segment.state() == COPY_SEGMENT_FINISHED) {
                finished.add(segment.startOffset(), segment.endOffset());
                if (segment.endOffset() >= log.localOffset() && segment.endOffset() > knownOffset) {
                    countsTwiceFrom = Math.min(countsTwiceFrom, segment.startOffset());
                }
            }
            return true;
        }

        /**
         * Whether a segment in deletion has its offsets in finished segments or on disk, as after tiering was turned
         * off and on. Kafka 3.9 would count them twice. Any other segment in deletion must stay, or it would never go.
         */
        private boolean isReplaced(RemoteLogSegmentMetadata segment) {
            if (segment.state() != DELETE_SEGMENT_STARTED) {
                return false;
            }
            long notTiered = finished.firstMissingFrom(Math.max(segment.startOffset(), log.offset()));
            boolean awaitsUpload = notTiered >= log.localOffset() && notTiered > finished.highest();
            return notTiered > segment.endOffset() || awaitsUpload;
        }

        /** Whether segments were hidden because the leader may not know that they are tiered. */
        boolean waitsForHighestOffset() {
            return countsTwiceFrom != Long.MAX_VALUE;
        }
    }

    /**
     * A cycle that can select only pending deletions, so it does not matter that its sum is wrong.
     *
     * @param onlyBelowLogStart whether to leave out the other pending deletions. Kafka gives up at the first deletion that
     *     fails, and it turns to the epochs below the log start offset last, so one object that cannot be deleted would
     *     otherwise keep those segments for ever
     */
    record CleanUp(LogStart log, UnfinishedDeletions deletions, boolean onlyBelowLogStart) implements RetentionCycle {

        @Override
        public boolean showsInPartition(RemoteLogSegmentMetadata segment) {
            return true;
        }

        @Override
        public boolean showsInEpoch(RemoteLogSegmentMetadata segment) {
            return log.isAfter(segment) || (!onlyBelowLogStart && deletions.retries(segment));
        }

        @Override
        public String whyHidden(RemoteLogSegmentMetadata segment) {
            return "this is a clean-up cycle, which only repeats deletions"
                    + (onlyBelowLogStart ? " before the start of the log" : "");
        }
    }
}
