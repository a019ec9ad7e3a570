package dev.shelfmark.plugin.broker;

import dev.shelfmark.kafka.KafkaExceptions;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.jspecify.annotations.Nullable;

/**
 * Keeps Kafka's retention by size from deleting more than {@code retention.bytes} requires.
 *
 * <p>A pass of retention lists the partition, adds up the sizes, walks the lists of the epochs up to the first segment to
 * keep, moves the log start offset, and then deletes one segment after the other. Segments below the log start offset
 * count towards the size, but their deletion does not lower it. So a pass that finds such segments deletes as many
 * bytes again from the live log. Such segments exist after a deletion has failed, after another leader was interrupted,
 * when deleted rows come back, and after the deletion of a segment within which another one lies.
 * Such an inner segment may also lie below the log start offset while the outer one ends the walk before it. So a segment
 * that ends inside an earlier finished one of the same lineage does not count.
 *
 * <p>Kafka does not tell the log start offset. So <b>a pass may count tiered segments only if it finds exactly the
 * segments that this leader's last pass has left</b>, plus newer uploads. Any other pass sees the segments {@link
 * Uncounted}, and removes only what lies below the log start offset or is too old. The segments themselves are
 * compared, so it does not matter what has changed them, and a change that leaves them alone delays nothing.
 *
 * <p>Thread-safe. A pass belongs to the thread that began it.
 */
public final class RetentionPasses {

    private final Map<TopicIdPartition, Term> led = new ConcurrentHashMap<>();

    @SuppressWarnings("ThreadLocalUsage") // Not static, because a JVM may run several brokers.
    private final ThreadLocal<@Nullable Pass> currentPass = new ThreadLocal<>();

    /** The time for which this broker leads a partition. */
    private static final class Term {

        /** What the last pass has left; null if there was none, if it has failed, and while it deletes a segment. */
        private volatile @Nullable SegmentDigest left;

        /** Whether a deletion has failed on a thread with an unknown name, which is then taken for retention. */
        private volatile boolean hasUnknownThreads;

        boolean runsRetentionOn(BrokerThread thread) {
            return thread == BrokerThread.RETENTION || (hasUnknownThreads && thread.mayRunRetention());
        }
    }

    /** Begins a term for those partitions that this broker did not lead already. */
    public void onBecomeLeader(Collection<TopicIdPartition> partitions) {
        partitions.forEach(partition -> led.computeIfAbsent(partition, unused -> new Term()));
    }

    /** Records that this broker no longer leads these partitions. */
    public void onResignation(Collection<TopicIdPartition> partitions) {
        partitions.forEach(led::remove);
    }

    /** Returns a partition's segments as the calling thread may see them. If it runs retention, its pass begins. */
    public Iterator<RemoteLogSegmentMetadata> begin(
            TopicIdPartition partition, Iterator<RemoteLogSegmentMetadata> segments) {
        Term term = led.get(partition);
        if (term == null || !term.runsRetentionOn(BrokerThread.current())) {
            return segments;
        }
        Pass pass = new Pass(partition, term);
        currentPass.set(pass);
        return pass.ofPartition(segments);
    }

    /** Ends the calling thread's pass, if it has one, because the thread begins another task. */
    public void end() {
        currentPass.remove();
    }

    /** Records that a read of the calling thread has failed, which interrupts its pass. */
    public void onReadFailure() {
        Pass pass = currentPass.get();
        if (pass != null) {
            pass.term.left = null;
        }
    }

    /**
     * Returns an epoch's segments as the calling thread may see them.
     *
     * @throws ReplicaNotAvailableException if the thread's pass has counted unexpected segments. The next pass counts
     *     nothing
     */
    public Iterator<RemoteLogSegmentMetadata> ofEpoch(
            TopicIdPartition partition, Iterator<RemoteLogSegmentMetadata> segments) {
        Pass pass = passOver(partition);
        return pass == null ? segments : pass.ofEpoch(segments);
    }

    /** Follows an update by the calling thread. The returned future completes after its outcome is recorded. */
    public CompletableFuture<Void> trackUpdate(RemoteLogSegmentMetadataUpdate update, CompletableFuture<Void> write) {
        Term term = led.get(update.topicIdPartition());
        if (term == null
                || update.state() == RemoteLogSegmentState.COPY_SEGMENT_FINISHED
                || !BrokerThread.current().mayRunRetention()) {
            return write;
        }
        Pass pass = passOver(update.topicIdPartition());
        if (pass != null) {
            return pass.trackDeletion(update, write);
        }
        return write.whenComplete((done, failure) -> {
            if (failure != null) {
                term.hasUnknownThreads = true;
            }
        });
    }

    private @Nullable Pass passOver(TopicIdPartition partition) {
        Pass pass = currentPass.get();
        return pass != null && pass.partition.equals(partition) ? pass : null;
    }

    /** One run of Kafka's retention task for one partition. */
    private static final class Pass {
        private final TopicIdPartition partition;
        private final Term term;

        /** The segments that this pass must find in order to count them; null if the pass counts nothing. */
        private final @Nullable SegmentDigest expected;

        private final SegmentDigest.Builder found;

