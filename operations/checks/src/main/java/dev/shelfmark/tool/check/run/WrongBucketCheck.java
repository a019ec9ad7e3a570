package dev.shelfmark.tool.check.run;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.check.snapshot.PartitionRows;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentObjects;
import dev.shelfmark.tool.check.snapshot.TopicExistence;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Detects when the operator has probably named the wrong bucket, before the objects that it lacks are reported as
 * losses. A wrong bucket has no segments of the cluster at all, and an old copy lacks the newest ones. Most real losses
 * look different, because they leave the later uploads in place. The loss of the newest upload does not, so the operator
 * then has to vouch for the bucket.
 */
public final class WrongBucketCheck {

    private final ConsistencyChecker checker;
    private final BucketIndex bucket;
    private final CatalogueMode mode;

    public WrongBucketCheck(ConsistencyChecker checker, BucketIndex bucket, CatalogueMode mode) {
        this.checker = checker;
        this.bucket = bucket;
        this.mode = mode;
    }

    /**
     * What a command that only reads should make of the bucket.
     *
     * @param findings one for each broker whose newest uploads are missing
     * @param doubt why the bucket should not be compared; null if it should
     */
    record Verdict(List<Finding> findings, @Nullable String doubt) {}

    /**
     * When the finished segments were uploaded, in milliseconds since 1970.
     *
     * @param presentMsByBroker each broker's newest upload that is in the bucket
     * @param lostMs each broker's uploads that are not
     */
    private record Uploads(
            LongSummaryStatistics presentMs,
            Map<Integer, Long> presentMsByBroker,
            Map<Integer, List<Long>> lostMs,
            List<SegmentObjects> newestWithoutRow) {

        long newestPresentMs(int broker) {
            return presentMsByBroker.getOrDefault(broker, -1L);
        }
    }

    /**
     * Fails if the bucket appears to be the wrong one.
     *
     * @param wayOut advice to append to the error. Unless it is empty, it must begin with a full stop and a space
     */
    public void require(String wayOut) {
        Optional<String> why = evaluate();
        if (why.isPresent()) {
            throw CommandException.refused(doubt(why.get()) + wayOut);
        }
    }

    private String doubt(String why) {
        return bucket.bucket() + " " + why
                + ", so it may be the wrong bucket, the wrong prefix or an old copy. A sample" + " shows that "
                + bucket.bucket().hint();
    }

    /**
     * Returns why the bucket appears to be the wrong one, as a phrase to follow its name, or empty if it looks right.
     */
    public Optional<String> evaluate() {
        return hasOurSegments() ? whyOldCopy(readUploads(false)) : whyEmpty();
    }

    /**
     * Tells a wrong bucket from a single broker that uploads elsewhere. The bucket is current if another broker has
     * filled it since, and lacks nothing new. Only the newest uploads matter, so we read only the partitions' ends.
     */
    Verdict judgeByBroker() {
        if (!hasOurSegments()) {
            return new Verdict(List.of(), whyEmpty().map(this::doubt).orElse(null));
        }
        Uploads uploads = readUploads(true);
        Map<Integer, Long> missingSinceMs = new TreeMap<>();
        // A lifecycle rule can take all that an idle broker has ever uploaded, but then spares nothing older.
        uploads.lostMs()
                .forEach((broker, times) -> times.stream()
                        .filter(time -> time > uploads.newestPresentMs(broker)
                                && time > uploads.presentMs().getMin())
                        .min(Long::compare)
                        .filter(unused -> broker >= 0)
                        .ifPresent(time -> missingSinceMs.put(broker, time)));
        long filledMs = uploads.presentMsByBroker().keySet().stream()
                .filter(broker -> !missingSinceMs.containsKey(broker))
                .mapToLong(uploads::newestPresentMs)
                .max()
                .orElse(-1);
        boolean isCurrent =
                !missingSinceMs.isEmpty() && missingSinceMs.values().stream().allMatch(time -> time < filledMs);
        List<Finding> findings = new ArrayList<>();
        missingSinceMs.forEach((broker, time) -> findings.add(Finding.of(
                        FindingCause.UPLOADS_NOT_IN_BUCKET,
                        new Finding.Place(checker.clusterId(), "", "", null),
                        bucket.bucket() + " lacks the newest segments that broker " + broker + " has uploaded")
                .withSince(Instant.ofEpochMilli(time))));
        return new Verdict(
                findings,
                isCurrent ? null : whyOldCopy(uploads).map(this::doubt).orElse(null));
    }

