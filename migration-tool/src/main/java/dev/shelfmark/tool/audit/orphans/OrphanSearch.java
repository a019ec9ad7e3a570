package dev.shelfmark.tool.audit.orphans;

import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.audit.walk.SegmentGrouping;
import dev.shelfmark.tool.audit.walk.StoredRow;
import dev.shelfmark.tool.bucket.ObjectLayout;
import dev.shelfmark.tool.bucket.ObjectLayout.ParsedKey;
import dev.shelfmark.tool.bucket.ObjectListing;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.inspect.CatalogueWalk;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds objects that no segment in the catalogue needs, and segments that lack objects.
 *
 * <p>A recorded segment may be newer than the listing of the objects. So changes more recent than {@code age} before the
 * listing are not judged.
 */
public final class OrphanSearch {

    private static final int MOST_MISSING_TOLD = 5;

    private final ObjectLayout layout;
    private final Duration age;
    private final SegmentGrouping segments;
    private final Consumer<Orphan> orphans;
    private final Set<UUID> topics = new HashSet<>();
    private long inFlightSinceMs;
    private long inFlight;

    /**
     * Creates a search.
     *
     * @param layout how objects are named
     * @param age changes more recent than this are in progress
     * @param segments an empty grouping
     * @param orphans receives what is found
     */
    public OrphanSearch(ObjectLayout layout, Duration age, SegmentGrouping segments, Consumer<Orphan> orphans) {
        this.layout = layout;
        this.age = age;
        this.segments = segments;
        this.orphans = orphans;
    }

    /** The number of objects and segments that were too young to judge. */
    public long inFlight() {
        return inFlight;
    }

    /**
     * Lists the objects, reads the catalogue and reports the orphans.
     *
     * @param progress gets the number of objects listed so far
     * @param listedAt when the listing was made, or null for the time of its newest object
     */
    public void run(ObjectListing listing, LongConsumer progress, @Nullable Instant listedAt, CatalogueWalk walk) {
        segments.list(listing, key -> layout.parse(key).map(ParsedKey::segmentId), progress);
        segments.read(walk, layout.description(), (partition, row) -> {});
        segments.partitions().forEach(partition -> topics.add(partition.key().topicId()));
        Instant moment = listedAt == null ? segments.newestObject() : listedAt;
        if (moment.equals(Instant.MIN)) {
            // Otherwise every segment would count as possibly newer than the listing, and none would be reported as
            // missing.
            throw ToolFailure.usage("the listing " + (segments.objects() == 0 ? "holds no object" : "tells no times")
                    + ", so it is not known which segments are older than the listing: give its time "
                    + "with --listed-at");
        }
        inFlightSinceMs = moment.minus(age).toEpochMilli();
        segments.forEach((id, rows, objects) -> {
            if (rows.stream().noneMatch(StoredRow::needsObjects)) {
                unneeded(id, rows, objects);
            }
            for (StoredRow row : rows) {
                if (row.state() == SegmentState.COPY_SEGMENT_FINISHED) {
                    finished(row, objects);
                }
            }
        });
    }

    private void unneeded(UUID id, List<StoredRow> deleted, List<StoredObject> objects) {
        StoredRow row = deleted.isEmpty() ? null : deleted.get(0);
        boolean recent = deleted.stream().anyMatch(each -> each.changedMs() >= inFlightSinceMs);
        for (StoredObject object : objects) {
            if (recent || young(object)) {
                inFlight++;
            } else {
                orphans.accept(leaked(id, row, object));
            }
        }
    }

    /**
     * Whether the object may belong to an upload in progress. An object without a time counts as old: the catalogue was
     * read after the listing, so its record would have been found.
     */
    private boolean young(StoredObject object) {
        Instant modified = object.lastModified();
        return modified != null && modified.toEpochMilli() >= inFlightSinceMs;
    }

    private void finished(StoredRow row, List<StoredObject> objects) {
        Set<String> there = new HashSet<>();
        objects.forEach(
                object -> layout.parse(object.key()).map(ParsedKey::file).ifPresent(there::add));
        List<String> missing =
                layout.files().stream().filter(file -> !there.contains(file)).toList();
        if (missing.isEmpty()) {
            return;
        }
        if (row.changedMs() >= inFlightSinceMs) {
            inFlight++;
        } else {
            orphans.accept(lacking(row, missing));
        }
    }

    private Orphan leaked(UUID id, @Nullable StoredRow row, StoredObject object) {
        return new Orphan(
                row == null ? OrphanKind.OBJECT_WITHOUT_ROW : OrphanKind.OBJECT_OF_DELETED_SEGMENT,
                row == null ? null : row.partition().key().clusterId(),
                row == null ? null : row.partition().topicName(),
                row == null ? null : row.partition().key().partition(),
                TextualId.of(id),
                object.key(),
                object.size(),
                object.lastModified(),
                row == null
                        ? "the catalogue has no such segment"
                                + (ofKnownTopic(object) ? "" : ", and never knew its topic")
                        : "deleted at " + Instant.ofEpochMilli(row.changedMs()) + ", by its broker's clock");
    }

    private boolean ofKnownTopic(StoredObject object) {
        UUID topic = layout.parse(object.key()).map(ParsedKey::topicId).orElse(null);
        return topic == null || topics.contains(topic);
    }

    private Orphan lacking(StoredRow row, List<String> missing) {
        boolean all = missing.size() == layout.files().size();
        List<String> told = missing.subList(0, Math.min(MOST_MISSING_TOLD, missing.size()));
        return new Orphan(
                all ? OrphanKind.ROW_WITHOUT_OBJECT : OrphanKind.INCOMPLETE_SEGMENT,
                row.partition().key().clusterId(),
                row.partition().topicName(),
                row.partition().key().partition(),
                TextualId.of(row.segmentId()),
                null,
                row.sizeInBytes(),
                null,
                "from offset " + row.startOffset() + "; missing: " + String.join(", ", told));
    }
}
