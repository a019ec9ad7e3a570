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
 * Converts a broker's status and registration to and from attributes.
 *
 * <pre>
 * status                                                      registration
 * catalogueId  "xtzWWN4bTjitpL3kfd9s5g"                       state        "RUNNING"
 * beat         17                                             process      "4711@kafka-1/..."
 * pause        {kind, catalogueId, seenIds, reason}, if any   directoryId  "..."
 * quarantine   {partitions, omitted, acknowledgedRepairLock}  askedBy      "", or another process
 *                                                             refusal      like pause, plus process and at, if any
 * </pre>
 *
 * <p>Each quarantined partition takes at most 370 bytes, so a list of {@link QuarantineNotice#MAX_NAMED} partitions
 * stays within DynamoDB's limit of 400 KB per item.
 */
final class CoordinationItems {

    private CoordinationItems() {}

    static Item withStatus(Item item, BrokerStatus status) {
        QuarantineNotice notice = status.quarantine();
        return item.with("catalogueId", status.catalogueId())
                .with("beat", status.beat())
                .with(
                        "pause",
                        status.pausedBecause().map(CoordinationItems::encode).orElse(null))
                .with(
                        "quarantine",
                        Item.nested()
                                .with("partitions", encode(notice.partitions()))
                                .with("omitted", notice.omitted())
                                .with("acknowledgedRepairLock", notice.acknowledgedLock()));
    }

    static Item withRegistration(Item item, BrokerRegistration registration) {
        return item.with("state", registration.state())
                .with("process", registration.process())
                .with("directoryId", registration.directoryId())
                .with("askedBy", registration.askedBy())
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
        Item notice = item.item("quarantine");
        return new BrokerStatus(
                item.text("catalogueId"),
                item.number("beat"),
                item.has("pause") ? readRefusal(item.item("pause")) : null,
                new QuarantineNotice(
                        readPartitions(clusterId, notice.items("partitions")),
                        notice.integer("omitted"),
                        notice.number("acknowledgedRepairLock")));
    }

    static BrokerRegistration readRegistration(Item item) {
        return new BrokerRegistration(
                item.constant("state", BrokerRegistration.State.class),
                item.text("process"),
                item.text("directoryId"),
                item.text("askedBy"),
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
