package dev.shelfmark.tool.audit;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.storage.bucket.SpillFile;
import dev.shelfmark.tool.storage.bucket.StoredSegment;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Function;

/** The sizes in a bucket's listing. They are kept in a temporary file, so memory holds those of one partition. */
final class BucketSizes implements StoredSizes, AutoCloseable {

    private record Folder(UUID topicId, int partition) {

        static Folder of(PartitionKey key) {
            return new Folder(key.topicId(), key.partition());
        }
    }

    record Size(UUID segmentId, long bytes) {}

    private final SpillFile<Folder, Size> sizes;
    private final Map<Folder, Long> totals = new HashMap<>();

    BucketSizes(Path workDirectory) {
        this.sizes = new SpillFile<>(workDirectory, Size.class);
    }

    void add(StoredSegment segment) {
        Folder folder = new Folder(segment.name().topicId(), segment.name().partition());
        sizes.add(folder, new Size(segment.name().segmentId(), segment.size()));
        totals.merge(folder, segment.size(), Long::sum);
    }

    boolean isEmpty() {
        return totals.isEmpty();
    }

    /** Returns the bytes of all objects of these partitions, with or without a row. */
    long totalOf(List<ListedPartition> partitions) {
        return partitions.stream()
                .mapToLong(partition -> totals.getOrDefault(Folder.of(partition.key()), 0L))
                .sum();
    }

    @Override
    public Function<SegmentRecord, OptionalLong> of(PartitionKey key) {
        Map<UUID, Long> bySegment = new HashMap<>();
        sizes.get(Folder.of(key)).forEach(size -> bySegment.merge(size.segmentId(), size.bytes(), Long::sum));
        return segment -> OptionalLong.of(bySegment.getOrDefault(segment.segmentId(), 0L));
    }

    @Override
    public void close() {
        sizes.close();
    }
}
