package dev.shelfmark.tool.mend.repair.find;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.audit.walk.SegmentGrouping;
import dev.shelfmark.tool.audit.walk.StoredRow;
import dev.shelfmark.tool.bucket.ObjectName;
import dev.shelfmark.tool.bucket.ObjectSource;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.bucket.SegmentName;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.inspect.CatalogueWalk;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.TopicStatus.Presence;
import dev.shelfmark.tool.mend.rebuild.BringIn;
import dev.shelfmark.tool.mend.rebuild.read.FoundObjects;
import dev.shelfmark.tool.mend.repair.plan.RepairAction;
import dev.shelfmark.tool.mend.repair.plan.RepairItem;
import dev.shelfmark.tool.mend.repair.plan.RepairKind;
import dev.shelfmark.tool.mend.repair.plan.RepairSettings;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Compares the objects of the remote storage with the rows of all clusters in the catalogue, and plans the repairs for
 * one cluster.
 *
 * <p>The objects are listed before the catalogue is read. A segment is recorded before its upload begins, so the record
 * of every listed object is found, if it has one.
 */
public final class RepairSearch {

    private final RepairSettings settings;
    private final SegmentLayout layout;
    private final CatalogueStore store;
    private final @Nullable Brokers brokers;
    private final SegmentGrouping segments;
    private final Consumer<RepairItem> items;
    private final Topics topics = new Topics();
    private final LastAttempts lastAttempts = new LastAttempts();
    private final Set<PartitionKey> withObjects = new HashSet<>();
    private final TooYoung tooYoung = new TooYoung();

    /**
     * Creates a search.
     *
     * @param brokers the cluster's brokers, or null if none are named
     * @param segments an empty grouping
     * @param items receives the plan's items
     */
    public RepairSearch(
            RepairSettings settings,
            SegmentLayout layout,
            CatalogueStore store,
            @Nullable Brokers brokers,
            SegmentGrouping segments,
            Consumer<RepairItem> items) {
        this.settings = settings;
        this.layout = layout;
        this.store = store;
        this.brokers = brokers;
        this.segments = segments;
        this.items = items;
    }

    /** The number of segments that were too young to judge. */
    public long tooYoung() {
        return tooYoung.count();
    }

    /**
     * Lists the objects, reads the catalogue and plans the repairs.
     *
     * @param listed receives the number of objects listed so far
     */
    public void run(ObjectSource storage, CatalogueWalk walk, LongConsumer listed) {
        segments.list(storage, this::segmentOf, listed);
        if (segments.objects() == 0) {
            throw ToolFailure.usage(
                    "the remote storage holds no object below --prefix: is it the right one, and is it mounted?");
        }
        segments.read(walk, "'" + layout.name() + "'", (partition, row) -> {
            if (partition.key().clusterId().equals(settings.clusterId())) {
                lastAttempts.add(partition.key(), row);
            }
        });
        for (PartitionSummary partition : segments.partitions()) {
            PartitionKey key = partition.key();
            if (key.clusterId().equals(settings.clusterId())) {
                topics.own(key.topicId(), partition.topicName());
            } else {
                topics.ofOther(key.topicId(), key.clusterId());
            }
        }
        ask();
        BringIn bringIn = brokers == null
                ? null
                : new BringIn(
                        layout,
                        storage,
                        store,
                        brokers,
                        settings.clusterId(),
                        settings.now().plus(settings.clockSkew()),
                        lost());
        RowRules rowRules = new RowRules(settings, layout, topics, lastAttempts);
        ObjectRules objectRules = new ObjectRules(settings, layout, topics, bringIn);
        segments.forEach((id, rows, objects) -> {
            Map<SegmentName, FoundObjects> byName = FoundObjects.of(layout, objects);
            judge(rows, byName, rowRules);
            if (rows.stream().noneMatch(StoredRow::needsObjects)) {
                byName.values()
                        .forEach(found ->
                                objectRules.judge(found, rows, tooYoung).ifPresent(items));
            }
        });
    }

    /** The cluster's finished segments that lack an object. */
    private Set<UUID> lost() {
        Set<UUID> lost = new HashSet<>();
        if (settings.mends(RepairKind.OBJECT_WITHOUT_ROW)) {
            segments.forEach((id, rows, objects) -> {
                if (rows.stream()
                                .anyMatch(row -> row.state() == SegmentState.COPY_SEGMENT_FINISHED
                                        && row.partition().key().clusterId().equals(settings.clusterId()))
                        && FoundObjects.of(layout, objects).values().stream()
                                .noneMatch(found -> found.files().keySet().containsAll(layout.required()))) {
                    lost.add(id);
                }
            });
        }
        return lost;
    }

    private Optional<UUID> segmentOf(String key) {
        Optional<SegmentName> name = layout.parse(key).map(ObjectName::segment);
        name.ifPresent(of -> withObjects.add(new PartitionKey(settings.clusterId(), of.topicId(), of.partition())));
        return name.map(SegmentName::segmentId);
    }

    /** Asks the brokers for their topics, and for the status of all topics of the cluster. */
    private void ask() {
        if (brokers == null) {
            return;
        }
        brokers.topics().forEach((id, topic) -> topics.own(uuid(id), topic.name()));
        if (topics.own().isEmpty()) {
            return;
        }
        Map<Uuid, String> names = new HashMap<>();
        topics.own()
                .forEach((id, name) ->
                        names.put(new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()), name));
        brokers.topicStatuses(names).forEach((id, status) -> topics.seen(uuid(id), status));
        if (settings.mends(RepairKind.UNKNOWN_TOPIC)) {
            hidden();
        }
    }

    private static UUID uuid(Uuid id) {
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    /**
     * Reports segments of topics that this login may not describe. Such a topic may exist, although the brokers do not
     * list it.
     */
    private void hidden() {
        for (PartitionSummary partition : segments.partitions()) {
            var status = topics.status(partition.key().topicId());
            if (partition.key().clusterId().equals(settings.clusterId())
                    && partition.liveSegments() > 0
                    && status != null
                    && status.presence() == Presence.HIDDEN) {
                items.accept(new RepairItem(
                        RepairKind.UNKNOWN_TOPIC,
                        RepairAction.LEAVE,
                        partition.key(),
                        partition.topicName(),
                        null,
                        null,
                        List.of(),
                        "this login may not describe the topic, so it is not known whether it is gone"));
            }
        }
    }

    private void judge(List<StoredRow> same, Map<SegmentName, FoundObjects> byName, RowRules rules) {
        for (StoredRow row : same) {
            PartitionKey partition = row.partition().key();
            if (!partition.clusterId().equals(settings.clusterId())) {
                continue;
            }
            SegmentName name = new SegmentName(partition.topicId(), partition.partition(), row.segmentId());
            FoundObjects own = byName.get(name);
            String neededBy = null;
            for (StoredRow other : same) {
                if (!other.partition().key().equals(partition) && other.needsObjects()) {
                    neededBy = other.partition().key().clusterId();
                }
            }
            rules.judge(
                            row,
                            own,
                            byName.size() > (own == null ? 0 : 1),
                            neededBy,
                            withObjects.contains(partition),
                            tooYoung)
                    .ifPresent(items);
        }
    }
}
