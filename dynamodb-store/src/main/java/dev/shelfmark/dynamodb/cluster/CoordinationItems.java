package dev.shelfmark.dynamodb.cluster;

import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.cluster.UpgradedRows;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/**
 * Converts statuses and registrations to attributes, and back.
 *
 * <pre>
 * status                                                     registration
 * catalogueId  "xtzWWN4bTjitpL3kfd9s5g"                      state        "RUNNING"
 * mark         {number}: the beat                             process      "4711@kafka-1/..."
 * closure      {kind, catalogueId, seenIds, reason}, if any  directoryId  "..."
 * report       constant, for release 0.2                 asking       "", or the process that asks
 * doubt        likewise                                      refusal      as closure, with process and at, if any
 * quarantine   {partitions, omitted, acknowledgedFence}
 *
 * instead, in the items that {@link UpgradedRows} reads:
 * regressedId, seenIds, reason                               process, askedBy
 * </pre>
 *
 * <p>A quarantined partition takes at most 370 bytes, so {@link QuarantineNotice#MAX_NAMED} fit into an item of 400 KB.
 */
final class CoordinationItems {

    private static final String REGRESSED_ID = "regressedId";
    private static final String ASKED_BY = "askedBy";

    private CoordinationItems() {}

    /** Adds a status to an item. */
    static Item withStatus(Item item, BrokerStatus status) {

        QuarantineNotice notice = status.quarantine();
        return withoutRounds(item)
                .with("catalogueId", status.catalogueId())
                .with(
                        "mark",
                        Item.nested()
                                .with("number", status.beat())
                                .with("process", "")
                                .with("serverId", "")
                                .with("serverSynchronous", true))
                .with(
                        "closure",
                        status.closedBecause().map(CoordinationItems::encode).orElse(null))
                .with(
                        "quarantine",
                        Item.nested()
                                .with("partitions", encode(notice.partitions()))
                                .with("omitted", notice.omitted())
                                .with("acknowledgedFence", notice.acknowledgedLock()));
    }

    /** Brokers of release 0.2 share the table during an upgrade. They require these attributes, and all of {@code mark}. */
    private static Item withoutRounds(Item item) {
        Item report = Item.nested()
                .with("round", 0)
                .with("serverId", "")
                .with("suspicion", "NONE")
                .with("awaitedBrokers", Set.of())
                .with("memoryComplete", false)
                .with("pendingCommits", 0)
                .with("concluded", true);
        return item.with("report", report)
                .with("doubt", Item.nested().with("round", 0).with("missingBrokers", Set.of()));
    }

    /** Adds a registration to an item. */
    static Item withRegistration(Item item, BrokerRegistration registration) {
        return item.with("state", registration.state())
                .with("process", registration.process())
                .with("directoryId", registration.directoryId())
                .with("asking", registration.askedBy())
                .with(
                        "refusal",
                        registration
                                .refusedBecause()
                                .map(CoordinationItems::encode)
                                .orElse(null));
    }

    private static Item encode(ProcessRefusal notice) {
        return encode(notice.refusal())
                .with("process", notice.process())
                .with("at", notice.at().toString());
    }

    private static Item encode(Refusal refusal) {
        return Item.nested()
                .with("kind", refusal.kind())
                .with("catalogueId", refusal.catalogueId())
                .with("seenIds", refusal.seenIds())
                .with("reason", refusal.reason());
    }

    /** Encodes the partitions of a quarantine notice or a repair lock. */
    static List<Item> encode(List<QuarantinedPartition> partitions) {
        return partitions.stream()
                .map(partition -> Item.nested()
                        .with("id", TextualId.of(partition.key().topicId()))
                        .with("number", partition.key().partition())
                        .with("name", partition.topicName())
                        .with("cause", partition.quarantine().cause())
                        .with("required", partition.quarantine().requiredVersion())

                        // Only release 0.2 reads these.
                        .with("seen", 0)
                        .with("found", 0))
                .toList();
    }

    /** Reads a status. */
    static BrokerStatus readStatus(String clusterId, Item item) {
        if (item.has(REGRESSED_ID)) {
            return UpgradedRows.status(clusterId, item.text(REGRESSED_ID), item.text("seenIds"), item.text("reason"));
        }

        Item notice = item.item("quarantine");
        return new BrokerStatus(
                item.text("catalogueId"),
                item.item("mark").number("number"),
                item.has("closure") ? readRefusal(item.item("closure")) : null,
                new QuarantineNotice(
                        readPartitions(clusterId, notice.items("partitions")),
                        notice.integer("omitted"),
                        notice.number("acknowledgedFence")));
    }

    /** Reads a registration. */
    static BrokerRegistration readRegistration(Item item) {
        if (item.has(ASKED_BY)) {
            return UpgradedRows.registration(item.text("process"));
        }
        return new BrokerRegistration(
                item.constant("state", BrokerRegistration.State.class),
                item.text("process"),
                item.text("directoryId"),
                item.text("asking"),
                item.has("refusal") ? readProcessRefusal(item.item("refusal")) : null);
    }

    private static ProcessRefusal readProcessRefusal(Item item) {
        return new ProcessRefusal(item.text("process"), Instant.parse(item.text("at")), readRefusal(item));
    }

    private static Refusal readRefusal(Item item) {
        return new Refusal(
                item.constant("kind", Refusal.Kind.class),
                item.text("catalogueId"),
                Set.copyOf(item.list("seenIds", Item::text)),
                item.text("reason"));
    }

    /** Reads the partitions of a quarantine notice or a repair lock. */
    static List<QuarantinedPartition> readPartitions(String clusterId, List<Item> items) {
        return items.stream()
                .map(item -> new QuarantinedPartition(
                        new PartitionKey(clusterId, TextualId.parse(item.text("id")), item.integer("number")),
                        item.text("name"),
                        new Quarantine(item.constant("cause", Quarantine.Cause.class), item.number("required"))))
                .toList();
    }
}
