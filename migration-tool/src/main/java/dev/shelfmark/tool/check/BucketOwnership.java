package dev.shelfmark.tool.check;

/** Which topics in a bucket count as those of the cluster that is checked. */
public enum BucketOwnership {
    /** The topics that the brokers or the catalogue know. */
    KNOWN_TOPICS,
    /**
     * Every topic that no other cluster of the catalogue has, as the operator confirms with {@code --unknown-topics}.
     */
    ALL_TOPICS
}
