package dev.shelfmark.dynamodb.items;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.SegmentCriteria;
import dev.shelfmark.store.admin.SegmentSearch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * Converts a segment's record to and from an item, which has one attribute for each field.
 *
 * <pre>
 * pk               "partition#lkc-1/AAAAAAAAAAAAAAAAAAAAAQ-7"
 * sk               "SEGMENT#AAAAAAAAAAAAAAAAAAAAKg"
 * startOffset      1000
 * endOffset        1999
 * leaderEpochs     {"3": 1000, "4": 1500}
 * state            "COPY_SEGMENT_FINISHED"
 * maxTimestampMs   1767225600000
 * sizeInBytes      1073741824
 * txnIndexEmpty    false
 * customMetadata   binary, absent when there is none
 * brokerId         2
 * eventTimestampMs 1767225601000
 * version          12      the sort key of the index "changes"
 * finishedVersion  12
 * position         "0000000000000001000#0000000000000000000000000000002a"   live only
 * finishedPosition the same                                                 finished only
 * txnPosition      the same                                                 finished only, unless txnIndexEmpty
 * expiresAt        1767830400                                               deleted only, unless a given-up gap
 * </pre>
 */
public final class SegmentItem {

    private static final String START_OFFSET = "startOffset";
    private static final String END_OFFSET = "endOffset";
    private static final String LEADER_EPOCHS = "leaderEpochs";
    private static final String STATE = "state";
    private static final String MAX_TIMESTAMP = "maxTimestampMs";
    private static final String SIZE = "sizeInBytes";
    private static final String TXN_INDEX_EMPTY = "txnIndexEmpty";
    private static final String CUSTOM_METADATA = "customMetadata";
    private static final String BROKER = "brokerId";
    private static final String EVENT_TIMESTAMP = "eventTimestampMs";
    private static final String FINISHED_VERSION = "finishedVersion";

    /** DynamoDB's limit on an item together with its entries in all local indexes. */
    private static final long MAX_BYTES = 400 * 1024;

    /** Allows for the overhead of an index entry, and for the index keys that a segment gains when it is finished. */
    private static final long ALLOWANCE_BYTES = 300;

    private SegmentItem() {}

    public static boolean is(Item item) {
        return item.sortKey().startsWith(ItemKeys.SEGMENT_PREFIX);
    }

    /**
     * Converts a segment's record to an item.
     *
     * @param expiresAt when the item expires if the segment is deleted, in seconds since 1970
     * @throws StoreException.Unsupported if the segment is being copied or is finished, and is too large for DynamoDB
     */
    public static Item of(String partition, SegmentRecord segment, long expiresAt) {
        CustomMetadata custom = segment.customMetadata();
        String position = ItemKeys.position(segment);
        Item item = Item.of(partition, ItemKeys.segment(segment.segmentId()))
                .with(START_OFFSET, segment.startOffset())
                .with(END_OFFSET, segment.endOffset())
                .with(LEADER_EPOCHS, AttributeValue.fromM(epochs(segment.leaderEpochs())))
                .with(STATE, segment.state())
                .with(MAX_TIMESTAMP, segment.maxTimestampMs())
                .with(SIZE, segment.sizeInBytes())
                .with(TXN_INDEX_EMPTY, segment.txnIndexEmpty())
                .with(CUSTOM_METADATA, custom == null ? null : custom.bytes())
                .with(BROKER, segment.brokerId())
                .with(EVENT_TIMESTAMP, segment.eventTimestampMs())
                .with(ItemKeys.VERSION, segment.version())
                .with(FINISHED_VERSION, segment.finishedVersion())
                .with(ItemKeys.EXPIRES_AT, segment.state().live() || segment.isGivenUpGap() ? null : expiresAt)
                .with(ItemKeys.POSITION, segment.state().live() ? position : null)
                .with(ItemKeys.FINISHED_POSITION, segment.finished() ? position : null)
                .with(ItemKeys.TXN_POSITION, segment.finished() && !segment.txnIndexEmpty() ? position : null);
        if (segment.state() == SegmentState.COPY_SEGMENT_STARTED || segment.finished()) {
            requireRoomWhenFinished(item, segment);
        }
        return item;
    }

