package dev.shelfmark.plugin.calls;

import dev.shelfmark.catalogue.CatalogueException;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.Trail;
import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.errors.LogThrottle;
import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.plugin.broker.FollowerPolls;
import dev.shelfmark.plugin.broker.LogStartProtection;
import dev.shelfmark.plugin.cluster.CallGate;
import dev.shelfmark.plugin.cluster.OutageGate;
import dev.shelfmark.plugin.failover.Failover;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.plugin.writes.DeletionWrites;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The catalogue's read path. It checks each call with the gate, converts the answer to Kafka's types, and records
 * metrics. A read that cannot be answered now throws {@link ReplicaNotAvailableException}, which Kafka retries, unless
 * the {@link OutageGate} lets memory answer it. Thread-safe.
 */
public final class CatalogueReads {

    private static final Logger LOG = LoggerFactory.getLogger(CatalogueReads.class);

    private final CallGate gate;
    private final OutageGate outageGate;
    private final SegmentCatalogue catalogue;
    private final Failover failover;
    private final GapPassage gaps;
    private final DeletionWrites deletions;
    private final RlmmMetrics metrics;
    private final Ticker ticker;
    private final FollowerPolls followerPolls;
    private final LogThrottle failures = new LogThrottle(Duration.ofMinutes(1));

    public CatalogueReads(
            CallGate gate,
            OutageGate outageGate,
            SegmentCatalogue catalogue,
            Failover failover,
            GapPassage gaps,
            DeletionWrites deletions,
            RlmmMetrics metrics,
            Ticker ticker) {
        this.gate = gate;
        this.outageGate = outageGate;
        this.catalogue = catalogue;
        this.failover = failover;
        this.gaps = gaps;
        this.deletions = deletions;
        this.metrics = metrics;
        this.ticker = ticker;
        this.followerPolls = new FollowerPolls(ticker);
    }

    Optional<RemoteLogSegmentMetadata> lookup(TopicIdPartition partition, int epoch, long offset)
            throws RemoteStorageException {
        return answer(
                Read.LOOKUP,
                partition,
                key -> findSegment(partition, key, epoch, offset).map(toKafka(partition)),
                fromMemory(
                        () -> outageGate.admitLookup(partition, epoch, offset),
                        index -> index.lookup(epoch, offset, toKafka(partition))));
    }

    private Optional<SegmentRecord> findSegment(TopicIdPartition partition, PartitionKey key, int epoch, long offset) {
        Optional<SegmentRecord> found = catalogue.lookupOr(
                key,
                epoch,
                offset,
                () -> BrokerThread.readsForAConsumer()
                        ? gaps.nextSegment(partition.topic(), key, new EpochOffset(epoch, offset))
                        : Optional.empty());
        // Only a replica discards local data because of a lookup, so a consumer's lookup need not wait for the journal.
        if (found.isPresent() && BrokerThread.mayStartAReplica()) {
            failover.syncBeforeAnswering(key, found.get());
            if (Trail.isOn()) {
                String decision = "treated the lookup of offset " + offset + " as the start of a replica";
                Trail.log(partition.topic(), partition.partition(), decision);
            }
        }
        return found;
    }

    Optional<RemoteLogSegmentMetadata> nextWithTxnIndex(TopicIdPartition partition, int epoch, long offset)
            throws RemoteStorageException {
        return answer(
                Read.NEXT_WITH_TXN_INDEX,
                partition,
                key -> catalogue.nextWithTxnIndex(key, epoch, offset, toKafka(partition)),
                fromMemory(
                        () -> outageGate.admitSearch(partition, epoch, offset),
                        index -> index.nextWithTxnIndex(epoch, offset, toKafka(partition))));
    }

    Optional<Long> highestOffset(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        return answer(Read.HIGHEST_OFFSET, partition, key -> {
            Optional<Long> highest = followerPolls.highestOffset(catalogue, key, epoch);
            highest.ifPresent(offset -> failover.syncBeforeAnswering(key, epoch, offset));
            return highest;
        });
    }

    Iterator<RemoteLogSegmentMetadata> list(TopicIdPartition partition) throws RemoteStorageException {
        return answer(
                Read.LIST,
                partition,
                key -> metrics.led().trackSize(partition, catalogue.list(key, toKafka(partition))));
    }

    /** Returns the list with which Kafka begins to delete a partition, and prepares for the updates that follow. */
    Iterator<RemoteLogSegmentMetadata> listForDeletion(TopicIdPartition partition) throws RemoteStorageException {
        return answer(Read.LIST, partition, key -> {
            List<RemoteLogSegmentMetadata> listed = new ArrayList<>();
            catalogue.list(key, toKafka(partition)).forEachRemaining(listed::add);
            failover.onDeletionBegun(key);
            deletions.onListed(partition, listed);
            return Collections.unmodifiableList(listed).iterator();
        });
    }

