package dev.shelfmark.plugin.broker;

import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.retry.Ticker;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a new leader's retention wait until the broker has asked for the partition's highest tiered offset. If the
 * offset that the broker knows is too low, segments that are both local and tiered are counted twice. Retention by size
 * then deletes segments that are well within the limit. Thread-safe.
 *
 * <p>Before Kafka 4.4 (KAFKA-20732) and on unknown versions, every new leader waits. Later versions ask by themselves if
 * they know no offset, but otherwise keep the offset from their last poll as a follower. They wait only if more was
 * tiered than that poll said.
 */
public final class RetentionGuard {

    private static final Logger LOG = LoggerFactory.getLogger(RetentionGuard.class);
    /** Apache Kafka 4.4 to 5.x. A vendor's own number, such as 7.9.0-ccs for Kafka 3.9, says nothing. */
    private static final String FIXED_VERSIONS = "(4\\.([4-9]|[1-9][0-9])|5\\.[0-9]+)\\..*";

    private static final long QUIET_NANOS = Duration.ofMinutes(2).toNanos();

    /** Ends the wait of a former follower that never asks, because copying is disabled. */
    private static final long FORMER_FOLLOWER_WAIT_NANOS =
            Duration.ofMinutes(10).toNanos();

    private final boolean alwaysWaits;
    private final Ticker ticker;
    private final Map<TopicIdPartition, Wait> led = new ConcurrentHashMap<>();

    /** The offset that the broker knows of a partition, if it has it from a poll as a follower. */
    private final Map<TopicIdPartition, Long> polled = new ConcurrentHashMap<>();

    /** When this broker became a partition's leader, and whether it has asked for the highest tiered offset since. */
    private final class Wait {
        private final long sinceNanos = ticker.nanoTime();
        private volatile boolean over;
        private volatile boolean warned;
    }

    /**
     * Creates the guard for a version of Kafka.
     *
     * @param kafkaVersion the broker's, such as "4.3.1"
     */
    RetentionGuard(String kafkaVersion, Ticker ticker) {
        this.ticker = ticker;
        alwaysWaits = !kafkaVersion.matches(FIXED_VERSIONS);
    }

    /**
     * Creates the guard for the running broker. Reads Kafka's version from its properties file, because the class that
     * exposes the version has moved between Kafka's releases.
     */
    public static RetentionGuard forThisBroker() {
        Properties version = new Properties();
        try (InputStream file = TopicIdPartition.class.getResourceAsStream("/kafka/kafka-version.properties")) {
            if (file != null) {
                version.load(file);
            }
        } catch (IOException e) {
            LOG.warn("Kafka's version cannot be read, so retention waits as it must before Kafka 4.4", e);
        }
        return new RetentionGuard(version.getProperty("version", "unknown"), Ticker.SYSTEM);
    }

    /** Begins the wait for those partitions that this broker did not lead already. */
    public void onBecomeLeader(Collection<TopicIdPartition> partitions) {
        partitions.forEach(partition -> led.computeIfAbsent(partition, unused -> new Wait()));
    }

    /** Records that this broker no longer leads these partitions. */
    public void onResignation(Collection<TopicIdPartition> partitions) {
        partitions.forEach(led::remove);
    }

    /** Forgets partitions that this broker no longer has. */
    public void onStopPartitions(Collection<TopicIdPartition> partitions) {
        onResignation(partitions);
        partitions.forEach(polled::remove);
    }

    /** Records the answer to a follower's poll, which may be lower than the highest tiered offset. */
    public void onFollowerPoll(TopicIdPartition partition, long offset) {
        polled.put(partition, offset);
    }

    /** Records that the broker knows the highest tiered offset of a partition. */
    public void onHighestOffsetKnown(TopicIdPartition partition) {
        polled.remove(partition);
        Wait wait = led.get(partition);
        if (wait != null) {
            wait.over = true;
        }
    }

    /**
     * Called before retention gets a partition's segments.
     *
     * @param highestOffsets returns the partition's highest tiered offsets by epoch
     * @throws ReplicaNotAvailableException if the broker would delete too many; its next pass asks again
     */
    public void check(TopicIdPartition partition, Supplier<Map<Integer, Long>> highestOffsets) {
        Wait wait = led.get(partition);
        if (wait == null || wait.over) {
            return;
        }
        long waitedNanos = ticker.nanoTime() - wait.sinceNanos;
        if (!alwaysWaits && (waitedNanos > FORMER_FOLLOWER_WAIT_NANOS || !isBehind(partition, highestOffsets))) {
            return;
        }
        if (alwaysWaits && !wait.warned && waitedNanos > QUIET_NANOS) {
            wait.warned = true;
            LOG.warn(
                    "Retention of the tiered segments of {} waits: this version of Kafka may delete too many before it"
                            + " has begun to copy; enable copying (remote.log.copy.disable=false), or run Apache Kafka 4.4",
                    partition.topicPartition());
        }
        throw KafkaExceptions.notReady("retention of " + partition.topicPartition()
                + " waits until the broker has asked for its highest tiered offset");
    }

    private boolean isBehind(TopicIdPartition partition, Supplier<Map<Integer, Long>> highestOffsets) {
        Long known = polled.get(partition);
        return known != null && highestOffsets.get().values().stream().anyMatch(highest -> highest > known);
    }
}
