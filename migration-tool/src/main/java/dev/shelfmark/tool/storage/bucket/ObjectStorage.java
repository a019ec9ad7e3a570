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

    /** Some of the folders in a folder, for messages. Names are full and end with a slash; the root's is empty. */
    default List<String> folders(String folder) {
        return List.of();
    }

    /** Deletes an object. Does nothing if it does not exist. */
    void delete(String key);

    @Override
    default void close() {}
}
