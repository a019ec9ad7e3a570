package dev.shelfmark.store;

import java.util.List;
import java.util.Map;

/** Implemented by a {@link CatalogueStore} that can read the versions of many partitions at about the cost of one. */
public interface BatchVersionReader {

    /** The maximum number of partitions per call. */
    int MAX_PARTITIONS = 1_000;

    /**
     * Reads the versions of partitions. Strongly consistent, and fails like {@link CatalogueStore#read}.
     *
     * @param clusterId the cluster of all the partitions
     * @param keys the partitions, at most {@link #MAX_PARTITIONS}
     * @return the last commit of each partition; partitions that were never written are left out
     */
    Map<PartitionKey, CommitId> versions(String clusterId, List<PartitionKey> keys);
}
