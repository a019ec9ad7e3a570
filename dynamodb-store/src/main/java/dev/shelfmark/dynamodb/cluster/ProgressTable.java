package dev.shelfmark.dynamodb.cluster;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.connection.Transactions;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerProgress.Presence;
import dev.shelfmark.store.cluster.CatalogueProgress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.Put;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;

/**
 * The ids of catalogues, and brokers' progress.
 *
 * <pre>
 * pk           "progress#lkc-1"                                      the same
 * sk           "CATALOGUE"                                           "0000000003", the broker's id
 * id           "xtzWWN4bTjitpL3kfd9s5g"          counter             500
 * replaces     "", ids with spaces between       regressedId         "", or the id of the catalogue that went back
 *                                                seenIds             "", ids with spaces between
 *                                                reason              ""
 *
 * pk           "progress#lkc-1"
 * sk           "PRESENCE#0000000003"
 * process      "", or the name of the process that works as the broker
 * askedBy      "", or the process that asks whether it lives
 * </pre>
 */
public final class ProgressTable {

    private static final String CATALOGUE = "CATALOGUE";
    private static final String ID = "id";
    private static final String REPLACES = "replaces";
    private static final String COUNTER = "counter";
    private static final String REGRESSED_ID = "regressedId";
    private static final String SEEN_IDS = "seenIds";
    private static final String REASON = "reason";
    private static final String PRESENCE_PREFIX = "PRESENCE#";
    private static final String PROCESS = "process";
    private static final String ASKED_BY = "askedBy";

    private final DynamoDbTable table;

    public ProgressTable(DynamoDbTable table) {
        this.table = table;
    }

    /** Reads the catalogue's id and all brokers' progress with one strongly consistent query. */
    public Optional<CatalogueProgress> find(String clusterId, Deadline deadline) {
        List<Item> items = new ArrayList<>();
        table.query(
                Call.reading("progress", "progress of cluster " + clusterId, deadline),
                request -> request.keyConditionExpression("pk = :pk")
                        .expressionAttributeValues(Map.of(":pk", AttributeValue.fromS(ItemKeys.progress(clusterId)))),
                items::add);
        Item catalogue = null;
        NavigableMap<Integer, BrokerProgress> brokers = new TreeMap<>();
        for (Item item : items) {
            if (item.sortKey().equals(CATALOGUE)) {
                catalogue = item;
            } else {
                // Those with a presence follow the others.
                brokers.merge(brokerId(item), broker(item), ProgressTable::join);
            }
        }
        return catalogue == null
                ? Optional.empty()
                : Optional.of(new CatalogueProgress(
                        catalogue.text(ID), ids(catalogue.text(REPLACES)), List.copyOf(brokers.values())));
    }

    private static BrokerProgress join(BrokerProgress progress, BrokerProgress present) {
        return new BrokerProgress(progress.brokerId(), progress.counter(), progress.regression(), present.presence());
    }

    private static int brokerId(Item item) {
        String key = item.sortKey();
        try {
            return Integer.parseInt(key.startsWith(PRESENCE_PREFIX) ? key.substring(PRESENCE_PREFIX.length()) : key);
        } catch (NumberFormatException e) {
            throw item.corrupt(e);
        }
    }

    private static BrokerProgress broker(Item item) {
        if (item.sortKey().startsWith(PRESENCE_PREFIX)) {
            return new BrokerProgress(
                    brokerId(item),
                    0,
                    BrokerProgress.Regression.NONE,
                    new Presence(item.text(PROCESS), item.text(ASKED_BY)));
        }
        try {
            return new BrokerProgress(
                    brokerId(item),
                    item.number(COUNTER),
                    new BrokerProgress.Regression(
                            item.text(REGRESSED_ID), ids(item.text(SEEN_IDS)), item.text(REASON)));
        } catch (IllegalArgumentException e) {
            throw item.corrupt(e);
        }
    }

