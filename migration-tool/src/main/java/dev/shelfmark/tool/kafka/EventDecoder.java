package dev.shelfmark.tool.kafka;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;

/**
 * Decodes records of the metadata topic with Kafka's own serde.
 */
public final class EventDecoder {

    private final RemoteLogMetadataSerde serde = new RemoteLogMetadataSerde();
    private final Predicate<MetadataRecord> skip;

    /** @param skip asked about each record that cannot be read, which is an error unless this returns true */
    public EventDecoder(Predicate<MetadataRecord> skip) {
        this.skip = skip;
    }

    /**
     * Decodes a record.
     *
     * @throws ToolFailure if the record cannot be read; the message names it
     */
    public TopicEvent decode(MetadataRecord record) {
        byte[] value = record.value();
        if (value == null) {
            return new TopicEvent.Unusable(record, SkipReason.TOMBSTONE);
        }
        try {
            return decode(record, serde.deserialize(value));
        } catch (RuntimeException e) {
            // Kafka's serde throws various unchecked exceptions for unknown types, versions and contents.
            requireSkipped(record, e);
            return new TopicEvent.Unusable(record, SkipReason.UNREADABLE);
        }
    }

    /**
     * Deserializes a record into Kafka's own type; empty if it is no {@link TopicEvent.Change}.
     *
     * @throws ToolFailure if the record cannot be read; the message names it
     */
    public Optional<RemoteLogMetadata> read(MetadataRecord record) {
        byte[] value = record.value();
        try {
            return Optional.ofNullable(value)
                    .map(serde::deserialize)
                    .filter(metadata -> decode(record, metadata) instanceof TopicEvent.Change);
        } catch (RuntimeException e) {
            requireSkipped(record, e);
            return Optional.empty();
        }
    }

    private void requireSkipped(MetadataRecord record, RuntimeException e) {
        if (skip.test(record)) {
            return;
        }
        throw ToolFailure.kafka(
                "the record at partition " + record.partition() + ", offset " + record.offset() + " of "
                        + MetadataTopic.NAME + " can't be read (" + e.getMessage()
                        + "). If a newer Kafka wrote it, use a newer Shelfmark; if something else did, add --skip-record "
                        + record.partition() + ":" + record.offset(),
                e);
    }

    private static TopicEvent decode(MetadataRecord record, RemoteLogMetadata metadata) {
        if (metadata instanceof RemoteLogSegmentMetadata added) {
            return new TopicEvent.Change(record, added.topicIdPartition(), KafkaMapping.event(added));
        } else if (metadata instanceof RemoteLogSegmentMetadataUpdate update) {
            return new TopicEvent.Change(record, update.topicIdPartition(), KafkaMapping.event(update));
        } else if (metadata instanceof RemotePartitionDeleteMetadata deletion) {
            return new TopicEvent.Change(record, deletion.topicIdPartition(), KafkaMapping.event(deletion));
        }
        return new TopicEvent.Unusable(record, SkipReason.SNAPSHOT);
    }
}
