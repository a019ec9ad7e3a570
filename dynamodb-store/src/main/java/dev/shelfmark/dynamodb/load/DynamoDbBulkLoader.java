package dev.shelfmark.dynamodb.load;

import dev.shelfmark.dynamodb.cluster.ClusterTable;
import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.ConditionFailedException;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.Write;
import dev.shelfmark.dynamodb.partition.PartitionWriter;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Writes the data of an import to DynamoDB. A loader must hold the <em>claim</em>, a lock that allows only one import
 * per cluster at a time. Each transaction that loads data or writes a position begins with two actions: the first
 * renews the claim if it still has our token, and the second checks that the cluster is still in the expected state.
 * Several small loads can share a transaction. The claim's item looks like this:
 *
 * <pre>
 * pk           "import#lkc-1"
 * sk           "CLAIM"
 * token        "1b4e28ba-2fa1-11d2-883f-0016d3cca427", a random id that identifies the loader
 * holder       "anna on host-1"
 * heldUntilMs  1767225600000
 * </pre>
 *
 * <p>A DynamoDB condition cannot read the server's clock, so the clock of the next claimant decides whether a claim has
 * expired. If that clock is fast, the claim is taken over too early. This does no harm, because the token changes, so
 * all further writes of the former holder fail.
 */
public final class DynamoDbBulkLoader implements BulkLoader {

    /**
     * A transaction has at most 100 actions. This limit leaves ten of them for the claim, the cluster's state, the
     * summary, the registry item, the progress item, {@link ItemKeys#REMOVED} and four items of highest offsets.
     */
    private static final int MAX_SEGMENTS = 90;

    /** A transaction is limited to 4 MB, of which we reserve a quarter for the attributes with a fixed size. */
    private static final long MAX_BYTES = 3_000_000;

    private static final int OWN_ACTIONS = 2;

    private final DynamoDbTable table;
    private final PartitionWriter writer;
    private final ImportProgress ledger;
    private final String clusterId;
    private final ClusterState during;
    private final Duration term;
    private final String token = UUID.randomUUID().toString();

    /** Creates a loader that does not hold the claim yet. */
    public DynamoDbBulkLoader(
            DynamoDbTable table, PartitionWriter writer, String clusterId, ClusterState during, Duration term) {
        this.table = table;
        this.writer = writer;
        this.ledger = new ImportProgress(table, clusterId);
        this.clusterId = clusterId;
        this.during = during;
        this.term = term;
    }

    /** Takes the claim, unless another loader holds one that has not expired. */
    public LoadClaim claim(String holder) {
        Write take = Write.put(renewedClaim().with("token", token).with("holder", holder))
                .onlyIf(
                        "attribute_not_exists(pk) OR #heldUntilMs < ? OR #token = ?",
                        System.currentTimeMillis(),
                        token);
        Call call = table.changing("import.claim", "claim to import cluster " + clusterId);
        Optional<ConditionFailedException> refusal = call.transaction(take);
        if (refusal.isEmpty()) {
            return new LoadClaim.Granted(this);
        }
        String held = call.about() + ": someone else holds it; try again";
        Item other = refusal.get().found(0).orElseThrow(() -> new StoreException.Unavailable(held, null));
        return new LoadClaim.Held(other.text("holder"), Instant.ofEpochMilli(other.number("heldUntilMs")));
    }

    private Item renewedClaim() {
        return Item.of(ItemKeys.imports(clusterId), ItemKeys.CLAIM)
                .with("heldUntilMs", Instant.now().plus(term).toEpochMilli());
    }

    /** Checks only the registry, because it has an item for every partition in the catalogue. */
    @Override
    public boolean empty() {
        Call call = table.reading("import.read", "registry of cluster " + clusterId);
        return call.first(1, new Query(ItemKeys.registry(clusterId))).isEmpty();
    }

    @Override
    public Map<Integer, ImportPosition> positions() {
        return ledger.positions();
    }

    @Override
    public Map<PartitionKey, Long> progress(int source) {
        return ledger.progress(source);
    }

    @Override
    public int maxSegmentsPerLoad() {
        return MAX_SEGMENTS;
    }

    @Override
    public long maxBytesPerLoad() {
        return MAX_BYTES;
    }

    @Override
    public LoadResult load(List<PartitionLoad> loads) {
        Batch batch = new Batch();
        for (PartitionLoad load : loads) {
            load.requireAtMost(MAX_SEGMENTS);
            if (!batch.add(load)) {
                LoadResult result = batch.send();
                if (result != LoadResult.LOADED) {
                    return result;
                }
                batch = new Batch();
                batch.add(load);
            }
        }
        return batch.send();
    }

