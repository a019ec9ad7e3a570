package dev.shelfmark.catalogue.rules;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChangeReason;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A change to a partition's metadata, as a broker sends it. */
public sealed interface MetadataEvent {

    /**
     * The upload of a segment begins.
     *
     * @param segment the segment's record, in state COPY_SEGMENT_STARTED. Its versions are ignored
     */
    record AddSegment(SegmentRecord segment) implements MetadataEvent {
        public AddSegment {
            if (segment.state() != SegmentState.COPY_SEGMENT_STARTED) {
                throw new IllegalArgumentException(
                        "a segment is added as COPY_SEGMENT_STARTED, not as " + segment.state());
            }
        }
    }

    /**
     * A segment changes its state. The state, custom metadata, broker id and timestamp all replace those of the
     * segment, as in Kafka's {@code createWithUpdates}. For example, an update without custom metadata clears the
     * segment's custom metadata.
     *
     * @param segmentId the segment
     * @param state the target state, which may be anything except COPY_SEGMENT_STARTED
     * @param customMetadata the RemoteStorageManager's bytes, or null
     * @param brokerId the broker that reports the update
     * @param eventTimestampMs the time by that broker's clock, in milliseconds since 1970
     * @param reason why the segment is changing, or null. The reason is recorded in the history, and TOPIC_DELETION
     *     also tells the catalogue that the partition's tiering is ending
     */
    record UpdateSegment(
            UUID segmentId,
            SegmentState state,
            @Nullable CustomMetadata customMetadata,
            int brokerId,
            long eventTimestampMs,
            @Nullable StateChangeReason reason)
            implements MetadataEvent {

        public UpdateSegment(
                UUID segmentId,
                SegmentState state,
                @Nullable CustomMetadata customMetadata,
                int brokerId,
                long eventTimestampMs) {
            this(segmentId, state, customMetadata, brokerId, eventTimestampMs, null);
        }

        /** Returns a copy of this update with the given reason. */
        public UpdateSegment because(@Nullable StateChangeReason why) {
            return new UpdateSegment(segmentId, state, customMetadata, brokerId, eventTimestampMs, why);
        }

        public UpdateSegment {
            if (state == SegmentState.COPY_SEGMENT_STARTED) {
                throw new IllegalArgumentException("an update never leads to COPY_SEGMENT_STARTED: add the segment");
            }
        }
    }

    /**
     * The deletion of all segments begins, because the topic was deleted or its tiering was turned off. This event sets
     * the {@link DeletionMark}, and is refused unless it names all of the partition's live segments.
     *
     * @param segmentIds the segments that Kafka has reported as DELETE_SEGMENT_STARTED. The event is applied fastest if
     *     they are in list order
     * @param eventTimestampMs the time by the broker's clock, in milliseconds since 1970
     */
    record MarkSegments(List<UUID> segmentIds, long eventTimestampMs) implements MetadataEvent {
        public MarkSegments {
            segmentIds = List.copyOf(new LinkedHashSet<>(segmentIds));
        }
    }

    /**
     * The deletion of a partition reaches its next state.
     *
     * @param state the target state, which must be one of Kafka's three deletion states
     * @param brokerId the broker that reports it
     * @param eventTimestampMs the time by that broker's clock, in milliseconds since 1970
     */
    record DeletePartition(PartitionDeletion state, int brokerId, long eventTimestampMs) implements MetadataEvent {
        public DeletePartition {
            if (state == PartitionDeletion.NONE) {
                throw new IllegalArgumentException("a partition's deletion cannot be undone");
            }
            if (state == PartitionDeletion.ALL_SEGMENTS_IN_DELETION) {
                throw new IllegalArgumentException("the deletion mark names its segments: use MarkSegments");
            }
        }
    }
}
