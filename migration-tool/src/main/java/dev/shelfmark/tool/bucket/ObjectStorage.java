package dev.shelfmark.tool.bucket;

import java.util.Optional;
import java.util.function.Consumer;

/**
 * A remote storage whose objects can also be deleted. Thread-safe. Each request ends within about a minute, including
 * retries.
 */
public interface ObjectStorage extends ObjectSource {

    /**
     * Lists the objects below a prefix.
     *
     * @param prefix the beginning of full keys; no other prefix is put before it
     */
    void forEach(String prefix, Consumer<StoredObject> objects);

    /** Returns the object's current size and time; empty only if the storage says that it does not exist. */
    Optional<StoredObject> find(String key);

    /** Deletes an object. Does nothing if it does not exist. */
    void delete(String key);
}
