package dev.shelfmark.store.cluster;

/**
 * What is known about a cluster's catalogue besides its {@link ClusterState}. The names are stored, so they must not
 * change.
 */
public enum CatalogueCondition {
    /** The normal condition: none of the others applies. */
    ORDINARY,

    /**
     * The cluster was registered as ready without an import. Its record has not changed since, except that
     * {@code shelfmark migrate} may have paused tiered storage in order to import the cluster after all.
     */
    REGISTERED_AS_NEW,

    /** A recovery is under way, or has stopped halfway. The condition lasts until a recovery finishes. */
    RECOVERY_UNFINISHED,

    /** A recovery has completed the catalogue from the bucket, and its record has not changed since. */
    RECOVERED,

    /** The catalogue is a copy of a lost cluster's catalogue, and no broker has used it yet. */
    RESTORE_UNFINISHED,

    /** The cluster was lost, and another cluster has taken over the segments. */
    REPLACED,

    /**
     * The cluster is ready, but {@code shelfmark rollback} is waiting for the brokers to switch to the short lease. Any
     * further change of the record ends this condition.
     */
    PREPARING_ROLLBACK;

    /**
     * Returns the condition that follows this one when the record is changed by something other than a repair or a
     * restore.
     */
    public CatalogueCondition afterOtherChange() {
        return this == RECOVERY_UNFINISHED ? this : ORDINARY;
    }
}
