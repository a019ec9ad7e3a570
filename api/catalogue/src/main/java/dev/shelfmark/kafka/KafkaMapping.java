package dev.shelfmark.kafka;

import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.MetadataEvent.DeletePartition;
import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteState;
import org.jspecify.annotations.Nullable;

/** Converts between Kafka's metadata classes and the catalogue's, without loss. */
public final class KafkaMapping {

    /**
     * Kafka added {@code isTxnIdxEmpty} and a matching constructor in 4.0. The JVM links a method only when it is first
     * called, so this class still works on older brokers as long as it calls neither of them there.
     */
    private static final boolean HAS_TXN_INDEX_FLAG = Stream.of(RemoteLogSegmentMetadata.class.getMethods())
            .anyMatch(method -> method.getName().equals("isTxnIdxEmpty"));

    private KafkaMapping() {}

    /** Returns a partition's key in the catalogue. The key does not include the topic's name. */
    public static PartitionKey key(String clusterId, TopicIdPartition partition) {
        return new PartitionKey(clusterId, uuid(partition.topicId()), partition.partition());
    }

    public static UUID uuid(Uuid id) {
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    public static Uuid uuid(UUID id) {
        return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    public static AddSegment event(RemoteLogSegmentMetadata added) {
        return new AddSegment(record(added));
    }

    public static UpdateSegment event(RemoteLogSegmentMetadataUpdate update) {
        return new UpdateSegment(
                uuid(update.remoteLogSegmentId().id()),
                state(update.state()),
                custom(update.customMetadata()),
                update.brokerId(),
                update.eventTimestampMs());
    }

    public static DeletePartition event(RemotePartitionDeleteMetadata deletion) {
        return new DeletePartition(state(deletion.state()), deletion.brokerId(), deletion.eventTimestampMs());
    }

    /** Converts Kafka's record of a segment, leaving {@code version} and {@code finishedVersion} unset. */
    public static SegmentRecord record(RemoteLogSegmentMetadata segment) {
        return SegmentRecord.builder(
                        uuid(segment.remoteLogSegmentId().id()),
                        segment.startOffset(),
                        segment.endOffset(),
                        LeaderEpochs.of(segment.segmentLeaderEpochs()))
                .state(state(segment.state()))
                .maxTimestampMs(segment.maxTimestampMs())
                .sizeInBytes(segment.segmentSizeInBytes())
                .txnIndexEmpty(HAS_TXN_INDEX_FLAG && segment.isTxnIdxEmpty())
                .customMetadata(custom(segment.customMetadata()))
                .brokerId(segment.brokerId())
                .eventTimestampMs(segment.eventTimestampMs())
                .build();
    }

    /**
     * Converts a segment's record to Kafka's type. The caller supplies the partition, because a record does not name
     * it.
     */
    public static RemoteLogSegmentMetadata segment(TopicIdPartition partition, SegmentRecord segment) {
        if (!HAS_TXN_INDEX_FLAG) {
            return new RemoteLogSegmentMetadata(
                    new RemoteLogSegmentId(partition, uuid(segment.segmentId())),
                    segment.startOffset(),
                    segment.endOffset(),
                    segment.maxTimestampMs(),
                    segment.brokerId(),
                    segment.eventTimestampMs(),
                    segment.sizeInBytes(),
                    custom(segment.customMetadata()),
                    state(segment.state()),
                    epochs(segment.leaderEpochs()));
        }
        return new RemoteLogSegmentMetadata(
                new RemoteLogSegmentId(partition, uuid(segment.segmentId())),
                segment.startOffset(),
                segment.endOffset(),
                segment.maxTimestampMs(),
                segment.brokerId(),
                segment.eventTimestampMs(),
                segment.sizeInBytes(),
                custom(segment.customMetadata()),
                state(segment.state()),
                epochs(segment.leaderEpochs()),
                segment.txnIndexEmpty());
    }

    private static Map<Integer, Long> epochs(LeaderEpochs epochs) {
        // Kafka copies the map, so a single epoch, the usual case, does not need a tree.
        return epochs.size() == 1 ? Map.of(epochs.epoch(0), epochs.startOffset(0)) : epochs.toMap();
    }

    private static @Nullable CustomMetadata custom(Optional<RemoteLogSegmentMetadata.CustomMetadata> custom) {
        return custom.map(RemoteLogSegmentMetadata.CustomMetadata::value)
                .map(CustomMetadata::of)
                .orElse(null);
    }

    private static Optional<RemoteLogSegmentMetadata.CustomMetadata> custom(@Nullable CustomMetadata custom) {
        return custom == null
                ? Optional.empty()
                : Optional.of(new RemoteLogSegmentMetadata.CustomMetadata(custom.bytes()));
    }

    public static SegmentState state(RemoteLogSegmentState state) {
        return SegmentState.valueOf(state.name());
    }

    public static RemoteLogSegmentState state(SegmentState state) {
        return switch (state) {
            case COPY_SEGMENT_STARTED -> RemoteLogSegmentState.COPY_SEGMENT_STARTED;
            case COPY_SEGMENT_FINISHED -> RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
            case DELETE_SEGMENT_STARTED -> RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
            case DELETE_SEGMENT_FINISHED -> RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
        };
    }

    public static PartitionDeletion state(RemotePartitionDeleteState state) {
        return PartitionDeletion.valueOf(state.name());
    }
}
