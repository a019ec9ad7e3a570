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
import java.time.Instant;
import java.util.List;
import java.util.Set;

/**
 * Converts a broker's status and registration to and from attributes. Some attribute names are older than the terms in
 * the code: {@code closure} is the reason for a pause, and {@code acknowledgedFence} is the revision of the repair lock
 * that the broker has acknowledged.
 *
 * <pre>
 * status                                                     registration
 * catalogueId  "xtzWWN4bTjitpL3kfd9s5g"                      state        "RUNNING"
 * mark         {number}, the status's beat                   process      "4711@kafka-1/..."
 * closure      {kind, catalogueId, seenIds, reason}, if any  directoryId  "..."
 * quarantine   {partitions, omitted, acknowledgedFence}      asking       "", or BrokerRegistration.askedBy
 *                                                            refusal      like closure, plus process and at, if any
 * </pre>
 *
 * <p>An item gets the current format only when it is rewritten, so a broker that was removed long ago may have left
 * items in the format of schema version 1. We treat these items as empty, which matches the PostgreSQL store, where the
 * upgrade dropped the old columns.
 *
 * <p>Each quarantined partition takes at most 370 bytes, so a list of {@link QuarantineNotice#MAX_NAMED} partitions
 * stays within DynamoDB's limit of 400 KB per item.
 */
final class CoordinationItems {

    private static final String ONLY_IN_STATUS_OF_VERSION_1 = "regressedId";
    private static final String ONLY_IN_REGISTRATION_OF_VERSION_1 = "askedBy";

    private CoordinationItems() {}

    static Item withStatus(Item item, BrokerStatus status) {

        QuarantineNotice notice = status.quarantine();
        return item.with("catalogueId", status.catalogueId())
                .with("mark", Item.nested().with("number", status.beat()))
                .with(
                        "closure",
                        status.pausedBecause().map(CoordinationItems::encode).orElse(null))
                .with(
                        "quarantine",
                        Item.nested()
                                .with("partitions", encode(notice.partitions()))
                                .with("omitted", notice.omitted())
                                .with("acknowledgedFence", notice.acknowledgedLock()));
    }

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
                        .with("required", partition.quarantine().requiredVersion()))
                .toList();
    }

    static BrokerStatus readStatus(String clusterId, Item item) {
        if (item.has(ONLY_IN_STATUS_OF_VERSION_1)) {
            return BrokerStatus.NONE;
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

    static BrokerRegistration readRegistration(Item item) {
        if (item.has(ONLY_IN_REGISTRATION_OF_VERSION_1)) {
            return BrokerRegistration.NONE;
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
