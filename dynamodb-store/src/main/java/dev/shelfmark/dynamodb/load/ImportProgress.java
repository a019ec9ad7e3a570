package dev.shelfmark.dynamodb.load;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.BulkLoader.Checkpoint;
import dev.shelfmark.store.admin.BulkLoader.Progress;
import dev.shelfmark.store.admin.PartitionLoad;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.Put;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;

/**
 * How far sources and partitions were imported. A checkpoint discards the progress that it covers in one write, because
 * progress counts only beyond the checkpoint of its source. The items that no longer count are deleted before the next
 * checkpoint.
 *
 * <p>The key of a partition's progress contains the checkpoint at which it was loaded. Nobody writes to the keys of
 * earlier checkpoints, so a loader that has lost its claim cannot delete what its successor has written.
 *
 * <pre>
 * pk  "import#lkc-1"   sk  "CHECKPOINT#3"
 *     sourceId, nextOffset 5000, note or packedNote
 * pk  "import#lkc-1"   sk  "PROGRESS#3#0000000000000005000#AAAAAAAAAAAAAAAAAAAAAQ-0000000007"
 *     nextOffset 5017, note
 * </pre>
 */
public final class ImportProgress {

    private static final String SOURCE_ID = "sourceId";
    private static final String NEXT_OFFSET = "nextOffset";
    private static final String NOTE = "note";
    private static final String PACKED_NOTE = "packedNote";

    /** Sorts after whatever follows a prefix. */
    private static final String LAST = "~";

    /** In bytes. Longer notes are compressed: they grow with the number of topics, and an item may have 400 KB. */
    private static final int LONGEST_PLAIN_NOTE = 100_000;

    private final DynamoDbTable table;
    private final String clusterId;
    /** By source, the next offset of its checkpoint, as far as it is known. */
    private final Map<Integer, Long> checkpointOffsets = new HashMap<>();

    public ImportProgress(DynamoDbTable table, String clusterId) {
        this.table = table;
        this.clusterId = clusterId;
    }

    public Map<Integer, Checkpoint> checkpoints(Deadline deadline) {
        Map<Integer, Checkpoint> checkpoints = new TreeMap<>();
        query(ItemKeys.CHECKPOINT_PREFIX, ItemKeys.CHECKPOINT_PREFIX + LAST, deadline, item -> {
            int source = source(item);
            checkpointOffsets.put(source, item.number(NEXT_OFFSET));
            checkpoints.put(source, new Checkpoint(item.text(SOURCE_ID), item.number(NEXT_OFFSET), note(item)));
        });
        return checkpoints;
    }

    Map<PartitionKey, Progress> progress(int source, Deadline deadline) {
        Map<PartitionKey, Progress> progress = new HashMap<>();
        long checkpoint = checkpointOffset(source, deadline);
        // In the order of their checkpoints, so the last load of a partition is what stays.
        query(ItemKeys.progress(source), ItemKeys.progress(source) + LAST, deadline, item -> {
            if (item.number(NEXT_OFFSET) > checkpoint) {
                progress.put(partition(item), new Progress(item.number(NEXT_OFFSET), item.text(NOTE)));
            }
        });
        return progress;
    }

    TransactWriteItem put(PartitionLoad load, Deadline deadline) {
        long checkpoint = checkpointOffset(load.source(), deadline);
        Map<String, AttributeValue> item =
                item(ItemKeys.progress(load.source(), checkpoint) + ItemKeys.registered(load.key()));
        item.put(NEXT_OFFSET, number(load.progress().nextOffset()));
        item.put(NOTE, AttributeValue.fromS(load.progress().note()));
        return put(item);
    }

    TransactWriteItem put(int source, Checkpoint checkpoint) {
        Map<String, AttributeValue> item = item(ItemKeys.checkpoint(source));
        item.put(SOURCE_ID, AttributeValue.fromS(checkpoint.sourceId()));
        item.put(NEXT_OFFSET, number(checkpoint.nextOffset()));
        putNote(item, checkpoint.note());
        return put(item);
    }

