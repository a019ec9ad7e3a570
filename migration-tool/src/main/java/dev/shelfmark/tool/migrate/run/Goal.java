package dev.shelfmark.tool.migrate.run;

/**
 * What a run of {@code migrate} or {@code rollback} is meant to do, which determines the obstacles that it looks for.
 */
public enum Goal {
    /** Read the metadata topic, and write nothing to Kafka. */
    IMPORT,
    /** Make the catalogue the source of truth. */
    CUTOVER,
    /** Check the brokers and the cutover marker of a cluster that has already been migrated. */
    MARKER,
    /** Make the metadata topic the source of truth. */
    ROLLBACK
}
