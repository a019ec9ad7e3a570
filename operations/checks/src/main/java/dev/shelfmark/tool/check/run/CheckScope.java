package dev.shelfmark.tool.check.run;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import java.util.Collection;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The partitions that one run of the checker examines.
 *
 * @param mode whether brokers may be writing to these partitions. A quarantined partition is always treated as paused
 * @param partitions an additional filter on the partitions that the operator has selected
 * @param required partitions that are examined even if the catalogue, the brokers and the bucket know nothing about
 *     them
 */
public record CheckScope(CatalogueMode mode, Predicate<PartitionKey> partitions, Set<PartitionKey> required) {

    /** Covers all selected partitions. */
    public static CheckScope all(CatalogueMode mode) {
        return new CheckScope(mode, key -> true, Set.of());
    }

    /** Covers all selected partitions except {@code keys}, while tiered storage is paused. */
    public static CheckScope pausedExcept(Set<PartitionKey> keys) {
        return new CheckScope(CatalogueMode.PAUSED, key -> !keys.contains(key), Set.of());
    }

    /** Covers just these partitions, which are locked for repair and therefore treated as paused. */
    public static CheckScope locked(Collection<PartitionKey> keys) {
        Set<PartitionKey> copy = Set.copyOf(keys);
        return new CheckScope(CatalogueMode.PAUSED, copy::contains, copy);
    }

    /** Covers all selected partitions except {@code keys}, while brokers are using the catalogue. */
    public static CheckScope inUseExcept(Set<PartitionKey> keys) {
        return new CheckScope(CatalogueMode.IN_USE, key -> !keys.contains(key), Set.of());
    }
}
