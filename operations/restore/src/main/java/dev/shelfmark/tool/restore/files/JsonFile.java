package dev.shelfmark.tool.restore.files;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads and writes a {@link SettingsBackup} or a {@link Plan}. */
public final class JsonFile {
    /** The version of the file format that this build reads and writes. */
    public static final int VERSION = 2;

    private static final ObjectMapper MAPPER = new ObjectMapper()
            .enable(
                    DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES,
                    DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES);

    private JsonFile() {}

    /**
     * Reads a file and checks its format version.
     *
     * @param writer the command that writes such files, for use in error messages
     * @throws CommandException if the file cannot be read, is damaged, or has a different format version
     */
    public static <T> T read(Path file, Class<T> type, String writer) {
        try {
            JsonNode content = MAPPER.readTree(Files.readAllBytes(file));
            if (content.path("version").asInt() != VERSION) {
                throw CommandException.usage(file + " was not written by 'shelfmark " + writer + "' in format "
                        + VERSION + ". Choose another file, or use the version of Shelfmark that wrote it");
            }
            return MAPPER.treeToValue(content, type);
        } catch (JacksonException e) {
            throw CommandException.usage(file + " is damaged, or was not written by 'shelfmark " + writer + "'", e);
        } catch (IOException e) {
            throw CommandException.usage("cannot read " + file + ": " + FileErrors.reason(e), e);
        }
    }

    /** Replaces a file atomically with one that only its owner can read. */
    public static void write(ResultFile file, Object content) {
        file.writePrivately(out -> out.write(MAPPER.writeValueAsBytes(content)));
    }
}
