package dev.shelfmark.plugin.broker;

import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps Kafka's retention by size from deleting more than {@code retention.bytes} requires.
 *
 * <p>In each cycle, Kafka lists the partition, adds up the sizes, walks the lists of the epochs up to the first segment to keep,
 * moves the log start offset, and then deletes one segment after the other. The sum is too high in three situations:
 *
 * <ul>
 *   <li><b>Segments lie below the log start offset</b>, because a deletion has failed, another leader was interrupted, or deleted
 *       rows have come back. They count towards the size, but Kafka does not subtract them when it selects them. For example, with
 *       20 segments and a limit of 16, a cycle gives up 4. If their deletion fails, the next cycle gives up 4 more.
 *   <li><b>The broker does not know the highest tiered offset</b>, so segments that are both local and tiered count twice.
 *       Before Kafka 4.4 (KAFKA-20732), a restarted leader learns that offset only from its copy task, which never runs if copying
 *       is disabled. On every version, a former follower goes by its last poll until then.
 *   <li><b>One segment lies within another</b>, as after a leader change. The inner segment may be below the log start offset
 *       while the outer segment ends the walk before it.
 * </ul>
 *
 * <p>The cure is always to show segments as {@link Uncounted}, so that they still expire by time and by log start offset. Inner
 * segments never count. The others count only if the broker knows the highest tiered offset, and if <b>the cycle finds exactly
 * the segments that this leader's last cycle has left</b>, plus newer uploads. That comparison stands in for the log start
 * offset, which Kafka does not tell the plugin.
 *
 * <p>Kafka counts its local segments in any case. Without the highest tiered offset these include tiered ones, and they stay on
 * disk for minutes after they have expired, so every cycle would expire the same excess again. Only in this situation does
 * retention pause after a deletion.
 *
 * <p>Thread-safe. A cycle belongs to the thread that began it, and any thread with an unknown name may begin one.
 */
public final class RetentionCycles {

    private static final Logger LOG = LoggerFactory.getLogger(RetentionCycles.class);

    /** After so many cycles without the highest tiered offset, the copy task is probably not just late. */
    private static final int CYCLES_UNTIL_WARNING = 10;

    /** Twice the default of {@code log.retention.check.interval.ms}, at which Kafka deletes expired local segments. */
    private static final Duration LOCAL_DELETION_TIME = Duration.ofMinutes(10);

    private final boolean countsSegmentsInDeletion;
    private final Ticker ticker;
    private final Map<TopicIdPartition, Leadership> led = new ConcurrentHashMap<>();

    /** The highest tiered offset that the broker was last told of each partition, which it keeps when it is elected. */
    private final Map<TopicIdPartition, Long> lastAnswers = new ConcurrentHashMap<>();

    @SuppressWarnings("ThreadLocalUsage") // Not static, because a JVM may run several brokers.
    private final ThreadLocal<@Nullable Cycle> currentCycle = new ThreadLocal<>();

    private final AtomicReference<@Nullable String> firstUnknownThread = new AtomicReference<>();

    /** The time for which this broker leads a partition. */
    private static final class Leadership {
        /** What the last cycle has left; null if there was none, if it has failed, and while it deletes a segment. */
        private volatile @Nullable SegmentDigest left;

        /** The highest end of the finished segments that the last cycle has found; -1 for none. */
        private volatile long highestEnd = -1;

        /** Whether the broker has asked for the highest tiered offset since its election. Its uploads then keep it current. */
        private volatile boolean hasAsked;

        /** Until when the local log may still hold segments that a cycle has expired by size; null before the first. */
        private volatile @Nullable Deadline localDeletion;

        private final AtomicInteger cyclesWithoutOffset = new AtomicInteger();
    }

    /** Creates the instance for the running broker. */
    public RetentionCycles(Ticker ticker) {
        // Kafka 4.0 added this method. It identifies 3.9 also under a vendor's own version number.
        this(
                Stream.of(RemoteLogMetadataManager.class.getMethods())
                        .noneMatch(method -> method.getName().equals("isReady")),
                ticker);
    }

    /**
     * @param countsSegmentsInDeletion whether Kafka treats DELETE_SEGMENT_STARTED like a finished segment, as 3.9 does. Later
     *     versions do not count such a segment, and finish its deletion without moving the log start offset
     */
    RetentionCycles(boolean countsSegmentsInDeletion, Ticker ticker) {
        this.ticker = ticker;
        this.countsSegmentsInDeletion = countsSegmentsInDeletion;
    }

