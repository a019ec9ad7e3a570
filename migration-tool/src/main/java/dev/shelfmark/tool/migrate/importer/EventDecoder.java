package dev.shelfmark.tool.migrate.importer;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;

/** Decodes records of the metadata topic with Kafka's own serde. */
public final class EventDecoder {

    private final RemoteLogMetadataSerde serde = new RemoteLogMetadataSerde();
    private final Predicate<MetadataRecord> skip;
    private final BiConsumer<MetadataRecord, RemoteLogMetadata> observer;

    /**
     * @param skip decides whether to skip a record that cannot be read. If it returns false, the record causes an error
     */
    public EventDecoder(Predicate<MetadataRecord> skip) {
        this(skip, (record, event) -> {});
    }

    /** Creates a decoder that also passes each readable event to an observer. */
    public EventDecoder(Predicate<MetadataRecord> skip, BiConsumer<MetadataRecord, RemoteLogMetadata> observer) {
        this.skip = skip;
        this.observer = observer;
    }

    /** A change, in both Kafka's representation and the catalogue's. */
    public record Decoded(RemoteLogMetadata metadata, MetadataEvent change) {}

    /**
     * Decodes a record, or returns empty if the record describes no change, or is unreadable and may be skipped.
     *
     * @param ignored receives the reason if the record is a tombstone or a snapshot, neither of which belongs to a
     *     partition
     * @throws CommandException if the record cannot be read and may not be skipped
     */
    public Optional<Decoded> decode(MetadataRecord record, Consumer<SkippedEvents.Reason> ignored) {
        Optional<Decoded> decoded = deserialize(record, ignored);
        decoded.ifPresent(event -> observer.accept(record, event.metadata()));
        return decoded;
    }

    private Optional<Decoded> deserialize(MetadataRecord record, Consumer<SkippedEvents.Reason> ignored) {
        byte[] value = record.value();
        try {
            RemoteLogMetadata metadata = value == null ? null : serde.deserialize(value);
            if (metadata instanceof RemoteLogSegmentMetadata added) {
                return Optional.of(new Decoded(added, KafkaMapping.event(added)));
            } else if (metadata instanceof RemoteLogSegmentMetadataUpdate update) {
                return Optional.of(new Decoded(update, KafkaMapping.event(update)));
            } else if (metadata instanceof RemotePartitionDeleteMetadata deletion) {
                return Optional.of(new Decoded(deletion, KafkaMapping.event(deletion)));
            }
        } catch (RuntimeException e) {
            // Kafka's serde throws various unchecked exceptions for unknown types, versions and contents.
            if (skip.test(record)) {
                return Optional.empty();
            }
            throw CommandException.kafka(
                    "the record at partition " + record.partition() + ", offset " + record.offset() + " of "
                            + MetadataTopic.NAME + " cannot be read (" + e.getMessage()
                            + "). If a newer Kafka wrote it, use a newer Shelfmark. If another program wrote it, add"
                            + " --skip-record " + record.partition() + ":" + record.offset(),
                    e);
        }
        ignored.accept(value == null ? SkippedEvents.Reason.TOMBSTONE : SkippedEvents.Reason.SNAPSHOT);
        return Optional.empty();
    }
}
