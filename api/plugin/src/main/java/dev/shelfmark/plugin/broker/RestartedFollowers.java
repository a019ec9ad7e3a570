package dev.shelfmark.plugin.broker;

import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicIdPartition;

/**
 * Tells a follower no highest tiered offset until it has had time to truncate the log with which its broker started.
 *
 * <p>Suppose that a leader has tiered the offsets up to 935, and stops. A replica with only 150 records then wins an
 * unclean election. If the old leader returns and is told 935 before it has truncated to 150, it takes the new records
 * up to 935 for tiered, because Kafka never lowers that offset, and may delete them before their upload. Once it has
 * truncated, Kafka itself limits our answer to the end of the epoch. Kafka's own manager is safe here only because it is
 * still reading its topic when the first poll arrives.
 *
 * <p>Waiting is safe, because a follower that knows no offset merely keeps its segments. A new replica has nothing to
 * truncate, and a leader does not truncate, so neither waits. Thread-safe.
 */
public final class RestartedFollowers {

    /** Shorter than Kafka's default interval between polls, so that the second poll is answered, as by its own manager. */
    private static final Duration TIME_TO_TRUNCATE = Duration.ofSeconds(10);

    private final Ticker ticker;

    /** The end of each follower's wait, which is empty until its first poll. */
    private final Map<TopicIdPartition, Optional<Deadline>> waits = new ConcurrentHashMap<>();

    /** The folders with which the broker started, until Kafka announces their partitions. Guarded by this object's lock. */
    private final Set<String> unannounced;

    /** Whether any follower of the next announcement may have had a folder that we could not see. Guarded likewise. */
    private boolean mayHaveMissedFolders;

    /** Create this while the broker starts, before Kafka can have added a folder. */
    public RestartedFollowers(LocalLogs logs, Ticker ticker) {
        Optional<Set<String>> folders = logs.folderNames();
        this.unannounced = new HashSet<>(folders.orElse(Set.of()));
        this.mayHaveMissedFolders = folders.isEmpty();
        this.ticker = ticker;
    }

    public synchronized void onLeadershipChanges(
            Collection<TopicIdPartition> leaders, Collection<TopicIdPartition> followers) {
        for (TopicIdPartition follower : followers) {
            if (unannounced.remove(folderOf(follower)) || mayHaveMissedFolders) {
                waits.put(follower, Optional.empty());
            }
        }
        mayHaveMissedFolders = false;
        forget(leaders);
    }

    /** Ends the wait of these partitions, if they have one, and keeps them from getting one later. */
    public synchronized void forget(Collection<TopicIdPartition> partitions) {
        for (TopicIdPartition partition : partitions) {
            unannounced.remove(folderOf(partition));
            waits.remove(partition);
        }
    }

    private static String folderOf(TopicIdPartition partition) {
        return partition.topic() + "-" + partition.partition();
    }

    /**
     * Begins a follower's wait if this is its first poll. A poll that ends at {@code isReady} counts too, or a slow
     * connection to the database would cost the follower a second interval.
     */
    public void onPoll(TopicIdPartition partition) {
        waits.computeIfPresent(partition, (unused, end) -> {
            Deadline deadline = end.orElseGet(() -> Deadline.in(TIME_TO_TRUNCATE, ticker));
            return deadline.passed() ? null : Optional.of(deadline);
        });
    }

    /** Throws an exception that Kafka retries if a request for the highest tiered offset comes too early. */
    public void check(TopicIdPartition partition) {
        onPoll(partition);
        if (waits.containsKey(partition)) {
            throw KafkaExceptions.notReady("this broker has just started, and its replica of "
                    + partition.topicPartition() + " may yet have to truncate its log");
        }
    }
}
