package dev.shelfmark.tool.audit.orphans;

import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.tool.bucket.ObjectLayout;
import dev.shelfmark.tool.bucket.ObjectLayout.ParsedKey;
import dev.shelfmark.tool.bucket.S3Bucket;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.bucket.TextListing;
import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.inspect.CatalogueWalk;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Deletes orphaned objects that an earlier search listed. An object is deleted only if the catalogue still has no live
 * segment of its id, if it was not written again since, and if the catalogue knows its topic or has a deleted row of its
 * segment. Any other object may belong to another cluster.
 */
public final class OrphanDeletion {

    private final S3Bucket bucket;
    private final String prefix;
    private final ObjectLayout layout;
    private final boolean delete;
    private final boolean unknownTopics;
    private long deletable;
    private long bytes;
    private long left;

    /**
     * Creates a deletion.
     *
     * @param prefix objects whose keys do not begin with it are left alone
     * @param delete whether to delete, or only to report what would be deleted
     * @param unknownTopics whether to include objects of which the catalogue never knew the topic or the segment
     */
    public OrphanDeletion(S3Bucket bucket, String prefix, ObjectLayout layout, boolean delete, boolean unknownTopics) {
        this.bucket = bucket;
        this.prefix = prefix;
        this.layout = layout;
        this.delete = delete;
        this.unknownTopics = unknownTopics;
    }

    /** The number of objects that were, or would be, deleted. */
    public long deletable() {
        return deletable;
    }

    /** Their total size. */
    public long bytes() {
        return bytes;
    }

    /** The number of objects that were not deleted. */
    public long left() {
        return left;
    }

    /**
     * Checks each listed object again, and deletes it if it is still an orphan.
     *
     * @param file the CSV output of the search
     * @param outcomes receives each object with its result
     */
    public void run(Path file, CatalogueWalk walk, BiConsumer<StoredObject, String> outcomes) {
        Map<String, Listed> listed = read(file);
        Known known = known(walk, listed);
        listed.forEach((key, object) -> outcomes.accept(object.object(), judge(object, known)));
    }

    private record Listed(ParsedKey name, StoredObject object) {}

    /**
     * What the catalogue says about the listed objects.
     *
     * @param needed the ids of listed segments that are live in the catalogue
     * @param recorded the ids of listed segments that have a row, live or deleted
     * @param topics the ids of all topics in the catalogue
     */
    private record Known(Set<UUID> needed, Set<UUID> recorded, Set<UUID> topics) {}

    private static Known known(CatalogueWalk walk, Map<String, Listed> listed) {
        Set<UUID> asked = new HashSet<>();
        listed.values().forEach(object -> asked.add(object.name().segmentId()));
        Known known = new Known(new HashSet<>(), new HashSet<>(), new HashSet<>());
        walk.partitions(
                partition -> {
                    known.topics().add(partition.key().topicId());
                    // A segment that is deleted during the walk is listed twice, as live and then as deleted. Collect
                    // per partition, because a deleted row does not free the objects of a live one elsewhere.
                    Set<UUID> needed = new HashSet<>();
                    for (Kept kept : Kept.values()) {
                        walk.segments(
                                partition.key(),
                                kept,
                                segment -> {
                                    if (asked.contains(segment.segmentId())) {
                                        known.recorded().add(segment.segmentId());
                                        if (segment.state() == SegmentState.DELETE_SEGMENT_FINISHED) {
                                            needed.remove(segment.segmentId());
                                        } else {
                                            needed.add(segment.segmentId());
                                        }
                                    }
                                },
                                row -> {
                                    throw unreadable(row.id(), row.reason());
                                });
                    }
                    known.needed().addAll(needed);
                },
                row -> {
                    throw unreadable(row.id(), row.reason());
                });
        if (walk.segments() == 0) {
            throw ToolFailure.refused(
                    "the catalogue holds no segment at all: is this the right one? Nothing is deleted");
        }
        return known;
    }

    private static ToolFailure unreadable(String id, String reason) {
        return ToolFailure.refused(id + " can't be read, so nothing is deleted: " + reason);
    }

    private String judge(Listed listed, Known known) {
        if (!listed.object().key().startsWith(prefix)) {
            return keep("its key does not begin with --prefix");
        }
        UUID segment = listed.name().segmentId();
        if (known.needed().contains(segment)) {
            return keep("the catalogue needs it");
        }
        UUID topic = listed.name().topicId();
        boolean ofKnownTopic = topic != null && known.topics().contains(topic);
        if (!ofKnownTopic && !known.recorded().contains(segment) && !unknownTopics) {
            return keep("the catalogue never knew its " + (topic == null ? "segment" : "topic")
                    + ", so that another cluster may need it; --unknown-topics includes it");
        }
        Optional<StoredObject> now = bucket.find(listed.object().key());
        if (now.isEmpty()) {
            return keep("it is gone already");
        }
        if (now.get().size() != listed.object().size() || changed(now.get(), listed.object())) {
            return keep("it was written again since it was listed");
        }
        if (delete) {
            bucket.delete(listed.object().key());
        }
        deletable++;
        bytes += listed.object().size();
        return delete ? "deleted" : "would be deleted";
    }

    /** Compares whole seconds, because some listings have no fractions. */
    private static boolean changed(StoredObject now, StoredObject then) {
        return then.lastModified() == null
                || now.lastModified() == null
                || now.lastModified().getEpochSecond() != then.lastModified().getEpochSecond();
    }

    private String keep(String why) {
        left++;
        return "left alone: " + why;
    }

    private Map<String, Listed> read(Path file) {
        Map<String, Listed> listed = new LinkedHashMap<>();
        try (BufferedReader lines = Files.newBufferedReader(file)) {
            String header = lines.readLine();
            List<String> names = header == null ? List.of() : TextListing.fields(header);
            int kind = names.indexOf("kind");
            int key = names.indexOf("key");
            int size = names.indexOf("size");
            int modified = names.indexOf("lastModified");
            if (kind < 0 || key < 0 || size < 0 || modified < 0) {
                throw ToolFailure.usage(file + " is not what 'shelfmark orphans --output csv' writes");
            }
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                List<String> fields = TextListing.fields(line);
                if (OrphanKind.valueOf(fields.get(kind)).leaked()) {
                    ParsedKey name = layout.parse(fields.get(key))
                            .orElseThrow(() -> new IllegalArgumentException("a key of another layout"));
                    listed.put(
                            fields.get(key),
                            new Listed(
                                    name,
                                    new StoredObject(
                                            fields.get(key),
                                            Long.parseLong(fields.get(size)),
                                            moment(fields.get(modified)))));
                }
            }
        } catch (IOException e) {
            throw ToolFailure.usage("can't read " + file + ": " + FileErrors.reason(e), e);
        } catch (IllegalArgumentException | IndexOutOfBoundsException | DateTimeParseException e) {
            throw ToolFailure.usage(
                    file + " is not what 'shelfmark orphans --output csv' writes: " + e.getMessage(), e);
        }
        return listed;
    }

    private static @Nullable Instant moment(String text) {
        return text.isEmpty() ? null : Instant.parse(text);
    }
}
