package dev.shelfmark.tool.check.snapshot;

/** Whether brokers may be writing to the rows that are checked. */
public enum CatalogueMode {
    /** Brokers use the catalogue. A recent change may belong to an upload or deletion that is still in progress. */
    IN_USE,
    /**
     * Tiered storage is paused for a recovery. Brokers are not uploading or deleting anything, and any row may be
     * missing or outdated.
     */
    PAUSED
}