    /** Begins a leadership for those partitions that this broker did not lead already. */
    public void onBecomeLeader(Collection<TopicIdPartition> partitions) {
        partitions.forEach(partition -> led.computeIfAbsent(partition, unused -> new Leadership()));
    }

    /** Records that this broker no longer leads these partitions. */
    public void onResignation(Collection<TopicIdPartition> partitions) {
        partitions.forEach(led::remove);
    }

    /** Forgets partitions that this broker no longer has. */
    public void onStopPartitions(Collection<TopicIdPartition> partitions) {
        onResignation(partitions);
        partitions.forEach(lastAnswers::remove);
    }

    /** Records that the calling thread was told a partition's highest tiered offset. */
    public void onHighestOffsetAnswered(TopicIdPartition partition, long offset) {
        lastAnswers.put(partition, offset);
        // A follower's poll may have begun before the election.
        if (BrokerThread.current() != BrokerThread.FOLLOWER) {
            onLeaderAsked(partition);
        }
    }

    /** Records that an upload begins. The copy task has then asked for the highest tiered offset, even if there was none. */
    public void onUpload(TopicIdPartition partition) {
        onLeaderAsked(partition);
    }

    private void onLeaderAsked(TopicIdPartition partition) {
        Leadership leadership = led.get(partition);
        if (leadership != null) {
            leadership.hasAsked = true;
        }
    }

    private boolean knowsHighestOffset(TopicIdPartition partition, Leadership leadership) {
        return leadership.hasAsked || lastAnswers.getOrDefault(partition, -1L) >= leadership.highestEnd;
    }

    /** Returns a partition's segments as the calling thread may see them. If it may run retention, its cycle begins. */
    public Iterator<RemoteLogSegmentMetadata> begin(
            TopicIdPartition partition, Iterator<RemoteLogSegmentMetadata> segments) {
        Leadership leadership = led.get(partition);
        if (leadership == null || !BrokerThread.RETENTION.mayBeCalling()) {
            return segments;
        }
        if (BrokerThread.current() == BrokerThread.OTHER) {
            firstUnknownThread.compareAndSet(null, Thread.currentThread().getName());
        }
        if (!knowsHighestOffset(partition, leadership)) {
            leadership.left = null;
            warnIfOverdue(partition, leadership);
        }
        Cycle cycle = new Cycle(partition, leadership);
        currentCycle.set(cycle);
        return cycle.ofPartition(segments);
    }

    private static void warnIfOverdue(TopicIdPartition partition, Leadership leadership) {
        if (leadership.cyclesWithoutOffset.incrementAndGet() == CYCLES_UNTIL_WARNING) {
            LOG.warn(
                    "The tiered segments of {} do not count towards retention.bytes until this broker begins to copy the"
                            + " partition, because Kafka would count some of them twice. Retention by time continues."
                            + " See docs/design/reliability.md",
                    partition.topicPartition());
        }
    }

    /** Tells operators if Kafka has listed a partition on a thread whose name the plugin does not know. */
    public Optional<String> unknownThreadNote() {
        return Optional.ofNullable(firstUnknownThread.get())
                .map(name -> "Kafka runs retention or deletes topics on the thread '" + name
                        + "', whose name this release of Shelfmark does not know. Records stay protected, but that work"
                        + " fails sooner if the database is slow. Upgrade Shelfmark");
    }

    /** Ends the calling thread's cycle, if it has one, because the thread begins another task. */
    public void end() {
        currentCycle.remove();
    }

    /** Records that a read of the calling thread has failed, which interrupts its cycle. */
    public void onReadFailure() {
        Cycle cycle = currentCycle.get();
        if (cycle != null) {
            cycle.leadership.left = null;
        }
    }

    /** Whether the calling thread is in a cycle of this partition. */
    public boolean isRunningOn(TopicIdPartition partition) {
        return cycleOver(partition) != null;
    }

    /**
     * Returns an epoch's segments as the calling thread's cycle may see them. It must {@linkplain #isRunningOn have one}.
     *
     * @throws ReplicaNotAvailableException if the cycle must not go on. Kafka tries again with its next cycle
     */
    public Iterator<RemoteLogSegmentMetadata> ofEpoch(int epoch, Iterator<RemoteLogSegmentMetadata> segments) {
        return Objects.requireNonNull(currentCycle.get()).ofEpoch(epoch, segments);
    }

