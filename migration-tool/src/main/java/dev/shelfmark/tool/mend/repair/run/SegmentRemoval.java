package dev.shelfmark.tool.mend.repair.run;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.Actor;
import dev.shelfmark.tool.mend.repair.plan.RepairAction;
import dev.shelfmark.tool.mend.repair.plan.RepairItem;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Deletes segments of one partition. Objects are deleted only after the catalogue says that the deletion has started,
 * and it says that the deletion has finished only after all objects are gone. If a run is killed at any point, the next
 * one continues.
 */
final class SegmentRemoval {

    private final RowMoves rows;
    private final SegmentObjects objects;
    private final ObjectRemoval removal;
    private final Permission permission;
    private final Consumer<Outcome> outcomes;

    SegmentRemoval(
            RowMoves rows,
            SegmentObjects objects,
            ObjectRemoval removal,
            Permission permission,
            Consumer<Outcome> outcomes) {
        this.rows = rows;
        this.objects = objects;
        this.removal = removal;
        this.permission = permission;
        this.outcomes = outcomes;
    }

    /** @param items items of one partition, each with a row; no more than fit into one commit */
    void remove(PartitionKey key, String topic, List<RepairItem> items) {
        Map<UUID, RepairItem> byId = new LinkedHashMap<>();
        items.forEach(item -> byId.put(Objects.requireNonNull(item.segmentId()), item));
        Map<UUID, String> objections = new HashMap<>(permission.objections(key, topic, items));
        objections.putAll(back(byId, objections.keySet()));
        Map<UUID, Verdict> begun = rows.move(
                key,
                byId.keySet(),
                SegmentState.DELETE_SEGMENT_STARTED,
                (id, row) -> mayBegin(Objects.requireNonNull(byId.get(id)), objections.get(id), row));
        Set<UUID> deleting = new HashSet<>();
        begun.forEach((id, verdict) -> {
            RepairItem item = Objects.requireNonNull(byId.get(id));
            switch (verdict.kind()) {
                case CHANGE, THERE -> deleting.add(id);
                case PAST -> outcomes.accept(Outcome.doneBefore(item));
                case OTHER -> outcomes.accept(Outcome.changed(item, verdict.reason()));
            }
        });
        if (!deleting.isEmpty()) {
            finish(key, byId, deleting);
        }
    }

    /** Checks that rows to be retired still have no objects. Returns the objections, by segment id. */
    private Map<UUID, String> back(Map<UUID, RepairItem> items, Set<UUID> refused) {
        List<Callable<Void>> checks = new ArrayList<>();
        Map<UUID, String> back = new ConcurrentHashMap<>();
        items.forEach((id, item) -> {
            if (item.action() == RepairAction.RETIRE_ROW && !refused.contains(id)) {
                checks.add(() -> {
                    objects.now(item).stream()
                            .findFirst()
                            .ifPresent(object -> back.put(id, "it has an object after all: " + object.key()));
                    return null;
                });
            }
        });
        removal.all(checks);
        return back;
    }

    private static Verdict mayBegin(RepairItem item, @Nullable String objection, @Nullable SegmentRecord row) {
        if (row == null || row.state() == SegmentState.DELETE_SEGMENT_FINISHED) {
            return Verdict.PAST;
        }
        RepairItem.Row planned = Objects.requireNonNull(item.row());
        if (objection != null) {
            return Verdict.other(objection);
        }
        if (row.state() == SegmentState.DELETE_SEGMENT_STARTED && row.brokerId() == Actor.REPAIR) {
            return Verdict.THERE;
        }
        return row.version() == planned.version() && row.state() == planned.state()
                ? Verdict.CHANGE
                : Verdict.other("broker " + row.brokerId() + " made it " + row.state() + " meanwhile");
    }

    private void finish(PartitionKey key, Map<UUID, RepairItem> items, Set<UUID> deleting) {
        List<Callable<Void>> deletions = new ArrayList<>();
        for (UUID id : deleting) {
            deletions.add(() -> {
                deleteObjects(Objects.requireNonNull(items.get(id)));
                return null;
            });
        }
        removal.all(deletions);
        Map<UUID, Verdict> ended =
                rows.move(key, deleting, SegmentState.DELETE_SEGMENT_FINISHED, (id, row) -> mayFinish(row));
        ended.forEach((id, verdict) -> {
            RepairItem item = Objects.requireNonNull(items.get(id));
            outcomes.accept(
                    verdict.kind() == Verdict.Kind.OTHER
                            ? Outcome.changed(item, verdict.reason())
                            : Outcome.done(item));
        });
    }

    private void deleteObjects(RepairItem item) {
        for (StoredObject object : objects.now(item)) {
            removal.delete(object.key());
        }
        List<StoredObject> left = objects.now(item);
        if (!left.isEmpty()) {
            throw ToolFailure.storage(
                    "the object " + left.get(0).key() + " is still there after it was deleted; segment "
                            + TextualId.of(Objects.requireNonNull(item.segmentId()))
                            + " stays DELETE_SEGMENT_STARTED: run the same command again",
                    new IllegalStateException("deleted without effect"));
        }
    }

    private static Verdict mayFinish(@Nullable SegmentRecord row) {
        if (row == null || row.state() == SegmentState.DELETE_SEGMENT_FINISHED) {
            return Verdict.PAST;
        }
        return row.state() == SegmentState.DELETE_SEGMENT_STARTED
                ? Verdict.CHANGE
                : Verdict.other("it became " + row.state() + " meanwhile");
    }
}
