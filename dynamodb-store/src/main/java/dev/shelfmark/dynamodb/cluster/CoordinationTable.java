package dev.shelfmark.dynamodb.cluster;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.ConditionFailedException;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.Write;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.cluster.RepairLock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes a cluster's coordination state: the catalogue's id, the repair lock and the brokers' records. The
 * three kinds of item below share a partition key, so that a broker can poll all of them with a single query.
 * {@link CoordinationItems} lists the attributes of a status and of a registration.
 *
 * <pre>
 * pk                    "coordination#lkc-1"         the same               the same
 * sk                    "CATALOGUE"                  "0000000003"           "REGISTRATION#0000000003"
 * id                    "xtzWWN4bTjitpL3kfd9s5g"     counter  500           the broker's registration
 * replaces              "", or space-separated ids   the broker's status
 * repairLockRevision    2, missing for 0
 * repairLockPartitions  [], may be missing
 * </pre>
 */
public final class CoordinationTable {

    private static final String CATALOGUE = "CATALOGUE";
    private static final String ID = "id";
    private static final String REPLACES = "replaces";
    private static final String COUNTER = "counter";
    private static final String REGISTRATION_PREFIX = "REGISTRATION#";

    private final DynamoDbTable table;

    public CoordinationTable(DynamoDbTable table) {
        this.table = table;
    }

    /** Reads the whole coordination state with one strongly consistent query; empty if the catalogue has no id. */
    public Optional<CoordinationState> find(String clusterId) {
        Call call = table.reading("coordination", "coordination state of cluster " + clusterId);
        Item catalogue = null;
        Map<Integer, BrokerRecord> brokers = new TreeMap<>();
        for (Item item : call.list(new Query(ItemKeys.coordination(clusterId)))) {
            if (item.sortKey().equals(CATALOGUE)) {
                catalogue = item;
            } else {
                BrokerRecord broker = broker(clusterId, item, brokers);
                brokers.put(broker.brokerId(), broker);
            }
        }
        return Optional.ofNullable(catalogue)
                .map(item -> new CoordinationState(
                        item.text(ID),
                        TextualId.split(item.text(REPLACES)),
                        List.copyOf(brokers.values()),
                        repairLock(clusterId, item),
                        DatabaseServer.UNKNOWN));
    }

    /**
     * Parses an item that holds either a broker's status or its registration. All statuses sort before the
     * registrations, so a registration is merged with the broker's status from {@code before}, the records read so far.
     */
    private static BrokerRecord broker(String clusterId, Item item, Map<Integer, BrokerRecord> before) {
        int brokerId = brokerId(item);
        try {
            if (item.sortKey().startsWith(REGISTRATION_PREFIX)) {
                BrokerRecord known = before.getOrDefault(brokerId, new BrokerRecord(brokerId, 0, BrokerStatus.NONE));
                return known.withRegistration(item.parse(() -> CoordinationItems.readRegistration(item)));
            }
            return item.parse(() ->
                    new BrokerRecord(brokerId, item.number(COUNTER), CoordinationItems.readStatus(clusterId, item)));
        } catch (StoreException.Corrupt e) {
            throw CoordinationState.unreadable("an item of broker " + brokerId + " of cluster " + clusterId, e);
        }
    }

    private static int brokerId(Item item) {
        return item.parse(() -> Integer.parseInt(item.sortKey().replace(REGISTRATION_PREFIX, "")));
    }

    private static RepairLock repairLock(String clusterId, Item item) {
        if (!item.has(ItemKeys.LOCK_REVISION)) {
            return RepairLock.NONE;
        }
        long revision = item.number(ItemKeys.LOCK_REVISION);
        try {
            return item.parse(() -> new RepairLock(
                    revision, CoordinationItems.readPartitions(clusterId, item.items(ItemKeys.LOCK_PARTITIONS))));
        } catch (StoreException.Corrupt e) {
            throw CoordinationState.unreadable("the repair lock of cluster " + clusterId, e);
        }
    }

