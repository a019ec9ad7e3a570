package dev.shelfmark.dynamodb.partition;

import dev.shelfmark.dynamodb.items.SummaryItem;
import dev.shelfmark.store.PartitionKey;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * An LRU cache that remembers, for each partition, the latest version whose commit is known to be fully visible. We
 * know this either because a read has checked it with {@link CommitVisibility}, or because DynamoDB has acknowledged
 * our own commit. A read at such a version can skip the check, which is expensive if the commit was large. Evicting an
 * entry only costs another check. All entries are dropped when the table may have been replaced by another one.
 */
public final class FullyVisibleVersions {

    private static final int PARTITIONS = 10_000;

    private final Map<PartitionKey, Long> versions = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<PartitionKey, Long> eldest) {
            return size() > PARTITIONS;
        }
    };

    private final LongSupplier tableChanges;
    private long changesSeen;

    /** @param tableChanges returns how many times the table may have been replaced */
    public FullyVisibleVersions(LongSupplier tableChanges) {
        this.tableChanges = tableChanges;
    }

    /** Records that a version is fully visible. Does nothing if a later version is already recorded. */
    public synchronized void add(PartitionKey key, long version) {
        forgetOtherTables();
        versions.merge(key, version, Math::max);
    }

    /**
     * Returns the summary {@linkplain SummaryItem#withoutExtent without its extent} if its commit is known to be fully
     * visible, and otherwise unchanged.
     */
    synchronized SummaryItem withoutVisibleExtent(PartitionKey key, SummaryItem summary) {
        forgetOtherTables();
        Long version = versions.get(key);
        return version != null && version == summary.version() ? summary.withoutExtent() : summary;
    }

    private void forgetOtherTables() {
        long changes = tableChanges.getAsLong();
        if (changes != changesSeen) {
            changesSeen = changes;
            versions.clear();
        }
    }
}
