package dev.shelfmark.tool.bucket;

import dev.shelfmark.store.TextualId;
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
        out.writeUTF(TextualId.of(name.topicId()));
        out.writeInt(name.partition());
        out.writeUTF(TextualId.of(name.segmentId()));
        out.writeInt(files.size());
        for (Map.Entry<String, StoredObject> file : files.entrySet()) {
            out.writeUTF(file.getKey());
            file.getValue().write(out);
        }
    }

    /** Reads what {@link #write} has written. */
    public static StoredSegment read(DataInput in) throws IOException {
        SegmentName name = new SegmentName(TextualId.parse(in.readUTF()), in.readInt(), TextualId.parse(in.readUTF()));
        Map<String, StoredObject> files = new HashMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            files.put(in.readUTF(), StoredObject.read(in));
        }
        return new StoredSegment(name, files);
    }
}
