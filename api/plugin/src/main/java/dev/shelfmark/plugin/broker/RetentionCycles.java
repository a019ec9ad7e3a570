package dev.shelfmark.plugin.broker;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.errors.LogThrottle;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.broker.LocalLogs.LogStart;
import dev.shelfmark.plugin.broker.RetentionCycle.KnownOffsets;
import dev.shelfmark.plugin.broker.RetentionCycle.UnfinishedDeletions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognises Kafka's retention cycles among the broker's calls, and chooses the kind of each {@link RetentionCycle}.
 *
 * <p>A cycle begins when a thread lists a partition, and belongs to that thread. Only a thread that is known by its
 * name to run retention gets shortened lists, because the copy task would interpret an empty list as an order to move
 * the log start offset. A thread with an unknown name therefore sees everything, as it would with Kafka's own manager.
 * Thread-safe.
 */
public final class RetentionCycles {

    private static final Logger LOG = LoggerFactory.getLogger(RetentionCycles.class);

    /** After this many cycles without the highest tiered offset, the copy task does not seem to be running. */
    private static final int LONG_WAIT = 10;

    /** As a known offset, this holds no segment back. */
    private static final long EVERY_OFFSET = Long.MAX_VALUE;

    private final String clusterId;
    private final LocalLogs logs;
    private final boolean isEnabled;
    private final Runnable onShortened;
    private final UnfinishedDeletions deletions;
    private final Map<TopicIdPartition, Replica> replicas = new ConcurrentHashMap<>();
    private final Map<TopicIdPartition, Leadership> led = new ConcurrentHashMap<>();

    @SuppressWarnings("ThreadLocalUsage") // Not static, because a JVM may run several brokers.
    private final ThreadLocal<@Nullable Task> currentTask = new ThreadLocal<>();

    private final LogThrottle warnings = new LogThrottle(Duration.ofHours(1));
    private final AtomicReference<@Nullable String> firstUnknownThread = new AtomicReference<>();

    /** What a thread is working on. The cycle is null if the thread has an unknown name. */
    private record Task(
            TopicIdPartition partition, @Nullable RetentionCycle cycle) {}

    /** A leader's upload, with the answer to the update that finishes it. */
    private record Upload(RemoteLogSegmentId id, long endOffset, CompletableFuture<Void> finish) {

        boolean isAcknowledged() {
            return finish.isDone() && !finish.isCompletedExceptionally();
        }
    }

    /** What outlasts an election. */
    private static final class Replica {
        /** The highest tiered offset that the broker was last given, or has since reached by its own uploads. */
        private volatile long tieredOffset = -1;

        /** Where the log was last seen. Guarded by this object's lock. */
        private Set<Path> folders = Set.of();

        /**
         * For how many more cycles an upload proves nothing, because the copy task may still be working on the log from
         * before a move. An answer ends this wait, but Kafka does not ask about an empty log. Guarded likewise.
         */
        private int cyclesAfterMove;

        /** Kept across elections, so that pending deletions go even if no leadership lasts for two cycles. */
        private volatile boolean isCleanUpDue;

        private volatile boolean cleansOnlyBelowLogStart;
    }

    /** The state of one period in which this broker leads a partition. */
    private static final class Leadership {
        private volatile LogStart logStart = LogStart.OF_NEW_LOG;
        private volatile boolean hasAsked;

        /** The highest tiered offset that the broker had been given when the previous cycle began. */
        private volatile long toldOffset = -1;

        /** The end of the last upload, if that had been acknowledged when the previous cycle began. */
        private volatile long uploadedOffset = -1;

        /** Not kept across elections, because a resignation interrupts the thread that is waiting for the answer. */
        private final AtomicReference<@Nullable Upload> lastUpload = new AtomicReference<>();

        /** Positive until the copy task has chosen the start of the log, or so many more cycles have begun. */
        private final AtomicLong cyclesToAwaitCopyTask = new AtomicLong(LONG_WAIT);

        /** Whether the last ordinary cycle has waited for the highest tiered offset. */
        private volatile boolean hasWaited;

        private volatile long waits;

        /** Why the log start offset is uncertain, or null if it is not. */
        private volatile @Nullable String problem;
    }

    public RetentionCycles(String clusterId, LocalLogs logs, boolean isEnabled, Runnable onShortened) {
        this(clusterId, logs, isEnabled, onShortened, deletionsOfThisBroker());
    }

