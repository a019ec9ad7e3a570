package dev.shelfmark.store;

/** The state of a partition's deletion. The names are those of Kafka's {@code RemotePartitionDeleteState}. */
public enum PartitionDeletion {
    /** The partition is not being deleted. */
    NONE,
    DELETE_PARTITION_MARKED,
    DELETE_PARTITION_STARTED,
    DELETE_PARTITION_FINISHED
}
