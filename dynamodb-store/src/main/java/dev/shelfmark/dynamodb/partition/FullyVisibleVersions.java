package dev.shelfmark.dynamodb.partition;

import dev.shelfmark.dynamodb.items.SummaryItem;
import dev.shelfmark.store.PartitionKey;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The versions that are known to be fully visible, because a read has shown it or because our own commit was
 * acknowledged. They stay fully visible, so a read at such a version need not check its last commit again, which saves
 * much after large commits. The number of partitions is limited; a partition that is dropped costs another check.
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

    /** Returns the summary, without the extent of its commit if that is known to be fully visible. */
    synchronized SummaryItem withoutVisibleExtent(PartitionKey key, SummaryItem summary) {
        Long version = versions.get(key);
        return version != null && version == summary.version() ? summary.withoutExtent() : summary;
    }

    /** Forgets all versions, because the table may have been replaced by another one. */
    public synchronized void forget() {
        versions.clear();
    }
}