    /** Lists a partition for {@link LogStartProtection#mustHide}, without tracking its size or starting a deletion. */
    Iterator<RemoteLogSegmentMetadata> peek(TopicIdPartition partition) throws RemoteStorageException {
        return answer(Read.LIST_EPOCH, partition, key -> catalogue.list(key, toKafka(partition)));
    }

    Iterator<RemoteLogSegmentMetadata> list(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        return answer(
                Read.LIST_EPOCH,
                partition,
                key -> catalogue.list(key, epoch, toKafka(partition)),
                fromMemory(
                        () -> outageGate.admitList(partition, epoch), index -> index.list(epoch, toKafka(partition))));
    }

    long sizeInBytes(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        return answer(Read.SIZE, partition, key -> catalogue.sizeInBytes(key, epoch));
    }

    private <T> T answer(Read read, TopicIdPartition partition, Function<PartitionKey, T> query)
            throws RemoteStorageException {
        return answer(read, partition, query, Optional::empty);
    }

    /** @param fromMemory returns the answer that stands in if the query is refused, or empty if there is none */
    private <T> T answer(
            Read read, TopicIdPartition partition, Function<PartitionKey, T> query, Supplier<Optional<T>> fromMemory)
            throws RemoteStorageException {
        long began = ticker.nanoTime();
        try {
            Optional<String> refusal = gate.readRefusal(began);
            if (refusal.isPresent()) {
                return standIn(fromMemory).orElseThrow(() -> {
                    metrics.recordFailure(read.label);
                    return KafkaExceptions.notReady(refusal.get());
                });
            }
            return query.apply(gate.keyAfterLocalLogCheck(partition));
        } catch (CatalogueException.PartitionDeleted e) {
            // Kafka's own manager throws the same exception for a deleted partition.
            throw new RemoteResourceNotFoundException(recordFailure(read, e));
        } catch (StoreException.Unavailable | StoreException.AccessDenied | CatalogueException e) {
            return standIn(fromMemory).orElseThrow(() -> KafkaExceptions.notReady(recordFailure(read, e)));
        } catch (StoreException e) {
            // The database has answered, and what it has shown may be a reason to distrust memory too.
            throw KafkaExceptions.notReady(recordFailure(read, e));
        } finally {
            metrics.call(read.label).record(ticker.nanoTime() - began);
        }
    }

    /** The answer may itself be empty, which is quite different from having no index that may answer. */
    private static <T> Supplier<Optional<T>> fromMemory(
            Supplier<Optional<PartitionIndex>> admitted, Function<PartitionIndex, T> query) {
        return () -> admitted.get().map(query);
    }

    private <T> Optional<T> standIn(Supplier<Optional<T>> fromMemory) {
        Optional<T> answer = fromMemory.get();
        if (answer.isPresent()) {
            metrics.answeredDuringOutage();
        }
        return answer;
    }

    /** Whether memory may answer the calling thread although no poll names a source of truth, as after a rejected login. */
    boolean mayAnswerFromMemory() {
        return outageGate.isOpen();
    }

    /**
     * Counts and logs a failure, and returns its message. Kafka retries such failures without logging them, so we log
     * them, but throttled, because there may be thousands.
     */
    private String recordFailure(Read read, RuntimeException failure) {
        metrics.recordFailure(read.label);
        String reason = String.valueOf(failure.getMessage());
        LOG.debug("{} cannot be answered", read.label, failure);
        failures.log(
                failure.getClass(),
                omitted -> LOG.warn(
                        "{} cannot be answered ({} more failures of this kind since the last such line): {}",
                        read.label,
                        omitted,
                        reason));
        return reason;
    }

    /** Returns the exception for a read that arrived while the cluster had no source of truth. */
    ReplicaNotAvailableException reject(Read read) {
        metrics.recordRejection(read.label);
        return KafkaExceptions.notReady(gate.whyThereIsNoSource(ticker.nanoTime()));
    }

    RuntimeException delayed(RuntimeException failure) {
        return BrokerThread.delayed(failure, ticker);
    }

    void forget(Set<PartitionKey> partitions) {
        partitions.forEach(followerPolls::forget);
    }

    private static Function<SegmentRecord, RemoteLogSegmentMetadata> toKafka(TopicIdPartition partition) {
        return segment -> KafkaMapping.segment(partition, segment);
    }
}
