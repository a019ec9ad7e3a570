package dev.shelfmark.tool.mend.repair.find;

import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.audit.walk.StoredRow;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.cluster.Actor;
import dev.shelfmark.tool.kafka.TopicStatus;
import dev.shelfmark.tool.kafka.TopicStatus.Presence;
import dev.shelfmark.tool.mend.rebuild.read.FoundObjects;
import dev.shelfmark.tool.mend.repair.plan.Leading;
import dev.shelfmark.tool.mend.repair.plan.RepairAction;
import dev.shelfmark.tool.mend.repair.plan.RepairItem;
import dev.shelfmark.tool.mend.repair.plan.RepairKind;
import dev.shelfmark.tool.mend.repair.plan.RepairSettings;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Decides what to do with a row of the cluster, from its arguments only. */
final class RowRules {

    private final RepairSettings settings;
    private final SegmentLayout layout;
    private final Topics topics;
    private final LastAttempts lastAttempts;

    RowRules(RepairSettings settings, SegmentLayout layout, Topics topics, LastAttempts lastAttempts) {
        this.settings = settings;
        this.layout = layout;
        this.topics = topics;
        this.lastAttempts = lastAttempts;
    }

    /**
     * Decides on a row. Empty if it is correct or if its kind of finding is not to be repaired.
     *
     * @param objects the row's objects, or null if there are none
     * @param otherObjects whether there are objects with the same segment id whose keys name another partition
     * @param neededBy another cluster that has a live row of the segment, or null
     * @param anyOfPartition whether the partition has any object
     */
    Optional<RepairItem> judge(
            StoredRow row,
            @Nullable FoundObjects objects,
            boolean otherObjects,
            @Nullable String neededBy,
            boolean anyOfPartition,
            TooYoung tooYoung) {
        SegmentState state = row.state();
        if (state == null || state == SegmentState.DELETE_SEGMENT_FINISHED) {
            return Optional.empty();
        }
        RepairKind kind = kind(row, state, objects);
        if (kind == null) {
            return Optional.empty();
        }
        boolean begun = begunByRepair(row);
        if (!begun && settings.future(row.changedMs())) {
            return item(
                    kind,
                    RepairAction.LEAVE,
                    row,
                    objects,
                    "by its broker's clock it was changed at " + Instant.ofEpochMilli(row.changedMs())
                            + ", which is in the future");
        }
        if (!begun && settings.young(row.changedMs())) {
            tooYoung.add();
            return Optional.empty();
        }
        if (neededBy != null) {
            return item(
                    kind, RepairAction.LEAVE, row, objects, "cluster " + neededBy + " has a row of the segment, too");
        }
        if (otherObjects) {
            return item(
                    kind,
                    RepairAction.LEAVE,
                    row,
                    objects,
                    "there are objects of its id whose keys name another partition");
        }
        if (begun) {
            return item(
                    kind, RepairAction.DELETE_SEGMENT, row, objects, "a repair began to delete it and was cut short");
        }
        return switch (kind) {
            case ROW_WITHOUT_OBJECT -> lost(row, objects, anyOfPartition);
            case UNKNOWN_TOPIC ->
                item(kind, RepairAction.DELETE_SEGMENT, row, objects, "the cluster has no topic of this id");
            default -> unfinished(kind, row, objects);
        };
    }

    private @Nullable RepairKind kind(StoredRow row, SegmentState state, @Nullable FoundObjects objects) {
        if (begunByRepair(row)) {
            return RepairKind.DANGLING_DELETE;
        }
        if (settings.mends(RepairKind.UNKNOWN_TOPIC) && presence(row) == Presence.GONE) {
            return RepairKind.UNKNOWN_TOPIC;
        }
        RepairKind kind = switch (state) {
            case COPY_SEGMENT_STARTED -> RepairKind.DANGLING_COPY;
            case DELETE_SEGMENT_STARTED -> RepairKind.DANGLING_DELETE;
            default -> RepairKind.ROW_WITHOUT_OBJECT;
        };
        if (!settings.mends(kind)) {
            return null;
        }
        boolean whole =
                kind == RepairKind.ROW_WITHOUT_OBJECT && missing(objects).isEmpty();
        return whole ? null : kind;
    }

    private static boolean begunByRepair(StoredRow row) {
        return row.state() == SegmentState.DELETE_SEGMENT_STARTED && row.brokerId() == Actor.REPAIR;
    }

    private @Nullable Presence presence(StoredRow row) {
        TopicStatus status = topics.status(row.partition().key().topicId());
        return status == null ? null : status.presence();
    }

    private Set<String> missing(@Nullable FoundObjects objects) {
        Set<String> missing = new TreeSet<>(layout.required());
        if (objects != null) {
            missing.removeAll(objects.files().keySet());
        }
        return missing;
    }

    private Optional<RepairItem> lost(StoredRow row, @Nullable FoundObjects objects, boolean anyOfPartition) {
        RepairKind kind = RepairKind.ROW_WITHOUT_OBJECT;
        if (objects != null) {
            return item(
                    kind,
                    RepairAction.LEAVE,
                    row,
                    objects,
                    "missing: " + String.join(", ", missing(objects)) + "; there: "
                            + String.join(", ", new TreeSet<>(objects.files().keySet()))
                            + "; only a row none of whose objects is left is retired");
        }
        if (!anyOfPartition && !settings.lostTopics().contains(row.partition().topicName())) {
            return item(
                    kind,
                    RepairAction.LEAVE,
                    row,
                    null,
                    "no object at all of its partition was found: is --prefix right? If all of it is lost, say --lost-topic "
                            + row.partition().topicName());
        }
        return item(kind, RepairAction.RETIRE_ROW, row, null, "none of its objects is there");
    }

    private Optional<RepairItem> unfinished(RepairKind kind, StoredRow row, @Nullable FoundObjects objects) {
        TopicStatus status = topics.status(row.partition().key().topicId());
        if (status == null || status.presence() == Presence.HIDDEN) {
            return item(kind, RepairAction.LEAVE, row, objects, Leading.HIDDEN);
        }
        if (status.presence() == Presence.GONE) {
            return item(
                    kind,
                    RepairAction.LEAVE,
                    row,
                    objects,
                    "the cluster has no topic of this id: --kind UNKNOWN_TOPIC deletes its segments");
        }
        Leading leading = Leading.of(
                status.leaders().get(row.partition().key().partition()),
                row.brokerId(),
                () -> lastAttempts.wentOn(row));
        return item(
                kind,
                leading.abandoned() ? RepairAction.DELETE_SEGMENT : RepairAction.LEAVE,
                row,
                objects,
                leading.reason());
    }

    private static Optional<RepairItem> item(
            RepairKind kind, RepairAction action, StoredRow row, @Nullable FoundObjects objects, String reason) {
        return Optional.of(new RepairItem(
                kind,
                action,
                row.partition().key(),
                row.partition().topicName(),
                row.segmentId(),
                new RepairItem.Row(
                        Objects.requireNonNull(row.state()),
                        row.version(),
                        row.brokerId(),
                        row.startOffset(),
                        row.endOffset(),
                        row.sizeInBytes()),
                objects == null ? List.of() : objects.all(),
                reason));
    }
}
