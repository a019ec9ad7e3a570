package dev.shelfmark.tool.bucket;

import java.util.function.Consumer;

/** Lists the objects of a remote storage, or of a part of it. */
@FunctionalInterface
public interface ObjectListing {

    /** Passes every object to the consumer, in any order. */
    void forEach(Consumer<StoredObject> objects);

    /** The part of this listing whose keys begin with a prefix. */
    default ObjectListing below(String prefix) {
        return objects -> forEach(object -> {
            if (object.key().startsWith(prefix)) {
                objects.accept(object);
            }
        });
    }
}
