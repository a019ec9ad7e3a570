package dev.shelfmark.tool.kafka;

import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.time.Duration;
import java.util.List;
import java.util.function.ObjLongConsumer;

/** Reads the metadata topic, one partition at a time. Not thread-safe. */
public interface MetadataReader extends AutoCloseable {

    /** The usual limit for brokers that send nothing. */
    Duration STALL = Duration.ofSeconds(60);

    /** Moves to an offset of a partition. */
    void seek(int partition, long offset);

    /** Returns the next records, or none if none arrive within this time. */
    List<MetadataRecord> poll(Duration wait);

    /** The next offset to read. It moves past offsets without records. */
    long position();

    /**
     * Reads a partition up to an end offset. It goes by the position, because the last offsets may have no records.
     *
     * @param stall how long the brokers may send nothing before the end is reached
     * @param step receives the records that arrived, possibly none, and the next offset to read, at most the end
     * @throws ToolFailure if the brokers send nothing for too long
     */
    default void read(int partition, long from, long end, Duration stall, ObjLongConsumer<List<MetadataRecord>> step) {
        seek(partition, from);
        long position = from;
        long waited = 0;
        while (position < end) {
            // Only waiting for the brokers counts, not the time that the step takes.
            long began = System.nanoTime();
            List<MetadataRecord> records = poll(Duration.ofMillis(500)).stream()
                    .filter(record -> record.offset() < end)
                    .toList();
            long now = Math.min(end, position());
            if (now > position) {
                waited = 0;
                position = now;
            } else {
                waited += System.nanoTime() - began;
            }
            if (waited > stall.toNanos()) {
                throw ToolFailure.kafka(
                        "the brokers sent nothing for " + stall.toSeconds() + " s, although partition " + partition
                                + " of "
                                + MetadataTopic.NAME + " has records from offset " + position
                                + " on; check that partition's leader, then run the same command again",
                        null);
            }
            step.accept(records, position);
        }
    }

    @Override
    void close();
}
