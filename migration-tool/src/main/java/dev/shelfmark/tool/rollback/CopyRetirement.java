package dev.shelfmark.tool.rollback;

import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.storage.bucket.SegmentName;
import dev.shelfmark.tool.storage.bucket.StoredSegment;
import dev.shelfmark.tool.storage.bucket.UnreadableSegmentException;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.log.Actor;
import dev.shelfmark.tool.support.log.CountedLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/**
 * Retires the rows of second copies, so that the export leaves them out. Their objects stay in the bucket. If
 * the export merely skipped them, the topic and the catalogue would disagree, both in the comparison and when a later
 * migration imports only the topic's newer records.
 *
 * <p>This has to precede the export. When a copy finishes in Kafka's cache, it evicts the segments that it overlaps, and
 * deleting it later does not bring them back.
 */
final class CopyRetirement {
    private static final int REQUESTS = 32;
    private static final int MOST_CONFLICTS = 20;

    private final Migration run;
    private final List<Overlap> overlaps;
    private final Set<UUID> intact = new HashSet<>();

    /** Plans the retirement. Without a bucket that shows which segments are intact, no row is retired. */
    CopyRetirement(Migration run, List<Overlap> overlaps, Optional<BucketOptions> bucket) {
        this.run = run;
        this.overlaps = overlaps;
        if (!overlaps.isEmpty()) {
            bucket.ifPresent(this::findIntactSegments);
        }
    }

    private void findIntactSegments(BucketOptions options) {
        run.progress().line("looking in the bucket at the segments that overlap");
        try (Bucket bucket = options.open();
                Workers requests = new Workers(REQUESTS, REQUESTS, run.context().stopped())) {
            for (Overlap overlap : overlaps) {
                for (SegmentRecord row : overlap.segments()) {
                    requests.start(() -> isIntact(bucket, overlap.partition(), row), is -> {
                        if (is) {
                            intact.add(row.segmentId());
                        }
                        run.progress().showStatus(() -> Formats.count(intact.size(), "intact segment"));
                    });
                }
            }
            requests.finish();
        } catch (CommandException e) {
            // The way back must not depend on the bucket. Copies that stay are judged like all others.
            run.cancellation().check();
            run.progress().warning("the bucket cannot show which second copies may be retired: " + e.getMessage());
        }
    }

    private static boolean isIntact(Bucket bucket, TopicIdPartition partition, SegmentRecord row) {
        SegmentName name =
                new SegmentName(KafkaMapping.uuid(partition.topicId()), partition.partition(), row.segmentId());
        StoredSegment objects = bucket.find(name, partition.topic(), row);
        if (!bucket.missing(objects).isEmpty()
                || (bucket.formerPrefix(row).isPresent()
                        && bucket.prefixProblem(objects, partition.topic(), row).isPresent())) {
            return false;
        }
        try {
            SegmentRecord described = KafkaMapping.record(bucket.describe(objects));
            boolean hasVerifiedSize = bucket.whyCompressedSizesAreUnknown().isEmpty()
                    || objects.objects().stream().anyMatch(object -> object.size() == row.sizeInBytes());
            return hasVerifiedSize && described.epochRanges().equals(row.epochRanges());
        } catch (UnreadableSegmentException damaged) {
            return false;
        }
    }

    private List<SegmentRecord> dispensable(Overlap overlap) {
        return overlap.dispensable(row -> intact.contains(row.segmentId()));
    }

    /** Returns the rows that {@link #apply} would retire. */
    Set<SegmentRecord> planned() {
        return overlaps.stream()
                .flatMap(overlap -> dispensable(overlap).stream())
                .collect(Collectors.toSet());
    }

    void printPlan() {
        describe(this::dispensable).ifPresent(rows -> run.progress().line("would retire " + rows));
    }

    void apply() {
        describe(this::retire).ifPresent(rows -> run.progress().line("retired " + rows));
    }

    private Optional<String> describe(Function<Overlap, List<SegmentRecord>> ofPartition) {
        List<SegmentRecord> rows = new ArrayList<>();
        List<TopicPartition> partitions = new ArrayList<>();
        for (Overlap overlap : overlaps) {
            if (rows.addAll(ofPartition.apply(overlap))) {
                partitions.add(overlap.partition().topicPartition());
            }
        }
        return rows.isEmpty()
                ? Optional.empty()
                : Optional.of(Formats.count(rows.size()) + (rows.size() == 1 ? " second copy (" : " second copies (")
                        + Formats.bytes(CountedLog.bytesOf(rows)) + ") of " + Obstacles.some(partitions));
    }

    /** Decides again before each commit, so that a row goes only while the segments that replace it are still finished. */
    private List<SegmentRecord> retire(Overlap overlap) {
        PartitionKey key = run.key(overlap.partition());
        List<SegmentRecord> retired = new ArrayList<>();
        for (int conflicts = 0; conflicts < MOST_CONFLICTS; ) {
            run.cancellation().check();
            Map<UUID, SegmentRecord> rows = new HashMap<>();
            PartitionSummary summary =
                    run.store().read(key, new Selection.All(), row -> rows.put(row.segmentId(), row));
            List<SegmentRecord> batch =
                    dispensable(overlap.keeping(row -> row.equals(rows.get(row.segmentId())))).stream()
                            .limit(run.store().maxSegmentsPerCommit())
                            .toList();
            if (batch.isEmpty() || DeletionMark.isOn(summary)) {
                return retired;
            }
            PartitionUpdate update = new PartitionUpdate(summary, rows::get);
            batch.forEach(row -> retire(row, overlap.partition().topic(), update));
            run.state().requireUnchangedRecord();
            if (run.store().commit(key, update.commit().orElseThrow().stamped(ThreadLocalRandom.current()))
                    instanceof CommitResult.Committed) {
                retired.addAll(batch);
            } else {
                conflicts++;
            }
        }
        throw CommandException.refused(overlap.partition().topicPartition() + " keeps changing, so its second copies"
                + " could not be retired; run the same command again");
    }

    /** As the author, we record {@code repair}, so that a repair brings the row back if its records are ever needed. */
    private void retire(SegmentRecord row, String topic, PartitionUpdate update) {
        long now = run.now().toEpochMilli();
        for (SegmentState state : List.of(SegmentState.DELETE_SEGMENT_STARTED, SegmentState.DELETE_SEGMENT_FINISHED)) {
            update.apply(
                    topic,
                    new MetadataEvent.UpdateSegment(row.segmentId(), state, row.customMetadata(), Actor.REPAIR, now));
        }
    }
}
