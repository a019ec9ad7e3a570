package dev.shelfmark.tool.mend.rebuild.read;

import dev.shelfmark.tool.bucket.ObjectListing;
import dev.shelfmark.tool.bucket.ObjectName;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.bucket.StoredObject;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Takes the segments out of a listing whose objects come one after another, as in a bucket's sorted listing. They can be
 * read while the rest is still being listed. What remains are the other objects.
 */
public final class SegmentListing implements ObjectListing {

    private final SegmentLayout layout;
    private final Set<String> files;
    private final ObjectListing source;
    private final LongConsumer listed;
    private final Consumer<FoundObjects> segments;
    private long objects;

    /**
     * Wraps a listing.
     *
     * @param listed receives the number of objects listed so far
     * @param segments receives each segment that has every file of the layout. A segment without an optional file is not
     *     among them, because that file may still come
     */
    public SegmentListing(
            SegmentLayout layout, ObjectListing source, LongConsumer listed, Consumer<FoundObjects> segments) {
        this.layout = layout;
        this.files = new HashSet<>(layout.required());
        this.files.addAll(layout.optional());
        this.source = source;
        this.listed = listed;
        this.segments = segments;
    }

    /** The number of objects listed, with those of segments that were taken out. */
    public long objects() {
        return objects;
    }

    /** Passes on the objects that remain. */
    @Override
    public void forEach(Consumer<StoredObject> others) {
        Run run = new Run(others);
        source.forEach(object -> {
            listed.accept(++objects);
            run.add(object);
        });
        run.end();
    }

    /** Objects of the same segment, one after another. */
    private final class Run {

        private final Consumer<StoredObject> others;
        private @Nullable FoundObjects segment;

        Run(Consumer<StoredObject> others) {
            this.others = others;
        }

        void add(StoredObject object) {
            Optional<ObjectName> name = layout.parse(object.key());
            if (name.isEmpty()) {
                others.accept(object);
                return;
            }
            if (segment == null || !segment.name().equals(name.get().segment())) {
                end();
                segment = new FoundObjects(name.get().segment());
            }
            segment.add(name.get().file(), object);
        }

        void end() {
            if (segment == null) {
                return;
            }
            if (segment.files().keySet().equals(files)) {
                segments.accept(segment);
            } else {
                segment.all().forEach(others);
            }
        }
    }
}
