package dev.shelfmark.tool.check.snapshot;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.storage.bucket.StoredSegment;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The objects of a segment.
 *
 * @param complete whether every required object exists
 * @param described the segment's metadata as read from the objects, in Kafka's format; null if the objects were not
 *     read, or are unreadable
 * @param problem why the objects cannot be read; empty if nothing is known to be wrong
 */
public record SegmentObjects(
        StoredSegment stored, boolean complete, @Nullable ByteBuffer described, String problem) {

    private static final RemoteLogMetadataSerde SERDE = new RemoteLogMetadataSerde();

    /** Returns a description in the form of {@link #described}. */
    public static ByteBuffer serialize(RemoteLogSegmentMetadata description) {
        return ByteBuffer.wrap(SERDE.serialize(description));
    }

    public UUID id() {
        return stored.name().segmentId();
    }

    public String firstKey() {
        return stored.objects().get(0).key();
    }

    public boolean hasProblem() {
        return !problem.isEmpty();
    }

    @JsonIgnore
    public boolean isUnread() {
        return described == null && !hasProblem();
    }

    public Optional<RemoteLogSegmentMetadata> description() {
        return Optional.ofNullable(described)
                .map(bytes -> (RemoteLogSegmentMetadata) SERDE.deserialize(Utils.toArray(bytes)));
    }

    /**
     * Builds a finished row from the segment's description; empty if there is no description. The row's event time
     * is when the objects were written, but no later than {@code now}.
     */
    public Optional<SegmentRecord> row(Instant now) {
        return description()
                .map(description -> KafkaMapping.record(description).toBuilder()
                        .state(COPY_SEGMENT_FINISHED)
                        .eventTimestampMs(Math.min(Math.max(0, stored.writtenMs()), now.toEpochMilli()))
                        .build());
    }
}
