package dev.shelfmark.store;

/** The state of a partition's deletion. The names that begin with DELETE are those of Kafka's {@code RemotePartitionDeleteState}. */
public enum PartitionDeletion {
    /** The partition is not being deleted. */
    NONE,
    DELETE_PARTITION_MARKED,
    DELETE_PARTITION_STARTED,
    DELETE_PARTITION_FINISHED,
    /**
     * The deletion mark: every live segment counts as DELETE_SEGMENT_STARTED, whatever its record says. The partition
     * returns to {@link #NONE} once that state has been written into every record.
     */
    ALL_SEGMENTS_IN_DELETION
}
