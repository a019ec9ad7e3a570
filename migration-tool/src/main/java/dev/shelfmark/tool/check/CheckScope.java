package dev.shelfmark.tool.check;

import dev.shelfmark.store.PartitionKey;
import java.util.Collection;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What a run examines.
 *
 * @param mode whether brokers may be writing to these partitions. A quarantined partition counts as paused in any case
 * @param partitions narrows the operator's selection
 * @param required partitions that are examined even if the catalogue, the brokers and the bucket know nothing about
 *     them
 */
public record CheckScope(CatalogueMode mode, Predicate<PartitionKey> partitions, Set<PartitionKey> required) {

    /** Returns the scope of all selected partitions. */
    public static CheckScope all(CatalogueMode mode) {
        return new CheckScope(mode, key -> true, Set.of());
    }

    /** Returns the scope of the selected partitions of a paused catalogue, except {@code keys}. */
    public static CheckScope pausedExcept(Set<PartitionKey> keys) {
        return new CheckScope(CatalogueMode.PAUSED, key -> !keys.contains(key), Set.of());
    }

    /** Returns the scope of partitions that are locked for repair. */
    public static CheckScope locked(Collection<PartitionKey> keys) {
        Set<PartitionKey> copy = Set.copyOf(keys);
        return new CheckScope(CatalogueMode.PAUSED, copy::contains, copy);
    }

    /** Returns the scope of the selected partitions of a catalogue in use, except {@code keys}. */
    public static CheckScope inUseExcept(Set<PartitionKey> keys) {
        return new CheckScope(CatalogueMode.IN_USE, key -> !keys.contains(key), Set.of());
    }
}
