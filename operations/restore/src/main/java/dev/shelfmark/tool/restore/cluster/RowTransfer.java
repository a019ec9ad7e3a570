package dev.shelfmark.tool.restore.cluster;

import com.google.common.collect.Lists;
import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.cli.StoreHandle;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Copies the lost cluster's rows to the new cluster's id.
 * Because the two clusters have different ids and the lost one stays paused, an old broker that comes back cannot join
 * the new cluster, change its rows, or pause its tiered storage.
 */
public final class RowTransfer {

    private static final int THREADS = 4;
    private static final int EVENTS_PER_COMMIT = 1_000;
    private static final Duration COMMIT_LIMIT = Duration.ofMinutes(1);

    private final StoreAdministration administration;
    private final CatalogueStore store;
    private final ClusterRecords records;
    private final ProgressDisplay progress;
    private final ToolContext context;

    public RowTransfer(StoreHandle target, ToolContext context, ProgressDisplay progress) {
        this.administration = target.administration();
        this.store = target.store();
        this.records = target.clusters();
        this.progress = progress;
        this.context = context;
    }

    CatalogueStore store() {
        return store;
    }

    /** Returns the record of a plan's new cluster, or fails. */
    public ClusterRecord newCluster(Plan plan) {
        store.verify();
        return records.find(plan.clusterId())
                .orElseThrow(() -> CommandException.refused("the catalogue has no cluster " + plan.clusterId()
                        + ". If 'shelfmark restore cluster' was run again, use the directories of its last run;"
                        + " otherwise check that --config names the same database"));
    }

    /** Fails if a cluster other than {@code owner} uses one of the plan's topics, as after an earlier restore. */
    public void requireSoleOwner(Plan plan, String owner) {
        Set<UUID> topics =
                plan.topics().stream().map(topic -> TextualId.parse(topic.id())).collect(Collectors.toSet());
        for (ClusterRecord other : administration.clusters()) {
            boolean neverReadyOrReplaced = other.state() == ClusterState.RECOVERING
                    && (other.condition() == CatalogueCondition.RESTORE_UNFINISHED
                            || other.condition() == CatalogueCondition.REPLACED);
            if (other.clusterId().equals(owner) || neverReadyOrReplaced) {
                continue;
            }
            for (ListedPartition partition : store.listing().partitions(other.clusterId())) {
                if (topics.contains(partition.key().topicId())) {
                    throw CommandException.refused(
                            "cluster " + other.clusterId() + " uses the segments of topic " + partition.topicName()
                                    + ", and two clusters would delete each other's segments; if that cluster is lost, restore it instead");
                }
            }
        }
    }

    /** Returns the copies that earlier restores of a cluster have made, and that never became ready. */
    List<ClusterRecord> unfinishedCopies(String lostClusterId) {
        return administration.clusters().stream()
                .filter(other -> other.state() == ClusterState.RECOVERING
                        && other.condition() == CatalogueCondition.RESTORE_UNFINISHED)
                // This also matches a copy without any rows, which is left if a restore is killed early.
                .filter(copy -> topicsOf(lostClusterId).containsAll(topicsOf(copy.clusterId())))
                .toList();
    }

    private Set<UUID> topicsOf(String clusterId) {
        Set<UUID> topics = new HashSet<>();
        store.listing()
                .partitions(clusterId)
                .forEach(partition -> topics.add(partition.key().topicId()));
        return topics;
    }

    /** Removes an unfinished copy. Fails, and removes nothing, if {@code restore finish} has made it ready meanwhile. */
    void discard(ClusterRecord copy) {
        // Increase the revision first, so that a concurrent 'restore finish' fails.
        records.move(copy, ClusterState.RECOVERING, copy.condition(), "deleted in part by a later restore");
        administration.deleteCluster(copy.clusterId(), partitions -> {
            context.requireRunning();
            progress.showStatus(() -> "removing the rows of " + copy.clusterId());
        });
        progress.end();
    }

