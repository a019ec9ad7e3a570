package dev.shelfmark.tool.assess;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.ListedPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The counts and sizes of one partition's live segments.
 *
 * @param readable how many of the finished segments end at or after the log start offset
 * @param withCustomMetadata how many of the live segments have the storage plugin's custom metadata
 */
record LiveTotals(
        PartitionKey key,
        String topic,
        long live,
        long finished,
        long finishedBytes,
        long readable,
        long readableBytes,
        long withCustomMetadata,
        long customMetadataBytes) {

    static LiveTotals read(CatalogueStore store, ListedPartition partition, long logStart) {
        List<SegmentRecord> live = new ArrayList<>();
        store.read(partition.key(), new Selection.All(), live::add);
        List<SegmentRecord> finished =
                live.stream().filter(SegmentRecord::finished).toList();
        List<SegmentRecord> readable = finished.stream()
                .filter(segment -> segment.endOffset() >= logStart)
                .toList();
        List<CustomMetadata> custom = live.stream()
                .map(SegmentRecord::customMetadata)
                .filter(Objects::nonNull)
                .toList();
        return new LiveTotals(
                partition.key(),
                partition.topicName(),
                live.size(),
                finished.size(),
                finished.stream().mapToLong(SegmentRecord::sizeInBytes).sum(),
                readable.size(),
                readable.stream().mapToLong(SegmentRecord::sizeInBytes).sum(),
                custom.size(),
                custom.stream().mapToLong(CustomMetadata::size).sum());
    }
}
