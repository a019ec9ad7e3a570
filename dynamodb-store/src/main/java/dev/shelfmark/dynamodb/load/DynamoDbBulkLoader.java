package dev.shelfmark.dynamodb.load;

import dev.shelfmark.dynamodb.cluster.ClusterTable;
import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.connection.Requests;
import dev.shelfmark.dynamodb.connection.Writes;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.PartitionChange;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.Write;
import dev.shelfmark.dynamodb.partition.CancellationOutcome;
import dev.shelfmark.dynamodb.partition.PartitionWriter;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.Checkpoint;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;

/**
 * Bulk loading on DynamoDB. Every transaction begins with two actions: one renews the claim if its token is still
 * valid, the other checks that the cluster is in the state that the claim is for. Small loads share a transaction.
 *
 * <pre>
 * pk           "import#lkc-1"
 * sk           "CLAIM"
 * token        "1b4e28ba-2fa1-11d2-883f-0016d3cca427", the claim's own id, a condition of every change by its holder
 * holder       "anna on host-1"
 * heldUntilMs  1767225600000
 * </pre>
 *
 * <p>A DynamoDB condition cannot read the server's clock, so the clock of the next claimant decides whether a claim has
 * expired. If that clock is fast, the claim is taken over too early. This does no harm, because the token fences the
 * former holder.
 */
public final class DynamoDbBulkLoader implements BulkLoader {

    /**
     * Leaves room in a transaction for the claim, the cluster's state, the head, the registry, the progress, the mark
     * of removed records and four items of highest offsets.
     */
    private static final int MAX_SEGMENTS = 90;

    /** Leaves room for the other attributes of the segments, and for the partition's own items. */
    private static final long MAX_BYTES = Writes.FITTING_BYTES - 500_000;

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

    /** Takes the claim, unless someone else's is still valid. */
    public LoadClaim claim(String holder) {
        Write take = Write.put(renewedClaim().with("token", token).with("holder", holder))
                .onlyIf(
                        "attribute_not_exists(pk) OR #heldUntilMs < ? OR #token = ?",
                        System.currentTimeMillis(),
                        token);
        Call call = table.changing("import.claim", "claim to import cluster " + clusterId);
        return table.writes().alone(call, take, new LoadClaim.Granted(this), (other, unused) -> {
            if (other.attributes().isEmpty()) {
                throw new StoreException.Unavailable(call.about() + ": someone else holds it; try again", null);
            }
            return new LoadClaim.Held(other.text("holder"), Instant.ofEpochMilli(other.number("heldUntilMs")));
        });
    }

    private Item renewedClaim() {
        return Item.of(ItemKeys.imports(clusterId), ItemKeys.CLAIM)
                .with("heldUntilMs", Instant.now().plus(term).toEpochMilli());
    }

    /** Reads the registry, which has an item for every partition that was ever written. */
    @Override
    public boolean empty() {
        Call call = table.reading("import.read", "registry of cluster " + clusterId);
        return table.first(call, 1, new Query(ItemKeys.registry(clusterId))).isEmpty();
    }

