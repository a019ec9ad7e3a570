package dev.shelfmark.tool.check;

/** Which of a bucket's topics are considered to belong to the cluster that is being checked. */
public enum BucketOwnership {
    /** The topics that the brokers or the catalogue know. */
    KNOWN_TOPICS,
    /**
     * Every topic that no other cluster of the catalogue has, as the operator confirms with {@code --unknown-topics}.
     */
    ALL_TOPICS
}
