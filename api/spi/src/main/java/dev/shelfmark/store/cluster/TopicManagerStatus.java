package dev.shelfmark.store.cluster;

/**
 * What a broker of a migrating cluster reports about Kafka's own manager. That manager shuts the broker down
 * if it cannot start, so the plugin first checks that the manager's settings give access to the metadata topic. The
 * constants' names are stored in the database, so they must not change.
 */
public enum TopicManagerStatus {
    /** The cluster is not migrating, so the broker leaves the manager and its settings alone. */
    NOT_REPORTED,
    /** The broker has not tested its access to the topic since the cluster's record changed. */
    CHECKING,
    /** The manager is not running, but could start. */
    STARTABLE,
    /** The manager has started, but has not yet read all of the broker's partitions. */
    LOADING,
    /** The manager has read the broker's partitions, and is answering calls. */
    RUNNING,
    /** No broker answers the manager's clients. The address or the security protocol may be wrong. */
    NO_CONNECTION,
    /** The SASL login or the TLS handshake of the manager's clients fails. */
    LOGIN_FAILED,
    /** The manager's login lacks permission to describe, read or write the topic. */
    NOT_AUTHORIZED,
    /** The topic does not exist. The manager would create an empty one, and conclude that nothing is tiered. */
    NO_TOPIC,
    /** The topic has a different number of partitions than the manager's settings specify. */
    WRONG_PARTITION_COUNT,
    /** The manager or one of its clients cannot be created, usually because of a setting. */
    START_FAILED,
    /** Before a rollback: the manager's cache of this broker's segments would not fit into the free heap. */
    NOT_ENOUGH_HEAP;

    /** Whether the broker has found that the manager cannot start. */
    public boolean isFailure() {
        return switch (this) {
            case NOT_REPORTED, CHECKING, STARTABLE, LOADING, RUNNING -> false;
            case NO_CONNECTION,
                    LOGIN_FAILED,
                    NOT_AUTHORIZED,
                    NO_TOPIC,
                    WRONG_PARTITION_COUNT,
                    START_FAILED,
                    NOT_ENOUGH_HEAP -> true;
        };
    }
}
