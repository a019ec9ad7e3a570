package dev.shelfmark.store;

/** The result of committing a {@link PartitionCommit}. */
public sealed interface CommitResult {

    /** The whole commit was applied and is durable. */
    record Committed() implements CommitResult {}

    /**
     * Nothing was applied: the partition is not at the expected version, or the store has a record of a segment that
     * the commit declares new.
     */
    record VersionConflict() implements CommitResult {}
}
