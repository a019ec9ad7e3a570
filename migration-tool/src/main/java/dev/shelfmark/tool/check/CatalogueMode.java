package dev.shelfmark.tool.check;

/** Whether brokers may be writing to the rows that are checked. */
public enum CatalogueMode {
    /** Brokers use the catalogue. A recent change may belong to an upload or deletion that is still in progress. */
    IN_USE,
    /** Tiered storage is paused for a recovery. No broker's work is in progress, and any row may be lost or outdated. */
    PAUSED
}
