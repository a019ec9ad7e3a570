package dev.shelfmark.tool.bucket;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * An object in the remote storage.
 *
 * @param key its full key
 * @param size in bytes
 * @param lastModified when it was last written, by the storage's clock, or null if the listing does not say
 */
public record StoredObject(String key, long size, @Nullable Instant lastModified) {

    /** Reads what {@link #write} has written. */
    public static StoredObject read(DataInput in) throws IOException {
        String key = in.readUTF();
        long size = in.readLong();
        long modified = in.readLong();
        return new StoredObject(key, size, modified == Long.MIN_VALUE ? null : Instant.ofEpochMilli(modified));
    }

    public void write(DataOutput out) throws IOException {
        out.writeUTF(key);
        out.writeLong(size);
        out.writeLong(lastModified == null ? Long.MIN_VALUE : lastModified.toEpochMilli());
    }
}
