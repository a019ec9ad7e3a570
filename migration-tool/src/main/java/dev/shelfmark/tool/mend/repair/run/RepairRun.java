package dev.shelfmark.tool.mend.repair.run;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.bucket.ObjectStorage;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.Actor;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.TopicStatus;
import dev.shelfmark.tool.kafka.TopicStatus.Presence;
import dev.shelfmark.tool.mend.rebuild.BringIn;
import dev.shelfmark.tool.mend.repair.plan.RepairAction;
import dev.shelfmark.tool.mend.repair.plan.RepairItem;
import dev.shelfmark.tool.mend.repair.plan.RepairPlan;
import dev.shelfmark.tool.mend.repair.plan.RepairSettings;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Carries out a plan, while the clusters are ready. Segments of one partition are changed together. */
public final class RepairRun implements AutoCloseable {

    /** The maximum number of plan items in memory. */
    private static final int WINDOW = 2_000;

    private final RepairSettings settings;
    private final CatalogueListing listing;
    private final CatalogueStore store;
    private final Consumer<Outcome> outcomes;
    private final BooleanSupplier stopped;
    private final Permission permission;
    private final HeadRepair heads;
    private final @Nullable Storing storing;

    /** What only repairs of objects need. */
    private record Storing(
            ObjectRemoval removal,
            SegmentRemoval segments,
            ObjectsDeletion objects,
            SegmentLayout layout,
            @Nullable BringIn bringIn) {}

    /**
     * Creates a run.
     *
     * @param brokers the cluster's brokers, or null if none are named
     * @param storage the remote storage, or null if the plan concerns no objects
     * @param layout the storage's layout; null only if there is no storage
     * @param requests the maximum number of concurrent requests to the storage
     * @param outcomes receives the result of each item, on the calling thread
     */
    public RepairRun(
            RepairSettings settings,
            CatalogueListing listing,
            CatalogueStore store,
            @Nullable Brokers brokers,
            @Nullable ObjectStorage storage,
            @Nullable SegmentLayout layout,
            int requests,
            Clock clock,
            BooleanSupplier stopped,
            Consumer<Outcome> outcomes) {
        this.settings = settings;
        this.listing = listing;
        this.store = store;
        this.outcomes = outcomes;
        this.stopped = stopped;
        this.permission = new Permission(store, brokers, this::clusters);
        this.heads = new HeadRepair(listing, store);
        if (storage == null || layout == null) {
            this.storing = null;
            return;
        }
        SegmentObjects objects = new SegmentObjects(layout, storage, settings.prefix());
        ObjectRemoval removal = new ObjectRemoval(storage, requests);
        this.storing = new Storing(
                removal,
                new SegmentRemoval(new RowMoves(store, clock), objects, removal, permission, outcomes),
                new ObjectsDeletion(storage, objects, removal, permission),
                layout,
                brokers == null
                        ? null
                        : new BringIn(
                                layout,
                                storage,
                                store,
                                brokers,
                                settings.clusterId(),
                                settings.now().plus(settings.clockSkew()),
                                Set.of()));
    }

    /**
     * Carries out all items of a plan.
     *
     * @throws ToolFailure if the plan is for another cluster
     */
    public void run(Path plan) {
        List<RepairItem> window = new ArrayList<>();
        RepairPlan.read(plan, item -> {
            if (!item.key().clusterId().equals(settings.clusterId())) {
                throw ToolFailure.usage(
                        "the plan is of cluster " + item.key().clusterId() + ", not of " + settings.clusterId());
            }
            window.add(item);
            if (window.size() == WINDOW) {
                run(window);
                window.clear();
            }
        });
        run(window);
    }

    private void run(List<RepairItem> window) {
        Map<PartitionKey, List<RepairItem>> removed = new LinkedHashMap<>();
        List<Callable<Outcome>> deleted = new ArrayList<>();
        boolean restoring = store.cluster(settings.clusterId())
                .filter(cluster -> cluster.state() == ClusterState.RESTORING)
                .isPresent();
        for (RepairItem item : window) {
            if (item.action() == RepairAction.LEAVE) {
                outcomes.accept(new Outcome(item, Outcome.Result.LEFT, item.reason()));
            } else if (restoring && begunDeletion(item) && !ofLostRow(item)) {
                // Every plan has these, whatever kinds it is for. They must not keep lost rows from being retired.
                outcomes.accept(new Outcome(
                        item, Outcome.Result.LEFT, "its deletion has begun, and goes on when the cluster is ready"));
            } else if (item.action().removesRow()) {
                removed.computeIfAbsent(item.key(), unused -> new ArrayList<>()).add(item);
            } else if (item.action() == RepairAction.DELETE_OBJECTS) {
                Storing with = storing();
                deleted.add(() -> with.objects().delete(item));
            } else {
                begin(Set.of(settings.clusterId()), false);
                outcomes.accept(
                        item.action() == RepairAction.CORRECT_HEAD ? heads.correct(item) : bringIn(item, storing()));
            }
        }
        int most = store.maxSegmentsPerCommit();
        removed.forEach((key, items) -> {
            for (int from = 0; from < items.size(); from += most) {
                List<RepairItem> batch = items.subList(from, Math.min(items.size(), from + most));
                begin(Set.of(settings.clusterId()), batch.stream().allMatch(RepairRun::ofLostRow));
                storing().segments().remove(key, batch.get(0).topic(), batch);
            }
        });
        for (int from = 0; from < deleted.size(); from += most) {
            // If a cluster is not ready, the catalogue may not know all its segments, and so not which objects it
            // needs.
            begin(Set.copyOf(clusters()), false);
            storing()
                    .removal()
                    .all(deleted.subList(from, Math.min(deleted.size(), from + most)))
                    .forEach(outcomes);
        }
    }