    /** Follows an update by the calling thread. The returned future completes after its outcome is recorded. */
    public CompletableFuture<Void> trackUpdate(RemoteLogSegmentMetadataUpdate update, CompletableFuture<Void> write) {
        Cycle cycle = cycleOver(update.topicIdPartition());
        return cycle == null || update.state() == RemoteLogSegmentState.COPY_SEGMENT_FINISHED
                ? write
                : cycle.trackDeletion(update, write);
    }

    private @Nullable Cycle cycleOver(TopicIdPartition partition) {
        Cycle cycle = currentCycle.get();
        return cycle != null && cycle.partition.equals(partition) ? cycle : null;
    }

    /** One run of Kafka's retention task for one partition. */
    private final class Cycle {
        private final TopicIdPartition partition;
        private final Leadership leadership;

        /** The segments that this cycle must find in order to count them; null if the cycle counts nothing. */
        private final @Nullable SegmentDigest expected;

        private final SegmentDigest.Builder found;

        /** The segments that this cycle has found and not deleted; null if they differ from the expected segments. */
        private volatile @Nullable SegmentDigest remaining;

        /**
         * Whether one segment lies within another, as after a leader change. Deleting the outer one may leave the inner
         * one behind.
         */
        private boolean hasNestedSegments;

        /** The finished segments that end before a finished one that is listed earlier. */
        private final Set<RemoteLogSegmentId> inner = new HashSet<>();

        private final Set<Integer> listedEpochs = new HashSet<>();

        /** Whether Kafka has listed an epoch twice. It does so whenever {@code retention.bytes} may expire segments. */
        private boolean hasAddedSizes;

        private @Nullable RemoteLogSegmentMetadata withHighestEnd;

        /** An unfinished upload does not count, so it cannot stand for the segments within it. */
        private @Nullable RemoteLogSegmentMetadata finishedWithHighestEnd;

        Cycle(TopicIdPartition partition, Leadership leadership) {
            this.partition = partition;
            this.leadership = leadership;
            this.expected = leadership.left;
            this.found = new SegmentDigest.Builder(expected);
            leadership.left = null;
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
            leadership.highestEnd = finishedWithHighestEnd == null ? -1 : finishedWithHighestEnd.endOffset();
            if (!found.differs()) {
                remaining = found.build();
                leadership.left = remaining;
            }
        }

        /** Kafka asks for these lists before it moves the log start offset. */
        Iterator<RemoteLogSegmentMetadata> ofEpoch(int epoch, Iterator<RemoteLogSegmentMetadata> segments) {
            if (!listedEpochs.add(epoch) && !hasAddedSizes) {
                hasAddedSizes = true;
                requireLocalSizeIsCurrent();
            }
            if (expected != null && (found.differs() || !knowsHighestOffset(partition, leadership))) {
                throw KafkaExceptions.notReady(
                        "retention of " + partition.topicPartition()
                                + " is retried in the next cycle, because the partition's segments have changed since the last cycle");
            }
            return Uncounted.ofEpoch(segments, this::mustBeUncounted);
        }

        private void requireLocalSizeIsCurrent() {
            Deadline localDeletion = leadership.localDeletion;
            if (localDeletion != null && !localDeletion.passed() && !knowsHighestOffset(partition, leadership)) {
                // This cycle removes nothing, so segments below the log start offset may remain.
                leadership.left = null;
                throw KafkaExceptions.notReady("retention of " + partition.topicPartition()
                        + " waits until Kafka has deleted the local segments that have just expired");
            }
        }

        private boolean mustBeUncounted(RemoteLogSegmentMetadata segment) {
            if (segment.state() == RemoteLogSegmentState.DELETE_SEGMENT_STARTED) {
                return countsSegmentsInDeletion;
            }
            // Rows may also come back between two lists.
            return expected == null || segment.startOffset() < found.lowestStartOffset() || isInner(segment);
        }

        CompletableFuture<Void> trackDeletion(RemoteLogSegmentMetadataUpdate update, CompletableFuture<Void> write) {
            if (hasAddedSizes) {
                leadership.localDeletion = Deadline.in(LOCAL_DELETION_TIME, ticker);
            }
            // If the remote storage fails to delete, no further update comes.
            leadership.left = null;
            return write.thenRun(() -> {
                SegmentDigest before = hasNestedSegments ? null : remaining;
                if (before != null && update.state() == RemoteLogSegmentState.DELETE_SEGMENT_FINISHED) {
                    remaining = before.without(update.remoteLogSegmentId());
                    leadership.left = remaining;
                }
            });
        }
    }
}
