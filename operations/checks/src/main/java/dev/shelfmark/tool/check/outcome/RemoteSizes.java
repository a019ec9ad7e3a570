package dev.shelfmark.tool.check.outcome;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.Excerpt;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the remote size of each partition up to date from one check to the next, so that a check which reads only the
 * ends of a partition knows the size too. Thread-safe, because full checks fill in what quick checks cannot know.
 */
public final class RemoteSizes {

    private final Map<PartitionKey, RemoteSize> sizes = new ConcurrentHashMap<>();

    /**
     * Returns the size, given all of a partition's rows.
     *
     * @param versionBefore a version that the partition had before the rows were read
     */
    public RemoteSize ofAllRows(PartitionKey key, long versionBefore, Collection<SegmentRecord> rows) {
        sizes.put(key, RemoteSize.ZERO.at(versionBefore, rows));
        return RemoteSize.ZERO.at(Long.MAX_VALUE, rows);
    }

    /**
     * Returns the size at an excerpt's version, or {@link RemoteSize#UNKNOWN}. The catalogue is
     * asked for the changed rows only if the partition has changed by more than the excerpt shows.
     */
    public RemoteSize ofExcerpt(PartitionKey key, Excerpt excerpt, CatalogueListing listing) {
        long version = excerpt.summary().version();
        RemoteSize size = RemoteSize.ZERO.at(version, excerpt.segments());
        RemoteSize known = sizes.get(key);
        if (!size.matches(excerpt.summary()) && known != null && known.version() <= version) {
            size = known.at(version, excerpt.segments());
            // Equally many unseen uploads and deletions would not show in the count.
            boolean mayHideUploads = known.version() < version && excerpt.omittedBefore() > known.endOffset() + 1;
            if (!size.matches(excerpt.summary()) || mayHideUploads) {
                Map<UUID, SegmentRecord> changed = new HashMap<>();
                listing.read(
                        key, new Selection.ChangedSince(known.version()), row -> changed.put(row.segmentId(), row));
                excerpt.segments().forEach(row -> changed.put(row.segmentId(), row));
                size = known.at(version, changed.values());
            }
        }
        if (!size.matches(excerpt.summary())) {
            sizes.remove(key);
            return RemoteSize.UNKNOWN;
        }
        sizes.put(key, size);
        return size;
    }

    public boolean knows(PartitionKey key) {
        return sizes.containsKey(key);
    }

    void retain(Set<PartitionKey> keys) {
        sizes.keySet().retainAll(keys);
    }
}
