package dev.shelfmark.catalogue;

import dev.shelfmark.store.BatchVersionReader;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reads the versions of many partitions from any store: in one request if it can do that, or else one by one. */
public final class PartitionVersions {

    /** How many heads are read in a row from a store that has to read them one by one. */
    private static final int MAX_SINGLE_READS = 100;

    private PartitionVersions() {}

    /** Returns how many partitions one {@link #read} may name. */
    public static int maxPartitions(CatalogueStore store) {
        return store instanceof BatchVersionReader ? BatchVersionReader.MAX_PARTITIONS : MAX_SINGLE_READS;
    }

    /**
     * Returns the version of each partition, which is 0 if the store has none. A partition whose head is too damaged to tell
     * is left out.
     *
     * @param keys at least one partition, all of one cluster
     * @throws StoreException if the store fails
     */
    public static Map<PartitionKey, Long> read(CatalogueStore store, List<PartitionKey> keys) {
        Map<PartitionKey, Long> versions = new HashMap<>();
        if (store instanceof BatchVersionReader batch) {
            keys.forEach(key -> versions.put(key, 0L));
            batch.versions(keys.get(0).clusterId(), keys).forEach((key, commit) -> versions.put(key, commit.version()));
            return versions;
        }
        for (PartitionKey key : keys) {
            try {
                PartitionHead head = store.read(key, new Selection.ById(Set.of()), unused -> {});
                versions.put(key, head.version());
            } catch (StoreException.Corrupt | StoreException.Unsupported | StoreException.PartialCommit damaged) {
                // Every read of this partition is refused in the same way, and 'shelfmark check' names the damage.
            }
        }
        return versions;
    }
}
