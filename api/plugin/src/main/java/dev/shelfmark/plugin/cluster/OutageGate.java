package dev.shelfmark.plugin.cluster;

import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.errors.LogThrottle;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.plugin.broker.LocalLogs;
import dev.shelfmark.plugin.broker.LocalLogs.LogStart;
import dev.shelfmark.plugin.failover.Failover;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicIdPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says whether a leader may serve a consumer from memory alone, after the {@link CallGate} or the store has refused the
 * read. Unlike the lease, this permission does not expire, because it rests only on what the broker can see for itself:
 *
 * <ul>
 *   <li>A row that holds the epoch and the offset leads to the right record, however old the row is.
 *   <li>Any other answer claims that there is no further segment. That is true enough if each record that Kafka may be
 *       looking for is either in a remembered segment, or stays on the broker's disk.
 * </ul>
 *
 * <p>docs/design/refusals.md has the whole argument. Never waits for the store. Thread-safe.
 */
public final class OutageGate {

    private static final Logger LOG = LoggerFactory.getLogger(OutageGate.class);

    private final String clusterId;
    private final Duration maxAge;
    private final ClusterWatch watch;
    private final SegmentCatalogue catalogue;
    private final Failover failover;
    private final LocalLogs logs;
    private final LogThrottle warnings = new LogThrottle(Duration.ofMinutes(10));

    public OutageGate(
            RlmmConfig config, ClusterWatch watch, SegmentCatalogue catalogue, Failover failover, LocalLogs logs) {
        this.clusterId = config.clusterId();
        this.maxAge = config.outageReadLimit();
        this.watch = watch;
        this.catalogue = catalogue;
        this.failover = failover;
        this.logs = logs;
    }

    /** Whether the calling thread may be answered from memory at all. Each partition has further conditions. */
    public boolean isOpen() {
        return BrokerThread.readsForAConsumer() && watch.wasLastSeenSettled();
    }

    /** Returns the index from which a lookup may be answered, or empty if the refusal stands. */
    public Optional<PartitionIndex> admitLookup(TopicIdPartition partition, int epoch, long offset) {
        return remembered(partition)
                .filter(index ->
                        index.lookup(epoch, offset, Function.identity()).isPresent()
                                || isComplete(partition, index, log -> ifOnlyTiered(log, offset)));
    }

    /** Returns the index in which an epoch's transactions may be sought from an offset on, or empty if the refusal stands. */
    public Optional<PartitionIndex> admitSearch(TopicIdPartition partition, int epoch, long offset) {
        return remembered(partition)
                .filter(index -> isComplete(
                        partition,
                        index,
                        log -> firstHole(log, epoch, offset, from -> index.firstMissing(epoch, from))));
    }

    /** Returns the index from which an epoch may be listed for a seek by time, or empty if the refusal stands. */
    public Optional<PartitionIndex> admitList(TopicIdPartition partition, int epoch) {
        return remembered(partition)
                .filter(index -> isComplete(partition, index, log -> firstHoleInList(partition, index, log, epoch)));
    }

    private Optional<PartitionIndex> remembered(TopicIdPartition partition) {
        if (!isOpen()) {
            return Optional.empty();
        }
        PartitionKey key = KafkaMapping.key(clusterId, partition);
        return catalogue.rememberedIndex(key, maxAge).filter(index -> !failover.isLockedAt(key, index.summary()));
    }

    /**
     * Whether no row that the index lacks could change an answer.
     *
     * @param findHole returns an offset that the answer depends on, and that is neither on disk nor in the index
     */
    private boolean isComplete(
            TopicIdPartition partition, PartitionIndex index, Function<LogStart, OptionalLong> findHole) {
        PartitionKey key = KafkaMapping.key(clusterId, partition);
        if (!failover.hasReachedWatermark(key, index.summary())) {
            return false;
        }
        try {
            OptionalLong hole = findHole.apply(logs.logStart(partition.topic(), key));
            hole.ifPresent(offset -> warn(partition, "it knows no segment with offset " + offset));
            return hole.isEmpty();
        } catch (IOException e) {
            warn(partition, "Kafka's files cannot be read: " + e);
            return false;
        }
    }

    /** Returns the offset if it belongs to the log, but is no longer on the broker's disk. */
    private static OptionalLong ifOnlyTiered(LogStart log, long offset) {
        return log.offset() <= offset && offset < log.localOffset() ? OptionalLong.of(offset) : OptionalLong.empty();
    }

    /** Kafka's seek skips a segment that an unclean election has cut, so such a segment fills no hole. */
    private static OptionalLong firstHoleInList(
            TopicIdPartition partition, PartitionIndex index, LogStart log, int epoch) {
        Predicate<SegmentRecord> isWhole = row -> log.lineage().contains(KafkaMapping.segment(partition, row));
        return firstHole(log, epoch, 0, from -> index.firstMissing(epoch, from, isWhole));
    }

    /**
     * Returns the log's first offset in an epoch, from the given one on, that is neither on disk nor in a segment.
     *
     * @param firstMissing follows the epoch's segments from an offset on, and returns where they break off
     */
    private static OptionalLong firstHole(LogStart log, int epoch, long from, LongUnaryOperator firstMissing) {
        long first = Math.max(from, log.offset());
        List<EpochOffset> epochs = log.lineage().from(first);
        for (int i = 0; i < epochs.size(); i++) {
            if (epochs.get(i).epoch() == epoch) {
                long end = i + 1 < epochs.size() ? epochs.get(i + 1).offset() : Long.MAX_VALUE;
                long missing = firstMissing.applyAsLong(epochs.get(i).offset());
                return missing < end ? ifOnlyTiered(log, missing) : OptionalLong.empty();
            }
        }
        // The epoch has no records from there on, unless Kafka's file names no epochs at all.
        return epochs.isEmpty() ? ifOnlyTiered(log, first) : OptionalLong.empty();
    }

    private void warn(TopicIdPartition partition, String why) {
        warnings.log(
                partition,
                omitted -> LOG.warn(
                        "Cluster {}: this broker needs the database for some reads of {}, such as seeks by time,"
                                + " because {} ({} more such reads since the last line)",
                        clusterId,
                        partition.topicPartition(),
                        why,
                        omitted));
    }
}
