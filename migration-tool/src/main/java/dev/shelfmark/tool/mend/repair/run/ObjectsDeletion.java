package dev.shelfmark.tool.mend.repair.run;

import dev.shelfmark.tool.bucket.ObjectStorage;
import dev.shelfmark.tool.bucket.SegmentName;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.mend.repair.plan.RepairItem;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Deletes the objects of a segment that no row needs, provided that none was written since the plan. */
final class ObjectsDeletion {

    private final ObjectStorage storage;
    private final SegmentObjects objects;
    private final ObjectRemoval removal;
    private final Permission permission;

    ObjectsDeletion(ObjectStorage storage, SegmentObjects objects, ObjectRemoval removal, Permission permission) {
        this.storage = storage;
        this.objects = objects;
        this.removal = removal;
        this.permission = permission;
    }

    Outcome delete(RepairItem item) {
        SegmentName name = SegmentObjects.name(item);
        item.objects().forEach(object -> objects.requireOf(object.key(), name));
        Optional<String> needed = permission.needed(item.key(), name.segmentId());
        if (needed.isPresent()) {
            return Outcome.changed(item, "cluster " + needed.get() + " has a row of the segment");
        }
        if (objects.moreThanPlanned(item)) {
            return Outcome.changed(item, "it has more objects than when the plan was made");
        }
        List<StoredObject> there = new ArrayList<>();
        for (StoredObject planned : item.objects()) {
            Optional<StoredObject> now = storage.find(planned.key());
            if (now.isPresent() && !same(now.get(), planned)) {
                return Outcome.changed(item, planned.key() + " was written anew");
            }
            now.ifPresent(there::add);
        }
        there.forEach(object -> removal.delete(object.key()));
        return there.isEmpty() ? Outcome.doneBefore(item) : Outcome.done(item);
    }

    /** Compares whole seconds, because some answers have no fractions. */
    private static boolean same(StoredObject now, StoredObject planned) {
        return now.size() == planned.size() && seconds(now.lastModified()) == seconds(planned.lastModified());
    }

    private static long seconds(@Nullable Instant moment) {
        return moment == null ? -1 : moment.getEpochSecond();
    }
}