        /** The segments that this pass has found and not deleted; null if they differ from the expected segments. */
        private volatile @Nullable SegmentDigest remaining;

        /**
         * Whether one segment lies within another, as after a leader change. Deleting the outer one may leave the inner
         * one behind.
         */
        private boolean hasNestedSegments;

        /** The finished segments that end before a finished one that is listed earlier. */
        private final Set<RemoteLogSegmentId> inner = new HashSet<>();

        private @Nullable RemoteLogSegmentMetadata withHighestEnd;

        /** An unfinished upload does not count, so it cannot stand for the segments within it. */
        private @Nullable RemoteLogSegmentMetadata finishedWithHighestEnd;

        Pass(TopicIdPartition partition, Term term) {
            this.partition = partition;
            this.term = term;
            this.expected = term.left;
            this.found = new SegmentDigest.Builder(expected);
            term.left = null;
        }

        Iterator<RemoteLogSegmentMetadata> ofPartition(Iterator<RemoteLogSegmentMetadata> segments) {
            Iterator<RemoteLogSegmentMetadata> digested = new Iterator<>() {
                private boolean hasEnded;

                @Override
                public boolean hasNext() {
                    if (!hasEnded && !segments.hasNext()) {
                        hasEnded = true;
                        onListed();
                    }
                    return !hasEnded;
                }

                @Override
                public RemoteLogSegmentMetadata next() {
                    RemoteLogSegmentMetadata segment = segments.next();
                    found.add(segment);
                    noteNesting(segment);
                    return expected != null && isInner(segment) ? Uncounted.inPartition(segment) : segment;
                }
            };
            return expected == null ? Uncounted.ofPartition(digested) : digested;
        }

        /** Finds all nesting in a list that is ordered by start offset, as the catalogue's is. */
        private void noteNesting(RemoteLogSegmentMetadata segment) {
            if (segment.state() == RemoteLogSegmentState.COPY_SEGMENT_FINISHED) {
                hasNestedSegments |= withHighestEnd != null && liesWithin(segment, withHighestEnd);
                if (finishedWithHighestEnd != null && isCountedWithin(segment, finishedWithHighestEnd)) {
                    inner.add(segment.remoteLogSegmentId());
                }
                finishedWithHighestEnd = withHigherEnd(finishedWithHighestEnd, segment);
            }
            withHighestEnd = withHigherEnd(withHighestEnd, segment);
        }

        private static RemoteLogSegmentMetadata withHigherEnd(
                @Nullable RemoteLogSegmentMetadata earlier, RemoteLogSegmentMetadata later) {
            return earlier == null || later.endOffset() > earlier.endOffset() ? later : earlier;
        }

        private static boolean liesWithin(RemoteLogSegmentMetadata segment, RemoteLogSegmentMetadata outer) {
            return segment.startOffset() >= outer.startOffset() && segment.endOffset() <= outer.endOffset();
        }

        /**
         * Whether counting the outer segment counts this one's records too. A segment of another lineage must stay
         * visible: without it, Kafka would conclude that all segments belong to its log.
         */
        private static boolean isCountedWithin(RemoteLogSegmentMetadata segment, RemoteLogSegmentMetadata outer) {
            return liesWithin(segment, outer)
                    && segment.endOffset() < outer.endOffset()
                    && epochAt(segment.endOffset(), segment) == epochAt(segment.endOffset(), outer);
        }

        private static int epochAt(long offset, RemoteLogSegmentMetadata segment) {
            return segment.segmentLeaderEpochs().entrySet().stream()
                    .filter(epoch -> epoch.getValue() <= offset)
                    .mapToInt(Map.Entry::getKey)
                    .max()
                    .orElse(-1);
        }

        private boolean isInner(RemoteLogSegmentMetadata segment) {
            return inner.contains(segment.remoteLogSegmentId());
        }

        private void onListed() {
            if (!found.differs()) {
                remaining = found.build();
                term.left = remaining;
            }
        }

        /** Kafka asks for these lists before it moves the log start offset. */
        Iterator<RemoteLogSegmentMetadata> ofEpoch(Iterator<RemoteLogSegmentMetadata> segments) {
            if (expected == null) {
                return Uncounted.ofEpoch(segments, segment -> true);
            }
            if (found.differs()) {
                throw KafkaExceptions.notReady("retention of " + partition.topicPartition()
                        + " begins again, because its segments are not those that the last pass has left");
            }
            // Rows may also come back between two lists.
            return Uncounted.ofEpoch(
                    segments, segment -> segment.startOffset() < found.lowestStartOffset() || isInner(segment));
        }

        CompletableFuture<Void> trackDeletion(RemoteLogSegmentMetadataUpdate update, CompletableFuture<Void> write) {
            // If the remote storage fails to delete, no further update comes.
            term.left = null;
            return write.thenRun(() -> {
                SegmentDigest before = hasNestedSegments ? null : remaining;
                if (before != null && update.state() == RemoteLogSegmentState.DELETE_SEGMENT_FINISHED) {
                    remaining = before.without(update.remoteLogSegmentId());
                    term.left = remaining;
                }
            });
        }
    }
}
