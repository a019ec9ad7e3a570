package dev.shelfmark.dynamodb.items;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.RecordedChange;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * The history of one commit. All its changes share an item, because DynamoDB bills by the KB, and about six changes fit
 * into one KB. History items have their own partition key and are in no index, so they count towards neither the 10 GB
 * limit nor the throughput of the partition's other items.
 *
 * <pre>
 * pk            "history#lkc-1/AAAAAAAAAAAAAAAAAAAAAQ-7"
 * sk            "0000000000000000012"   the version after the commit
 * recordedAtMs  1767225601500           by the writer's clock
 * expiresAt     1767830401
 * changes       [{"version": 12, "segment": "AAAAAAAAAAAAAAAAAAAAKg", "from": "COPY_SEGMENT_STARTED",
 *                 "to": "COPY_SEGMENT_FINISHED", "broker": 2, "atMs": 1767225601000}]
 * </pre>
 *
 * <p>{@code segment} is absent if the change is a step in the partition's deletion, and {@code from} is absent if the
 * change adds a segment. {@code reason} is optional, and says why a segment was deleted, or that the change was
 * replayed from a journal.
 */
public final class HistoryItem {

    public static final String RECORDED_AT = "recordedAtMs";
    private static final String CHANGES = "changes";
    private static final String CHANGE_VERSION = "version";
    private static final String SEGMENT = "segment";
    private static final String FROM = "from";
    private static final String TO = "to";
    private static final String REASON = "reason";
    private static final String BROKER = "broker";
    private static final String AT = "atMs";

    private HistoryItem() {}

    /**
     * Creates the history item for a commit.
     *
     * @param version the partition's version after the commit
     * @param changes the commit's changes, which must not be empty
     * @param expiresAt when the item expires, in seconds since 1970
     */
    public static Item of(String history, long version, List<StateChange> changes, long expiresAt) {
        List<AttributeValue> values = changes.stream().map(HistoryItem::value).toList();
        return Item.of(history, ItemKeys.changed(version))
                .with(RECORDED_AT, System.currentTimeMillis())
                .with(ItemKeys.EXPIRES_AT, expiresAt)
                .with(CHANGES, AttributeValue.fromL(values));
    }

    private static AttributeValue value(StateChange change) {
        Item item = new Item(new HashMap<>())
                .with(CHANGE_VERSION, change.version())
                .with(BROKER, change.brokerId())
                .with(AT, change.eventTimestampMs());
        if (change instanceof StateChange.OfSegment ofSegment) {
            item.with(SEGMENT, TextualId.of(ofSegment.segmentId()))
                    .with(FROM, ofSegment.from())
                    .with(TO, ofSegment.to())
                    .with(REASON, ofSegment.reason());
        } else if (change instanceof StateChange.OfPartition ofPartition) {
            item.with(FROM, ofPartition.from()).with(TO, ofPartition.to());
        }
        return AttributeValue.fromM(item.attributes());
    }

    /** Whether the item has expired. DynamoDB may take days to remove it. */
    public static boolean expired(Item item, Instant now) {
        return item.number(ItemKeys.EXPIRES_AT) <= now.getEpochSecond();
    }

    /** Returns the changes in an item, ordered by version. */
    public static List<RecordedChange> parse(Item item) {
        Instant recordedAt = Instant.ofEpochMilli(item.number(RECORDED_AT));
        return item.items(CHANGES).stream()
                .map(change -> new RecordedChange(item.parse(() -> change(change)), recordedAt))
                .toList();
    }

    private static StateChange change(Item change) {
        return change.has(SEGMENT)
                ? new StateChange.OfSegment(
                        change.number(CHANGE_VERSION),
                        TextualId.parse(change.text(SEGMENT)),
                        change.has(FROM) ? change.constant(FROM, SegmentState.class) : null,
                        change.constant(TO, SegmentState.class),
                        change.integer(BROKER),
                        change.number(AT),
                        change.has(REASON) ? change.constant(REASON, StateChangeReason.class) : null)
                : new StateChange.OfPartition(
                        change.number(CHANGE_VERSION),
                        change.constant(FROM, PartitionDeletion.class),
                        change.constant(TO, PartitionDeletion.class),
                        change.integer(BROKER),
                        change.number(AT));
    }
}
