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
     * Brokers before 4.0 lack {@code isTxnIdxEmpty}. The JVM resolves a method or constructor at its first call, so this
     * class also works there, as long as it does not call them.
     */
    private static final boolean HAS_TXN_INDEX_FLAG = Stream.of(RemoteLogSegmentMetadata.class.getMethods())
            .anyMatch(method -> method.getName().equals("isTxnIdxEmpty"));

    private KafkaMapping() {}

    /** Returns the catalogue's key of a partition. The topic's name is not part of it. */
    public static PartitionKey key(String clusterId, TopicIdPartition partition) {
        return new PartitionKey(clusterId, uuid(partition.topicId()), partition.partition());
    }

    /** Converts Kafka's id to the JDK's type. */
    public static UUID uuid(Uuid id) {
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    /** Converts an id to Kafka's type. */
    public static Uuid uuid(UUID id) {
        return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    /** Converts the start of an upload to the catalogue's event. */
    public static AddSegment event(RemoteLogSegmentMetadata added) {
        return new AddSegment(record(added));
    }

    /** Converts a segment's change of state to the catalogue's event. */
    public static UpdateSegment event(RemoteLogSegmentMetadataUpdate update) {
        return new UpdateSegment(
                uuid(update.remoteLogSegmentId().id()),
                state(update.state()),
                custom(update.customMetadata()),
                update.brokerId(),
                update.eventTimestampMs());
    }

    /** Converts a step of a partition's deletion to the catalogue's event. */
    public static DeletePartition event(RemotePartitionDeleteMetadata deletion) {
        return new DeletePartition(state(deletion.state()), deletion.brokerId(), deletion.eventTimestampMs());
    }

    /** Converts Kafka's record of a segment. The result has no versions yet. */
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
     * Converts a segment's record to Kafka's. It gets the partition's name from the caller, because the topic may have
     * had another name when the record was written.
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

    /** Converts Kafka's state of a segment to the catalogue's. */
    public static SegmentState state(RemoteLogSegmentState state) {
        return SegmentState.valueOf(state.name());
    }

    /** Converts the catalogue's state of a segment to Kafka's. */
    public static RemoteLogSegmentState state(SegmentState state) {
        return switch (state) {
            case COPY_SEGMENT_STARTED -> RemoteLogSegmentState.COPY_SEGMENT_STARTED;
            case COPY_SEGMENT_FINISHED -> RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
            case DELETE_SEGMENT_STARTED -> RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
            case DELETE_SEGMENT_FINISHED -> RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
        };
    }

    /** Converts Kafka's state of a partition's deletion to the catalogue's. */
    public static PartitionDeletion state(RemotePartitionDeleteState state) {
        return PartitionDeletion.valueOf(state.name());
    }
}
