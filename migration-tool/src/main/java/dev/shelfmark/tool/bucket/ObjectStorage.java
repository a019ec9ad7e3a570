package dev.shelfmark.tool.bucket;

import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A bucket or a directory. Thread-safe. Each request ends within about a minute, including retries. Failures are thrown
 * as {@link ToolFailure}.
 */
public interface ObjectStorage extends ObjectSource {

    /** Lists the objects whose keys begin with a prefix, lazily, and within a folder in the order of their keys. */
    default Stream<StoredObject> list(String prefix) {
        Stream.Builder<StoredObject> objects = Stream.builder();
        forEach(prefix, objects);
        return objects.build();
    }

    default void forEach(String prefix, Consumer<StoredObject> objects) {
        list(prefix).forEach(objects);
    }

    @Override
    default void forEach(Consumer<StoredObject> objects) {
        forEach("", objects);
    }

    /** Some of the folders in a folder, for messages. Names are full and end with a slash; the root's is empty. */
    default List<String> folders(String folder) {
        return List.of();
    }

    /** Returns the object's current size and time; empty only if the storage says that it does not exist. */
    Optional<StoredObject> find(String key);

    /** Deletes an object. Does nothing if it does not exist. */
    void delete(String key);

    @Override
    default void close() {}
}
