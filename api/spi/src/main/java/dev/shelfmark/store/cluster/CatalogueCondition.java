package dev.shelfmark.store.cluster;

/** What is known about a cluster's catalogue besides its {@link ClusterState}. Stores keep the names. */
public enum CatalogueCondition {
    /** The normal condition: none of the others applies. */
    ORDINARY,

    /**
     * The cluster was registered as ready without an import. Its record has not changed since, except that
     * {@code shelfmark migrate} may have closed the cluster in order to import it after all.
     */
    REGISTERED_AS_NEW,

    /** A repair is under way, or has stopped half way. Only a finished repair ends this. */
    REPAIR_UNFINISHED,

    /** A repair has reconciled the catalogue with the remote storage, and its record has not changed since. */
    RECONCILED,

    /** The catalogue is a copy of a lost cluster's catalogue, and no broker has used it yet. */
    RESTORE_UNFINISHED,

    /** The cluster was lost, and another cluster has taken over the segments. */
    REPLACED,

    /** The cluster is ready, and {@code shelfmark rollback} needs the brokers on the short lease. Any other change ends this. */
    PREPARING_ROLLBACK;

    /** Returns the condition after a change of the record that neither repairs nor restores anything. */
    public CatalogueCondition afterOtherChange() {
        return this == REPAIR_UNFINISHED ? this : ORDINARY;
    }
}
