package dev.shelfmark.tool.kafka;

import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Reads one metadata partition up to an end offset that was captured before. It goes by the reader's position, because
 * the last offsets before the end may have no records.
 */
public final class BoundedRead {

    /** The usual limit for brokers that send nothing. */
    public static final Duration STALL = Duration.ofSeconds(60);

    private static final Duration POLL = Duration.ofMillis(500);

    private final MetadataReader reader;
    private final Duration stall;

    /**
     * Creates a read on a reader, whose position it moves.
     *
     * @param stall how long the brokers may send nothing before the end is reached
     */
    public BoundedRead(MetadataReader reader, Duration stall) {
        this.reader = reader;
        this.stall = stall;
    }

    /** Receives what was read. */
    @FunctionalInterface
    public interface Step {
        /**
         * Receives the next records.
         *
         * @param records the records that arrived, possibly none, all before the end
         * @param position the next offset to read, at most the end
         * @return whether to continue
         */
        boolean read(List<MetadataRecord> records, long position);
    }

    /**
     * Reads until the end is reached or the step returns false.
     *
     * @throws ToolFailure if the brokers send nothing for too long
     */
    public void read(int partition, long from, long end, Step step) {
        reader.seek(Map.of(partition, from));
        long position = from;
        long waited = 0;
        while (position < end) {
            // Only waiting for the brokers counts, not the time that the step takes.
            long began = System.nanoTime();
            List<MetadataRecord> records = reader.poll(POLL).stream()
                    .filter(record -> record.offset() < end)
                    .toList();
            long now = Math.min(end, reader.positions().getOrDefault(partition, position));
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
            if (!step.read(records, position)) {
                return;
            }
        }
    }
}
