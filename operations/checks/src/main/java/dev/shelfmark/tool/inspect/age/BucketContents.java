package dev.shelfmark.tool.inspect.age;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.storage.bucket.SegmentName;
import dev.shelfmark.tool.storage.bucket.SpillFile;
import dev.shelfmark.tool.storage.bucket.StoredSegment;
import dev.shelfmark.tool.storage.bucket.UnreadableSegmentException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/** The segments that a listing of the bucket has shown. They are kept in a temporary file, so memory holds those of one partition. */
final class BucketContents implements AutoCloseable {

    private final Bucket bucket;
    private final SpillFile<PartitionKey, Entry> entries;
    private final Instant listedAt;

    BucketContents(Bucket bucket, SpillFile<PartitionKey, Entry> entries, Instant listedAt) {
        this.bucket = bucket;
        this.entries = entries;
        this.listedAt = listedAt;
    }

    Bucket bucket() {
        return bucket;
    }

    /** A segment, with the key of any one of its objects. */
    record Entry(UUID segmentId, String key) {}

    /** Lists the whole bucket, because the catalogue may no longer know a deleted topic whose objects are left. */
    void list(String clusterId, Runnable step) {
        bucket.list(segment -> {
            step.run();
            SegmentName name = segment.name();
            entries.add(
                    new PartitionKey(clusterId, name.topicId(), name.partition()),
                    new Entry(name.segmentId(), segment.objects().get(0).key()));
        });
    }

    Set<PartitionKey> partitions() {
        return entries.keys();
    }

    Collection<Entry> of(PartitionKey partition) {
        return entries.get(partition);
    }

    /** Whether the listing must have shown a row's objects, even if the broker's clock differs from ours. */
    boolean shouldHave(SegmentRecord row) {
        return row.finished()
                && row.eventTimestampMs()
                        < listedAt.minus(Duration.ofMinutes(10)).toEpochMilli();
    }

    /** Asks the storage which objects of a segment exist now; empty if none does. */
    Optional<StoredSegment> current(Entry entry) {
        return Optional.of(bucket.segmentOf(entry.key()))
                .filter(segment -> !segment.files().isEmpty());
    }

    /** Returns what a segment's objects say about it. */
    RemoteLogSegmentMetadata describe(StoredSegment segment) throws UnreadableSegmentException {
        List<String> missing = bucket.missing(segment);
        if (!missing.isEmpty()) {
            throw new UnreadableSegmentException("it lacks its " + String.join(" and ", missing));
        }
        return bucket.describe(segment);
    }

    /** Returns the name of a partition's topic, which keys alone do not show; empty if no segment can be described. */
    Optional<String> topicOf(PartitionKey partition) {
        return of(partition).stream()
                .flatMap(entry -> current(entry).stream())
                .flatMap(segment -> topicOf(segment).stream())
                .findFirst();
    }

    private Optional<String> topicOf(StoredSegment segment) {
        try {
            return Optional.of(describe(segment).topicIdPartition().topic());
        } catch (UnreadableSegmentException reportedByTheSearch) {
            return Optional.empty();
        }
    }

    @Override
    public void close() {
        entries.close();
    }
}
