package dev.shelfmark.tool.mend.repair.run;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.Actor;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.TopicStatus;
import dev.shelfmark.tool.kafka.TopicStatus.Presence;
import dev.shelfmark.tool.mend.repair.plan.Attempt;
import dev.shelfmark.tool.mend.repair.plan.Leading;
import dev.shelfmark.tool.mend.repair.plan.RepairItem;
import dev.shelfmark.tool.mend.repair.plan.RepairKind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Checks right before a repair whether the brokers and the other clusters in the catalogue still permit it. */
final class Permission {

    private final CatalogueStore store;
    private final @Nullable Brokers brokers;
    private final Supplier<List<String>> clusters;

    /**
     * Creates the check. It caches nothing.
     *
     * @param brokers the cluster's brokers, or null if none are named
     * @param clusters returns the ids of all clusters in the catalogue
     */
    Permission(CatalogueStore store, @Nullable Brokers brokers, Supplier<List<String>> clusters) {
        this.store = store;
        this.brokers = brokers;
        this.clusters = clusters;
    }

    /** The topic's status according to the brokers; null if no brokers are named. */
    @Nullable
    TopicStatus status(PartitionKey key, String topic) {
        if (brokers == null) {
            return null;
        }
        Uuid id = new Uuid(key.topicId().getMostSignificantBits(), key.topicId().getLeastSignificantBits());
        return brokers.topicStatuses(Map.of(id, topic)).get(id);
    }

    /**
     * Returns the reasons against deleting segments of one partition, by segment id.
     *
     * @param items items with a row
     */
    Map<UUID, String> objections(PartitionKey key, String topic, List<RepairItem> items) {
        boolean ask = items.stream().anyMatch(item -> item.kind().ofBrokers() && !begunByRepair(item));
        TopicStatus status = ask ? status(key, topic) : null;
        if (ask && status == null) {
            throw ToolFailure.usage("which brokers know whether it is over? Give --bootstrap-server HOST:PORT");
        }
        Map<UUID, String> objections = new HashMap<>();
        for (RepairItem item : items) {
            UUID id = Objects.requireNonNull(item.segmentId());
            Optional<String> needed = neededBy(item.key(), id);
            if (needed.isPresent()) {
                objections.put(id, "cluster " + needed.get() + " has a row of the segment, too");
            } else if (status != null && item.kind().ofBrokers() && !begunByRepair(item)) {
                objection(item, status).ifPresent(why -> objections.put(id, why));
            }
        }
        return objections;
    }

    private static boolean begunByRepair(RepairItem item) {
        RepairItem.Row row = item.row();
        return item.kind() == RepairKind.DANGLING_DELETE && row != null && row.brokerId() == Actor.REPAIR;
    }

    private Optional<String> objection(RepairItem item, TopicStatus status) {
        if (item.kind() == RepairKind.UNKNOWN_TOPIC) {
            return status.presence() == Presence.GONE
                    ? Optional.empty()
                    : Optional.of("it is no longer certain that its topic is gone: the brokers show it as "
                            + status.presence());
        }
        if (status.presence() != Presence.PRESENT) {
            return Optional.of("the brokers show its topic as " + status.presence());
        }
        RepairItem.Row row = Objects.requireNonNull(item.row());
        Leading leading =
                Leading.of(status.leaders().get(item.key().partition()), row.brokerId(), () -> wentOn(item.key(), row));
        return leading.abandoned() ? Optional.empty() : Optional.of(leading.reason());
    }

    private boolean wentOn(PartitionKey key, RepairItem.Row row) {
        boolean[] goneOn = new boolean[1];
        store.read(
                key,
                new Selection.ChangedSince(row.version()),
                (SegmentRecord other) -> goneOn[0] |= Attempt.goneOnBy(row, other));
        return goneOn[0];
    }

    /** Another cluster that has a live row of the segment; empty if there is none. */
    private Optional<String> neededBy(PartitionKey key, UUID segmentId) {
        return rowsOf(key, segmentId, cluster -> !cluster.equals(key.clusterId()));
    }

    /** A cluster, possibly this one, that has a live row of the segment; empty if there is none. */
    Optional<String> needed(PartitionKey key, UUID segmentId) {
        return rowsOf(key, segmentId, cluster -> true);
    }

    private Optional<String> rowsOf(PartitionKey key, UUID segmentId, Predicate<String> which) {
        for (String cluster : clusters.get()) {
            boolean[] live = new boolean[1];
            if (which.test(cluster)) {
                store.read(
                        new PartitionKey(cluster, key.topicId(), key.partition()),
                        new Selection.ById(Set.of(segmentId)),
                        row -> live[0] = row.state().live());
            }
            if (live[0]) {
                return Optional.of(cluster);
            }
        }
        return Optional.empty();
    }
}
