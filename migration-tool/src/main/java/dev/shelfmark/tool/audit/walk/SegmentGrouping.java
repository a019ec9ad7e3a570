package dev.shelfmark.tool.audit.walk;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.bucket.ObjectListing;
import dev.shelfmark.tool.bucket.SpillFiles;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.inspect.CatalogueWalk;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * Groups the objects of the remote storage by segment, and the catalogue's rows with them, in whatever order they come.
 * Uses temporary files, so that memory is bounded.
 *
 * <p>List the objects before the catalogue is read. A segment is recorded before its upload begins, so the record of
 * every listed object is found, if it has one.
 */
public final class SegmentGrouping implements AutoCloseable {

    private final SpillFiles files;
    private final List<PartitionSummary> partitions = new ArrayList<>();
    private long objects;
    private long foreignObjects;
    private long foreignBytes;
    private String foreignKey = "";
    private Instant newestObject = Instant.MIN;

    /**
     * Creates an empty grouping.
     *
     * @param work the directory for temporary files, which need about 250 bytes per object
     */
    public SegmentGrouping(Path work) {
        this.files = new SpillFiles(work, "segments");
    }

    /** The number of objects listed. */
    public long objects() {
        return objects;
    }

    /** The number of objects that do not match the layout. */
    public long foreignObjects() {
        return foreignObjects;
    }

    public long foreignBytes() {
        return foreignBytes;
    }

    /** When the newest object was written, or {@link Instant#MIN} if the listing does not say. */
    public Instant newestObject() {
        return newestObject;
    }

    /**
     * Lists the objects, and adds those that match the layout.
     *
     * @param segmentOf parses a key; empty if it does not match the layout
     * @param listed receives the number of objects listed so far
     */
    public void list(ObjectListing listing, Function<String, Optional<UUID>> segmentOf, LongConsumer listed) {
        listing.forEach(object -> {
            objects++;
            listed.accept(objects);
            Instant modified = object.lastModified();
            if (modified != null && modified.isAfter(newestObject)) {
                newestObject = modified;
            }
            Optional<UUID> segment = segmentOf.apply(object.key());
            if (segment.isEmpty()) {
                foreignKey = object.key();
                foreignObjects++;
                foreignBytes += object.size();
            } else {
                files.add(segment.get(), out -> {
                    out.writeBoolean(true);
                    object.write(out);
                });
            }
        });
    }

    /**
     * Adds all rows of the catalogue.
     *
     * @param layout the layout of the objects, for a message
     * @param readable receives each readable row
     * @throws ToolFailure if objects were listed, but none matches the layout or the catalogue is empty, or if a
     *     partition cannot be read
     */
    public void read(CatalogueWalk walk, String layout, BiConsumer<PartitionSummary, SegmentRecord> readable) {
        if (objects > 0 && foreignObjects == objects) {
            throw ToolFailure.usage(String.format(
                    Locale.ROOT,
                    "none of %,d objects matches the layout %s; for example %s. Correct --layout or --prefix",
                    objects,
                    layout,
                    foreignKey));
        }
        walk.partitions(partition -> read(partition, walk, readable), row -> {
            throw ToolFailure.refused("partition " + row.id() + " of cluster " + row.clusterId()
                    + " can't be read, so it is not known which objects belong to it: " + row.reason());
        });
        if (walk.segments() == 0 && objects > foreignObjects) {
            throw ToolFailure.refused("the catalogue holds no segment at all, but the storage holds "
                    + (objects - foreignObjects) + " objects of segments: is this the right catalogue?");
        }
    }

    private void read(
            PartitionSummary partition, CatalogueWalk walk, BiConsumer<PartitionSummary, SegmentRecord> readable) {
        int number = partitions.size();
        partitions.add(partition);
        for (Kept kept : Kept.values()) {
            walk.segments(
                    partition.key(),
                    kept,
                    row -> {
                        readable.accept(partition, row);
                        files.add(row.segmentId(), out -> {
                            out.writeBoolean(false);
                            out.writeInt(number);
                            StoredRow.write(row, out);
                        });
                    },
                    row -> files.add(TextualId.parse(row.id()), out -> {
                        out.writeBoolean(false);
                        out.writeInt(number);
                        StoredRow.writeUnreadable(out);
                    }));
        }
    }

    /** The partitions of the catalogue. */
    public List<PartitionSummary> partitions() {
        return partitions;
    }

    /** Receives segments one by one. */
    public interface Segments {
        /**
         * Receives what belongs to a segment's id.
         *
         * @param rows one per partition, because clusters may share objects
         */
        void take(UUID id, List<StoredRow> rows, List<StoredObject> objects);
    }

    private record Group(List<StoredRow> rows, List<StoredObject> objects) {}

    /** Passes on every segment, in no particular order. */
    public void forEach(Segments segments) {
        files.forEachPiece(piece -> {
            Map<UUID, Group> groups = new HashMap<>();
            piece.read(id -> in -> {
                Group group = groups.computeIfAbsent(id, unused -> new Group(new ArrayList<>(1), new ArrayList<>(3)));
                if (in.readBoolean()) {
                    group.objects().add(StoredObject.read(in));
                } else {
                    StoredRow row = StoredRow.read(id, partitions.get(in.readInt()), in);
                    // A segment that was deleted during the walk has two rows; the later one says that it is deleted.
                    group.rows()
                            .removeIf(before -> before.partition()
                                    .key()
                                    .equals(row.partition().key()));
                    group.rows().add(row);
                }
            });
            groups.forEach((id, group) -> segments.take(id, group.rows(), group.objects()));
        });
    }

    @Override
    public void close() {
        files.close();
    }
}
