package dev.shelfmark.tool.check;

/** Which of a bucket's topics are considered to belong to the cluster that is being checked. */
public enum BucketOwnership {
    /** The topics that the brokers or the catalogue know about. */
    KNOWN_TOPICS,
    /**
     * Every topic that does not belong to another cluster in the catalogue. The operator confirms this with
     * {@code --unknown-topics}.
     */
    ALL_TOPICS
}
