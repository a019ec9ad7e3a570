package dev.shelfmark.catalogue;

/** Receives events for metrics. Implementations must be fast and thread-safe, and must not throw. */
public interface CatalogueListener {

    /** Ignores everything. */
    CatalogueListener NONE = new CatalogueListener() {};

    /** A partition was loaded into the cache. */
    default void loaded(long segments, long nanos) {}

    /**
     * The partitions that this broker leads do not fit into the cache. Called at most once.
     *
     * @param needed the capacity that they would need, in segments
     */
    default void cacheIsTooSmall(long needed, long capacity) {}

    /** A call was answered from the cache, without asking the store. */
    default void answeredFromMemory() {}

    /** A call was answered from the cache because the store could not be read. */
    default void answeredDuringOutage() {}

    /**
     * A commit was not applied because another writer came first. Its events are retried on the new state.
     */
    default void conflicted() {}

    /** The outcome of a commit is unknown. The next read of the store resolves it. */
    default void outcomeUnknown() {}
}