    /**
     * Pauses tiered storage in the lost cluster, and registers the new one with the planned segments. The new cluster stays paused until
     * {@link #makeReady}.
     *
     * @param logs reads the planned log of one of the lost cluster's partitions
     */
    void handOver(ClusterRecord lost, Plan plan, Function<PartitionKey, TieredLog> logs) {
        put(
                lost.clusterId(),
                ClusterState.RECOVERING,
                CatalogueCondition.REPLACED,
                lost.revision() + 1,
                "replaced by cluster " + plan.clusterId());
        put(
                plan.clusterId(),
                ClusterState.RECOVERING,
                CatalogueCondition.RESTORE_UNFINISHED,
                1,
                "waits for 'shelfmark restore finish'");
        SegmentCatalogue catalogue =
                new SegmentCatalogue(store, CatalogueSettings.defaults(), CatalogueListener.NONE, unused -> {});
        try (Workers workers = new Workers(THREADS, 4 * THREADS, context.stopped())) {
            for (Plan.Partition partition : plan.tiered()) {
                workers.start(() -> copy(plan, partition, logs, catalogue), copied -> {
                    if (!copied) {
                        throw CommandException.refused(
                                partition.name() + " changed during the restore, so a broker may still run");
                    }
                });
                progress.showStatus(() -> "copying the rows of " + partition.name());
            }
            workers.finish();
        } catch (RuntimeException e) {
            throw CommandException.as(e, e.getMessage() + ". Run this again: it replaces the unfinished copy");
        }
        progress.end();
    }

    /** Copies one partition's rows, and returns whether they match the plan. */
    private boolean copy(
            Plan plan, Plan.Partition partition, Function<PartitionKey, TieredLog> logs, SegmentCatalogue catalogue) {
        UUID topicId = TextualId.parse(partition.topicId());
        PartitionKey lostKey = new PartitionKey(plan.lostClusterId(), topicId, partition.number());
        TieredLog log = logs.apply(lostKey);
        List<MetadataEvent> events = new ArrayList<>();
        for (SegmentRecord row : log.lineage().segments()) {
            events.add(new MetadataEvent.AddSegment(
                    row.toBuilder().state(SegmentState.COPY_SEGMENT_STARTED).build()));
            events.add(new MetadataEvent.UpdateSegment(
                    row.segmentId(), row.state(), row.customMetadata(), row.brokerId(), row.eventTimestampMs()));
        }
        PartitionKey key = new PartitionKey(plan.clusterId(), topicId, partition.number());
        for (List<MetadataEvent> batch :
                Lists.partition(events, Math.min(EVENTS_PER_COMMIT, store.maxSegmentsPerCommit()))) {
            catalogue.writer().write(key, partition.topic(), batch, Deadline.in(COMMIT_LIMIT));
        }
        return log.plan().equals(partition.log())
                && store.listing().summary(key).liveSegments()
                        == partition.log().segments();
    }

    /** Fails if the new cluster lacks planned rows, as after a run that was killed. */
    public void requireCopied(Plan plan) {
        for (Plan.Partition partition : plan.tiered()) {
            var key = new PartitionKey(plan.clusterId(), TextualId.parse(partition.topicId()), partition.number());
            long copied = store.listing().summary(key).liveSegments();
            if (copied < partition.log().segments()) {
                throw CommandException.refused("the catalogue has " + copied + " of the "
                        + partition.log().segments() + " planned segments of " + partition.name()
                        + "; stop all nodes, and run 'shelfmark restore cluster' again");
            }
            context.requireRunning();
            progress.showStatus(() -> "counting the rows of " + partition.name());
        }
    }

    /** Lets the new cluster's brokers use the catalogue. */
    public void makeReady(Plan plan) {
        put(
                plan.clusterId(),
                ClusterState.READY,
                CatalogueCondition.ORDINARY,
                2,
                "restored from cluster " + plan.lostClusterId());
    }

    private void put(String clusterId, ClusterState state, CatalogueCondition condition, long revision, String note) {
        if (records.put(clusterId, state, condition, revision, note).isEmpty()) {
            throw CommandException.refused(
                    "someone else changed cluster " + clusterId + " meanwhile; check 'shelfmark state'");
        }
    }
}