    RetentionCycles(
            String clusterId, LocalLogs logs, boolean isEnabled, Runnable onShortened, UnfinishedDeletions deletions) {
        this.clusterId = clusterId;
        this.logs = logs;
        this.isEnabled = isEnabled;
        this.onShortened = onShortened;
        this.deletions = deletions;
    }

    /** Kafka 4.0 added isReady, so its absence identifies 3.9 even under a vendor's own version number. */
    private static UnfinishedDeletions deletionsOfThisBroker() {
        return Stream.of(RemoteLogMetadataManager.class.getMethods())
                        .anyMatch(method -> method.getName().equals("isReady"))
                ? UnfinishedDeletions.ARE_RETRIED
                : UnfinishedDeletions.EXPIRE_AGAIN;
    }

    /** Starts a new leadership for each partition that this broker was not already leading. */
    public void onBecomeLeader(Collection<TopicIdPartition> partitions) {
        for (TopicIdPartition partition : partitions) {
            replicas.computeIfAbsent(partition, unused -> new Replica());
            led.computeIfAbsent(partition, unused -> new Leadership());
        }
    }

    public void onResignation(Collection<TopicIdPartition> partitions) {
        partitions.forEach(led::remove);
    }

    public void onStopPartitions(Collection<TopicIdPartition> partitions) {
        onResignation(partitions);
        partitions.forEach(replicas::remove);
    }

    /** Records that the calling thread was told an epoch's highest tiered offset, or that the epoch has none. */
    public void onHighestOffsetAnswered(TopicIdPartition partition, Optional<Long> offset) {
        if (!isEnabled) {
            return;
        }
        if (BrokerThread.current() == BrokerThread.COPY) {
            leadershipOf(partition).cyclesToAwaitCopyTask.set(0);
        }
        Replica replica = replicas.computeIfAbsent(partition, unused -> new Replica());
        synchronized (replica) {
            noticeMove(partition, replica);
            replica.cyclesAfterMove = 0;
            if (offset.isEmpty()) {
                // Kafka goes on to the previous epoch, and that request may fail.
                return;
            }
            replica.tieredOffset = offset.get();
            // Ignore the follower task, because its poll may have begun before this broker was elected.
            if (BrokerThread.current() != BrokerThread.FOLLOWER) {
                leadershipOf(partition).hasAsked = true;
            }
        }
    }

    /** Records that an upload begins, which shows that the leader counts all earlier offsets as tiered. */
    public void onUpload(RemoteLogSegmentMetadata segment) {
        TopicIdPartition partition = segment.topicIdPartition();
        Replica replica = Objects.requireNonNullElseGet(replicas.get(partition), Replica::new);
        synchronized (replica) {
            if (replica.cyclesAfterMove == 0) {
                // After an unclean election, the last answer can be higher than what Kafka has made of it.
                long told = Math.min(replica.tieredOffset, segment.endOffset() - 1);
                replica.tieredOffset = Math.max(told, segment.startOffset() - 1);
                Leadership leadership = leadershipOf(partition);
                leadership.hasAsked = true;
                leadership.lastUpload.set(
                        new Upload(segment.remoteLogSegmentId(), segment.endOffset(), new CompletableFuture<>()));
            }
        }
    }

    /** Records the update that finishes an upload. The leader counts the segment as tiered only if the answer is a success. */
    public void onUploadFinishing(RemoteLogSegmentId id, CompletableFuture<Void> answer) {
        Leadership leadership = leadershipOf(id.topicIdPartition());
        Upload upload = leadership.lastUpload.get();
        if (upload != null && upload.id.equals(id)) {
            leadership.lastUpload.compareAndSet(upload, new Upload(id, upload.endOffset, answer));
        }
    }

    /**
     * Forgets what the broker was told if its log has moved to another log directory, because Kafka before 4.4 does.
     * The caller must hold the replica's lock.
     */
    private void noticeMove(TopicIdPartition partition, Replica replica) {
        Set<Path> before = replica.folders;
        replica.folders = currentFolders(partition).orElse(before);
        if (before.isEmpty() || before.containsAll(replica.folders)) {
            return;
        }
        replica.cyclesAfterMove = LONG_WAIT;
        replica.tieredOffset = -1;
        Leadership leadership = leadershipOf(partition);
        leadership.hasAsked = false;
        leadership.toldOffset = -1;
        leadership.uploadedOffset = -1;
        leadership.lastUpload.set(null);
    }

    private Optional<Set<Path>> currentFolders(TopicIdPartition partition) {
        try {
            return Optional.of(logs.folders(partition.topic(), KafkaMapping.key(clusterId, partition)))
                    .filter(folders -> !folders.isEmpty());
        } catch (IOException reportedWithTheLogStart) {
            return Optional.empty();
        }
    }

