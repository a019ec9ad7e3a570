package dev.shelfmark.tool.kafka;

import java.util.Map;

/** Writes to the metadata topic, each partition in the order of the calls. Not thread-safe. */
public interface MetadataWriter extends AutoCloseable {

    /** Sends a record without a key, as Kafka's own manager does. It is not durable before {@link #flush} returns. */
    void send(int partition, byte[] value);

    /**
     * Waits until all in-sync replicas have acknowledged every record sent.
     *
     * @throws dev.shelfmark.tool.cli.failure.ToolFailure if a record could not be written
     */
    void flush();

    /** Deletes the records before an offset of each of these partitions, on all live replicas. */
    void deleteBefore(Map<Integer, Long> offsets);

    @Override
    void close();
}
