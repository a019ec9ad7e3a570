package dev.shelfmark.catalogue;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.CoordinationState;
import java.util.Optional;
import java.util.function.Consumer;

/** Passes every call on to another store, so that a test's store overrides only the calls that it watches or disturbs. */
public abstract class ForwardingStore implements CatalogueStore {

    protected abstract CatalogueStore target();

    /** Throws if the test has switched the database off. */
    protected abstract void ensureUp();

    private CatalogueStore reach() {
        ensureUp();
        return target();
    }

    @Override
    public void verify() {
        reach().verify();
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        return reach().cluster(clusterId);
    }

    @Override
    public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        return reach().read(key, selection, segments);
    }

    @Override
    public CommitResult commit(PartitionKey key, PartitionCommit commit) {
        return reach().commit(key, commit);
    }

    @Override
    public int maxSegmentsPerCommit() {
        return target().maxSegmentsPerCommit();
    }

    @Override
    public int purgeDeleted(String clusterId, int limit) {
        return reach().purgeDeleted(clusterId, limit);
    }

    @Override
    public int purgeHistory(int limit) {
        return reach().purgeHistory(limit);
    }

    @Override
    public void heartbeat(BrokerHeartbeat beat) {
        reach().heartbeat(beat);
    }

    @Override
    public Optional<CoordinationState> coordination(String clusterId) {
        return reach().coordination(clusterId);
    }

    @Override
    public void initCatalogueId(String clusterId, String catalogueId) {
        reach().initCatalogueId(clusterId, catalogueId);
    }

    @Override
    public void putBrokerRecord(String clusterId, BrokerRecord brokerRecord) {
        reach().putBrokerRecord(clusterId, brokerRecord);
    }

    @Override
    public void putRegistration(String clusterId, int brokerId, BrokerRegistration registration) {
        reach().putRegistration(clusterId, brokerId, registration);
    }

    @Override
    public CatalogueListing listing() {
        return target().listing();
    }

    @Override
    public StoreAdministration administration() {
        return target().administration();
    }

    @Override
    public String address() {
        return target().address();
    }

    @Override
    public void close() {
        target().close();
    }
}
