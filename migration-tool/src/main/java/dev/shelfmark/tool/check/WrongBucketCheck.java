package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.Optional;

/**
 * Detects when the operator has probably named the wrong bucket, before the objects that it lacks are reported as
 * losses. A wrong bucket has no segments of the cluster at all, and an old copy lacks the newest ones. A real loss
 * looks different, because a lifecycle rule or a manual deletion leaves the later uploads in place.
 */
final class WrongBucketCheck {

    private final ConsistencyChecker checker;
    private final Topics topics;
    private final BucketIndex bucket;
    private final CatalogueMode mode;

    WrongBucketCheck(ConsistencyChecker checker, BucketIndex bucket, CatalogueMode mode) {
        this.checker = checker;
        this.topics = checker.topics();
        this.bucket = bucket;
        this.mode = mode;
    }

    /**
     * Fails if the bucket appears to be the wrong one.
     *
     * @param wayOut advice to append to the error. Unless it is empty, it must begin with a full stop and a space
     */
    void require(String wayOut) {
        Optional<String> why = evaluate();
        if (why.isPresent()) {
            throw CommandException.refused(bucket.bucket() + " " + why.get()
                    + ", so it may be the wrong bucket, the wrong prefix or an old copy. A sample shows that "
                    + bucket.bucket().hint() + wayOut);
        }
    }

    /**
     * Returns why the bucket appears to be the wrong one, as a phrase to follow its name, or empty if it looks right.
     */
    Optional<String> evaluate() {
        if (bucket.partitions().stream().anyMatch(key -> topics.isOurs(key.topicId()))) {
            return whyOldCopy();
        }
        if (mayBeUnused()) {
            return Optional.empty();
        }
        return Optional.of(
                "does not contain any segments of cluster " + checker.sources().clusterId());
    }

    /**
     * Whether the bucket may be empty simply because nothing is tiered: the brokers use the catalogue, and none of the
     * selected partitions that still exist has a live segment.
     */
    private boolean mayBeUnused() {
        return mode == CatalogueMode.IN_USE
                && bucket.partitions().isEmpty()
                && topics.listed().values().stream()
                        .filter(partition -> !topics.isDeleted(partition.key()))
                        .noneMatch(partition -> partition.liveSegments() > 0 && topics.isSelected(partition.key()));
    }

    /**
     * Detects an old copy of the bucket. We take the upload times from the rows and the segments' descriptions, because
     * the timestamp of a copied object only says when it was copied.
     */
    private Optional<String> whyOldCopy() {
        if (topics.listed().isEmpty()) {
            return Optional.empty();
        }
        LongSummaryStatistics presentMs = new LongSummaryStatistics();
        LongSummaryStatistics lostMs = new LongSummaryStatistics();
        List<SegmentObjects> newestWithoutRow = new ArrayList<>();
        SnapshotReader reader = new SnapshotReader(checker, CheckScope.all(mode));
        reader.forEach(key -> null, snapshot -> {
            bucket.searchLostObjects(snapshot);
            rowsWithObjects(snapshot).forEach(row -> presentMs.accept(row.eventTimestampMs()));
            rowsWithoutObjects(snapshot, reader).forEach(row -> lostMs.accept(row.eventTimestampMs()));
            newestWithoutRow.addAll(newestWithoutRow(snapshot));
        });

        long newestLostMs = lostMs.getMax();
        if (lostMs.getCount() == 0
                || presentMs.getMax() >= newestLostMs
                || newestWithoutRow.stream().anyMatch(segment -> bucket.uploadedMs(segment) >= newestLostMs)) {
            return Optional.empty();
        }
        return Optional.of("lacks the newest tiered segment (uploaded at " + Instant.ofEpochMilli(newestLostMs)
                + ") and " + Formats.count(lostMs.getCount() - 1) + " more");
    }

    private static List<SegmentRecord> rowsWithObjects(PartitionSnapshot snapshot) {
        return snapshot.rows().in(COPY_SEGMENT_FINISHED).stream()
                .filter(row -> snapshot.objectsOf(row) != null)
                .toList();
    }

    private static List<SegmentRecord> rowsWithoutObjects(PartitionSnapshot snapshot, SnapshotReader reader) {
        List<SegmentRecord> lost = snapshot.lostRows().stream()
                .filter(row -> snapshot.objectsOf(row) == null)
                .toList();
        if (lost.isEmpty()) {
            return lost;
        }
        // A broker may have deleted a segment since its row was read.
        PartitionRows current = reader.readRows(snapshot.key());
        return lost.stream()
                .filter(row -> row.equals(current.find(row.segmentId())))
                .toList();
    }

    /**
     * Returns the candidates for the newest complete segment without a row. We take both the segment with the highest
     * key and the segment that was written last, because only some layouts have the offset in their keys.
     */
    private static List<SegmentObjects> newestWithoutRow(PartitionSnapshot snapshot) {
        List<SegmentObjects> withoutRow = Objects.requireNonNull(snapshot.objects()).values().stream()
                .filter(segment -> segment.complete() && snapshot.rows().find(segment.id()) == null)
                .toList();
        if (snapshot.topic().existence() == TopicExistence.UNKNOWN || withoutRow.isEmpty()) {
            return List.of();
        }
        return List.of(
                Collections.max(withoutRow, Comparator.comparing(SegmentObjects::firstKey)),
                Collections.max(
                        withoutRow,
                        Comparator.comparing(segment -> segment.stored().writtenMs())));
    }
}
