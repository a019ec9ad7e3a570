package dev.shelfmark.tool.storage.bucket;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Groups the objects of a listing into segments, whatever order they arrive in. If a segment's objects are adjacent and
 * the segment cannot have any more, it is passed on at once. All other segments wait in a temporary file until the
 * listing ends. Not thread-safe.
 */
final class SegmentAssembler implements AutoCloseable {

    private record Partition(UUID topicId, int number) {}

    /** Some of a segment's objects, and the prefix that their keys share. */
    private record Fragment(String path, StoredSegment segment) {}

    private final SegmentLayout layout;
    private final Consumer<StoredSegment> segments;
    private final SpillFile<Partition, Fragment> waiting;
    private @Nullable Fragment current;

    SegmentAssembler(SegmentLayout layout, Path workDirectory, Consumer<StoredSegment> segments) {
        this.layout = layout;
        this.segments = segments;
        this.waiting = new SpillFile<>(workDirectory, Fragment.class);
    }

    /** Adds the next object of the listing. */
    void add(StoredObject object, ObjectName name) {
        String path = name.segmentPath(object.key());
        StoredSegment single = new StoredSegment(name.segment(), Map.of(name.file(), object));
        if (current != null && current.path().equals(path)) {
            current = new Fragment(path, merge(current.segment(), single));
        } else {
            flushCurrent();
            current = new Fragment(path, single);
        }
    }

    /** Passes on the remaining segments, complete or not. Only one partition is in memory at a time. */
    void finish() {
        flushCurrent();
        for (Partition partition : waiting.keys()) {
            Map<String, StoredSegment> byPath = new TreeMap<>();
            for (Fragment fragment : waiting.get(partition)) {
                byPath.merge(fragment.path(), fragment.segment(), SegmentAssembler::merge);
            }
            byPath.values().forEach(segments);
        }
    }

    private void flushCurrent() {
        if (current == null) {
            return;
        }
        StoredSegment segment = current.segment();
        if (mayHaveMoreObjects(segment)) {
            waiting.add(new Partition(segment.name().topicId(), segment.name().partition()), current);
        } else {
            segments.accept(segment);
        }
        current = null;
    }

    private boolean mayHaveMoreObjects(StoredSegment segment) {
        return layout.hasOptionalFiles() || !segment.files().keySet().containsAll(layout.required());
    }

    private static StoredSegment merge(StoredSegment one, StoredSegment other) {
        Map<String, StoredObject> files = new HashMap<>(one.files());
        files.putAll(other.files());
        return new StoredSegment(one.name(), files);
    }

    @Override
    public void close() {
        waiting.close();
    }
}
