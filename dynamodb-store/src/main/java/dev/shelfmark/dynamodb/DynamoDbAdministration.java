package dev.shelfmark.dynamodb;

import dev.shelfmark.dynamodb.cluster.ClusterTable;
import dev.shelfmark.dynamodb.cluster.HeartbeatTable;
import dev.shelfmark.dynamodb.cluster.ProgressTable;
import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbClients;
import dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.connection.Requests;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.load.DynamoDbBulkLoader;
import dev.shelfmark.dynamodb.load.ImportLock;
import dev.shelfmark.dynamodb.load.ImportProgress;
import dev.shelfmark.dynamodb.partition.ChangeActions;
import dev.shelfmark.dynamodb.schema.AccessPolicies;
import dev.shelfmark.dynamodb.schema.TableAdmin;
import dev.shelfmark.dynamodb.schema.TableLayout;
import dev.shelfmark.dynamodb.schema.TableSchema;
import dev.shelfmark.dynamodb.schema.TableSetting;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader.Checkpoint;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerProgress.Presence;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;
import software.amazon.awssdk.services.dynamodb.model.TableStatus;

/** Creates and upgrades the table, and keeps the cluster records. */
final class DynamoDbAdministration implements StoreAdministration {

    private static final int DELETED_AT_ONCE = 100;

    private final DynamoDbStoreConfig config;
    private final Requests requests;
    private final DynamoDbTable table;
    private final ClusterTable clusters;
    private final HeartbeatTable heartbeats;
    private final ProgressTable progress;
    private final ChangeActions changes;
    private final Clock clock;

    private DynamoDbAdministration(DynamoDbStoreConfig config, Requests requests, Clock clock, Retention retention) {
        this.config = config;
        this.clock = clock;
        this.changes = new ChangeActions(config.table(), clock, retention);
        this.requests = requests;
        this.table = new DynamoDbTable(config.table(), requests);
        this.clusters = new ClusterTable(table);
        this.heartbeats = new HeartbeatTable(table);
        this.progress = new ProgressTable(table);
    }

    static DynamoDbAdministration open(DynamoDbStoreConfig config, StoreContext context, DynamoDbClients clients) {
        return new DynamoDbAdministration(
                config, new Requests(clients, config, context.listener()), Clock.systemUTC(), context.retention());
    }

    @Override
    public List<String> migrate() {
        Deadline deadline = Deadline.in(config.duration(DynamoDbStoreConfig.MIGRATE_TIMEOUT));
        TableAdmin owner = new TableAdmin(config.table(), requests, deadline, DynamoDbStoreConfig.MIGRATE_TIMEOUT);
        List<String> done = new ArrayList<>();
        boolean create = owner.describe().isEmpty();
        if (create) {
            owner.create(TableLayout.create(config.table()));
            done.add("created table " + config.table() + " in " + config.region() + ", billed on demand");
        }
        TableDescription description = owner.awaitActive();
        ensureFits(description);
        if (schema(deadline).isEmpty()) {
            owner.sign(TableSchema.CURRENT);
            done.add("wrote schema version " + TableSchema.SUPPORTED);
        }
        schema(deadline).ifPresent(this::ensureNotNewer);
        apply(TableSetting.all(owner), done);
        return done;
    }

    /**
     * Applies the settings that the table lacks. Reports settings that the endpoint does not offer only if something
     * else was done; otherwise every run would repeat them.
     */
    private static void apply(List<TableSetting> steps, List<String> done) {
        List<String> notOffered = new ArrayList<>();
        for (TableSetting step : steps) {
            try {
                if (!step.done().getAsBoolean()) {
                    step.apply().run();
                    done.add("enabled " + step.name());
                }
            } catch (TableAdmin.NotOffered e) {
                notOffered.add(
                        "NOT enabled: " + step.name() + ". This endpoint does not offer it; an emulator may lack it");
            }
        }
        if (!done.isEmpty()) {
            done.addAll(notOffered);
        }
    }

    @Override
    public SchemaStatus schema() {
        Deadline deadline = callDeadline();
        TableAdmin owner = new TableAdmin(config.table(), requests, deadline, DynamoDbStoreConfig.CALL_TIMEOUT);
        List<String> pending = new ArrayList<>();
        Optional<TableDescription> description = owner.describe();
        if (description.isEmpty()) {
            pending.add("create table " + config.table() + " in " + config.region());
            return new SchemaStatus(0, TableSchema.SUPPORTED, pending);
        }
        if (description.get().tableStatus() == TableStatus.CREATING) {
            pending.add("wait for table " + config.table() + " to become active");
            return new SchemaStatus(0, TableSchema.SUPPORTED, pending);
        }
        ensureFits(description.get());
        int current = schema(deadline).map(TableSchema::version).orElse(0);
        if (current == 0) {
            pending.add("write schema version " + TableSchema.SUPPORTED);
        }
        TableSetting.all(owner).stream()
                .filter(DynamoDbAdministration::due)
                .forEach(step -> pending.add("enable " + step.name()));
        return new SchemaStatus(current, TableSchema.SUPPORTED, pending);
    }

