package dev.shelfmark.tool.bucket;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.time.Instant;

/**
 * An object in the remote storage.
 *
 * @param key its full key
 * @param size in bytes
 * @param lastModified when it was last written, by the storage's clock
 */
public record StoredObject(String key, long size, Instant lastModified) {

    /** Reads what {@link #write} has written. */
    public static StoredObject read(DataInput in) throws IOException {
        return new StoredObject(in.readUTF(), in.readLong(), Instant.ofEpochMilli(in.readLong()));
    }

    public void write(DataOutput out) throws IOException {
        out.writeUTF(key);
        out.writeLong(size);
        out.writeLong(lastModified.toEpochMilli());
    }
}
