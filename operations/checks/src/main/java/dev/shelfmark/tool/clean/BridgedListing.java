package dev.shelfmark.tool.clean;

import com.google.common.collect.Streams;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.Prefetched;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.support.log.Actor;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Shows a bridged cluster as the catalogue would if it were still in use, so that the usual rules can judge its objects.
 * The live segments come from Kafka's metadata topic, which is the source of truth. That topic knows neither the rows that
 * a command has retired nor the catalogue's other clusters, so these come from the catalogue.
 *
 * <p>The caller keeps owning both listings.
 */
final class BridgedListing implements CatalogueListing {
    private final String clusterId;
    private final CatalogueListing topic;
    private final CatalogueListing catalogue;

    BridgedListing(String clusterId, CatalogueListing topic, CatalogueListing catalogue) {
        this.clusterId = clusterId;
        this.topic = topic;
        this.catalogue = catalogue;
    }

    /**
     * Returns the rows that a command has retired, and that the metadata topic does not have live, by segment id. A row
     * that cannot be read is left out, which spares its objects.
     */
    Map<UUID, SegmentRecord> retired(PartitionKey key) {
        Map<UUID, SegmentRecord> retired = new LinkedHashMap<>();
        Streams.stream(catalogue.segments(key, Kept.DELETED).onUnreadable(spared -> {}))
                .filter(Actor::hasRetired)
                // The copy of the topic counts its versions anew, and no row may be newer than its summary.
                .forEach(row ->
                        retired.put(row.segmentId(), row.toBuilder().version(0).build()));
        if (!retired.isEmpty()) {
            topic.read(key, new Selection.ById(Set.copyOf(retired.keySet())), live -> retired.remove(live.segmentId()));
        }
        return retired;
    }

    private CatalogueListing sourceOf(String cluster) {
        return cluster.equals(clusterId) ? topic : catalogue;
    }

    @Override
    public void verify() {
        topic.verify();
        catalogue.verify();
    }

    @Override
    public List<ClusterRecord> clusters() {
        return catalogue.clusters();
    }

    /** The bridged cluster's partitions are one page, which includes those of the topics that a rollback did not export. */
    @Override
    public Page<ListedPartition> partitions(String cluster, @Nullable String after, int limit) {
        if (!cluster.equals(clusterId)) {
            return catalogue.partitions(cluster, after, limit);
        }
        Map<PartitionKey, Listed<ListedPartition>> all = new LinkedHashMap<>();
        topic.partitions(cluster).forEach(current -> all.put(current.key(), new Found<>(current)));
        for (ListedPartition old : catalogue.partitions(cluster).onUnreadable(spared -> {})) {
            all.putIfAbsent(
                    old.key(),
                    new Found<>(
                            new ListedPartition(old.key(), old.topicName(), 0, 0, PartitionSummary.NEW.deletion())));
        }
        return new Page<>(List.copyOf(all.values()), null);
    }

    @Override
    public Page<SegmentRecord> segments(PartitionKey key, Kept kept, @Nullable String after, int limit) {
        Page<SegmentRecord> page = sourceOf(key.clusterId()).segments(key, kept, after, limit);
        return kept == Kept.DELETED ? withRetired(key, page) : page;
    }

    @Override
    public List<Prefetched> prefetch(List<PartitionKey> keys, Prefetched.Scope scope) {
        if (!keys.get(0).clusterId().equals(clusterId)) {
            return CatalogueListing.super.prefetch(keys, scope);
        }
        List<Prefetched> set = new ArrayList<>();
        for (Prefetched rows : topic.prefetch(keys, scope)) {
            Page<SegmentRecord> deleted = rows.deleted();
            set.add(new Prefetched(
                    rows.live(), deleted == null ? null : withRetired(keys.get(set.size()), deleted), rows.summary()));
        }
        return set;
    }

    /** Adds the retired rows to the last page of the bridged cluster's deleted segments. */
    private Page<SegmentRecord> withRetired(PartitionKey key, Page<SegmentRecord> deleted) {
        if (!key.clusterId().equals(clusterId) || deleted.next() != null) {
            return deleted;
        }
        List<Listed<SegmentRecord>> items = new ArrayList<>(deleted.items());
        retired(key).values().forEach(row -> items.add(new Found<>(row)));
        return new Page<>(items, null);
    }

    @Override
    public Page<RecordedChange> history(PartitionKey key, @Nullable String after, int limit) {
        return sourceOf(key.clusterId()).history(key, after, limit);
    }

    @Override
    public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        return sourceOf(key.clusterId()).read(key, selection, segments);
    }

    @Override
    public void close() {}
}
