package dev.shelfmark.dynamodb;

import dev.shelfmark.dynamodb.cluster.ClusterTable;
import dev.shelfmark.dynamodb.cluster.CoordinationTable;
import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.HighestItem;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.Write;
import dev.shelfmark.dynamodb.listing.UnreadableItems;
import dev.shelfmark.dynamodb.load.DynamoDbBulkLoader;
import dev.shelfmark.dynamodb.load.ImportProgress;
import dev.shelfmark.dynamodb.partition.PartitionWriter;
import dev.shelfmark.dynamodb.schema.AccessPolicy;
import dev.shelfmark.dynamodb.schema.SchemaMigrator;
import dev.shelfmark.dynamodb.schema.TableSchema;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.RepairLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Implements the administrative operations of the {@code shelfmark} command on DynamoDB, such as creating the table,
 * writing cluster records and starting an import.
 */
final class DynamoDbAdministration implements StoreAdministration {

    /** How long to wait for a new table to become active and for its settings to be applied. */
    private static final Duration MIGRATE_TIMEOUT = Duration.ofMinutes(5);

    private static final int DELETED_AT_ONCE = 100;

    private final DynamoDbTable table;
    private final ClusterTable clusterTable;
    private final CoordinationTable coordinationTable;
    private final PartitionWriter writer;

    DynamoDbAdministration(
            DynamoDbTable table,
            ClusterTable clusterTable,
            CoordinationTable coordinationTable,
            PartitionWriter writer) {
        this.table = table;
        this.clusterTable = clusterTable;
        this.coordinationTable = coordinationTable;
        this.writer = writer;
    }

    @Override
    public List<String> migrate() {
        return new SchemaMigrator(
                        table, Deadline.in(MIGRATE_TIMEOUT), "the limit of " + MIGRATE_TIMEOUT.toMinutes() + " minutes")
                .migrate();
    }

    @Override
    public SchemaStatus schema() {
        return migratorForOneCall().status();
    }

    @Override
    public List<String> pendingUpgrade() {
        return migratorForOneCall().pendingForAuditor();
    }

    @Override
    public Optional<String> whyNothingIsPurged() {
        return migratorForOneCall().lacksTimeToLive()
                ? Optional.of("the time to live of the table " + table.name() + " is off, as it is after a restore")
                : Optional.empty();
    }

    @Override
    public List<String> privileges() {
        SchemaMigrator migrator = migratorForOneCall();
        return AccessPolicy.lines(migrator.awaitUsable().tableArn());
    }

    @Override
    public Map<String, String> brokerSettings() {
        DynamoDbStoreConfig config = table.config();
        Map<String, String> settings = new LinkedHashMap<>();
        settings.put(DynamoDbStoreConfig.REGION, config.region());
        settings.put(DynamoDbStoreConfig.TABLE, config.table());
        config.endpoint().ifPresent(endpoint -> settings.put(DynamoDbStoreConfig.ENDPOINT, endpoint.toString()));
        return settings;
    }

    @Override
    public void limitRequests(Supplier<Optional<Duration>> limit) {
        table.limitRequests(limit);
    }

    @Override
    public List<ClusterRecord> clusters() {
        // Commands start by listing the clusters, so this is where we reject a schema that is too old. A newer schema
        // is accepted, because it can still be read.
        TableSchema.requireUpgradable(table);
        return clusterTable.list();
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        return clusterTable.get(clusterId);
    }

    @Override
    public boolean putCluster(ClusterRecord next) {
        TableSchema.require(table);
        return clusterTable.put(next);
    }

    @Override
    public List<BrokerHeartbeat> heartbeats(String clusterId) {
        return clusterTable.heartbeats(clusterId);
    }

    @Override
    public void forgetBroker(String clusterId, int brokerId) {
        TableSchema.require(table);
        coordinationTable.put(clusterId, brokerId, BrokerRegistration.NONE);
        Call call = table.changing("forget.broker", "removal of broker " + brokerId);
        call.delete(ItemKeys.heartbeats(clusterId), List.of(ItemKeys.broker(brokerId)));
    }

