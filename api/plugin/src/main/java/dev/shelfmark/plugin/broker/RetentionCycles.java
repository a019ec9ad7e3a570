package dev.shelfmark.plugin.broker;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.retry.LogThrottle;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognises Kafka's retention cycles among the broker's calls, and gathers what each {@link RetentionCycle} needs to know.
 *
 * <p>A cycle begins when a thread lists a partition, and belongs to that thread. Only a thread that is known by its
 * name to run retention gets shortened lists, because the copy task would interpret an empty list as an order to move
 * the log start offset. A thread with an unknown name therefore sees everything, as it would with Kafka's own manager.
 * Thread-safe.
 */
public final class RetentionCycles {

    private static final Logger LOG = LoggerFactory.getLogger(RetentionCycles.class);

    /**
     * We warn after this many cycles without the highest tiered offset, because the copy task does not seem to be
     * running.
     */
    private static final int WAITS_UNTIL_WARNING = 10;

    /**
     * The {@code toldOffset} of a leader that has asked for the highest tiered offset. That leader stays up to date,
     * because it makes all later uploads itself.
     */
    private static final long EVERY_OFFSET = Long.MAX_VALUE;

    private final String clusterId;
    private final LocalLogs logs;
    private final boolean expiresSegmentsInDeletion;
    private final Map<TopicIdPartition, Leadership> led = new ConcurrentHashMap<>();

    /**
     * For each partition, the highest tiered offset last given to the broker. Kafka keeps using it after an election.
     */
    private final Map<TopicIdPartition, Long> lastAnswers = new ConcurrentHashMap<>();

    @SuppressWarnings("ThreadLocalUsage") // Not static, because a JVM may run several brokers.
    private final ThreadLocal<@Nullable Task> currentTask = new ThreadLocal<>();

    private final LogThrottle warnings = new LogThrottle(Duration.ofHours(1));
    private final AtomicReference<@Nullable String> firstUnknownThread = new AtomicReference<>();

    /** What a thread is working on. The cycle is null if the thread has an unknown name. */
    private record Task(
            TopicIdPartition partition, @Nullable RetentionCycle cycle) {}

    /** The state of one period in which this broker leads a partition. */
    private final class Leadership {
        private volatile RetentionCycle lastCycle = new RetentionCycle(expiresSegmentsInDeletion);

        /**
         * Whether the broker has asked for the highest tiered offset since its election. From then on, its own uploads
         * keep that offset current.
         */
        private volatile boolean hasAsked;

        /** A warning for operators about the partition's retention, or null if there is none. */
        private volatile @Nullable String problem;
    }

    public RetentionCycles(String clusterId, LocalLogs logs) {
        // Kafka 4.0 added isReady, so its absence identifies 3.9 even under a vendor's own version number.
        this(
                clusterId,
                logs,
                Stream.of(RemoteLogMetadataManager.class.getMethods())
                        .noneMatch(method -> method.getName().equals("isReady")));
    }

    RetentionCycles(String clusterId, LocalLogs logs, boolean expiresSegmentsInDeletion) {
        this.clusterId = clusterId;
        this.logs = logs;
        this.expiresSegmentsInDeletion = expiresSegmentsInDeletion;
    }

    /** Starts a new leadership for each partition that this broker was not already leading. */
    public void onBecomeLeader(Collection<TopicIdPartition> partitions) {
        partitions.forEach(partition -> led.computeIfAbsent(partition, unused -> new Leadership()));
    }

    public void onResignation(Collection<TopicIdPartition> partitions) {
        partitions.forEach(led::remove);
    }

    public void onStopPartitions(Collection<TopicIdPartition> partitions) {
        onResignation(partitions);
        partitions.forEach(lastAnswers::remove);
    }

    /** Records that the calling thread was told a partition's highest tiered offset. */
    public void onHighestOffsetAnswered(TopicIdPartition partition, long offset) {
        lastAnswers.put(partition, offset);
        // Ignore the follower task, because its poll may have begun before this broker was elected.
        if (BrokerThread.current() != BrokerThread.FOLLOWER) {
            onLeaderAsked(partition);
        }
    }

    /** Records that the leader has asked for the highest tiered offset, as it always does before its first upload. */
    public void onLeaderAsked(TopicIdPartition partition) {
        Leadership leadership = led.get(partition);
        if (leadership != null) {
            leadership.hasAsked = true;
        }
    }

    /** Returns all of a partition's segments. If the calling thread runs retention, its cycle begins. */
    public Iterator<RemoteLogSegmentMetadata> begin(
            TopicIdPartition partition, Iterator<RemoteLogSegmentMetadata> segments) {
        BrokerThread caller = BrokerThread.current();
        if (caller == BrokerThread.RETENTION) {
            RetentionCycle cycle = nextCycle(partition);
            currentTask.set(new Task(partition, cycle));
            return cycle.ofPartition(segments);
        }
        if (caller == BrokerThread.OTHER && led.containsKey(partition)) {
            firstUnknownThread.compareAndSet(null, Thread.currentThread().getName());
            currentTask.set(new Task(partition, null));
        }
        return segments;
    }