    /**
     * Gives a catalogue an id.
     *
     * @param current the id that it must have now; null for none
     * @return false if it has another id
     */
    public boolean putId(
            String clusterId, @Nullable String current, String id, Set<String> replaces, Deadline deadline) {
        Map<String, AttributeValue> item = new HashMap<>(ItemKeys.of(ItemKeys.progress(clusterId), CATALOGUE));
        item.put(ID, AttributeValue.fromS(id));
        item.put(REPLACES, AttributeValue.fromS(text(replaces)));
        Put.Builder put = Put.builder().tableName(table.name()).item(item);
        if (current == null) {
            put.conditionExpression("attribute_not_exists(" + ItemKeys.PK + ")");
        } else {
            put.conditionExpression("#id = :current")
                    .expressionAttributeNames(Map.of("#id", ID))
                    .expressionAttributeValues(Map.of(":current", AttributeValue.fromS(current)));
        }
        return send(Call.changing("progress.id", "id of the catalogue of cluster " + clusterId, deadline), put.build());
    }

    /** Replaces a broker's progress, unless its counter is higher. */
    public void put(String clusterId, BrokerProgress progress, Deadline deadline) {
        Map<String, AttributeValue> item =
                new HashMap<>(ItemKeys.of(ItemKeys.progress(clusterId), ItemKeys.broker(progress.brokerId())));
        item.put(COUNTER, AttributeValue.fromN(Long.toString(progress.counter())));
        item.put(REGRESSED_ID, AttributeValue.fromS(progress.regression().catalogueId()));
        item.put(SEEN_IDS, AttributeValue.fromS(text(progress.regression().seenIds())));
        item.put(REASON, AttributeValue.fromS(progress.regression().reason()));
        boolean unused = send(
                Call.changing(
                        "progress.put",
                        "progress of broker " + progress.brokerId() + " of cluster " + clusterId,
                        deadline),
                Put.builder()
                        .tableName(table.name())
                        .item(item)
                        .conditionExpression("attribute_not_exists(#counter) or #counter <= :counter")
                        .expressionAttributeNames(Map.of("#counter", COUNTER))
                        .expressionAttributeValues(Map.of(":counter", item.get(COUNTER)))
                        .build());
    }

    /** Replaces a broker's presence. */
    public void put(String clusterId, int brokerId, Presence presence, Deadline deadline) {
        Map<String, AttributeValue> item =
                new HashMap<>(ItemKeys.of(ItemKeys.progress(clusterId), PRESENCE_PREFIX + ItemKeys.broker(brokerId)));
        item.put(PROCESS, AttributeValue.fromS(presence.process()));
        item.put(ASKED_BY, AttributeValue.fromS(presence.askedBy()));
        boolean unused = send(
                Call.changing(
                        "progress.presence", "presence of broker " + brokerId + " of cluster " + clusterId, deadline),
                Put.builder().tableName(table.name()).item(item).build());
    }

    /**
     * Puts an item if its condition holds, and returns whether it did. Uses a transaction, because brokers may put
     * items only in transactions.
     */
    private boolean send(Call call, Put put) {
        return new Transactions(table.requests())
                .send(
                        call,
                        UUID.randomUUID().toString(),
                        List.of(TransactWriteItem.builder().put(put).build()),
                        true,
                        (reasons, cancelled, mayBeApplied) -> {
                            if (reasons.stream().anyMatch(ProgressTable::conditionFailed)) {
                                return false;
                            }
                            throw cancelled;
                        });
    }

    private static boolean conditionFailed(CancellationReason reason) {
        return "ConditionalCheckFailed".equals(reason.code());
    }

    private static String text(Set<String> ids) {
        return String.join(" ", new TreeSet<>(ids));
    }

    private static Set<String> ids(String text) {
        return text.isEmpty() ? Set.of() : Set.of(text.split(" "));
    }
}