    @Override
    public void deleteCluster(String clusterId, LongConsumer deleted) {
        TableSchema.require(table);
        AtomicLong partitions = new AtomicLong();
        deleteAll(ItemKeys.registry(clusterId), registered -> {
            PartitionKey key = ItemKeys.registered(clusterId, registered);
            deleteAll(ItemKeys.partition(key), unused -> {});
            deleteAll(ItemKeys.history(key), unused -> {});
            deleted.accept(partitions.incrementAndGet());
        });
        deleteAll(ItemKeys.imports(clusterId), unused -> {});
        deleteAll(ItemKeys.heartbeats(clusterId), unused -> {});
        deleteAll(ItemKeys.coordination(clusterId), unused -> {});
        deletion(clusterId).delete(ItemKeys.CLUSTERS, List.of(ItemKeys.cluster(clusterId)));
    }

    /**
     * Deletes all items with the given partition key, one page at a time.
     *
     * @param first receives each item's sort key before that item is deleted
     */
    private void deleteAll(String pk, Consumer<String> first) {
        Query query = new Query(pk).limit(DELETED_AT_ONCE);
        do {
            Call call = table.reading("delete.list", "items of " + pk);
            List<String> sortKeys = call.page(query).stream().map(Item::sortKey).toList();
            sortKeys.forEach(first);
            deletion(pk).delete(pk, sortKeys);
        } while (query.hasMore());
    }

    private Call deletion(String of) {
        return table.changing("delete.cluster", "deletion of " + of);
    }

    @Override
    public boolean removeSummary(PartitionKey key, long version) {
        TableSchema.require(table);
        String pk = ItemKeys.partition(key);
        Call reading = table.reading("remove.list", "items of " + pk);
        if (!reading.first(1, new Query(pk).where("begins_with(sk, ?)", ItemKeys.SEGMENT_PREFIX))
                .isEmpty()) {
            return false;
        }
        List<String> highest = reading.list(new Query(pk).where("sk < ?", ItemKeys.SEGMENT_PREFIX)).stream()
                .filter(HighestItem::is)
                .map(Item::sortKey)
                .toList();
        // The summary and its registry item are deleted atomically, because either one without the other looks like
        // damage. If a broker has committed since the reads above, the condition on the version fails.
        List<Write> writes = new ArrayList<>(List.of(
                Write.delete(Item.of(pk, ItemKeys.SUMMARY)).onlyIf("#currentVersion = ?", version),
                Write.delete(Item.of(ItemKeys.registry(key.clusterId()), ItemKeys.registered(key)))));
        int withSummary = Math.min(highest.size(), Call.MAX_ACTIONS - writes.size());
        highest.subList(0, withSummary).forEach(sortKey -> writes.add(Write.delete(Item.of(pk, sortKey))));
        Call removal = table.changing("remove.summary", "removal of the summary of " + key);
        if (removal.transaction(UUID.randomUUID().toString(), writes).isPresent()) {
            return false;
        }
        removal.delete(pk, highest.subList(withSummary, highest.size()));
        deleteAll(ItemKeys.history(key), unused -> {});
        return true;
    }

    @Override
    public void discardUnreadable(PartitionKey key) {
        TableSchema.require(table);
        new UnreadableItems(table, key).discard();
    }

    @Override
    public void discardUnreadableCoordination(String clusterId) {
        TableSchema.require(table);
        coordinationTable.discardUnreadable(clusterId);
    }

    @Override
    public Duration clockOffset() {
        return table.clockOffset();
    }

    @Override
    public Optional<CoordinationState> coordination(String clusterId) {
        return coordinationTable.find(clusterId);
    }

    @Override
    public boolean replaceCatalogueId(String clusterId, Optional<String> current, String next, Set<String> replaces) {
        TableSchema.require(table);
        return coordinationTable.putId(clusterId, current.orElse(null), next, replaces);
    }

    @Override
    public boolean putRepairLock(String clusterId, RepairLock next) {
        TableSchema.require(table);
        return coordinationTable.putRepairLock(clusterId, next);
    }

    @Override
    public Map<Integer, ImportPosition> importPositions(String clusterId) {
        return new ImportProgress(table, clusterId).positions();
    }

    @Override
    public LoadClaim claimLoad(String clusterId, ClusterState during, String holder, Duration term) {
        TableSchema.require(table);
        return new DynamoDbBulkLoader(table, writer, clusterId, during, term).claim(holder);
    }

    @Override
    public void close() {
        table.close();
    }

    private SchemaMigrator migratorForOneCall() {
        return new SchemaMigrator(
                table, table.deadline(DynamoDbStoreConfig.CALL_TIMEOUT), DynamoDbStoreConfig.CALL_TIMEOUT);
    }
}
