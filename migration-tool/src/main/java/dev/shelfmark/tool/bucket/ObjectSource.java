package dev.shelfmark.tool.bucket;

/** A remote storage whose objects can be listed and read. */
public interface ObjectSource extends ObjectListing, ObjectContents, AutoCloseable {

    @Override
    void close();
}