    /**
     * Checks that the item will still fit once the segment is finished and appears in more indexes. We check this as
     * soon as the upload starts, because if only the final update were rejected, Kafka would upload the segment again
     * and again.
     */
    private static void requireRoomWhenFinished(Item item, SegmentRecord segment) {
        int indexes = ItemKeys.Index.values().length - (segment.txnIndexEmpty() ? 1 : 0);
        if ((item.size() + ALLOWANCE_BYTES) * (1 + indexes) > MAX_BYTES) {
            int customBytes =
                    item.bytes(CUSTOM_METADATA).map(bytes -> bytes.length).orElse(0);
            throw new StoreException.Unsupported(
                    "segment " + id(item) + " of " + item.text(ItemKeys.PK) + " has "
                            + segment.leaderEpochs().size() + " leader epochs and " + customBytes
                            + " bytes of custom metadata: with its copies in " + indexes
                            + " indexes it exceeds DynamoDB's 400 KB; nothing was changed; see docs/reference/limits.md#dynamodb",
                    null);
        }
    }

    /** Decodes a segment. A malformed item is reported as corrupt. */
    public static SegmentRecord parse(Item item) {
        UUID id = item.parse(() -> TextualId.parse(id(item)));
        return item.parse(() -> SegmentRecord.builder(
                        id, item.number(START_OFFSET), item.number(END_OFFSET), epochs(item))
                .state(item.constant(STATE, SegmentState.class))
                .maxTimestampMs(item.number(MAX_TIMESTAMP))
                .sizeInBytes(item.integer(SIZE))
                .txnIndexEmpty(item.flag(TXN_INDEX_EMPTY))
                .customMetadata(
                        item.bytes(CUSTOM_METADATA).map(CustomMetadata::of).orElse(null))
                .brokerId(item.integer(BROKER))
                .eventTimestampMs(item.number(EVENT_TIMESTAMP))
                .version(item.number(ItemKeys.VERSION))
                .finishedVersion(item.number(FINISHED_VERSION))
                .build());
    }

    /**
     * Makes a query leave out the items whose state or numbers contradict a search. The negation keeps an item with a
     * missing or damaged attribute, so that it is reported.
     *
     * @param required further conditions that each item must meet, without values
     */
    public static Query filter(Query query, List<String> required, SegmentSearch search) {
        SegmentCriteria criteria = search.criteria();
        StringJoiner contradictions = new StringJoiner(" OR ", "NOT (", ")");
        List<Object> values = new ArrayList<>();
        BiConsumer<String, Object> exclude = (comparison, value) -> {
            contradictions.add("#" + comparison + " ?");
            values.add(value);
        };
        for (SegmentState state : SegmentState.values()) {
            if (!criteria.states().contains(state)) {
                exclude.accept(STATE + " =", state.name());
            }
        }
        exclude.accept(EVENT_TIMESTAMP + " <", criteria.minEventTimestampMs());
        exclude.accept(EVENT_TIMESTAMP + " >", criteria.maxEventTimestampMs());
        exclude.accept(MAX_TIMESTAMP + " <", search.minTimestampMs());
        exclude.accept(MAX_TIMESTAMP + " >", criteria.maxTimestampMs());
        exclude.accept(END_OFFSET + " <", criteria.minEndOffset());
        List<String> conditions = new ArrayList<>(required);
        conditions.add(contradictions.toString());
        return query.filter(String.join(" AND ", conditions), values.toArray());
    }

    /** Returns the segment's id in its textual form. */
    public static String id(Item item) {
        return item.sortKey().substring(ItemKeys.SEGMENT_PREFIX.length());
    }

    private static Map<String, AttributeValue> epochs(LeaderEpochs epochs) {
        Map<String, AttributeValue> map = new HashMap<>();
        for (int i = 0; i < epochs.size(); i++) {
            map.put(Integer.toString(epochs.epoch(i)), Item.value(epochs.startOffset(i)));
        }
        return map;
    }

    private static LeaderEpochs epochs(Item item) {
        TreeMap<Integer, Long> epochs = new TreeMap<>();
        item.map(LEADER_EPOCHS)
                .forEach((epoch, start) -> epochs.put(Integer.parseInt(epoch), item.number(LEADER_EPOCHS, start.n())));
        return LeaderEpochs.of(epochs);
    }
}
