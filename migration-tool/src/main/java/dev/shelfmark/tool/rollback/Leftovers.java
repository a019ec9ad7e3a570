package dev.shelfmark.tool.rollback;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.storage.bucket.SegmentName;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.log.Actor;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Names the objects that a rollback leaves behind. The export omits the rows that a command has retired, so Kafka's own
 * manager never deletes their objects.
 */
final class Leftovers {
    private static final int REQUESTS = 32;
    private static final String CURE =
            "To delete them, run 'shelfmark clean' soon, because it needs the catalogue's retired"
                    + " rows (docs/guides/rollback.md#delete-the-objects-that-are-left)";

    private record Retired(PartitionKey key, String topic, SegmentRecord row) {}

    private final Migration run;
    private final Optional<BucketOptions> bucket;

    Leftovers(Migration run, Optional<BucketOptions> bucket) {
        this.run = run;
        this.bucket = bucket;
    }

    /** Prints a note if objects are left. A failure only causes a warning, because the cluster has been rolled back. */
    void report() {
        try {
            List<Retired> retired = retiredRows();
            List<Retired> left = bucket.isEmpty() || retired.isEmpty() ? retired : withObjects(retired, bucket.get());
            if (!left.isEmpty()) {
                run.progress()
                        .note("the bucket " + (bucket.isEmpty() ? "may still have" : "still has") + " objects of "
                                + describe(left) + ", which Kafka will never delete. " + CURE);
            }
        } catch (StoreException | CommandException e) {
            run.cancellation().check();
            run.progress()
                    .warning("cannot tell whether retired rows have left objects in the bucket: " + e.getMessage()
                            + ". " + CURE);
        }
    }

    private List<Retired> retiredRows() {
        CatalogueListing listing = run.store().listing();
        Map<PartitionKey, String> topics = new LinkedHashMap<>();
        listing.partitions(run.clusterId()).forEach(partition -> topics.put(partition.key(), partition.topicName()));
        List<Retired> retired = new ArrayList<>();
        topics.forEach((key, topic) -> {
            for (SegmentRecord row : listing.segments(key, Kept.DELETED).beforeEachPage(run.cancellation()::check)) {
                if (Actor.hasRetired(row)) {
                    retired.add(new Retired(key, topic, row));
                }
            }
        });
        return retired;
    }

    private List<Retired> withObjects(List<Retired> retired, BucketOptions options) {
        List<Retired> left = new ArrayList<>();
        try (Bucket objects = options.open();
                Workers requests = new Workers(REQUESTS, REQUESTS, run.context().stopped())) {
            for (Retired each : retired) {
                SegmentName name = new SegmentName(
                        each.key().topicId(), each.key().partition(), each.row().segmentId());
                requests.start(() -> objects.find(name, each.topic(), each.row()), found -> {
                    if (!found.files().isEmpty()) {
                        left.add(each);
                    }
                });
            }
            requests.finish();
        }
        return left;
    }

    private static String describe(List<Retired> segments) {
        List<String> partitions = segments.stream()
                .map(each -> each.topic() + "-" + each.key().partition())
                .distinct()
                .sorted()
                .toList();
        return Formats.count(segments.size(), "retired segment") + " of " + Obstacles.some(partitions);
    }
}