    private boolean hasOurSegments() {
        return bucket.partitions().stream().anyMatch(key -> checker.topics().isOurs(key.topicId()));
    }

    private Optional<String> whyEmpty() {
        String listed = checker.selectsAllTopics() ? "cluster " + checker.clusterId() : "the selected topics";
        return mayBeUnused() ? Optional.empty() : Optional.of("does not contain any segments of " + listed);
    }

    /**
     * Whether the bucket may be empty simply because nothing is tiered: the brokers use the catalogue, and none of the
     * selected partitions that still exist has a live segment.
     */
    private boolean mayBeUnused() {
        return mode == CatalogueMode.IN_USE
                && bucket.partitions().isEmpty()
                && checker.topics().listed().values().stream()
                        .filter(partition -> !checker.topics().isDeleted(partition.key()))
                        .noneMatch(partition ->
                                partition.liveSegments() > 0 && checker.topics().isSelected(partition.key()));
    }

    private Uploads readUploads(boolean endsOnly) {
        Uploads uploads = new Uploads(new LongSummaryStatistics(), new HashMap<>(), new HashMap<>(), new ArrayList<>());
        if (checker.topics().listed().isEmpty()) {
            return uploads;
        }
        SnapshotReader reader = checker.newReader(mode, endsOnly);
        reader.forEach(key -> null, listed -> {
            PartitionSnapshot snapshot = bucket.withUnlistedObjects(listed);
            for (SegmentRecord row : rowsWithObjects(snapshot)) {
                uploads.presentMs().accept(row.eventTimestampMs());
                uploads.presentMsByBroker().merge(row.brokerId(), row.eventTimestampMs(), Math::max);
            }
            rowsWithoutObjects(snapshot, reader)
                    .forEach(row -> uploads.lostMs()
                            .computeIfAbsent(row.brokerId(), broker -> new ArrayList<>())
                            .add(row.eventTimestampMs()));
            uploads.newestWithoutRow().addAll(newestWithoutRow(snapshot));
        });
        return uploads;
    }

    /**
     * Detects an old copy of the bucket. We take the upload times from the rows and the segments' descriptions, because
     * the timestamp of a copied object only says when it was copied.
     */
    private Optional<String> whyOldCopy(Uploads uploads) {
        LongSummaryStatistics lostMs = uploads.lostMs().values().stream()
                .flatMap(List::stream)
                .mapToLong(Long::longValue)
                .summaryStatistics();
        long newestLostMs = lostMs.getMax();
        if (lostMs.getCount() == 0
                || uploads.presentMs().getMax() >= newestLostMs
                || uploads.newestWithoutRow().stream()
                        .anyMatch(segment -> bucket.uploadedMs(segment) >= newestLostMs)) {
            return Optional.empty();
        }
        long others = lostMs.getCount() - 1;
        return Optional.of("lacks the newest tiered segment (uploaded at " + Instant.ofEpochMilli(newestLostMs) + ")"
                + (others == 0 ? "" : " and at least " + Formats.count(others) + " more"));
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
        if (lost.isEmpty() || snapshot.isLeftOut()) {
            return List.of();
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
     *
     * <p>Without brokers, such a segment suggests that the catalogue is merely older than the bucket, and that its lost
     * segments have expired. With brokers, we know that they have not, and a running copy has newer uploads too.
     */
    private static List<SegmentObjects> newestWithoutRow(PartitionSnapshot snapshot) {
        List<SegmentObjects> withoutRow = Objects.requireNonNull(snapshot.objects()).values().stream()
                .filter(segment -> segment.complete() && snapshot.rows().find(segment.id()) == null)
                .toList();
        if (snapshot.topic().existence() != TopicExistence.ASSUMED || withoutRow.isEmpty()) {
            return List.of();
        }
        return List.of(
                Collections.max(withoutRow, Comparator.comparing(SegmentObjects::firstKey)),
                Collections.max(
                        withoutRow,
                        Comparator.comparing(segment -> segment.stored().writtenMs())));
    }
}
