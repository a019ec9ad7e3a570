package dev.shelfmark.tool.support.kafka;

import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Describes, reads and writes the topic in which Kafka's own manager keeps its metadata. Every call has a time limit. */
public interface MetadataTopicClient {

    /** Returns the topic's offsets and settings; empty only if the brokers say that it does not exist. */
    Optional<MetadataTopic> describe();

    /** Returns whether the topic exists. Works while its partitions have no leader. */
    boolean exists();

    /** Creates a reader of the topic. */
    MetadataReader reader();

    /**
     * Writes records without a key to the topic, as Kafka's own manager does, and waits until all in-sync
     * replicas have them.
     *
     * @param writing is called once, and passes the records to the {@link Writer} in the order in which to write them
     */
    void write(Consumer<Writer> writing);

    /** Takes a record's partition and value. */
    interface Writer extends BiConsumer<Integer, byte[]> {

        /** Waits until all records so far are written. */
        default void flush() {}
    }

    /** Deletes the topic's records before the given offset in each partition, on all live replicas. */
    void deleteBefore(Map<Integer, Long> offsets);

    /**
     * Creates the topic as Kafka's own manager would: not tiered, not compacted, with unlimited retention.
     * Does nothing if it exists.
     */
    void create(int partitions, short replicationFactor);

    /** Returns whether this login's ACLs let it create the topic. Creates nothing. */
    boolean mayCreate();
}
