package dev.shelfmark.tool.bucket;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/**
 * The objects of one segment.
 *
 * @param name the segment
 * @param files its objects by file, as in {@link ObjectName#file()}
 */
public record StoredSegment(SegmentName name, Map<String, StoredObject> files) {

    public StoredSegment {
        files = Map.copyOf(files);
    }

    /**
     * Returns the object of a file, to read it.
     *
     * @throws UnreadableSegmentException if there is none, or if it is larger than the limit
     */
    public StoredObject object(String file, int mostBytes) throws UnreadableSegmentException {
        StoredObject object = files.get(file);
        if (object == null) {
            throw new UnreadableSegmentException("it lacks " + file);
        }
        if (object.size() > mostBytes) {
            throw new UnreadableSegmentException(
                    "its " + file + " has " + object.size() + " bytes; the limit is " + mostBytes);
        }
        return object;
    }

    /** When the newest object was written, by the storage's clock. */
    public Instant lastModified() {
        return files.values().stream()
                .map(StoredObject::lastModified)
                .max(Instant::compareTo)
                .orElseThrow();
    }

    /** The total size of the objects, in bytes. */
    public long size() {
        return files.values().stream().mapToLong(StoredObject::size).sum();
    }

    public void write(DataOutput out) throws IOException {
        name.write(out);
        out.writeInt(files.size());
        for (Map.Entry<String, StoredObject> file : files.entrySet()) {
            out.writeUTF(file.getKey());
            file.getValue().write(out);
        }
    }

    /** Reads what {@link #write} has written. */
    public static StoredSegment read(DataInput in) throws IOException {
        SegmentName name = SegmentName.read(in);
        Map<String, StoredObject> files = new HashMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            files.put(in.readUTF(), StoredObject.read(in));
        }
        return new StoredSegment(name, files);
    }
}
