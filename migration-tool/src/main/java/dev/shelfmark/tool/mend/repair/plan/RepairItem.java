package dev.shelfmark.tool.mend.repair.plan;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.bucket.StoredObject;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A finding with its planned repair.
 *
 * @param kind the kind of finding
 * @param action what to do
 * @param key the partition
 * @param topic the topic's name, or its id if the name is not known
 * @param segmentId the segment's id, or null if the finding is about the partition's head
 * @param row the segment's row, or null if there is none
 * @param objects the segment's objects
 * @param reason why, without a full stop
 */
public record RepairItem(
        RepairKind kind,
        RepairAction action,
        PartitionKey key,
        String topic,
        @Nullable UUID segmentId,
        @Nullable Row row,
        List<StoredObject> objects,
        String reason) {

    public RepairItem {
        objects = List.copyOf(objects);
    }

    /**
     * A segment's row as it was found. A repair changes it only if it is still the same.
     *
     * @param version the version of its last change
     * @param brokerId the broker that made that change
     */
    public record Row(
            SegmentState state, long version, int brokerId, long startOffset, long endOffset, int sizeInBytes) {}

    /** The total size of the objects. */
    public long bytes() {
        return objects.stream().mapToLong(StoredObject::size).sum();
    }
}