    /**
     * Resets any status, registration or repair lock that cannot be read. A broker's counter is kept if it is readable.
     */
    public void discardUnreadable(String clusterId) {
        Call call = table.reading("coordination", "coordination state of cluster " + clusterId);
        for (Item item : call.list(new Query(ItemKeys.coordination(clusterId)))) {
            if (!item.sortKey().equals(CATALOGUE)) {
                if (!isReadable(() -> broker(clusterId, item, Map.of()))) {
                    resetBroker(clusterId, item);
                }
            } else if (!isReadable(() -> repairLock(clusterId, item))) {
                putId(clusterId, item.text(ID), item.text(ID), TextualId.split(item.text(REPLACES)));
            }
        }
    }

    private void resetBroker(String clusterId, Item item) {
        int brokerId = brokerId(item);
        if (item.sortKey().startsWith(REGISTRATION_PREFIX)) {
            put(clusterId, brokerId, BrokerRegistration.NONE);
            return;
        }
        long counter = isReadable(() -> item.number(COUNTER)) ? Math.max(0, item.number(COUNTER)) : 0;
        Item counted = Item.of(ItemKeys.coordination(clusterId), item.sortKey()).with(COUNTER, counter);
        // Write unconditionally, because the counter itself may be the unreadable part.
        table.changing("coordination.discard", "record of broker " + brokerId + " of cluster " + clusterId)
                .transaction(Write.put(CoordinationItems.withStatus(counted, BrokerStatus.NONE)));
    }

    private static boolean isReadable(Runnable read) {
        try {
            read.run();
            return true;
        } catch (StoreException.Corrupt e) {
            return false;
        }
    }

    /**
     * Sets the catalogue's id, and releases the repair lock.
     *
     * @param current the id that the catalogue is expected to have, or null if it should have none yet
     * @return false if the stored id does not match {@code current}
     */
    public boolean putId(String clusterId, @Nullable String current, String id, Set<String> replaces) {
        Item item = Item.of(ItemKeys.coordination(clusterId), CATALOGUE)
                .with(ID, id)
                .with(REPLACES, TextualId.join(replaces));
        Write write = current == null
                ? Write.put(item).ifAbsent()
                : Write.update(item.with(ItemKeys.LOCK_PARTITIONS, List.of())).onlyIf("#id = ?", current);
        Call call = table.changing("coordination.id", "id of the catalogue of cluster " + clusterId);
        return call.transaction(write).isEmpty();
    }

    /**
     * Writes the repair lock if the stored lock is exactly one revision behind, and returns whether the write
     * succeeded.
     */
    public boolean putRepairLock(String clusterId, RepairLock next) {
        Write update = Write.update(Item.of(ItemKeys.coordination(clusterId), CATALOGUE)
                .with(ItemKeys.LOCK_REVISION, next.revision())
                .with(ItemKeys.LOCK_PARTITIONS, CoordinationItems.encode(next.partitions())));
        Write conditional = next.revision() == 1
                ? update.onlyIf("attribute_exists(#id) and attribute_not_exists(#repairLockRevision)")
                : update.onlyIf("#repairLockRevision = ?", next.revision() - 1);
        ConditionFailedException refusal = table.changing(
                        "coordination.repair-lock", "repair lock of cluster " + clusterId)
                .transaction(conditional)
                .orElse(null);
        return refusal == null
                || (refusal.mayBeApplied()
                        && find(clusterId).map(CoordinationState::repairLock).equals(Optional.of(next)));
    }

    /** Replaces a broker's counter and status, unless the stored counter is higher. */
    public void put(String clusterId, BrokerRecord brokerRecord) {
        Item counted = Item.of(ItemKeys.coordination(clusterId), ItemKeys.broker(brokerRecord.brokerId()))
                .with(COUNTER, brokerRecord.counter());
        Item item = CoordinationItems.withStatus(counted, brokerRecord.status());
        Write put = Write.put(item).onlyIf("attribute_not_exists(#counter) or #counter <= ?", brokerRecord.counter());
        String about = "record of broker " + brokerRecord.brokerId() + " of cluster " + clusterId;
        table.changing("coordination.put", about).transaction(put);
    }

    public void put(String clusterId, int brokerId, BrokerRegistration registration) {
        Item key = Item.of(ItemKeys.coordination(clusterId), REGISTRATION_PREFIX + ItemKeys.broker(brokerId));
        Item item = CoordinationItems.withRegistration(key, registration);
        String about = "registration of broker " + brokerId + " of cluster " + clusterId;
        table.changing("coordination.registration", about).transaction(Write.put(item));
    }
}
