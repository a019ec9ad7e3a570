package dev.shelfmark.dynamodb;

import dev.shelfmark.dynamodb.cluster.ClusterTable;
import dev.shelfmark.dynamodb.cluster.CoordinationTable;
import dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.listing.DynamoDbListing;
import dev.shelfmark.dynamodb.listing.ParallelReads;
import dev.shelfmark.dynamodb.partition.FullyVisibleVersions;
import dev.shelfmark.dynamodb.partition.PartitionReader;
import dev.shelfmark.dynamodb.partition.PartitionWriter;
import dev.shelfmark.dynamodb.schema.TableSchema;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.CoordinationState;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** A {@link CatalogueStore} on one DynamoDB table. {@link ItemKeys} describes the table's items. */
final class DynamoDbCatalogueStore implements CatalogueStore {

    private final DynamoDbTable table;
    private final TableIdentity identity;
    private final FullyVisibleVersions known;
    private final ParallelReads parallel;
    private final PartitionWriter writer;
    private final ClusterTable clusters;
    private final CoordinationTable coordination;

    DynamoDbCatalogueStore(DynamoDbTable table, Retention retention) {
        this.table = table;
        this.identity = new TableIdentity(table);
        this.known = new FullyVisibleVersions(identity::changes);
        this.parallel = new ParallelReads(table.config());
        this.writer = new PartitionWriter(table, retention);
        this.clusters = new ClusterTable(table);
        this.coordination = new CoordinationTable(table);
    }

    @Override
    public void verify() {
        TableSchema.requireWritable(table);
        identity.watch();
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        // Brokers poll with this method, so it is the one that never misses an outage.
        identity.confirm();
        try {
            return clusters.get(clusterId);
        } catch (StoreException e) {
            identity.onOutage();
            throw e;
        }
    }

    @Override
    public long serverChanges() {
        return identity.changes();
    }

    @Override
    public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        boolean large = selection instanceof Selection.All || selection instanceof Selection.ChangedSince;
        Deadline deadline = table.deadline(large ? DynamoDbStoreConfig.LOAD_TIMEOUT : DynamoDbStoreConfig.CALL_TIMEOUT);
        return new PartitionReader(table, known, key, deadline).read(selection, segments);
    }

    @Override
    public Map<PartitionKey, PartitionSummary> readSet(
            Map<PartitionKey, Selection.InSet> selections, BiConsumer<PartitionKey, SegmentRecord> segments) {
        Map<PartitionKey, PartitionSummary> summaries = new HashMap<>();
        parallel.readEach(
                List.copyOf(selections.keySet()),
                key -> readUnlessDamaged(key, Objects.requireNonNull(selections.get(key))),
                (key, result) -> result.ifPresent(found -> {
                    found.segments().forEach(segment -> segments.accept(key, segment));
                    summaries.put(key, found.summary());
                }));
        return summaries;
    }

    private record Partition(PartitionSummary summary, List<SegmentRecord> segments) {}

    private Optional<Partition> readUnlessDamaged(PartitionKey key, Selection selection) {
        List<SegmentRecord> segments = new ArrayList<>();
        try {
            return Optional.of(new Partition(read(key, selection, segments::add), segments));
        } catch (StoreException.Corrupt | StoreException.PartialCommit damaged) {
            return Optional.empty();
        }
    }

    @Override
    public CommitResult commit(PartitionKey key, PartitionCommit commit) {
        identity.confirm();
        CommitResult result = writer.commit(key, commit);
        if (result instanceof CommitResult.Committed) {
            known.add(key, commit.summary().version());
        }
        return result;
    }

    @Override
    public int maxSegmentsPerCommit() {
        return PartitionWriter.MAX_SEGMENTS;
    }

    /** Always returns 0, because DynamoDB's time to live removes the records of deleted segments. */
    @Override
    public int purgeDeleted(String clusterId, int limit) {
        table.ensureOpen("purge of deleted segments");
        return 0;
    }

    /** Always returns 0, because DynamoDB's time to live removes the history. */
    @Override
    public int purgeHistory(int limit) {
        table.ensureOpen("purge of the history");
        return 0;
    }

    @Override
    public void heartbeat(BrokerHeartbeat beat) {
        clusters.put(beat);
    }

    @Override
    public Optional<CoordinationState> coordination(String clusterId) {
        return coordination.find(clusterId);
    }

    @Override
    public void initCatalogueId(String clusterId, String catalogueId) {
        boolean unused = coordination.putId(clusterId, null, catalogueId, Set.of());
    }

    @Override
    public void putBrokerRecord(String clusterId, BrokerRecord of) {
        coordination.put(clusterId, of);
    }

    @Override
    public void putRegistration(String clusterId, int brokerId, BrokerRegistration registration) {
        coordination.put(clusterId, brokerId, registration);
    }

    @Override
    public Duration clockOffset() {
        return table.clockOffset();
    }

    @Override
    public String address() {
        DynamoDbStoreConfig config = table.config();
        return config.endpoint().map(URI::toString).orElse(config.region()) + "/" + config.table();
    }

    @Override
    public CatalogueListing listing() {
        return new DynamoDbListing(this, table, new ParallelReads(table.config()));
    }

    @Override
    public StoreAdministration administration() {
        return new DynamoDbAdministration(table, clusters, coordination, writer);
    }

    @Override
    public void close() {
        table.close();
    }
}
