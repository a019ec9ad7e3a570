package dev.shelfmark.tool.migrate.exporting;

import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.kafka.MetadataWriter;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;

/** Writes events to the metadata topic, with Kafka's own serde. */
public final class TopicSink implements EventSink {

    private final RemoteLogMetadataSerde serde = new RemoteLogMetadataSerde();
    private final MetadataWriter writer;

    public TopicSink(MetadataWriter writer) {
        this.writer = writer;
    }

    /**
     * Returns the topic if this class can write to it.
     *
     * @throws ToolFailure as {@link #readable} does, and if the topic does not keep its records forever
     */
    public static MetadataTopic writable(MetadataTopic topic) {
        readable(topic);
        if (topic.retentionMs() >= 0 || topic.retentionBytes() >= 0) {
            throw ToolFailure.refused("the topic " + MetadataTopic.NAME + " deletes old records (retention.ms="
                    + topic.retentionMs() + ", retention.bytes=" + topic.retentionBytes()
                    + "): brokers that read it would forget segments. Set both to -1 first");
        }
        return topic;
    }

    /**
     * Returns the topic if this version knows the format of its records.
     *
     * @throws ToolFailure if the topic accepts only records with keys, as in the format of KIP-1266
     */
    public static MetadataTopic readable(MetadataTopic topic) {
        if (topic.compacted()) {
            throw ToolFailure.refused("the topic " + MetadataTopic.NAME + " is compacted (cleanup.policy="
                    + topic.cleanupPolicy() + "): it takes only records with keys, which this version does not write."
                    + " If somebody set the policy by hand, set it to delete; if this Kafka did, the topic has a format"
                    + " (remote.log.metadata.version 1 or 2) that needs a newer Shelfmark");
        }
        return topic;
    }

    @Override
    public void write(int metadataPartition, RemoteLogMetadata event) {
        writer.send(metadataPartition, serde.serialize(event));
    }

    @Override
    public void flush() {
        writer.flush();
    }

    @Override
    public void close() {
        writer.close();
    }
}
