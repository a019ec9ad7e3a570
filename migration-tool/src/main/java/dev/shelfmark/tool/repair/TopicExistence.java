package dev.shelfmark.tool.repair;

/** Whether a topic exists and is this cluster's. */
enum TopicExistence {
    /** The brokers have it. */
    PRESENT,
    /** No broker was asked; the catalogue has it, or the operator vouches for it. */
    ASSUMED,
    /** The catalogue has it, the brokers say that they do not, and no broker has written to it lately. */
    DELETED,
    /** The brokers do not list it, but they hide it from this login, or some broker still writes to it. */
    UNCERTAIN,
    /** Only the bucket has it. */
    UNKNOWN;

    boolean exists() {
        return this == PRESENT || this == ASSUMED;
    }
}
