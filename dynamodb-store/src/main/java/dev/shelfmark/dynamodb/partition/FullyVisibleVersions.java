package dev.shelfmark.dynamodb.partition;

import dev.shelfmark.dynamodb.items.SummaryItem;
import dev.shelfmark.store.PartitionKey;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * An LRU cache of the partition versions that are known to be fully visible, either because a read has verified this or
 * because DynamoDB has acknowledged our own commit. A read at such a version can skip the check of the last commit,
 * which is expensive if that commit was large. An eviction only costs another check.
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

    /** Records that all items of a version were visible, unless a later version is known. */
    public synchronized void add(PartitionKey key, long version) {
        versions.merge(key, version, Math::max);
    }

    /** Returns the summary, and strips its extent if the commit is known to be fully visible. */
    synchronized SummaryItem withoutVisibleExtent(PartitionKey key, SummaryItem summary) {
        Long version = versions.get(key);
        return version != null && version == summary.version() ? summary.withoutExtent() : summary;
    }

    /** Forgets all versions, because the table may have been replaced by another one. */
    public synchronized void forget() {
        versions.clear();
    }
}