    private Storing storing() {
        if (storing == null) {
            throw ToolFailure.usage("no remote storage given: add --bucket BUCKET or --directory DIR");
        }
        return storing;
    }

    private List<String> clusters() {
        return listing.clusters().stream().map(ClusterRecord::clusterId).toList();
    }

    private void begin(Set<String> clusters, boolean lostRows) {
        if (stopped.getAsBoolean()) {
            throw ToolFailure.refused("stopped; run the same command again to go on");
        }
        clusters.forEach(cluster -> requireState(cluster, store.cluster(cluster), lostRows));
    }

    /** Whether only the segment's row is left. Such a row can be removed even if the catalogue is not complete. */
    private static boolean ofLostRow(RepairItem item) {
        return item.action() == RepairAction.RETIRE_ROW || (item.objects().isEmpty() && begunDeletion(item));
    }

    /** Whether a rebuild or a repair began the segment's deletion. */
    private static boolean begunDeletion(RepairItem item) {
        RepairItem.Row row = item.row();
        return row != null && row.brokerId() == Actor.REPAIR;
    }

    /**
     * Fails unless the cluster is ready: only then does the catalogue know all its segments. Rows without objects may
     * also be retired while the cluster is restoring. They must go before brokers count their size towards a topic's
     * retention.
     *
     * @param lostRows whether only such rows are to be changed
     */
    public static void requireState(String clusterId, Optional<ClusterRecord> cluster, boolean lostRows) {
        if (cluster.isEmpty()) {
            throw ToolFailure.refused(
                    "cluster " + clusterId + " is not registered; 'shelfmark state' lists those that are");
        }
        ClusterState state = cluster.get().state();
        if (state != ClusterState.READY && !(lostRows && state == ClusterState.RESTORING)) {
            throw ToolFailure.refused("cluster " + clusterId + " is "
                    + state.name().toLowerCase(Locale.ROOT)
                    + ": the catalogue may not know all its segments, so only ROW_WITHOUT_OBJECT is repaired while it "
                    + "is restoring, and nothing else before it is ready");
        }
    }

    private Outcome bringIn(RepairItem item, Storing with) {
        BringIn bringing = with.bringIn();
        TopicStatus status = permission.status(item.key(), item.topic());
        if (bringing == null || status == null) {
            throw ToolFailure.usage("which brokers know the topic? Give --bootstrap-server HOST:PORT");
        }
        SegmentRecord[] row = new SegmentRecord[1];
        store.read(
                item.key(),
                new Selection.ById(Set.of(Objects.requireNonNull(item.segmentId()))),
                there -> row[0] = there);
        if (row[0] != null) {
            return row[0].state() == SegmentState.COPY_SEGMENT_FINISHED
                    ? Outcome.doneBefore(item)
                    : Outcome.changed(item, "the catalogue has it as " + row[0].state());
        }
        Optional<String> needed = permission.needed(item.key(), Objects.requireNonNull(item.segmentId()));
        if (needed.isPresent()) {
            return Outcome.changed(item, "cluster " + needed.get() + " has a row of the segment");
        }
        if (status.presence() != Presence.PRESENT) {
            return Outcome.changed(item, "the brokers show its topic as " + status.presence());
        }
        Map<String, StoredObject> files = new HashMap<>();
        for (StoredObject object : item.objects()) {
            with.layout().parse(object.key()).ifPresent(name -> files.put(name.file(), object));
        }
        return bringing.bringIn(item.topic(), SegmentObjects.name(item), files)
                .map(why -> Outcome.changed(item, why))
                .orElseGet(() -> Outcome.done(item));
    }

    @Override
    public void close() {
        if (storing != null) {
            storing.removal().close();
        }
    }
}