    private RetentionCycle nextCycle(TopicIdPartition partition) {
        // The leadership may have just ended, because Kafka announces that before it cancels the task.
        Leadership leadership = Objects.requireNonNullElseGet(led.get(partition), Leadership::new);
        String problem = null;
        long logStartOffset = leadership.lastCycle.logStartOffset();
        try {
            LocalLogs.LogStart start = logs.logStart(partition.topic(), KafkaMapping.key(clusterId, partition));
            logStartOffset = start.offset();
            if (!start.isExact()) {
                problem = warnOfUnknownLogStart(
                        partition,
                        "JMX does not show " + LogDirectories.LOG_START_MBEAN
                                + "; check metrics.jmx.include and metrics.jmx.exclude");
            }
        } catch (IOException e) {
            problem = warnOfUnknownLogStart(partition, e.toString());
        }
        long toldOffset = leadership.hasAsked ? EVERY_OFFSET : lastAnswers.getOrDefault(partition, -1L);
        RetentionCycle cycle = new RetentionCycle(leadership.lastCycle, logStartOffset, toldOffset);
        if (cycle.earlierWaits() >= WAITS_UNTIL_WARNING) {
            problem = "no tiered segment of " + partition.topicPartition() + " expires until this broker begins to copy"
                    + " the partition, because Kafka would count some segments twice towards retention.bytes."
                    + " If the topic has remote.log.copy.disable=true, set it to false for a few minutes";
            if (cycle.earlierWaits() == WAITS_UNTIL_WARNING) {
                LOG.warn("Cluster {}: {}", clusterId, problem);
            }
        }
        leadership.problem = problem;
        leadership.lastCycle = cycle;
        return cycle;
    }

    /**
     * Returns a warning that a partition's log start offset is uncertain. We log it only occasionally, because a JMX
     * filter affects every partition in every cycle.
     */
    private String warnOfUnknownLogStart(TopicIdPartition partition, String cause) {
        String warning = "the plugin cannot be sure of the log start offset of " + partition.topicPartition() + " ("
                + cause + "). If deletions fail, retention by size may delete more than retention.bytes requires";
        warnings.log(LocalLogs.class, omitted -> LOG.warn("Cluster {}: {}", clusterId, warning));
        return warning;
    }

    /** Whether the calling thread's current task has listed this whole partition, which the copy task never does. */
    public boolean isRunningOn(TopicIdPartition partition) {
        return taskOver(partition).isPresent();
    }

    public void onListing(TopicIdPartition partition, int epoch) {
        cycleOver(partition).ifPresent(cycle -> cycle.onListing(epoch));
    }

    public Iterator<RemoteLogSegmentMetadata> ofEpoch(
            TopicIdPartition partition, Iterator<RemoteLogSegmentMetadata> segments) {
        return cycleOver(partition).map(cycle -> cycle.ofEpoch(segments)).orElse(segments);
    }

    /** Records that the calling thread is about to update a segment. Retention does so only to delete the segment. */
    public void onUpdate(TopicIdPartition partition) {
        cycleOver(partition).ifPresent(RetentionCycle::onDeletion);
    }

    public void onReadFailure() {
        Optional.ofNullable(currentTask.get()).map(Task::cycle).ifPresent(RetentionCycle::onReadFailure);
    }

    /** Ends the calling thread's cycle, if it has one, because the thread is starting another task. */
    public void end() {
        currentTask.remove();
    }

    private Optional<Task> taskOver(TopicIdPartition partition) {
        return Optional.ofNullable(currentTask.get()).filter(task -> task.partition.equals(partition));
    }

    private Optional<RetentionCycle> cycleOver(TopicIdPartition partition) {
        return taskOver(partition).map(Task::cycle);
    }

    /** Returns a warning for operators if a partition's retention has stopped, or may delete too much. */
    public Optional<String> problemNote() {
        return led.values().stream()
                .flatMap(leadership -> Stream.ofNullable(leadership.problem))
                .min(Comparator.naturalOrder());
    }

    /** Returns a warning for operators if Kafka has listed a partition on a thread with an unknown name. */
    public Optional<String> unknownThreadNote() {
        return Optional.ofNullable(firstUnknownThread.get())
                .map(name -> "Kafka runs retention or deletes topics on the thread '" + name
                        + "', whose name this release of Shelfmark does not know. If deletions fail, retention by size"
                        + " may delete too much, as it does with Kafka's own manager. Upgrade Shelfmark");
    }
}
