package dev.shelfmark.tool.restore.files;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.google.common.io.ByteStreams;
import com.google.common.io.CountingOutputStream;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apache.commons.io.input.TeeInputStream;

/** Reads and writes a {@link SettingsBackup} or a {@link Plan}. */
public final class JsonFile {
    /** The version of the file format that this build writes. It also reads {@linkplain Format2 the one before}. */
    public static final int VERSION = 3;

    /** Enough for about two million group offsets. */
    static final int MAX_BACKUP_BYTES = 256 * 1024 * 1024;

    /** A plan has most of its backup, and more about each partition. */
    private static final int MAX_PLAN_BYTES = 2 * MAX_BACKUP_BYTES;

    private static final int END_BYTES = 8 * 1024;

    private static final ObjectMapper CURRENT = mapper();
    private static final ObjectMapper PREVIOUS = mapper().registerModule(Format2.module());

    private JsonFile() {}

    private static ObjectMapper mapper() {
        // Jackson's own limits would reject a large saved record that we have written.
        StreamReadConstraints onlyOurs = StreamReadConstraints.builder()
                .maxStringLength(MAX_PLAN_BYTES)
                .maxNameLength(MAX_PLAN_BYTES)
                .build();
        ObjectMapper mapper = new ObjectMapper(JsonFactory.builder()
                        .streamReadConstraints(onlyOurs)
                        .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                        .disable(StreamWriteFeature.AUTO_CLOSE_TARGET)
                        .build())
                .enable(
                        DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES,
                        DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES,
                        DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES,
                        DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        mapper.configOverride(List.class).setSetterInfo(JsonSetter.Value.forContentNulls(Nulls.FAIL));
        return mapper;
    }

    /**
     * Reads a file in the current format or the one before.
     *
     * @param writer the command that writes such files, for use in error messages
     * @throws CommandException if the file cannot be read, is too large or damaged, or has an unknown format version
     */
    public static <T> T read(Path file, Class<T> type, String writer) {
        String damaged = file + " is damaged, or was not written by 'shelfmark " + writer + "': ";
        try {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            int version = scan(file, limitOf(type), bytes);
            if (version != VERSION && version != Format2.VERSION) {
                throw CommandException.usage(
                        file + " was not written by 'shelfmark " + writer + "' in format " + Format2.VERSION + " or "
                                + VERSION + ". Choose another file, or use the version of Shelfmark that wrote it");
            }
            ObjectReader reader = (version == VERSION ? CURRENT : PREVIOUS).readerFor(type);
            byte[] content = bytes.toByteArray();
            try {
                return reader.readValue(content);
            } catch (JacksonException e) {
                throw CommandException.usage(damaged + JsonMistake.inContent(e, reader, content), e);
            }
        } catch (JacksonException e) {
            throw CommandException.usage(damaged + JsonMistake.inSyntax(e), e);
        } catch (IOException e) {
            throw CommandException.usage("cannot read " + file + ": " + FileErrors.reason(e), e);
        }
    }

    /**
     * Returns a file's version, or 0. The syntax is checked on the way, so that a device or a large file of another kind
     * fails at its first bytes.
     *
     * @param copy receives the bytes, because a pipe can be read only once
     */
    private static int scan(Path file, int limit, ByteArrayOutputStream copy) throws IOException {
        if (Files.size(file) > limit) {
            throw tooLarge(file, limit);
        }
        int version = 0;
        try (InputStream in = new TeeInputStream(ByteStreams.limit(Files.newInputStream(file), limit + 1L), copy);
                JsonParser json = CURRENT.createParser(in)) {
            if (json.nextToken() == JsonToken.START_OBJECT) {
                for (String key = json.nextFieldName(); key != null; key = json.nextFieldName()) {
                    json.nextToken();
                    if (key.equals("version")) {
                        version = json.getValueAsInt();
                    }
                    json.skipChildren();
                }
                json.nextToken();
            }
        } catch (JacksonException e) {
            if (copy.size() <= limit) {
                throw e;
            }
        }
        if (copy.size() > limit) {
            throw tooLarge(file, limit);
        }
        return version;
    }

    /** Returns a value from the beginning of a file without reading the rest; empty if the file does not yield one. */
    static Optional<String> peek(Path file, String key) {
        try (InputStream in = Files.newInputStream(file);
                JsonParser json = CURRENT.createParser(in)) {
            json.nextToken();
            for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
                json.nextToken();
                if (name.equals(key)) {
                    return Optional.ofNullable(json.getValueAsString());
                }
                json.skipChildren();
            }
            return Optional.empty();
        } catch (IOException unreadable) {
            // Whoever needs the file's contents reports what is wrong with it.
            return Optional.empty();
        }
    }

    /** Like {@link #peek}, for a short list of texts that we have written as a file's last value. */
    static Optional<List<String>> peekAtEnd(Path file, String key) {
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(Math.max(0, Files.size(file) - END_BYTES));
            String end = new String(in.readNBytes(END_BYTES), StandardCharsets.UTF_8);
            int start = end.lastIndexOf("\"" + key + "\":");
            return start < 0
                    ? Optional.empty()
                    : Optional.of(CURRENT.readTree("{" + end.substring(start)).path(key))
                            .map(list ->
                                    list.valueStream().map(JsonNode::asText).toList());
        } catch (IOException unreadable) {
            // Whoever needs the file's contents reports what is wrong with it.
            return Optional.empty();
        }
    }

    private static CommandException tooLarge(Path file, int limit) {
        return CommandException.usage(file + " is larger than the limit of " + Formats.bytes(limit));
    }

    private static int limitOf(Class<?> type) {
        return type == Plan.class ? MAX_PLAN_BYTES : MAX_BACKUP_BYTES;
    }

    /**
     * Replaces a file atomically with one that only its owner can read.
     *
     * @throws CommandException if the content is larger than {@link #read} accepts; the file then stays as it is
     */
    public static void write(ResultFile file, Object content) {
        int limit = limitOf(content.getClass());
        file.writePrivately(out -> {
            CountingOutputStream counted = new CountingOutputStream(out);
            CURRENT.writeValue(counted, content);
            if (counted.getCount() > limit) {
                throw CommandException.refused(file.file() + " was not written, because it would take "
                        + Formats.bytes(counted.getCount()) + ", and a restore reads at most " + Formats.bytes(limit)
                        + ". Name fewer topics in the backup's --save-records, or delete unused groups");
            }
        });
    }
}
