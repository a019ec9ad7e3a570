package dev.shelfmark.tool.migrate.importer;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.PartitionLoad;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * How much a store can write in one load.
 *
 * @param rows see {@link BulkLoader#maxSegmentsPerLoad}
 * @param bytes see {@link BulkLoader#maxBytesPerLoad}
 */
record LoadLimits(int rows, long bytes) {

    static LoadLimits of(BulkLoader loader) {
        return new LoadLimits(loader.maxSegmentsPerLoad(), loader.maxBytesPerLoad());
    }

    static long bytes(SegmentRecord row) {
        return bytes(row.leaderEpochs(), row.customMetadata());
    }

    static long bytes(LeaderEpochs epochs, @Nullable CustomMetadata metadata) {
        return (long) BulkLoader.EPOCH_BYTES * epochs.size() + (metadata == null ? 0 : metadata.size());
    }

    boolean allow(int rowsOfLoad, long bytesOfLoad) {
        return rowsOfLoad <= rows && bytesOfLoad <= bytes;
    }

    /**
     * Splits a partition's first load into parts that fit.
     *
     * <p>Only the last part has the real summary and advances the partition's progress. The other parts match no offset
     * of the metadata topic, so their summaries count no segments. That is how the next import recognises their rows if
     * this one is killed, and it makes brokers and the comparison reject the partition until then.
     *
     * @param position the offset from which an import has to read again if the last part is missing
     */
    List<PartitionLoad> split(PartitionLoad load, long position) {
        Parts parts = new Parts(load, position);
        for (UUID id : load.removed()) {
            parts.makeRoom(0);
            parts.removed.add(id);
        }
        // This order is close to that of the offsets, so most inserts go to the end of the database's indexes.
        List<SegmentRecord> written = new ArrayList<>(load.written());
        written.sort(Comparator.comparingLong(SegmentRecord::version));
        Set<UUID> replaced =
                load.replaced().stream().map(SegmentRecord::segmentId).collect(Collectors.toSet());
        for (SegmentRecord row : written) {
            parts.makeRoom(bytes(row));
            (replaced.contains(row.segmentId()) ? parts.replaced : parts.added).add(row);
            parts.newestRowVersion = row.version();
        }
        load.summary().storedOffsets().forEach((epoch, offset) -> {
            parts.makeRoom(0);
            parts.offsets.put(epoch, offset);
        });
        return parts.end();
    }

    /** Collects the parts of one load. A highest offset counts as a row, because years of epochs can add up. */
    private final class Parts {
        private final PartitionLoad whole;
        private final long position;
        private final List<PartitionLoad> complete = new ArrayList<>();
        private final List<SegmentRecord> added = new ArrayList<>();
        private final List<SegmentRecord> replaced = new ArrayList<>();
        private final Set<UUID> removed = new HashSet<>();
        private final NavigableMap<Integer, Long> offsets = new TreeMap<>();
        private long bytesOfPart;
        private long version;
        private long newestRowVersion;

        Parts(PartitionLoad whole, long position) {
            this.whole = whole;
            this.position = position;
            this.version = whole.expectedVersion();
        }

        /** Begins another part if one more row would not fit into the current one. */
        void makeRoom(long bytesOfRow) {
            int size = added.size() + replaced.size() + removed.size() + offsets.size();
            if (size > 0 && !allow(size + 1, bytesOfPart + bytesOfRow)) {
                String topic = whole.summary().topicName();
                endPart(new PartitionSummary(newestRowVersion, topic, 0, 0, PartitionDeletion.NONE, offsets), position);
            }
            bytesOfPart += bytesOfRow;
        }

        List<PartitionLoad> end() {
            endPart(whole.summary(), whole.nextOffset());
            return complete;
        }

        private void endPart(PartitionSummary summary, long nextOffset) {
            PartitionSummary next = summary.with(Math.max(summary.version(), version + 1), offsets);
            complete.add(new PartitionLoad(
                    whole.key(), version, next, added, replaced, removed, whole.source(), nextOffset));
            version = next.version();
            added.clear();
            replaced.clear();
            removed.clear();
            offsets.clear();
            bytesOfPart = 0;
        }
    }
}