    /** The leadership may have just ended, because Kafka announces that before it cancels the tasks. */
    private Leadership leadershipOf(TopicIdPartition partition) {
        return Objects.requireNonNullElseGet(led.get(partition), Leadership::new);
    }

    /** Returns the segments of a partition that the calling thread may see. If it runs retention, its cycle begins. */
    public Iterator<RemoteLogSegmentMetadata> begin(
            TopicIdPartition partition, Iterator<RemoteLogSegmentMetadata> segments) {
        BrokerThread caller = BrokerThread.current();
        if (caller == BrokerThread.RETENTION && isEnabled) {
            RetentionCycle cycle = nextCycle(partition);
            currentTask.set(new Task(partition, cycle));
            return new ShortenedList(partition, "retention's list of the partition", cycle::whyHidden, onShortened)
                    .filter(cycle.preview(segments), cycle::showsInPartition);
        }
        if (caller == BrokerThread.OTHER && led.containsKey(partition)) {
            firstUnknownThread.compareAndSet(null, Thread.currentThread().getName());
            currentTask.set(new Task(partition, null));
        }
        return segments;
    }

    private RetentionCycle nextCycle(TopicIdPartition partition) {
        Leadership leadership = leadershipOf(partition);
        Replica replica = Objects.requireNonNullElseGet(replicas.get(partition), Replica::new);
        // This comes first, because the copy task may move the log start offset just after we have read it.
        boolean awaitsCopyTask = leadership.cyclesToAwaitCopyTask.getAndDecrement() > 0;
        readLogStart(partition, leadership);
        KnownOffsets known = nextKnownOffsets(partition, leadership, replica);

        // If the copy task skipped revived segments in the middle of a cycle, Kafka would give up as many live ones.
        if (replica.isCleanUpDue || (awaitsCopyTask && leadership.logStart.isSetBack())) {
            boolean onlyBelowLogStart = replica.cleansOnlyBelowLogStart;
            replica.isCleanUpDue = false;
            replica.cleansOnlyBelowLogStart = !onlyBelowLogStart;
            return new RetentionCycle.CleanUp(leadership.logStart, deletions, onlyBelowLogStart);
        }
        warnOfLongWait(partition, leadership);
        return new RetentionCycle.Ordinary(
                leadership.logStart,
                known,
                deletions,
                () -> replica.isCleanUpDue = true,
                () -> leadership.hasWaited = true);
    }

    /**
     * Returns what the leader knows in the cycle that begins. The latest answer, about the highest tiered offset or to an
     * upload, does not count yet, because its thread may apply it only after this cycle has measured the log.
     */
    private KnownOffsets nextKnownOffsets(TopicIdPartition partition, Leadership leadership, Replica replica) {
        synchronized (replica) {
            noticeMove(partition, replica);
            replica.cyclesAfterMove = Math.max(0, replica.cyclesAfterMove - 1);
            long told = leadership.toldOffset;
            leadership.toldOffset = leadership.hasAsked ? EVERY_OFFSET : replica.tieredOffset;
            long acknowledged = acknowledgedOffset(leadership, replica);
            Upload upload = leadership.lastUpload.get();
            leadership.uploadedOffset = upload != null && upload.isAcknowledged() ? upload.endOffset : -1;
            return new KnownOffsets(told, told < 0 ? acknowledged : Math.min(told, acknowledged));
        }
    }

    private static long acknowledgedOffset(Leadership leadership, Replica replica) {
        if (!leadership.hasAsked && replica.tieredOffset < 0) {
            // Kafka 4.4 would not ask if the partition's list were empty. Until it has, the epochs' lists are cut
            // anyway.
            return EVERY_OFFSET;
        }
        return Math.max(replica.tieredOffset, leadership.uploadedOffset);
    }

    /** If the log cannot be read, the last offsets and epochs stay in force. */
    private void readLogStart(TopicIdPartition partition, Leadership leadership) {
        try {
            LogStart read = logs.logStart(partition.topic(), KafkaMapping.key(clusterId, partition));
            leadership.logStart = read.atLeast(leadership.logStart.offset());
            leadership.problem = read.isMetricHidden()
                    ? warnOfUnknownLogStart(
                            partition,
                            "JMX does not show all metrics of " + LogMetrics.MBEANS
                                    + "; check metrics.jmx.include and metrics.jmx.exclude")
                    : null;
        } catch (IOException e) {
            leadership.problem = warnOfUnknownLogStart(partition, e.toString());
            if (leadership.waits >= LONG_WAIT) {
                // We would never see the local segments go, so Kafka has to count as it does with its own manager.
                leadership.logStart = leadership.logStart.withoutLocalSegments();
            }
        }
    }

