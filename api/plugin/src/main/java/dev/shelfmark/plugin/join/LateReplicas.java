package dev.shelfmark.plugin.join;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.errors.LogThrottle;
import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.plugin.broker.LogDirectories;
import dev.shelfmark.plugin.broker.ReplicaFolder;
import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.retry.Ticker;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds back the uploads and the retention of a replica that is {@linkplain JoinNote late}. As a leader, it would move
 * the log start offset to its first epoch and delete the earlier segments, and its uploads would make new replicas late
 * too.
 *
 * <p>Each refusal is decided from Kafka's files at that moment. A review in the background forgets obsolete notes and
 * reports the late replicas, because Kafka asks nothing about a follower that has no epochs. Thread-safe.
 */
public final class LateReplicas {

    private static final Logger LOG = LoggerFactory.getLogger(LateReplicas.class);
    private static final String GUIDE = " (docs/guides/late-replicas.md)";
    private static final int NAMED_IN_HEARTBEAT = 3;
    private static final long REVIEW_INTERVAL_MS = 500;

    /** Keeps the reviews cheap on a broker with thousands of notes. */
    private static final long EXTRA_INTERVAL_PER_NOTE_MS = 10;

    private final String clusterId;
    private final boolean isEnabled;
    private final LogDirectories logs;
    private final JoinNotes notes;
    private final LogThrottle warnings = new LogThrottle(Duration.ofMinutes(10));

    /** Whether this broker leads each of the partitions that Kafka has announced. */
    private final Map<TopicIdPartition, Boolean> leads = new ConcurrentHashMap<>();

    private volatile Review lastReview = new Review();

    /** The late partitions, and the reasons why others could not be examined. */
    private record Review(Map<Lateness, Set<String>> late, Set<String> failures) {
        Review() {
            this(new EnumMap<>(Lateness.class), new TreeSet<>());
        }
    }

    /** @param notesThread reads and writes the notes. It must not run the reviews, or a lookup would wait for those */
    public LateReplicas(
            RlmmConfig config, LogDirectories logs, StateDirectory state, ExecutorService notesThread, Ticker ticker) {
        this.clusterId = config.clusterId();
        this.isEnabled = config.protectsRetention() && logs.belongToABroker();
        this.logs = logs;
        this.notes = new JoinNotes(state, notesThread, ticker);
    }

    /** Reads the notes of the previous process, and begins the reviews. */
    public void start(ScheduledExecutorService thread) {
        if (isEnabled) {
            notes.sync();
            thread.execute(() -> keepReviewing(thread));
        }
    }

    /** Notes a join if the caller may be about to start a replica after this segment. */
    public void onLookup(TopicIdPartition partition, RemoteLogSegmentMetadata found) {
        if (isEnabled && BrokerThread.mayStartAReplica()) {
            notes.add(partition, found.endOffset() + 1);
            if (Thread.currentThread().isInterrupted()) {
                throw KafkaExceptions.notReady("interrupted while noting the join of " + partition.topicPartition());
            }
        }
    }

    public void onLeadershipChanges(Collection<TopicIdPartition> leaders, Collection<TopicIdPartition> followers) {
        leaders.forEach(partition -> leads.put(partition, true));
        followers.forEach(partition -> leads.put(partition, false));
    }

    /** Kafka stops a partition only when it deletes the replica or ends its tiering. */
    public void onStopPartitions(Collection<TopicIdPartition> partitions) {
        for (TopicIdPartition partition : partitions) {
            leads.remove(partition);
            notes.of(partition).ifPresent(note -> notes.forget(partition, note));
        }
    }

    /** Throws an exception that Kafka retries if the partition's uploads and retention must wait. */
    public void check(TopicIdPartition partition) {
        if (mustWait(partition)) {
            throw KafkaExceptions.notReady("this replica of " + partition.topicPartition()
                    + " began to join from the remote tier, and may lack the earlier leader epochs" + GUIDE);
        }
    }

    /** Whether the partition's uploads and retention must wait. Reads the disk only if the partition has a note. */
    public boolean mustWait(TopicIdPartition partition) {
        // Any replica may have a note in a file that a slow disk has not delivered yet.
        return (isEnabled && notes.isStillReading())
                || notes.of(partition)
                        .filter(note -> mayBeLate(partition, note))
                        .isPresent();
    }

