package dev.shelfmark.tool.mend.repair.run;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.bucket.ObjectStorage;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.bucket.SegmentName;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.mend.repair.plan.RepairItem;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * Finds the current objects of a segment: those where its layout puts them, and those that the plan found elsewhere.
 * Thread-safe.
 */
final class SegmentObjects {

    private final SegmentLayout layout;
    private final ObjectStorage storage;
    private final String prefix;

    SegmentObjects(SegmentLayout layout, ObjectStorage storage, String prefix) {
        this.layout = layout;
        this.storage = storage;
        this.prefix = prefix;
    }

    /** Returns the current objects of an item that has a row. */
    List<StoredObject> now(RepairItem item) {
        SegmentName name = name(item);
        Map<String, StoredObject> found = new LinkedHashMap<>();
        List<String> keys = layout.keys(
                prefix,
                item.topic(),
                name.topicId(),
                name.partition(),
                Objects.requireNonNull(item.row()).startOffset(),
                name.segmentId());
        String common = common(keys);
        if (common.contains(TextualId.of(name.segmentId()))) {
            storage.forEach(common, object -> {
                if (isOf(object.key(), name)) {
                    found.put(object.key(), object);
                }
            });
        } else {
            keys.forEach(key -> find(key, found));
        }
        for (StoredObject planned : item.objects()) {
            requireOf(planned.key(), name);
            if (!found.containsKey(planned.key())) {
                find(planned.key(), found);
            }
        }
        return List.copyOf(found.values());
    }

    /**
     * Whether there is an object of the segment that the plan does not have. Always false with a layout whose keys do not
     * name the segment's id.
     */
    boolean moreThanPlanned(RepairItem item) {
        SegmentName name = name(item);
        Set<String> planned = new HashSet<>();
        item.objects().forEach(object -> planned.add(object.key()));
        Set<String> others = new HashSet<>();
        String id = TextualId.of(name.segmentId());
        planned.stream()
                .filter(key -> key.contains(id))
                .map(key -> {
                    int end = key.lastIndexOf(id) + id.length();
                    return key.substring(0, key.startsWith("/", end) ? end + 1 : end);
                })
                .distinct()
                .forEach(common -> storage.forEach(common, object -> {
                    if (isOf(object.key(), name) && !planned.contains(object.key())) {
                        others.add(object.key());
                    }
                }));
        return !others.isEmpty();
    }

    private void find(String key, Map<String, StoredObject> found) {
        storage.find(key).ifPresent(object -> found.put(key, object));
    }

    private boolean isOf(String key, SegmentName name) {
        return layout.parse(key).filter(parsed -> parsed.segment().equals(name)).isPresent();
    }

    /** Fails if the key does not belong to the segment. The plan may have been edited, or made with another layout. */
    void requireOf(String key, SegmentName name) {
        if (!isOf(key, name)) {
            throw ToolFailure.usage("the plan names the object " + key + ", which is not one of segment " + name
                    + " in the layout '" + layout.name() + "': nothing is deleted that is not");
        }
    }

    static SegmentName name(RepairItem item) {
        UUID segmentId = Objects.requireNonNull(item.segmentId());
        return new SegmentName(item.key().topicId(), item.key().partition(), segmentId);
    }

    private static String common(List<String> keys) {
        String common = keys.get(0);
        for (String key : keys) {
            int length = 0;
            while (length < Math.min(common.length(), key.length()) && common.charAt(length) == key.charAt(length)) {
                length++;
            }
            common = common.substring(0, length);
        }
        return common;
    }
}
