package dev.shelfmark.tool.storage.bucket;

import dev.shelfmark.tool.support.failure.CommandException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.stream.Stream;

/**
 * A bucket or a directory. Thread-safe. Each request ends within about a minute, including retries. Failures are thrown
 * as {@link CommandException}.
 */
public interface ObjectStorage extends AutoCloseable {

    /** Lists the objects whose keys begin with a prefix, lazily and in any order. */
    Stream<StoredObject> list(String prefix);

    /**
     * Opens an object.
     *
     * @throws java.nio.file.NoSuchFileException if it does not exist
     * @throws UnreadableSegmentException if it is archived
     */
    InputStream open(String key) throws IOException, UnreadableSegmentException;

    /**
     * Returns some of a folder's subfolders, for diagnostics. Folders are given as full paths that end with a slash,
     * and the root is the empty string.
     */
    default List<String> folders(String folder) {
        return List.of();
    }

    /** Deletes an object. Does nothing if it does not exist. */
    void delete(String key);

    @Override
    default void close() {}
}
