package dev.shelfmark.tool.bucket;

import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.function.Consumer;

/** An S3 bucket, or one of a storage with S3's API. */
public final class BucketSource implements ObjectStorage {

    private final S3Bucket bucket;

    /** Takes ownership of the bucket, and closes it. */
    public BucketSource(S3Bucket bucket) {
        this.bucket = bucket;
    }

    @Override
    public void forEach(Consumer<StoredObject> objects) {
        bucket.forEach(objects);
    }

    @Override
    public InputStream open(String key) throws IOException {
        return bucket.open(key);
    }

    @Override
    public void forEach(String prefix, Consumer<StoredObject> objects) {
        bucket.forEach(prefix, objects);
    }

    @Override
    public Optional<StoredObject> find(String key) {
        return bucket.find(key);
    }

    @Override
    public void delete(String key) {
        bucket.delete(key);
    }

    @Override
    public void close() {
        bucket.close();
    }
}
