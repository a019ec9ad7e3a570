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
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.google.common.io.CountingOutputStream;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads and writes a {@link SettingsBackup} or a {@link Plan}. */
public final class JsonFile {
    /** The version of the file format that this build writes. It also reads {@linkplain Format2 the one before}. */
    public static final int VERSION = 3;

    /** Enough for about two million group offsets. */
    static final int MAX_BACKUP_BYTES = 256 * 1024 * 1024;

    /** A plan has most of its backup, and more about each partition. */
    private static final int MAX_PLAN_BYTES = 2 * MAX_BACKUP_BYTES;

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
            Scanned scanned = scan(file, limitOf(type));
            if (scanned.version != VERSION && scanned.version != Format2.VERSION) {
                throw CommandException.usage(
                        file + " was not written by 'shelfmark " + writer + "' in format " + Format2.VERSION + " or "
                                + VERSION + ". Choose another file, or use the version of Shelfmark that wrote it");
            }
            ObjectReader reader = (scanned.version == VERSION ? CURRENT : PREVIOUS).readerFor(type);
            byte[] content = scanned.bytes.toByteArray();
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

    /** Checks the syntax while it reads, so that a device or a large file of another kind fails at its first bytes. */
    private static Scanned scan(Path file, int limit) throws IOException {
        if (Files.size(file) > limit) {
            throw tooLarge(file, limit);
        }
        try (Scanned scanned = new Scanned(file, limit);
                JsonParser json = CURRENT.createParser(scanned)) {
            if (json.nextToken() == JsonToken.START_OBJECT) {
                for (String key = json.nextFieldName(); key != null; key = json.nextFieldName()) {
                    json.nextToken();
                    if (key.equals("version")) {
                        scanned.version = json.getValueAsInt();
                    }
                    json.skipChildren();
                }
                json.nextToken();
            }
            return scanned;
        }
    }

    /** Keeps the bytes that the parser has read, because a pipe can be read only once. */
    private static final class Scanned extends FilterInputStream {
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        int version;

        private final Path file;
        private final int limit;

        Scanned(Path file, int limit) throws IOException {
            super(Files.newInputStream(file));
            this.file = file;
            this.limit = limit;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int count = super.read(buffer, offset, length);
            if (bytes.size() + count > limit) {
                throw tooLarge(file, limit);
            }
            bytes.write(buffer, offset, Math.max(0, count));
            return count;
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
