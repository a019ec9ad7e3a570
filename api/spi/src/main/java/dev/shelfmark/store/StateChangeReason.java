package dev.shelfmark.store;

/**
 * Why a broker changes a segment, as far as a plugin can tell. An ordinary upload has no reason. The names are stored,
 * so they must not change.
 */
public enum StateChangeReason {
    /**
     * Kafka's expiration task deleted the segment, because of either retention or {@code delete-records}. Kafka does
     * not tell us which.
     */
    EXPIRATION,

    /** The topic was deleted, or its tiering was turned off with {@code remote.log.delete.on.disable}. */
    TOPIC_DELETION,

    /** The change was lost in a database failover, and a broker replayed it from its journal. */
    WRITTEN_AGAIN
}
