package dev.shelfmark.tool.mend.rebuild.read;

import dev.shelfmark.tool.bucket.ObjectName;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.bucket.SegmentName;
import dev.shelfmark.tool.bucket.StoredObject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The listed objects of one segment. */
public final class FoundObjects {

    private final SegmentName name;
    private final Map<String, StoredObject> files = new HashMap<>(4);
    private final List<StoredObject> all = new ArrayList<>(3);
    private boolean twice;

    FoundObjects(SegmentName name) {
        this.name = name;
    }

    /** Groups objects with the same segment id by all ids in their keys, because clusters may share a bucket. */
    public static Map<SegmentName, FoundObjects> of(SegmentLayout layout, List<StoredObject> objects) {
        Map<SegmentName, FoundObjects> byName = new HashMap<>(2);
        for (StoredObject object : objects) {
            ObjectName name = layout.parse(object.key()).orElseThrow();
            byName.computeIfAbsent(name.segment(), FoundObjects::new).add(name.file(), object);
        }
        return byName;
    }

    public SegmentName name() {
        return name;
    }

    void add(String file, StoredObject object) {
        all.add(object);
        if (files.put(file, object) != null) {
            twice = true;
        }
    }

    /** The objects by file, as in {@link ObjectName}. */
    public Map<String, StoredObject> files() {
        return files;
    }

    /** Whether there are two objects of the same file. */
    public boolean twice() {
        return twice;
    }

    public List<StoredObject> all() {
        return all;
    }

    /**
     * When the newest object was written, by the storage's clock, in milliseconds since 1970. {@link Long#MAX_VALUE} if
     * the time of an object is not known, so that it counts as too young.
     */
    public long newestMs() {
        long newest = Long.MIN_VALUE;
        for (StoredObject object : all) {
            Instant modified = object.lastModified();
            newest = Math.max(newest, modified == null ? Long.MAX_VALUE : modified.toEpochMilli());
        }
        return newest;
    }
}
