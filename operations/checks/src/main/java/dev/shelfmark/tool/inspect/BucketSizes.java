package dev.shelfmark.tool.inspect;

import dev.shelfmark.audit.Partition;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.storage.bucket.SpillFile;
import dev.shelfmark.tool.storage.bucket.StoredSegment;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The sizes in a bucket's listing. They are kept in a temporary file, so memory holds those of one partition. */
final class BucketSizes implements StoredSizes, AutoCloseable {

    private record Folder(UUID topicId, int partition) {

        static Folder of(Partition partition) {
            return new Folder(TextualId.parse(partition.topicId()), partition.number());
        }
    }

    record Size(UUID segmentId, long bytes) {}

    private final SpillFile<Folder, Size> sizes;
    private final Map<Folder, Long> totals = new HashMap<>();
    private final Map<UUID, Long> bySegment = new HashMap<>();
    private final Instant listedAt;
    private @Nullable Partition loaded;

    /** @param listedAt when the listing begins */
    BucketSizes(Path workDirectory, Instant listedAt) {
        this.listedAt = listedAt;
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

    /** Returns the bytes of all objects of a partition, with or without a row. */
    long totalOf(Partition partition) {
        return totals.getOrDefault(Folder.of(partition), 0L);
    }

    @Override
    public OptionalLong of(Segment segment) {
        boolean shouldBeListed = segment.state() == Segment.State.COPY_SEGMENT_FINISHED
                && segment.changedAt().isBefore(listedAt);
        if (shouldBeListed && !totals.containsKey(Folder.of(segment.partition()))) {
            // The partition is probably in another bucket, where it is not free.
            return OptionalLong.empty();
        }
        if (!segment.partition().equals(loaded)) {
            loaded = segment.partition();
            bySegment.clear();
            sizes.get(Folder.of(loaded)).forEach(size -> bySegment.merge(size.segmentId(), size.bytes(), Long::sum));
        }
        return OptionalLong.of(bySegment.getOrDefault(TextualId.parse(segment.id()), 0L));
    }

    @Override
    public void close() {
        sizes.close();
    }
}
