package dev.shelfmark.tool.mend.repair.plan;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.cli.console.Json;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Converts an item of a plan to a line of JSON and back. */
final class RepairItemCodec {

    private RepairItemCodec() {}

    static String line(RepairItem item) {
        Map<String, @Nullable Object> line = new LinkedHashMap<>();
        line.put("kind", item.kind().name());
        line.put("action", item.action().name());
        line.put("cluster", item.key().clusterId());
        line.put("topic", item.topic());
        line.put("topicId", TextualId.of(item.key().topicId()));
        line.put("partition", item.key().partition());
        UUID segmentId = item.segmentId();
        line.put("segmentId", segmentId == null ? null : TextualId.of(segmentId));
        RepairItem.Row row = item.row();
        if (row != null) {
            line.put("state", row.state().name());
            line.put("version", row.version());
            line.put("brokerId", row.brokerId());
            line.put("startOffset", row.startOffset());
            line.put("endOffset", row.endOffset());
            line.put("sizeInBytes", row.sizeInBytes());
        }
        line.put("objects", item.objects().stream().map(RepairItemCodec::object).toList());
        line.put("reason", item.reason());
        return Json.line(line);
    }

    private static Map<String, @Nullable Object> object(StoredObject object) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        Instant modified = object.lastModified();
        fields.put("key", object.key());
        fields.put("size", object.size());
        fields.put("lastModified", modified == null ? null : modified.toString());
        return fields;
    }

    /** @throws RuntimeException if the JSON is not an item */
    static RepairItem item(JsonNode line) {
        List<StoredObject> objects = new ArrayList<>();
        for (JsonNode object : line.required("objects")) {
            JsonNode modified = object.required("lastModified");
            objects.add(new StoredObject(
                    object.required("key").asText(),
                    object.required("size").asLong(),
                    modified.isNull() ? null : Instant.parse(modified.asText())));
        }
        JsonNode segmentId = line.required("segmentId");
        return new RepairItem(
                RepairKind.valueOf(line.required("kind").asText()),
                RepairAction.valueOf(line.required("action").asText()),
                new PartitionKey(
                        line.required("cluster").asText(),
                        TextualId.parse(line.required("topicId").asText()),
                        line.required("partition").asInt()),
                line.required("topic").asText(),
                segmentId.isNull() ? null : TextualId.parse(segmentId.asText()),
                line.has("state") ? row(line) : null,
                objects,
                line.required("reason").asText());
    }

    private static RepairItem.Row row(JsonNode line) {
        return new RepairItem.Row(
                SegmentState.valueOf(line.required("state").asText()),
                line.required("version").asLong(),
                line.required("brokerId").asInt(),
                line.required("startOffset").asLong(),
                line.required("endOffset").asLong(),
                line.required("sizeInBytes").asInt());
    }
}
