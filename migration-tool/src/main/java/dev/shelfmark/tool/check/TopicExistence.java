package dev.shelfmark.tool.check;

/** Whether a topic exists, and whether it belongs to this cluster. */
enum TopicExistence {
    /** The brokers have the topic. */
    PRESENT,
    /** No broker was asked. The catalogue has the topic, or the operator has confirmed it. */
    ASSUMED,
    /** The catalogue has the topic, the brokers do not, and no broker has changed its rows lately. */
    DELETED,
    /** The brokers do not have the topic, but its deletion may be in progress, or a copy of the cluster may have it. */
    RECENTLY_DELETED,
    /** The brokers hide the topic from this login. */
    UNCERTAIN,
    /** Only the bucket has the topic. */
    UNKNOWN;

    boolean isDeleted() {
        return this == DELETED || this == RECENTLY_DELETED;
    }

    boolean exists() {
        return this == PRESENT || this == ASSUMED;
    }
}
