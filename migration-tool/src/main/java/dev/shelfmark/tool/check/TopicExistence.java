package dev.shelfmark.tool.check;

/** Whether a topic exists and is this cluster's. */
enum TopicExistence {
    /** The brokers have it. */
    PRESENT,
    /** No broker was asked; the catalogue has it, or the operator vouches for it. */
    ASSUMED,
    /** The catalogue has it, the brokers say that they do not, and no broker has written to it lately. */
    DELETED,
    /** The brokers say that they do not have it, but its deletion may be in progress, or a copy of the cluster has it. */
    RECENTLY_DELETED,
    /** The brokers hide it from this login. */
    UNCERTAIN,
    /** Only the bucket has it. */
    UNKNOWN;

    boolean isDeleted() {
        return this == DELETED || this == RECENTLY_DELETED;
    }

    boolean exists() {
        return this == PRESENT || this == ASSUMED;
    }
}