    @Override
    public List<String> rights() {
        TableAdmin owner = new TableAdmin(config.table(), requests, callDeadline(), DynamoDbStoreConfig.CALL_TIMEOUT);
        return AccessPolicies.lines(owner.awaitActive().tableArn());
    }

    private static boolean due(TableSetting step) {
        try {
            return !step.done().getAsBoolean();
        } catch (TableAdmin.NotOffered e) {
            return false;
        }
    }

    private Optional<TableSchema> schema(Deadline deadline) {
        return TableSchema.read(table, deadline);
    }

    private void ensureFits(TableDescription description) {
        if (!TableLayout.fits(description)) {
            throw new StoreException.SchemaMismatch(
                    "DynamoDB table " + config.table()
                            + " is not Shelfmark's: its keys or local indexes are others; name" + " another one in "
                            + DynamoDbStoreConfig.TABLE,
                    null);
        }
    }

    private void ensureNotNewer(TableSchema schema) {
        if (schema.version() > TableSchema.SUPPORTED) {
            throw new StoreException.SchemaMismatch(
                    "DynamoDB table " + config.table() + " is of schema version " + schema.version()
                            + ", this build of " + TableSchema.SUPPORTED + "; use a newer build",
                    null);
        }
    }

    @Override
    public List<ClusterRecord> clusters() {
        return clusters.list(callDeadline());
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        return clusters.get(clusterId, callDeadline());
    }

    @Override
    public boolean putCluster(ClusterRecord next) {
        TableSchema.require(table, callDeadline());
        return clusters.put(next, callDeadline());
    }

    @Override
    public List<BrokerHeartbeat> heartbeats(String clusterId) {
        return heartbeats.list(clusterId, callDeadline());
    }

    @Override
    public void forgetBroker(String clusterId, int brokerId) {
        TableSchema.require(table, callDeadline());
        progress.put(clusterId, brokerId, Presence.NONE, callDeadline());
        Call call = Call.changing("forget.broker", "removal of broker " + brokerId, callDeadline());
        table.delete(call, ItemKeys.brokers(clusterId), List.of(ItemKeys.broker(brokerId)));
    }

    @Override
    public void deleteCluster(String clusterId, LongConsumer deleted) {
        TableSchema.require(table, callDeadline());
        AtomicLong partitions = new AtomicLong();
        deleteAll(ItemKeys.registry(clusterId), registered -> {
            PartitionKey key = ItemKeys.registered(clusterId, registered);
            deleteAll(ItemKeys.partition(key), unused -> {});
            deleteAll(ItemKeys.history(key), unused -> {});
            deleted.accept(partitions.incrementAndGet());
        });
        deleteAll(ItemKeys.imports(clusterId), unused -> {});
        deleteAll(ItemKeys.brokers(clusterId), unused -> {});
        deleteAll(ItemKeys.progress(clusterId), unused -> {});
        table.delete(deletion(clusterId), ItemKeys.CLUSTERS, List.of(ItemKeys.cluster(clusterId)));
    }

    /**
     * Deletes the items of a partition key, a page at a time.
     *
     * @param first receives each sort key before its item is deleted
     */
    private void deleteAll(String pk, Consumer<String> first) {
        Map<String, AttributeValue> after = Map.of();
        do {
            DynamoDbTable.Part page = table.part(
                    Call.reading("delete.list", "items of " + pk, callDeadline()),
                    DELETED_AT_ONCE,
                    after,
                    request -> request.keyConditionExpression("pk = :pk")
                            .expressionAttributeValues(Map.of(":pk", AttributeValue.fromS(pk))));
            List<String> sortKeys = page.items().stream().map(Item::sortKey).toList();
            sortKeys.forEach(first);
            table.delete(deletion(pk), pk, sortKeys);
            after = page.last();
        } while (!after.isEmpty());
    }

    private Call deletion(String of) {
        return Call.changing("delete.cluster", "deletion of " + of, callDeadline());
    }

    @Override
    public Optional<CatalogueProgress> progress(String clusterId) {
        return progress.find(clusterId, callDeadline());
    }

    @Override
    public boolean accept(String clusterId, Optional<String> current, String next, Set<String> replaces) {
        TableSchema.require(table, callDeadline());
        return progress.putId(clusterId, current.orElse(null), next, replaces, callDeadline());
    }

    @Override
    public Map<Integer, Checkpoint> checkpoints(String clusterId) {
        return new ImportProgress(table, clusterId).checkpoints(callDeadline());
    }

    @Override
    public LoadClaim claimLoad(String clusterId, ClusterState during, String holder, Duration term) {
        TableSchema.require(table, callDeadline());
        String token = UUID.randomUUID().toString();
        ImportLock claim = new ImportLock(table, clock, clusterId, token, term);
        return claim.take(holder, callDeadline())
                .<LoadClaim>map(other -> new LoadClaim.Held(other.holder(), other.until()))
                .orElseGet(() -> new LoadClaim.Granted(
                        new DynamoDbBulkLoader(table, changes, claim, clusterId, during, callTimeout())));
    }

    private Duration callTimeout() {
        return config.duration(DynamoDbStoreConfig.CALL_TIMEOUT);
    }

    private Deadline callDeadline() {
        return Deadline.in(callTimeout());
    }

    @Override
    public void close() {
        requests.close();
    }
}
