package dev.shelfmark.tool.bucket;

import java.io.IOException;
import java.io.InputStream;

/** Reads objects. Thread-safe. */
@FunctionalInterface
public interface ObjectContents {

    /**
     * Opens an object.
     *
     * @param key its full key
     * @throws java.nio.file.NoSuchFileException if it does not exist
     * @throws IOException if it cannot be read
     */
    InputStream open(String key) throws IOException;
}
