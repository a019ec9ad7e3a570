package dev.shelfmark.tool.migrate;

/** The purpose of a run, which determines the obstacles that matter. */
enum Goal {
    /** Read the metadata topic, and write nothing to Kafka. */
    IMPORT,
    /** Make the catalogue the source of truth. */
    CUTOVER,
    /** Check the brokers and the cutover marker of a cluster that is migrated already. */
    MARKER,
    /** Make the metadata topic the source of truth. */
    ROLLBACK
}
