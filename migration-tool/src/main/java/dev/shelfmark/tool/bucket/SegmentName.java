package dev.shelfmark.tool.bucket;

import dev.shelfmark.store.TextualId;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.UUID;

/** The id of a segment, with its partition. */
public record SegmentName(UUID topicId, int partition, UUID segmentId) {

    /** Formats ids as Kafka does. */
    @Override
    public String toString() {
        return TextualId.of(segmentId) + " of partition " + TextualId.of(topicId) + "-" + partition;
    }

    public void write(DataOutput out) throws IOException {
        out.writeUTF(TextualId.of(topicId));
        out.writeInt(partition);
        out.writeUTF(TextualId.of(segmentId));
    }

    /** Reads what {@link #write} has written. */
    public static SegmentName read(DataInput in) throws IOException {
        return new SegmentName(TextualId.parse(in.readUTF()), in.readInt(), TextualId.parse(in.readUTF()));
    }
}
