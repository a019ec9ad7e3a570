package dev.shelfmark.tool.storage.bucket;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.filter.FilteringParserDelegate;
import com.fasterxml.jackson.core.filter.TokenFilter;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.tool.support.console.Formats;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The manifest of Aiven's RemoteStorageManager, version 1.
 *
 * @param compressedBytes the total size of the chunks if the manifest lists their individual sizes, otherwise empty
 */
record AivenManifest(JsonNode root, OptionalLong compressedBytes) {

    /** A manifest grows by a few bytes per chunk. An object above this size cannot be a manifest. */
    private static final int MOST_BYTES = 32 * 1024 * 1024;

    private static final String METADATA = "/remoteLogSegmentMetadata";
    private static final String PARTITION = METADATA + "/remoteLogSegmentId/topicIdPartition";

    /** These limits keep a parsed manifest within a few megabytes. The longest string that we need is a topic name. */
    private static final ObjectMapper MAPPER = new ObjectMapper(JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxDocumentLength(MOST_BYTES)
                    .maxTokenCount(10_000)
                    .maxNestingDepth(20)
                    .maxNameLength(100)
                    .maxNumberLength(100)
                    .maxStringLength(256)
                    .build())
            .build());

    /** Skips the list of chunks, which may be long, and the encryption key. */
    private static final TokenFilter NEEDED = new TokenFilter() {
        @Override
        public @Nullable TokenFilter includeProperty(String name) {
            return switch (name) {
                case "version", "segmentIndexes", "remoteLogSegmentMetadata" -> INCLUDE_ALL;
                case "originalFileSize", "originalChunkSize", "transformedChunkSize", "finalTransformedChunkSize" ->
                    INCLUDE_ALL;
                case "chunkIndex" -> this;
                default -> null;
            };
        }
    };

    /** Reads a segment's manifest, and fails if the sizes of the other two objects do not match it. */
    static RemoteLogSegmentMetadata read(
            StoredObject object, StoredObject log, StoredObject indexes, ObjectStorage storage)
            throws UnreadableSegmentException, IOException {
        if (object.size() > MOST_BYTES) {
            throw new UnreadableSegmentException("its manifest " + object.key() + " has " + object.size()
                    + " bytes; the limit is " + Formats.bytes(MOST_BYTES));
        }
        try (InputStream in = storage.open(object.key());
                AivenChunkSizes parser = new AivenChunkSizes(MAPPER.createParser(in))) {
            JsonNode root = MAPPER.readTree(
                    new FilteringParserDelegate(parser, NEEDED, TokenFilter.Inclusion.INCLUDE_ALL_AND_PATH, true));
            if (root == null || !root.isObject()) {
                throw new UnreadableSegmentException("its manifest is empty or has none of the known fields");
            }
            AivenManifest manifest = new AivenManifest(root, parser.total());
            RemoteLogSegmentMetadata segment = manifest.segment();
            manifest.requireSizes(log, indexes);
            return segment;
        } catch (StreamConstraintsException e) {
            throw new UnreadableSegmentException("its manifest has too many or too long values", e);
        } catch (JsonProcessingException | CharConversionException e) {
            throw new UnreadableSegmentException("its manifest is truncated or not valid JSON", e);
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw new UnreadableSegmentException(
                    "its manifest contradicts itself or lacks a field: " + e.getMessage(), e);
        }
    }

    private RemoteLogSegmentMetadata segment() throws UnreadableSegmentException {
        String version = root.path("version").asText();
        if (!version.equals("1")) {
            throw new UnreadableSegmentException(
                    "its manifest has version '" + version + "', but this release only supports version '1'");
        }
        TopicIdPartition partition = new TopicIdPartition(
                Uuid.fromString(text(PARTITION + "/topicId")),
                Math.toIntExact(number(PARTITION + "/topicPartition/partition")),
                text(PARTITION + "/topicPartition/topic"));
        return new RemoteLogSegmentMetadata(
                new RemoteLogSegmentId(partition, Uuid.fromString(text(METADATA + "/remoteLogSegmentId/id"))),
                number(METADATA + "/startOffset"),
                number(METADATA + "/endOffset"),
                number(METADATA + "/maxTimestampMs"),
                Math.toIntExact(number(METADATA + "/brokerId")),
                number(METADATA + "/eventTimestampMs"),
                Math.toIntExact(number("/chunkIndex/originalFileSize")),
                epochs(),
                txnIndexEmpty());
    }

    private void requireSizes(StoredObject log, StoredObject indexes) throws UnreadableSegmentException {
        OptionalLong logBytes = logBytes();
        if (logBytes.isPresent() && log.size() != logBytes.getAsLong()) {
            throw wrongSize(log, logBytes.getAsLong());
        }
        long indexBytes = 0;
        for (JsonNode index : root.path("segmentIndexes")) {
            indexBytes = Math.max(
                    indexBytes,
                    index.path("position").asLong() + index.path("size").asLong());
        }
        if (indexes.size() < indexBytes) {
            throw wrongSize(indexes, indexBytes);
        }
    }

    private static UnreadableSegmentException wrongSize(StoredObject object, long expected) {
        String suffix = object.key().substring(object.key().lastIndexOf('.'));
        return new UnreadableSegmentException(
                "its " + suffix + " has " + object.size() + " bytes, but its manifest says " + expected);
    }

    /** The size of the log after compression and encryption, or empty if it cannot be derived from the manifest. */
    private OptionalLong logBytes() {
        long chunkBytes = root.at("/chunkIndex/originalChunkSize").asLong();
        if (chunkBytes <= 0 || !root.path("chunkIndex").has("transformedChunkSize")) {
            return compressedBytes;
        }
        long chunksBeforeLast = Math.max(0, number("/chunkIndex/originalFileSize") - 1) / chunkBytes;
        return OptionalLong.of(chunksBeforeLast * number("/chunkIndex/transformedChunkSize")
                + number("/chunkIndex/finalTransformedChunkSize"));
    }

    /** True if the broker reported an empty transaction index, or if the manifest lists none or one of size 0. */
    private boolean txnIndexEmpty() {
        return root.at(METADATA + "/txnIdxEmpty").asBoolean(false)
                || !field("/segmentIndexes", JsonNode::isObject).hasNonNull("transaction")
                || number("/segmentIndexes/transaction/size") == 0;
    }

    private TreeMap<Integer, Long> epochs() {
        String path = METADATA + "/segmentLeaderEpochs";
        TreeMap<Integer, Long> epochs = new TreeMap<>();
        field(path, JsonNode::isObject)
                .fieldNames()
                .forEachRemaining(epoch -> epochs.put(Integer.parseInt(epoch), number(path + "/" + epoch)));
        return epochs;
    }

    private String text(String path) {
        return field(path, JsonNode::isTextual).asText();
    }

    private long number(String path) {
        return field(path, node -> node.isIntegralNumber() && node.canConvertToLong())
                .asLong();
    }

    private JsonNode field(String path, Predicate<JsonNode> valid) {
        JsonNode node = root.at(path);
        if (!valid.test(node)) {
            throw new IllegalArgumentException("no valid " + path);
        }
        return node;
    }
}