    private static void putNote(Map<String, AttributeValue> item, String note) {
        byte[] bytes = note.getBytes(StandardCharsets.UTF_8);
        if (bytes.length <= LONGEST_PLAIN_NOTE) {
            item.put(NOTE, AttributeValue.fromS(note));
            return;
        }
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(packed)) {
            out.write(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException("in memory", e);
        }
        item.put(PACKED_NOTE, AttributeValue.fromB(SdkBytes.fromByteArray(packed.toByteArray())));
    }

    private static String note(Item item) {
        byte[] packed = item.bytes(PACKED_NOTE).orElse(null);
        if (packed == null) {
            return item.text(NOTE);
        }
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(packed))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw item.corrupt(PACKED_NOTE, "can't be unpacked", e);
        }
    }

    /** Called after a checkpoint was written. */
    void checkpointed(int source, Checkpoint checkpoint) {
        checkpointOffsets.put(source, checkpoint.nextOffset());
    }

    /** Called if the outcome of a checkpoint is unknown: it must be read again. */
    void forgetCheckpoints() {
        checkpointOffsets.clear();
    }

    /**
     * Deletes the progress that the last checkpoint discarded. Runs before the next checkpoint, so that a failure
     * leaves nothing half done.
     */
    void sweep(int source, Deadline deadline) {
        List<String> forgotten = new ArrayList<>();
        long checkpoint = checkpointOffset(source, deadline);
        query(ItemKeys.progress(source), ItemKeys.progress(source, checkpoint), deadline, item -> {
            if (item.number(NEXT_OFFSET) <= checkpoint) {
                forgotten.add(item.sortKey());
            }
        });
        table.delete(
                Call.changing("import.sweep", "sweep of old progress of cluster " + clusterId, deadline),
                ItemKeys.imports(clusterId),
                forgotten);
    }

    private long checkpointOffset(int source, Deadline deadline) {
        return checkpointOffsets.computeIfAbsent(
                source,
                unused -> table.get(
                                Call.reading("import.read", "checkpoint of cluster " + clusterId, deadline),
                                ItemKeys.imports(clusterId),
                                ItemKeys.checkpoint(source))
                        .map(item -> item.number(NEXT_OFFSET))
                        .orElse(0L));
    }

    /** Passes on the items whose sort keys are in a range, in their order. */
    private void query(String from, String to, Deadline deadline, Consumer<Item> items) {
        table.query(
                Call.reading("import.read", "import of cluster " + clusterId, deadline),
                request -> request.keyConditionExpression("pk = :pk AND sk BETWEEN :from AND :to")
                        .expressionAttributeValues(Map.of(
                                ":pk", AttributeValue.fromS(ItemKeys.imports(clusterId)),
                                ":from", AttributeValue.fromS(from),
                                ":to", AttributeValue.fromS(to))),
                items);
    }

    private static int source(Item item) {
        try {
            return Integer.parseInt(item.sortKey().substring(ItemKeys.CHECKPOINT_PREFIX.length()));
        } catch (NumberFormatException e) {
            throw item.corrupt(e);
        }
    }

    private PartitionKey partition(Item item) {
        try {
            return ItemKeys.registered(
                    clusterId, item.sortKey().substring(item.sortKey().lastIndexOf('#') + 1));
        } catch (IllegalArgumentException e) {
            throw item.corrupt(e);
        }
    }

    private Map<String, AttributeValue> item(String sortKey) {
        return new HashMap<>(ItemKeys.of(ItemKeys.imports(clusterId), sortKey));
    }

    private TransactWriteItem put(Map<String, AttributeValue> item) {
        return TransactWriteItem.builder()
                .put(Put.builder().tableName(table.name()).item(item).build())
                .build();
    }

    private static AttributeValue number(long value) {
        return AttributeValue.fromN(Long.toString(value));
    }
}
