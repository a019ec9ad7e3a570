package dev.shelfmark.tool.mend.repair.find;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.audit.walk.StoredRow;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.kafka.TopicStatus;
import dev.shelfmark.tool.kafka.TopicStatus.Presence;
import dev.shelfmark.tool.mend.rebuild.BringIn;
import dev.shelfmark.tool.mend.rebuild.BringIn.Judgement;
import dev.shelfmark.tool.mend.rebuild.read.FoundObjects;
import dev.shelfmark.tool.mend.repair.plan.RepairAction;
import dev.shelfmark.tool.mend.repair.plan.RepairItem;
import dev.shelfmark.tool.mend.repair.plan.RepairKind;
import dev.shelfmark.tool.mend.repair.plan.RepairSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Decides what to do with objects of which no cluster has a live row. */
final class ObjectRules {

    private final RepairSettings settings;
    private final SegmentLayout layout;
    private final Topics topics;
    private final @Nullable BringIn bringIn;

    /** @param bringIn null if no brokers were asked */
    ObjectRules(RepairSettings settings, SegmentLayout layout, Topics topics, @Nullable BringIn bringIn) {
        this.settings = settings;
        this.layout = layout;
        this.topics = topics;
        this.bringIn = bringIn;
    }

    /**
     * Decides on a segment's objects. Empty if nothing is to be done.
     *
     * @param deleted the segment's rows, which are all deleted; may be empty
     */
    Optional<RepairItem> judge(FoundObjects objects, List<StoredRow> deleted, TooYoung tooYoung) {
        RepairKind kind = deleted.isEmpty() ? RepairKind.OBJECT_WITHOUT_ROW : RepairKind.OBJECT_OF_DELETED_SEGMENT;
        UUID topicId = objects.name().topicId();
        if (!settings.mends(kind)) {
            return Optional.empty();
        }
        if (objects.newestMs() != Long.MAX_VALUE && settings.future(objects.newestMs())) {
            return left(
                    kind,
                    objects,
                    "written at " + Instant.ofEpochMilli(objects.newestMs())
                            + ", which is in the future: put the clocks right, or allow for it with --clock-skew");
        }
        if (settings.young(objects.newestMs()) || deleted.stream().anyMatch(row -> settings.young(row.changedMs()))) {
            tooYoung.add();
            return Optional.empty();
        }
        String other = topics.otherCluster(topicId);
        if (topics.name(topicId) == null && other != null) {
            return left(kind, objects, "the catalogue has its topic under cluster " + other + ": repair that one");
        }
        if (topics.name(topicId) == null && !settings.unknownTopics()) {
            return left(
                    kind,
                    objects,
                    "neither the catalogue nor the brokers know its topic: another cluster may need it; "
                            + "--unknown-topics includes it");
        }
        return deleted.isEmpty()
                ? withoutRow(objects, topicId)
                : deletable(kind, objects, "its segment is deleted in the catalogue");
    }

    private Optional<RepairItem> withoutRow(FoundObjects objects, UUID topicId) {
        RepairKind kind = RepairKind.OBJECT_WITHOUT_ROW;
        String topic = topics.name(topicId);
        TopicStatus status = topics.status(topicId);
        if (topic == null) {
            return deletable(kind, objects, "neither the catalogue nor the brokers know its topic");
        }
        if (status != null && status.presence() == Presence.GONE) {
            return deletable(kind, objects, "the cluster has no topic of this id");
        }
        if (status != null && status.presence() == Presence.HIDDEN) {
            return left(
                    kind, objects, "this login may not describe its topic, so it is not known whether it is needed");
        }
        if (bringIn == null || status == null) {
            return objects.files().keySet().containsAll(layout.required())
                    ? left(kind, objects, "all its objects exist: with --bootstrap-server it may be added")
                    : deletable(kind, objects, "objects of it are missing, and the catalogue has no row of it");
        }
        Judgement judgement = bringIn.judge(topic, objects);
        return switch (judgement.verdict()) {
            case BRING_IN -> Optional.of(item(kind, RepairAction.BRING_IN, objects, judgement.reason()));
            case OF_NO_USE, INCOMPLETE -> deletable(kind, objects, judgement.reason());
            case UNCLEAR -> left(kind, objects, judgement.reason());
        };
    }

    private Optional<RepairItem> deletable(RepairKind kind, FoundObjects objects, String reason) {
        Duration limit = settings.deleteOlderThan();
        if (limit == null) {
            return left(kind, objects, reason + "; --delete-older-than AGE deletes it");
        }
        if (objects.newestMs() >= settings.now().minus(limit).toEpochMilli()) {
            return left(kind, objects, reason + ", but it is younger than --delete-older-than");
        }
        return Optional.of(item(kind, RepairAction.DELETE_OBJECTS, objects, reason));
    }

    private Optional<RepairItem> left(RepairKind kind, FoundObjects objects, String reason) {
        return Optional.of(item(kind, RepairAction.LEAVE, objects, reason));
    }

    private RepairItem item(RepairKind kind, RepairAction action, FoundObjects objects, String reason) {
        UUID topicId = objects.name().topicId();
        String name = topics.name(topicId);
        return new RepairItem(
                kind,
                action,
                new PartitionKey(settings.clusterId(), topicId, objects.name().partition()),
                name == null ? TextualId.of(topicId) : name,
                objects.name().segmentId(),
                null,
                objects.all(),
                reason);
    }
}