    private boolean mayBeLate(TopicIdPartition partition, JoinNote note) {
        try {
            List<ReplicaFolder> current = foldersOf(partition).stream()
                    .filter(folder -> !folder.isFuture())
                    .toList();
            // We can miss a folder while Kafka renames it. In a hidden log directory we would never find it, so
            // every ordinary join would wait for ever.
            return current.isEmpty() ? logs.areAllKnown() : current.stream().anyMatch(note::isLate);
        } catch (IOException | RuntimeException reportedByTheReview) {
            return true;
        }
    }

    private List<ReplicaFolder> foldersOf(TopicIdPartition partition) throws IOException {
        return logs.replicaFolders(partition.topic(), KafkaMapping.key(clusterId, partition));
    }

    private void keepReviewing(ScheduledExecutorService thread) {
        try {
            review();
        } catch (RuntimeException | Error e) {
            warnings.log(
                    e.getClass(), omitted -> LOG.error("Cluster {}: looking for late replicas failed", clusterId, e));
        } finally {
            long pauseMs = REVIEW_INTERVAL_MS
                    + EXTRA_INTERVAL_PER_NOTE_MS * notes.all().size();
            Future<?> unused = thread.schedule(() -> keepReviewing(thread), pauseMs, TimeUnit.MILLISECONDS);
        }
    }

    private void review() {
        Review review = new Review();
        notes.all().forEach((partition, note) -> {
            boolean isWorthReporting =
                    leads.containsKey(partition) && note.endOfPatience().passed();
            try {
                examine(partition, note)
                        .filter(lateness -> isWorthReporting || lateness == Lateness.LEADER)
                        .ifPresent(lateness -> review.late
                                .computeIfAbsent(lateness, unused -> new TreeSet<>())
                                .add(partition.topicPartition().toString()));
            } catch (IOException | RuntimeException e) {
                if (isWorthReporting) {
                    review.failures.add("the files of " + partition.topicPartition() + " cannot be read (" + e + ")");
                }
            }
        });
        notes.sync();
        boolean isCured = review.late.isEmpty() && !lastReview.late.isEmpty();
        lastReview = review;
        if (isCured) {
            warnings.reset();
            LOG.info("Cluster {}: no replica of this broker is known to be late any more", clusterId);
        }
        describeLate(Integer.MAX_VALUE).ifPresent(this::warn);
        limitationWarning().ifPresent(this::warn);
    }

    /** Returns how a replica is late, and forgets its note if that has become obsolete. */
    private Optional<Lateness> examine(TopicIdPartition partition, JoinNote note) throws IOException {
        // This comes first, so that the files that we read are newer than the attempt.
        boolean isAttemptOver = note.endOfAttempt().passed();
        List<ReplicaFolder> folders = foldersOf(partition);
        if (folders.isEmpty() && !logs.areAllKnown()) {
            throw logs.notInTheKnownDirectory();
        }
        // A failed disk may come back with the replica, or with an unfinished copy of it.
        if (isAttemptOver
                && folders.stream().allMatch(note::isObsoleteFor)
                && !logs.mayConceal(partition.topic(), partition.partition())) {
            notes.forget(partition, note);
        }
        Lateness byRole = leads.getOrDefault(partition, false) ? Lateness.LEADER : Lateness.FOLLOWER;
        return folders.stream()
                .filter(note::isLate)
                .map(folder -> folder.isFuture() ? Lateness.MOVE : byRole)
                .sorted()
                .findFirst();
    }

    private void warn(String warning) {
        warnings.log(warning.hashCode(), omitted -> LOG.warn("Cluster {}: {}", clusterId, warning));
    }

    /** Returns a warning for operators while this broker has late replicas. */
    public Optional<String> lateWarning() {
        return describeLate(NAMED_IN_HEARTBEAT);
    }

    private Optional<String> describeLate(int limit) {
        String cases = lastReview.late.entrySet().stream()
                .map(late -> late.getKey().describe(late.getValue(), limit))
                .collect(Collectors.joining(" "));
        return cases.isEmpty()
                ? Optional.empty()
                : Optional.of("replicas lack their earlier leader epochs, because their join from the remote tier has"
                        + " stalled. Run 'shelfmark replicas --cure' at once, which shows how it would elect whole"
                        + " leaders, and then check whether consumer groups have skipped records. " + cases
                        + " Until you have replaced those replicas, restart a broker only when the guide says so, and"
                        + " leave the plugin and its protection of retention in place, or a late leader deletes tiered"
                        + " records" + GUIDE);
    }

    /** Returns a warning for operators while a late replica could go unnoticed. */
    public Optional<String> limitationWarning() {
        return notes.problem()
                .or(() -> lastReview.failures.stream().findFirst())
                .map(cause -> "a replica whose join has stalled may go unnoticed, because " + cause + GUIDE);
    }
}
