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
     * Infers the condition of a cluster's record that was stored without one. Such records date from schema version 1,
     * and can still exist because a record is rewritten only when the cluster's state changes.
     */
    public static CatalogueCondition infer(ClusterState state, long revision, String note) {
        for (CatalogueCondition condition : values()) {
            if (note.startsWith("[" + condition + "] ")) {
                return condition;
            }
        }
        if (state == ClusterState.READY && revision == 1) {
            return REGISTERED_AS_NEW;
        }
        if (note.equals("'shelfmark repair' has not finished")) {
            return RECOVERY_UNFINISHED;
        }
        if (note.startsWith("reconciled with the remote storage")) {
            return RECOVERED;
        }
        if (note.startsWith("replaced by cluster ")) {
            return REPLACED;
        }
        return state == ClusterState.RECOVERING && revision == 1 ? RESTORE_UNFINISHED : ORDINARY;
    }

    /**
     * Returns the condition that follows this one when the record is changed by something other than a repair or a
     * restore.
     */
    public CatalogueCondition afterOtherChange() {
        return this == RECOVERY_UNFINISHED ? this : ORDINARY;
    }
}
