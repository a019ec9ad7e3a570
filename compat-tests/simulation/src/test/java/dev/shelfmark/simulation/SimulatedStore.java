package dev.shelfmark.simulation;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One process's connection to whichever server its address leads to. */
final class SimulatedStore implements CatalogueStore {

    /** Small, so that a replay needs several commits. */
    private static final int MAX_SEGMENTS = 4;

    private final Database database;
    private final String address;
    private final EventLoop loop;
    private final SimulatedEnvironment process;
    private @Nullable Server last;
    private long serverChanges;

    /** An old primary that this process reaches in the place of the current one. */
    @Nullable
    Server detour;

    boolean isCutOff;
    boolean isLoginRejected;

    /** Whether the process is to be cut off between the commit that finishes an upload and its answer. */
    boolean isCutOffInNextUpload;

    /** The partition of each read so far. */
    final List<PartitionKey> reads = new ArrayList<>();

    SimulatedStore(Database database, EventLoop loop, SimulatedEnvironment process) {
        this.database = database;
        this.address = database.address;
        this.loop = loop;
        this.process = process;
    }

    private Server connect() {
        database.beforeRequest();
        Server server = detour != null ? detour : database.primary();
        if (process.hasEnded() || isCutOff || (detour == null && !database.isUp())) {
            throw new StoreException.Unavailable("connection refused", null);
        }
        if (isLoginRejected) {
            throw new StoreException.AccessDenied("the password is wrong", null);
        }
        if (!database.isBehindPooler) {
            requireSameAsLast(server);
        }
        return server;
    }

    private void requireSameAsLast(Server server) {
        boolean hasChanged = last != null && last.identity.differsFrom(server.identity);
        last = server;
        if (hasChanged) {
            serverChanges++;
            throw new StoreException.Unavailable("another server answers", null);
        }
    }

    private <T> T write(Function<CatalogueStore, T> change) {
        Server server = connect();
        if (database.losesMessage()) {
            throw new StoreException.OutcomeUnknown("the request was lost", null);
        }
        T result = server.write(loop.nanoTime(), change);
        database.beforeRequest();
        if (database.losesMessage() || process.hasEnded() || (detour == null && server != database.primary())) {
            throw new StoreException.OutcomeUnknown("the answer was lost", null);
        }
        return result;
    }

    private void update(Consumer<CatalogueStore> change) {
        write(store -> {
            change.accept(store);
            return true;
        });
    }

    @Override
    public void verify() {
        connect();
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        return connect().store.cluster(clusterId);
    }

    @Override
    public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        reads.add(key);
        return connect().store.read(key, selection, segments);
    }

    @Override
    public CommitResult commit(PartitionKey key, PartitionCommit commit) {
        commit.requireAtMost(MAX_SEGMENTS, key);
        CommitResult result = write(store -> store.commit(key, commit));
        if (isCutOffInNextUpload && commit.segments().stream().anyMatch(SegmentRecord::finished)) {
            isCutOffInNextUpload = false;
            isCutOff = true;
            throw new StoreException.OutcomeUnknown("the answer was lost", null);
        }
        return result;
    }

    @Override
    public int maxSegmentsPerCommit() {
        return MAX_SEGMENTS;
    }

    @Override
    public int purgeDeleted(String clusterId, int limit) {
        // A history purges them itself, because none is as long as they are kept.
        return 0;
    }

    @Override
    public int purgeHistory(int limit) {
        return 0;
    }

    @Override
    public void heartbeat(BrokerHeartbeat beat) {
        // Only the command reads heartbeats.
        connect();
    }

    @Override
    public Optional<CoordinationState> coordination(String clusterId) {
        Server server = connect();
        requireSameAsLast(server);
        return server.coordination(clusterId);
    }

    @Override
    public void initCatalogueId(String clusterId, String catalogueId) {
        update(store -> store.initCatalogueId(clusterId, catalogueId));
    }

    @Override
    public void putBrokerRecord(String clusterId, BrokerRecord coordination) {

        update(store -> store.putBrokerRecord(clusterId, coordination));
    }

    @Override
    public void putRegistration(String clusterId, int brokerId, BrokerRegistration registration) {
        update(store -> store.putRegistration(clusterId, brokerId, registration));
    }

    @Override
    public long serverChanges() {
        return serverChanges;
    }

    @Override
    public String address() {
        return address;
    }

    @Override
    public CatalogueListing listing() {
        throw new UnsupportedOperationException("brokers list nothing");
    }

    @Override
    public StoreAdministration administration() {
        throw new UnsupportedOperationException("brokers administer nothing");
    }

    @Override
    public void close() {
        // The process's end closes it.
    }
}