    /** Loads of different partitions that fit into one transaction. */
    private final class Batch {

        private final String commitId = UUID.randomUUID().toString();
        private final List<Write> actions = claimAndStateChecks();
        /** Keyed by the index of the action that writes the load's summary. */
        private final NavigableMap<Integer, PartitionLoad> loads = new TreeMap<>();

        private long bytes;

        /**
         * Adds a load. Returns false if there is no room for it, or if the batch already has a load for the same
         * partition. The first load is always accepted.
         */
        boolean add(PartitionLoad load) {
            var commit = new PartitionCommit(load.expectedVersion(), load.summary(), load.written(), List.of());
            int room = Call.MAX_ACTIONS - OWN_ACTIONS - 1;
            List<Write> own = writer.writes(load.key(), commit, load.removed(), commitId, room);
            own.add(ledger.put(load));
            long more = variableBytes(commit);
            boolean fits = actions.size() + own.size() <= Call.MAX_ACTIONS
                    && bytes + more <= MAX_BYTES
                    && loads.values().stream().map(PartitionLoad::key).noneMatch(load.key()::equals);
            if (!fits && !loads.isEmpty()) {
                return false;
            }
            bytes += more;
            loads.put(actions.size(), load);
            actions.addAll(own);
            return true;
        }

        LoadResult send() {
            if (loads.isEmpty()) {
                return LoadResult.LOADED;
            }
            String others = loads.size() > 1 ? " and " + (loads.size() - 1) + " more" : "";
            PartitionKey first = loads.firstEntry().getValue().key();
            Call call = table.changing("import.load", "load of " + first + others);
            return call.transaction(commitId, actions).map(this::evaluate).orElse(LoadResult.LOADED);
        }

        private LoadResult evaluate(ConditionFailedException refusal) {
            for (Map.Entry<Integer, PartitionLoad> action : loads.entrySet()) {
                PartitionLoad load = action.getValue();
                if (PartitionWriter.appliedBefore(refusal, action.getKey(), load.key(), load.summary(), commitId)) {
                    return LoadResult.LOADED;
                }
            }
            return reason(refusal);
        }
    }

    /** Estimates the size of the variable-length attributes, which is what {@link #maxBytesPerLoad} limits. */
    private static long variableBytes(PartitionCommit commit) {
        long bytes = (long) EPOCH_BYTES * commit.summary().storedOffsets().size();
        for (SegmentRecord segment : commit.segments()) {
            CustomMetadata custom = segment.customMetadata();
            bytes += (long) EPOCH_BYTES * segment.leaderEpochs().size() + (custom == null ? 0 : custom.bytes().length);
        }
        return bytes;
    }

    @Override
    public LoadResult setPosition(int source, ImportPosition position) {
        ledger.sweep(source);
        List<Write> actions = claimAndStateChecks();
        actions.add(ledger.put(source, position));
        return send("import.position", "position of source " + source, actions);
    }

    @Override
    public LoadResult renew() {
        return send("import.renew", "renewal of the claim", claimAndStateChecks());
    }

    private LoadResult send(String operation, String what, List<Write> actions) {
        Call call = table.changing(operation, what + " to import cluster " + clusterId);
        Optional<ConditionFailedException> refusal = call.transaction(actions.toArray(Write[]::new));
        return refusal.map(DynamoDbBulkLoader::reason).orElse(LoadResult.LOADED);
    }

    /** Returns the two actions that begin a transaction: the claim's renewal, and the check of the cluster's state. */
    private List<Write> claimAndStateChecks() {
        Write renewal = Write.update(renewedClaim()).onlyIf("#token = ?", token);
        return new ArrayList<>(List.of(renewal, ClusterTable.inState(clusterId, during)));
    }

    /**
     * Works out why a transaction was rejected. If both {@link #claimAndStateChecks} passed, the cause must be a
     * version conflict, because the summaries are the only other actions with a condition.
     */
    private static LoadResult reason(ConditionFailedException refusal) {
        if (refusal.failed(0)) {
            return LoadResult.CLAIM_LOST;
        }
        return refusal.failed(1) ? LoadResult.NOT_IMPORTING : LoadResult.VERSION_CONFLICT;
    }

    /** Releases the claim unless it has been lost. */
    @Override
    public void close() {
        Call call = table.changing("import.claim", "release of the claim to import cluster " + clusterId);
        Write release = Write.delete(Item.of(ItemKeys.imports(clusterId), ItemKeys.CLAIM));
        call.transaction(release.onlyIf("#token = ?", token));
    }
}
