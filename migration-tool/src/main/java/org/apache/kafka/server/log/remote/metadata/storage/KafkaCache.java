package org.apache.kafka.server.log.remote.metadata.storage;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteState;

/** Kafka's own metadata cache of one partition, filled from events and queried as on a broker. */
public final class KafkaCache {

    private final RemotePartitionMetadataStore store = new RemotePartitionMetadataStore();
    private final TopicIdPartition partition;
    /** Every epoch that the events have named, because Kafka's cache cannot list its epochs. */
    private final Set<Integer> epochs = new TreeSet<>();

    private boolean deleted;

    public KafkaCache(TopicIdPartition partition) {
        this.partition = partition;
        store.maybeLoadPartition(partition);
        store.markInitialized(partition);
    }

    /** Applies an event as a broker does that has the partition assigned. */
    public void handle(RemoteLogMetadata event) {
        if (!deleted) {
            store.handleRemoteLogMetadata(event);
            if (event instanceof RemoteLogSegmentMetadata segment) {
                epochs.addAll(segment.segmentLeaderEpochs().keySet());
            }
            deleted = event instanceof RemotePartitionDeleteMetadata deletion
                    && deletion.state() == RemotePartitionDeleteState.DELETE_PARTITION_FINISHED;
        }
    }

    /** Whether the partition's deletion has finished. Kafka's cache then has no data for it. */
    public boolean deleted() {
        return deleted;
    }

    /** Kafka's {@code remoteLogSegmentMetadata}. */
    public Optional<RemoteLogSegmentMetadata> lookup(int epoch, long offset) {
        return query(() -> store.remoteLogSegmentMetadata(partition, offset, epoch));
    }

    /** Kafka's {@code highestOffsetForEpoch}. */
    public Optional<Long> highestOffset(int epoch) {
        return query(() -> store.highestLogOffset(partition, epoch));
    }

    /** Returns the highest offset of every epoch that has one, even if all of the epoch's segments are deleted. */
    public Map<Integer, Long> highestOffsets() {
        Map<Integer, Long> highest = new TreeMap<>();
        if (!deleted) {
            epochs.forEach(epoch -> highestOffset(epoch).ifPresent(offset -> highest.put(epoch, offset)));
        }
        return highest;
    }

    /** Kafka's {@code listRemoteLogSegments}, as a new map by segment id. */
    public Map<Uuid, RemoteLogSegmentMetadata> segments() {
        Map<Uuid, RemoteLogSegmentMetadata> byId = new HashMap<>();
        query(() -> store.listRemoteLogSegments(partition))
                .forEachRemaining(each -> byId.put(each.remoteLogSegmentId().id(), each));
        return byId;
    }

    /** Kafka's {@code listRemoteLogSegments} for one leader epoch. */
    public List<RemoteLogSegmentMetadata> list(int epoch) {
        return Utils.toList(query(() -> store.listRemoteLogSegments(partition, epoch)));
    }

    private static <T> T query(Callable<T> question) {
        try {
            return question.call();
        } catch (Exception e) {
            throw new IllegalStateException("Kafka's cache cannot answer", e);
        }
    }
}
