package dev.shelfmark.plugin.failover;

import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.plugin.broker.LocalLogs;
import dev.shelfmark.store.PartitionKey;
import java.io.IOException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the journal with Kafka's own files, once per partition after the broker starts. A journal may be missing or
 * outdated, but Kafka's files always show which records a replica has deleted from its disk. Thanks to this comparison,
 * losing the journal can make a repair necessary, but cannot lose records. {@link Journal#raiseToLocalLog} contains the
 * rule.
 *
 * <p>The first call for a partition reads that partition's folder on the caller's thread, so that no partition waits for
 * the folders of others. Thread-safe.
 */
final class LogComparison {

    private static final Logger LOG = LoggerFactory.getLogger(LogComparison.class);

    private final LocalLogs logs;
    private final Journal journal;
    private final Assignments assignments;

    /** The partitions whose folders we have tried to read. {@link #retryFailures} removes those that failed. */
    private final Set<PartitionKey> tried = ConcurrentHashMap.newKeySet();

    /**
     * The partitions that Kafka has stopped and started again, as when tiering is turned off and on. Kafka still counts
     * the deleted offsets as tiered, and may drop their local copies before they are uploaded again. After a restart,
     * that would look like lost uploads, so we keep reading these folders and record what Kafka drops.
     */
    private final Set<PartitionKey> returned = ConcurrentHashMap.newKeySet();

    private final NavigableMap<PartitionKey, String> failures = new ConcurrentSkipListMap<>(Failover.KEY_ORDER);

    LogComparison(LocalLogs logs, Journal journal, Assignments assignments) {
        this.logs = logs;
        this.journal = journal;
        this.assignments = assignments;
    }

    /**
     * Makes sure that the partition's watermark covers the records that Kafka has deleted from the disk. If the log
     * cannot be read, we rely on the journal alone.
     */
    void compareOnce(PartitionKey key, String topic) {
        if (tried.contains(key)) {
            return;
        }
        // Two threads may both get here. That is harmless, and cheaper than a lock that is held during disk reads.
        try {
            compare(key, topic);
            failures.remove(key);
        } catch (IOException e) {
            onFailure(key, topic, e);
        }
        tried.add(key);
    }

    private void compare(PartitionKey key, String topic) throws IOException {
        boolean hasReturned = journal.isStopped(key);
        EpochOffset lastRemote = logs.lastRemoteOffset(topic, key);
        if (returned.contains(key) || hasExpired(lastRemote, key, topic)) {
            journal.acceptDropped(key, lastRemote);
        } else {
            journal.raiseToLocalLog(key, lastRemote);
        }
        if (hasReturned) {
            returned.add(key);
        }
    }

    /**
     * Whether an offset is below the log start. Epochs may still cover it, for example if files were removed by hand.
     */
    private boolean hasExpired(EpochOffset lastRemote, PartitionKey key, String topic) throws IOException {
        return !lastRemote.equals(EpochOffset.NONE)
                && lastRemote.offset() < logs.logStart(topic, key).offset();
    }

    /** Makes the next call for each {@linkplain #returned returned} partition read its folder again. */
    void repeatForReturned() {
        tried.removeAll(returned);
    }

    /** Reads the folders of the {@linkplain #returned returned} partitions one last time, before the broker stops. */
    void close() {
        repeatForReturned();
        returned.forEach(key -> compareOnce(key, assignments.topicNameOf(key)));
    }

    /**
     * Whether a partition's folder is gone, for example because its topic was deleted. An unreadable folder counts as
     * gone.
     */
    boolean isGone(PartitionKey key, String topic) {
        try {
            logs.lastRemoteOffset(topic, key);
            return false;
        } catch (IOException notFound) {
            return true;
        }
    }

    private void onFailure(PartitionKey key, String topic, IOException cause) {
        String failure = "Kafka's files of " + topic + "-" + key.partition() + ", and perhaps of other partitions,"
                + " cannot be compared with the catalogue (" + cause
                + "). If the broker's journal is missing or outdated,"
                + " it may not notice that the database has lost uploads";
        if (assignments.isAssigned(key) && failure().isEmpty()) {
            LOG.warn("Cluster {}: {}", key.clusterId(), failure);
        }
        failures.put(key, failure);
    }

    /** Allows another attempt for the partitions whose folders could not be read. */
    void retryFailures() {
        failures.keySet().forEach(tried::remove);
        failures.keySet().removeIf(assignments::isUnassigned);
    }

    void onStopped(PartitionKey key) {
        tried.remove(key);
        returned.remove(key);
        failures.remove(key);
    }

    boolean hasFailed(PartitionKey key) {
        return failures.containsKey(key);
    }

    /** Returns why the comparison failed for one of this broker's partitions, or empty if there is no failure. */
    Optional<String> failure() {
        return failures.entrySet().stream()
                .filter(failure -> assignments.isAssigned(failure.getKey()))
                .map(Map.Entry::getValue)
                .findFirst();
    }
}
