package dev.shelfmark.store;

/** Why a broker deletes a segment, as far as a plugin can tell. Stores keep the names. */
public enum DeletionReason {
    /** Kafka's expiration task. It applies retention and {@code delete-records}, and does not say which. */
    EXPIRATION,
    /** The topic was deleted, or its tiering was turned off with {@code remote.log.delete.on.disable}. */
    TOPIC_DELETION
}