    @Override
    public Map<Integer, Checkpoint> checkpoints() {
        return ledger.checkpoints();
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
            if (load.size() > MAX_SEGMENTS) {
                throw new StoreException.Unsupported(
                        "load of " + load.key() + ": " + load.size() + " segments in one load; at most " + MAX_SEGMENTS,
                        null);
            }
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
        private final List<Write> actions = new ArrayList<>(permission());
        private final Set<PartitionKey> keys = new HashSet<>();
        private final List<PartitionChange> heads = new ArrayList<>();
        private final List<Integer> headActions = new ArrayList<>();
        private long bytes;

        /**
         * Adds a load. Returns false if there is no room for it, or the batch has a load of the same partition. The
         * first load always fits.
         */
        boolean add(PartitionLoad load) {
            if (keys.contains(load.key())) {
                return false;
            }
            PartitionChange change = PartitionChange.of(load);
            int room = Writes.MAX_ACTIONS - OWN_ACTIONS - 1;
            List<Write> own = writer.writes(change, commitId, room);
            own.add(ledger.put(load));
            if (actions.size() + own.size() > Writes.MAX_ACTIONS) {
                return false;
            }
            long more = own.stream().mapToLong(Write::bytes).sum();
            if (!heads.isEmpty() && bytes + more > Writes.FITTING_BYTES) {
                return false;
            }
            bytes += more;
            keys.add(load.key());
            heads.add(change);
            headActions.add(actions.size());
            actions.addAll(own);
            return true;
        }

        LoadResult send() {
            if (heads.isEmpty()) {
                return LoadResult.LOADED;
            }
            String about =
                    "load of " + heads.get(0).key() + (heads.size() > 1 ? " and " + (heads.size() - 1) + " more" : "");
            Call call = table.changing("import.load", about);
            return table.writes().transaction(call, commitId, actions, LoadResult.LOADED, this::judge);
        }

        private LoadResult judge(
                List<CancellationReason> reasons, TransactionCanceledException cancelled, boolean mayBeApplied) {
            boolean conflict = false;
            for (int i = 0; i < heads.size(); i++) {
                CancellationOutcome verdict = reasons.isEmpty()
                        ? CancellationOutcome.MET
                        : CancellationOutcome.of(reasons.get(headActions.get(i)), heads.get(i), commitId, mayBeApplied);
                if (verdict == CancellationOutcome.APPLIED) {
                    return LoadResult.LOADED;
                }
                if (verdict == CancellationOutcome.UNKNOWN) {
                    throw PartitionWriter.movedOn(heads.get(i).key(), cancelled);
                }
                conflict |= verdict == CancellationOutcome.CONFLICT;
            }
            return conflict && permitted(reasons) ? LoadResult.VERSION_CONFLICT : refusal(reasons, cancelled);
        }
    }

    @Override
    public LoadResult checkpoint(int source, Checkpoint checkpoint) {
        ledger.sweep(source);
        List<Write> actions = new ArrayList<>(permission());
        actions.add(ledger.put(source, checkpoint));
        LoadResult result;
        try {
            result = send("import.checkpoint", "checkpoint of source " + source, actions);
        } catch (StoreException.OutcomeUnknown e) {
            ledger.forgetCheckpoints();
            throw e;
        }
        if (result == LoadResult.LOADED) {
            ledger.checkpointed(source, checkpoint);
        }
        return result;
    }

    @Override
    public LoadResult renew() {
        return send("import.renew", "renewal of the claim", permission());
    }

    private LoadResult send(String operation, String what, List<Write> actions) {
        Call call = table.changing(operation, what + " to import cluster " + clusterId);
        Writes.Judge<LoadResult> judge = (reasons, cancelled, unused) -> refusal(reasons, cancelled);
        return table.writes().transaction(call, UUID.randomUUID().toString(), actions, LoadResult.LOADED, judge);
    }

    /** The first two actions of each transaction: the claim, then the cluster's state. */
    private List<Write> permission() {
        Write renewal = Write.update(renewedClaim()).onlyIf("#token = ?", token);
        return List.of(renewal, ClusterTable.inState(clusterId, during));
    }

    private static boolean permitted(List<CancellationReason> reasons) {
        return reasons.subList(0, OWN_ACTIONS).stream().noneMatch(Writes::conditionFailed);
    }

    /**
     * Returns whether the claim or the cluster's state failed the transaction. Rethrows a cancellation for another
     * reason, which {@link Requests} then handles.
     */
    private static LoadResult refusal(List<CancellationReason> reasons, TransactionCanceledException cancelled) {
        if (reasons.size() < OWN_ACTIONS || permitted(reasons)) {
            throw cancelled;
        }
        return Writes.conditionFailed(reasons.get(0)) ? LoadResult.CLAIM_LOST : LoadResult.NOT_IMPORTING;
    }

    /** Releases the claim unless it has been lost. */
    @Override
    public void close() {
        Call call = table.changing("import.claim", "release of the claim to import cluster " + clusterId);
        Write release = Write.delete(Item.of(ItemKeys.imports(clusterId), ItemKeys.CLAIM));
        table.writes().transaction(call, release.onlyIf("#token = ?", token));
    }
}
