package dev.shelfmark.plugin.broker;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;

import dev.shelfmark.plugin.broker.LocalLogs.LogStart;
import java.util.Iterator;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * Decides which segments one run of Kafka's retention task may see, so that it deletes no more than
 * {@code retention.bytes} requires. Segments are only ever left out of a list, and never changed.
 *
 * <p>Kafka lists the partition, adds up the sizes, goes through each epoch's list until it finds a segment to keep,
 * moves the log start offset, and then deletes one segment after the other. Its sum is too high in three situations:
 *
 * <ul>
 *   <li><b>Segments lie below the log start offset</b>, for example because their deletion has failed. With 20 segments
 *       and a limit of 16, a cycle expires 4, and if their deletion fails, the next cycle expires 4 more.
 *   <li><b>The leader does not know that a segment is tiered</b>, so it counts the local copy too. A new leader may know of
 *       no segment (KAFKA-20732), and any leader misses an upload whose answer was lost or that another broker has made.
 *   <li><b>Records were uploaded twice</b>, so that some segments are {@link SecondCopies}.
 * </ul>
 *
 * <p>An {@link Ordinary} cycle therefore sees none of these, and is followed by a {@link CleanUp} if there are
 * <i>pending deletions</i>: segments that Kafka deletes without moving the log start offset. It is safe to hide the beginning
 * of a list below that offset, and the end of a list. A segment in between must stay unless others show all its records,
 * because Kafka would otherwise move the log start offset past them. A second copy finally goes as a pending deletion.
 *
 * <p>Kafka ends each cycle by deleting all segments whose epochs are older than the log's first one, whatever their offsets.
 * If every replica has lost its disk, the log starts again at offset 0 in a new epoch, and those are all tiered records. No
 * cycle therefore sees a segment that the log {@linkplain LogStart#hasAbandoned has abandoned}. Kafka would neither count
 * nor expire it, and it becomes a pending deletion once the start of the log has passed it.
 *
 * <p>Each segment is judged when it is listed, because a failover or a repair can bring rows back at any moment. Not
 * thread-safe; a cycle belongs to one thread.
 */
sealed interface RetentionCycle {

    String WHY_ABANDONED = "the log has later leader epochs at their offsets, so they may be the only copy of their"
            + " records. They go once the log start offset has passed them";

    LogStart log();

    /** Passes a list on unchanged, after looking as far ahead as the cycle needs in order to judge each segment. */
    default Iterator<RemoteLogSegmentMetadata> preview(Iterator<RemoteLogSegmentMetadata> segments) {
        return segments;
    }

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

    /**
     * Up to which offset the leader knows that records are tiered. {@link Long#MAX_VALUE} stands for no restriction.
     *
     * @param beforeAsking what a new leader is certain to know until it has asked. This applies to all segments
     * @param acknowledged what the leader has learned from answers and its own uploads. This applies only to the
     *     segments of its lineage, because it may never get as far as an abandoned one
     */
    record KnownOffsets(long beforeAsking, long acknowledged) {}

    /** A cycle that sees what Kafka should count, and so expires segments by the topic's limits. */
    final class Ordinary implements RetentionCycle {

        private final LogStart log;
        private final KnownOffsets known;
        private final UnfinishedDeletions deletions;
        private final Runnable onPendingDeletion;
        private final Runnable onWait;
        private final SecondCopies secondCopies;
        private final OffsetRanges finished = new OffsetRanges();

        /** The start of the first segment that Kafka may also count as a local one. */
        private long countsTwiceFrom = Long.MAX_VALUE;

        /**
         * @param onPendingDeletion is told whenever a pending deletion is hidden
         * @param onWait is told whenever a segment is hidden because the leader has yet to ask for the highest offset
         */
        Ordinary(
                LogStart log,
                KnownOffsets known,
                UnfinishedDeletions deletions,
                Runnable onPendingDeletion,
                Runnable onWait) {
            this.log = log;
            this.known = known;
            this.deletions = deletions;
            this.onPendingDeletion = onPendingDeletion;
            this.onWait = onWait;
            this.secondCopies = new SecondCopies(log.offset(), this::wouldCount);
        }

        @Override
        public LogStart log() {
            return log;
        }

        @Override
        public Iterator<RemoteLogSegmentMetadata> preview(Iterator<RemoteLogSegmentMetadata> segments) {
            return secondCopies.search(segments);
        }

        /**
         * {@inheritDoc}
         *
         * <p>Once this list has had the same sum as the epochs' lists, Kafka 4.3 takes its sum from here alone, so
         * whatever must not count is missing here too. However, a segment that only may be of another lineage must stay, so
         * that the sums differ and Kafka goes on checking each segment's epochs.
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
            if (log.hasAbandoned(segment)) {
                return WHY_ABANDONED;
            }
            if (deletions.retries(segment)) {
                return "their deletion has begun. A clean-up cycle will try to finish it";
            }
            if (secondCopies.contains(segment)) {
                return "other segments hold the same records. Such copies go once the log start offset has passed them";
            }
            return isReplaced(segment)
                    ? "their deletion has begun, and Kafka already counts the same offsets in newer segments or on disk"
                    : "the leader may not know yet that the offsets from " + countsTwiceFrom
                            + " on are tiered, and would count their local copies as well";
        }

        /** Takes note of a segment, and returns false if it belongs in no list. */
        private boolean examine(RemoteLogSegmentMetadata segment) {
            if (log.isAfter(segment) || deletions.retries(segment)) {
                onPendingDeletion.run();
                return false;
            }
            if (log.hasAbandoned(segment)) {
                return false;
            }
            if (segment.state() != COPY_SEGMENT_FINISHED) {
                return true;
            }
            finished.add(segment.startOffset(), segment.endOffset() + 1);
            boolean waits = isLocalAbove(known.beforeAsking(), segment);
            if (waits) {
                onWait.run();
            }
            boolean isUnacknowledged = isUnacknowledged(segment);
            if (waits || isUnacknowledged) {
                countsTwiceFrom = Math.min(countsTwiceFrom, segment.startOffset());
            }
            return !isUnacknowledged && !secondCopies.contains(segment);
        }

        private boolean wouldCount(RemoteLogSegmentMetadata segment) {
            return segment.state() == COPY_SEGMENT_FINISHED
                    && log.lineage().contains(segment)
                    && !isUnacknowledged(segment);
        }

        private boolean isUnacknowledged(RemoteLogSegmentMetadata segment) {
            return isLocalAbove(known.acknowledged(), segment) && log.lineage().contains(segment);
        }

        private boolean isLocalAbove(long offset, RemoteLogSegmentMetadata segment) {
            return segment.endOffset() >= log.localOffset() && segment.endOffset() > offset;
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
            return !log.hasAbandoned(segment);
        }

        @Override
        public boolean showsInEpoch(RemoteLogSegmentMetadata segment) {
            return log.isAfter(segment) || (!onlyBelowLogStart && deletions.retries(segment));
        }

        @Override
        public String whyHidden(RemoteLogSegmentMetadata segment) {
            if (log.hasAbandoned(segment)) {
                return WHY_ABANDONED;
            }
            return "this is a clean-up cycle, which only repeats deletions"
                    + (onlyBelowLogStart ? " before the start of the log" : "");
        }
    }
}
