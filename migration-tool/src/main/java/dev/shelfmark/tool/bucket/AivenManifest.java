package dev.shelfmark.tool.bucket;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.filter.FilteringParserDelegate;
import com.fasterxml.jackson.core.filter.TokenFilter;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.TextualId;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The manifest of Aiven's RemoteStorageManager, version 1. Methods throw {@link IllegalArgumentException} or
 * {@link ArithmeticException} if a field is missing or out of range.
 */
record AivenManifest(JsonNode root) {

    /** A manifest grows by a few bytes per chunk. A larger object is not one. */
    static final int MOST_BYTES = 32 * 1024 * 1024;

    private static final String METADATA = "/remoteLogSegmentMetadata";
    private static final String PARTITION = METADATA + "/remoteLogSegmentId/topicIdPartition";

    /** With these limits a manifest takes a few megabytes at most. The longest text that is kept is a topic's name. */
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
                case "version", "originalFileSize", "segmentIndexes", "remoteLogSegmentMetadata" -> INCLUDE_ALL;
                case "chunkIndex" -> this;
                default -> null;
            };
        }
    };

    static AivenManifest read(InputStream in) throws UnreadableSegmentException, IOException {
        JsonNode root;
        try (JsonParser parser = MAPPER.createParser(in)) {
            root = MAPPER.readTree(
                    new FilteringParserDelegate(parser, NEEDED, TokenFilter.Inclusion.INCLUDE_ALL_AND_PATH, true));
        } catch (StreamConstraintsException e) {
            throw new UnreadableSegmentException("its manifest has too many or too long values", e);
        } catch (JsonProcessingException | CharConversionException e) {
            throw new UnreadableSegmentException("its manifest is cut short or not JSON", e);
        }
        if (root == null || !root.isObject()) {
            throw new UnreadableSegmentException("its manifest is empty or has none of the known fields");
        }
        String version = root.path("version").asText();
        if (!version.equals("1")) {
            throw new UnreadableSegmentException(
                    "its manifest is of version '" + version + "', and this build knows version '1' only");
        }
        return new AivenManifest(root);
    }

    SegmentName name() {
        return new SegmentName(
                TextualId.parse(text(PARTITION + "/topicId")),
                Math.toIntExact(number(PARTITION + "/topicPartition/partition")),
                TextualId.parse(text(METADATA + "/remoteLogSegmentId/id")));
    }

    String topic() {
        return text(PARTITION + "/topicPartition/topic");
    }

    long startOffset() {
        return number(METADATA + "/startOffset");
    }

    /** @param finishedMs when the upload ended */
    SegmentDescription description(@Nullable CustomMetadata custom, long finishedMs) {
        return new SegmentDescription(
                topic(),
                startOffset(),
                number(METADATA + "/endOffset"),
                epochs(),
                number(METADATA + "/maxTimestampMs"),
                Math.toIntExact(number("/chunkIndex/originalFileSize")),
                txnIndexEmpty(),
                custom,
                Math.toIntExact(number(METADATA + "/brokerId")),
                number(METADATA + "/eventTimestampMs"),
                finishedMs);
    }

    /** True if the broker reported it, or if the manifest lists no transaction index. */
    private boolean txnIndexEmpty() {
        return root.at(METADATA + "/txnIdxEmpty").asBoolean(false)
                || !field("/segmentIndexes", JsonNode::isObject).hasNonNull("transaction")
                || number("/segmentIndexes/transaction/size") == 0;
    }

    private LeaderEpochs epochs() {
        String path = METADATA + "/segmentLeaderEpochs";
        TreeMap<Integer, Long> epochs = new TreeMap<>();
        field(path, JsonNode::isObject)
                .fieldNames()
                .forEachRemaining(epoch -> epochs.put(Integer.parseInt(epoch), number(path + "/" + epoch)));
        return LeaderEpochs.of(epochs);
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
