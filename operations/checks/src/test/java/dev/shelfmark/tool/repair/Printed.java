package dev.shelfmark.tool.repair;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.repair.ModelBucket.Upload;
import dev.shelfmark.tool.support.console.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;

/**
 * A finding, as a command has printed it.
 *
 * @param first the first offset that it names, or -1
 * @param last the last offset that it names, or -1
 */
record Printed(
        String kind,
        String severity,
        Optional<Upload> upload,
        int first,
        int last,
        String result,
        String detail,
        String command) {

    static List<Printed> in(Result output, ModelBucket bucket) {
        try {
            return Streams.stream(Json.MAPPER.readTree(output.out()))
                    .map(row -> of(row, bucket))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(output.terminal(), e);
        }
    }

    private static Printed of(JsonNode row, ModelBucket bucket) {
        String segmentId = row.path("segmentId").asText();
        return new Printed(
                row.path("kind").asText(),
                row.path("severity").asText(),
                bucket.uploads.stream()
                        .filter(upload -> TextualId.of(upload.id()).equals(segmentId))
                        .findAny(),
                row.path("startOffset").asInt(-1),
                row.path("endOffset").asInt(-1),
                row.path("result").asText(),
                row.path("detail").asText(),
                row.path("command").asText(""));
    }

    boolean names(int offset) {
        return first <= offset && offset <= last;
    }

    @Override
    public String toString() {
        return kind + upload.map(found -> " " + found).orElse("") + ", " + severity + ", " + result + ": " + detail
                + (command.isEmpty() ? "" : " [" + command + "]");
    }
}
