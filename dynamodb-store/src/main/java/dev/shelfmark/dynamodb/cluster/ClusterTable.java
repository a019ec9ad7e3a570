package dev.shelfmark.dynamodb.cluster;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.ConditionFailedException;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.Write;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Reads and writes the clusters' records and the brokers' heartbeats. Their items look like this:
 *
 * <pre>
 * pk         "clusters"
 * sk         "lkc-1", the cluster's id
 * state      "READY"
 * revision   3
 * changedAt  "2026-01-01T00:00:00Z"
 * changedBy  "anna@example.org"
 * note       ""
 * condition  "ORDINARY"
 *
 * pk                    "heartbeats#lkc-1"
 * sk                    "0000000003", the broker's id
 * process               "4711@kafka-1/1b4e28ba-2fa1-11d2-883f-0016d3cca427"
 * beats                 17
 * mode                  "BRIDGE"
 * pluginVersion         "1.0.0"
 * acknowledgedState     "IMPORTING", missing until the broker has acknowledged a state
 * acknowledgedRevision  4
 * leaseMs               15000
 * writtenAt             "2026-01-01T00:00:00Z"
 * waitingFor            ""
 * topicManager          "RUNNING"
 * safeguardsOff         "JOURNAL: the disk is full", one line per safeguard
 * </pre>
 */
public final class ClusterTable {

    private final DynamoDbTable table;

    public ClusterTable(DynamoDbTable table) {
        this.table = table;
    }

    /** Reads a cluster's record; empty if the cluster is not registered. */
    public Optional<ClusterRecord> get(String clusterId) {
        Call call = table.reading("cluster", "record of cluster " + clusterId);
        return call.get(ItemKeys.CLUSTERS, ItemKeys.cluster(clusterId)).map(ClusterTable::cluster);
    }

    public List<ClusterRecord> list() {
        List<Item> items = table.reading("clusters", "list of clusters").list(new Query(ItemKeys.CLUSTERS));
        return items.stream().map(ClusterTable::cluster).toList();
    }

    /**
     * Writes the record if the stored record is exactly one revision behind, and returns whether the write succeeded.
     *
     * <p>If an earlier attempt got no answer, the condition may fail merely because that attempt was applied. DynamoDB
     * returns the stored item with the failure, so we report success if that item is the one we sent.
     */
    public boolean put(ClusterRecord next) {
        Item item = item(next);
        Write put = next.revision() == 1
                ? Write.put(item).ifAbsent()
                : Write.put(item).onlyIf("#revision = ?", next.revision() - 1);
        Call call = table.changing("cluster.put", "record of cluster " + next.clusterId());
        ConditionFailedException refusal = call.transaction(put).orElse(null);
        return refusal == null || (refusal.mayBeApplied() && refusal.found(0).equals(Optional.of(item)));
    }

    /** Returns an action that fails its transaction unless the cluster is in the given state. */
    public static Write inState(String clusterId, ClusterState state) {
        return Write.check(Item.of(ItemKeys.CLUSTERS, ItemKeys.cluster(clusterId)))
                .onlyIf("#state = ?", state);
    }

    public static Item item(ClusterRecord cluster) {
        return Item.of(ItemKeys.CLUSTERS, ItemKeys.cluster(cluster.clusterId()))
                .with("state", cluster.state())
                .with("revision", cluster.revision())
                .with("changedAt", cluster.changedAt().toString())
                .with("changedBy", cluster.changedBy())
                .with("note", cluster.note())
                .with("condition", cluster.condition());
    }

    public static ClusterRecord cluster(Item item) {
        return item.parse(() -> new ClusterRecord(
                item.sortKey(),
                item.constant("state", ClusterState.class),
                item.number("revision"),
                Instant.parse(item.text("changedAt")),
                item.text("changedBy"),
                item.text("note"),
                item.constant("condition", CatalogueCondition.class)));
    }

    /** Replaces the broker's previous heartbeat. */
    public void put(BrokerHeartbeat beat) {
        Item item = Item.of(ItemKeys.heartbeats(beat.clusterId()), ItemKeys.broker(beat.brokerId()))
                .with("process", beat.process())
                .with("beats", beat.beats())
                .with("mode", beat.mode())
                // An attribute named "version" would put the heartbeat into the local index of changes.
                .with("pluginVersion", beat.version())
                .with("acknowledgedState", beat.acknowledged())
                .with("acknowledgedRevision", beat.acknowledgedRevision())
                .with("leaseMs", beat.lease().toMillis())
                .with("writtenAt", beat.at().toString())
                .with("waitingFor", beat.waitingFor())
                .with("topicManager", beat.topicManager())
                .with("safeguardsOff", String.join("\n", Safeguard.toLines(beat.safeguardsOff())));
        String about = "heartbeat of broker " + beat.brokerId() + " of cluster " + beat.clusterId();
        table.changing("heartbeat", about).transaction(Write.put(item));
    }

    /** Reads the last heartbeat of each broker of a cluster. */
    public List<BrokerHeartbeat> heartbeats(String clusterId) {
        Call call = table.reading("heartbeats", "heartbeats of cluster " + clusterId);
        List<Item> items = call.list(new Query(ItemKeys.heartbeats(clusterId)));
        return items.stream().map(item -> heartbeat(clusterId, item)).toList();
    }

    private static BrokerHeartbeat heartbeat(String clusterId, Item item) {
        return item.parse(() -> new BrokerHeartbeat(
                clusterId,
                Integer.parseInt(item.sortKey()),
                item.text("process"),
                item.number("beats"),
                item.constant("mode", BrokerHeartbeat.Mode.class),
                item.text("pluginVersion"),
                item.has("acknowledgedState") ? item.constant("acknowledgedState", ClusterState.class) : null,
                item.number("acknowledgedRevision"),
                Duration.ofMillis(item.number("leaseMs")),
                Instant.parse(item.text("writtenAt")),
                item.text("waitingFor"),
                item.constant("topicManager", TopicManagerStatus.class),
                Safeguard.fromLines(item.text("safeguardsOff").lines().toList())));
    }
}