    /**
     * Returns a warning that a partition's log start offset is uncertain. We log it only occasionally, because a JMX
     * filter affects every partition in every cycle.
     */
    private String warnOfUnknownLogStart(TopicIdPartition partition, String cause) {
        String warning = "the plugin cannot be sure of the log start offset of " + partition.topicPartition() + " ("
                + cause
                + "). If deletions fail, retention by size may delete more than retention.bytes requires. If the"
                + " log's files cannot be read, a leader that has returned with an empty disk also deletes all tiered records";
        warnings.log(LocalLogs.class, omitted -> LOG.warn("Cluster {}: {}", clusterId, warning));
        return warning;
    }

    /**
     * This warning stays out of the heartbeat, because a healthy topic with disabled copying looks the same from here.
     * {@code check} can tell the two apart, and reports the uploads that are behind.
     */
    private void warnOfLongWait(TopicIdPartition partition, Leadership leadership) {
        long waits = leadership.hasWaited ? leadership.waits + 1 : 0;
        leadership.hasWaited = false;
        leadership.waits = waits;
        if (waits == LONG_WAIT) {
            warnings.log(
                    Leadership.class,
                    omitted -> LOG.warn(
                            "Cluster {}: Kafka's copy task has not run for {} since this broker became its leader, so"
                                    + " tiered segments that are also on disk expire only together with their local"
                                    + " copies. That is harmless with remote.log.copy.disable=true. Otherwise, look"
                                    + " for uploads that hang",
                            clusterId,
                            partition.topicPartition()));
        }
    }

    /** Whether the calling thread's current task has listed this whole partition, which the copy task never does. */
    public boolean isRunningOn(TopicIdPartition partition) {
        return taskOver(partition).isPresent();
    }

    /** Whether the calling thread runs a cycle over this partition that knows the log's lineage. */
    public boolean mayHideCopiesOf(TopicIdPartition partition) {
        return taskOver(partition)
                .map(Task::cycle)
                .filter(cycle -> !cycle.log().lineage().equals(Lineage.UNKNOWN))
                .isPresent();
    }

    /** Returns the segments of an epoch that the calling thread may see. */
    public Iterator<RemoteLogSegmentMetadata> ofEpoch(
            TopicIdPartition partition, Iterator<RemoteLogSegmentMetadata> segments) {
        return taskOver(partition)
                .map(Task::cycle)
                .map(cycle -> new ShortenedList(
                                partition, "retention's list of an epoch", cycle::whyHidden, onShortened)
                        .filter(cycle.preview(segments), cycle::showsInEpoch))
                .orElse(segments);
    }

    /** Ends the calling thread's cycle, if it has one, because the thread is starting another task. */
    public void end() {
        currentTask.remove();
    }

    private Optional<Task> taskOver(TopicIdPartition partition) {
        return Optional.ofNullable(currentTask.get()).filter(task -> task.partition.equals(partition));
    }

    /** Returns a warning for operators if a partition's retention may delete too much. */
    public Optional<String> problemNote() {
        return led.values().stream()
                .flatMap(leadership -> Stream.ofNullable(leadership.problem))
                .min(Comparator.naturalOrder());
    }

    /** Returns a note for operators if they have turned the protection off. */
    public Optional<String> disabledNote() {
        return isEnabled
                ? Optional.empty()
                : Optional.of(RlmmConfig.BROKER_PREFIX + RlmmConfig.RETENTION_PROTECTION_ENABLE
                        + " is false. If deletions fail, retention by size may delete too much, as it does with Kafka's"
                        + " own manager. A leader that is cut off from Kafka also goes on deleting, one whose join"
                        + " has stalled deletes the records of its earlier epochs, and one that has returned with an"
                        + " empty disk deletes all tiered records");
    }

    /** Returns a warning for operators if Kafka has listed a partition on a thread with an unknown name. */
    public Optional<String> unknownThreadNote() {
        return Optional.ofNullable(firstUnknownThread.get())
                .map(name -> "Kafka runs retention or deletes topics on the thread '" + name
                        + "', whose name this release of Shelfmark does not know. If deletions fail, retention by size"
                        + " may delete too much, as it does with Kafka's own manager, and a leader that has returned with"
                        + " an empty disk deletes all tiered records. Upgrade Shelfmark");
    }
}
