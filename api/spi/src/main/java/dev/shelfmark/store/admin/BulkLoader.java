package dev.shelfmark.store.admin;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import java.util.List;
import java.util.Map;

/**
 * Loads the metadata of one cluster in bulk from numbered sources, for example the partitions of the metadata topic. A
 * loader holds the cluster's <em>claim</em>, an expiring lock that {@link StoreAdministration#claimLoad} grants to one
 * loader at a time. Like {@link CatalogueStore}, a loader implements none of Kafka's rules. Not thread-safe.
 *
 * <p>Every change is applied only while this loader holds the claim and the cluster is in the state that was given to
 * {@code claimLoad}. The same atomic write checks both, so a loader that was paused, or that continues after the
 * cluster was declared ready, changes nothing. Each change renews the claim.
 *
 * <p>Methods fail like those of {@link CatalogueStore}, including with an unknown outcome. After a failure, read
 * {@link #positions} and {@link #progress} again.
 */
public interface BulkLoader extends AutoCloseable {

    /** Whether the cluster's catalogue is empty, which means that no partition has ever been written. */
    boolean empty();

    /** Returns the position of each source. Sources without one are left out. */
    Map<Integer, ImportPosition> positions();

    /**
     * Returns the partitions that have been loaded beyond the source's position, each with its last
     * {@link PartitionLoad#nextOffset}.
     */
    Map<PartitionKey, Long> progress(int source);

    /**
     * Returns how many segments one {@link PartitionLoad} can change: at least 1, and constant for the life of the
     * loader.
     */
    int maxSegmentsPerLoad();

    /** The number of bytes that each of a segment's leader epochs counts towards {@link #maxBytesPerLoad}. */
    int EPOCH_BYTES = 32;

    /**
     * Returns the maximum size in bytes of the custom metadata and leader epochs in a {@link PartitionLoad} with
     * several segments. The other fields have a fixed size, so {@link #maxSegmentsPerLoad} is enough to limit them.
     */
    default long maxBytesPerLoad() {
        return Long.MAX_VALUE;
    }

    /**
     * Applies the loads in order, each of them atomically. A partition may have several. A store may apply several loads in one atomic step.
     *
     * @return LOADED if all loads are durable. Otherwise the reason for the failure, in which case the loads before the
     *     one that failed may have been applied
     */
    LoadResult load(List<PartitionLoad> loads);

    /**
     * Sets a source's position, and atomically removes the {@link #progress} entries that the position has reached.
     */
    LoadResult setPosition(int source, ImportPosition position);

    /**
     * Applies the loads like {@link #load}, and if that succeeds, sets the {@link #setPosition}. A store may do both in
     * one atomic step.
     */
    default LoadResult loadAndSetPosition(List<PartitionLoad> loads, int source, ImportPosition position) {
        LoadResult loaded = load(loads);
        return loaded == LoadResult.LOADED ? setPosition(source, position) : loaded;
    }

    /** Renews the claim while there is nothing to load. */
    LoadResult renew();

    /** Releases the claim if this loader still holds it. Safe to call twice. */
    @Override
    void close();

    /** The result of a change. */
    enum LoadResult {
        /** The change is durable. */
        LOADED,
        /** Nothing was changed: this loader no longer holds the claim. */
        CLAIM_LOST,
        /** Nothing was changed: the cluster is not in the state for which the claim was taken. */
        NOT_IMPORTING,
        /** Nothing was changed: someone else has written the partition, so it is not at the expected version. */
        VERSION_CONFLICT
    }

    /**
     * How far a source has been loaded.
     *
     * @param sourceId identifies the source, in the caller's own format. The offset is meaningless for any other source
     * @param nextOffset the offset to continue from
     */
    record ImportPosition(String sourceId, long nextOffset) {}
}
