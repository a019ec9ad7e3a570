package dev.shelfmark.tool.dump;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Prints records as JSON lines in ASCII, so that the terminal's character set cannot change them. */
final class RecordPrinter {

    /** How bytes become JSON strings. */
    enum Encoding {
        TEXT,
        BASE64
    }

    private static final ObjectWriter JSON = Json.MAPPER.writer().with(JsonWriteFeature.ESCAPE_NON_ASCII);

    /** Checking the output for errors flushes it, so it is not checked after each record. */
    private static final int RECORDS_BETWEEN_CHECKS = 500;

    private final PrintWriter out;
    private final Encoding encoding;
    private long printed;

    RecordPrinter(PrintWriter out, Encoding encoding) {
        this.out = out;
        this.encoding = encoding;
    }

    /** Returns the number of records so far. */
    long printed() {
        return printed;
    }

    void print(ListedPartition partition, Record record) {
        try {
            ObjectNode line = Json.MAPPER
                    .createObjectNode()
                    .put("topic", partition.topicName())
                    .put("partition", partition.key().partition())
                    .put("offset", record.offset())
                    .put("timestamp", record.timestamp())
                    .put("key", encode(Utils.toNullableArray(record.key())))
                    .put("value", encode(Utils.toNullableArray(record.value())));
            ArrayNode headers = line.putArray("headers");
            for (Header header : record.headers()) {
                headers.addObject().put("key", header.key()).put("value", encode(header.value()));
            }
            out.write(JSON.writeValueAsString(line) + "\n");
        } catch (CharacterCodingException e) {
            throw CommandException.usage(
                    "the record at offset " + record.offset() + " of " + partition.topicName() + "-"
                            + partition.key().partition() + " is not valid UTF-8; use --encoding base64",
                    e);
        } catch (JsonProcessingException e) {
            throw CommandException.internal("cannot write the record at offset " + record.offset() + " as JSON", e);
        }
        printed++;
        if (printed % RECORDS_BETWEEN_CHECKS == 0 && out.checkError()) {
            throw CommandException.outputLost();
        }
    }

    private @Nullable String encode(byte @Nullable [] bytes) throws CharacterCodingException {
        if (bytes == null) {
            return null;
        }
        return switch (encoding) {
            case TEXT ->
                StandardCharsets.UTF_8
                        .newDecoder()
                        .decode(ByteBuffer.wrap(bytes))
                        .toString();
            case BASE64 -> Base64.getEncoder().encodeToString(bytes);
        };
    }
}
