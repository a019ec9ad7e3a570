package dev.shelfmark.tool.migrate.exporting;

import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;

/** Receives events for metadata partitions, in order. Not thread-safe. */
public interface EventSink extends AutoCloseable {

    /** Writes an event. It is not durable before {@link #flush} returns. */
    void write(int metadataPartition, RemoteLogMetadata event);

    /**
     * Returns when all events are durable.
     *
     * @throws dev.shelfmark.tool.cli.failure.ToolFailure if one could not be written
     */
    void flush();

    @Override
    void close();
}
