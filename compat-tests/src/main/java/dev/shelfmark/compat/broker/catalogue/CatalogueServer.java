package dev.shelfmark.compat.broker.catalogue;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;

/**
 * A database server that holds a catalogue, of any store. The settings that it returns have no {@code rlmm.config.}
 * prefix, so they suit both the plugin and the {@code shelfmark} command.
 */
public interface CatalogueServer extends AutoCloseable {

    /** The store's name, such as {@code jdbc}. */
    String store();

    /** The catalogue's address, for display. */
    String address();

    /** The plugin's settings, with the rights of a broker. */
    Map<String, String> brokerSettings();

    /** The settings with which an operator prepares and changes the catalogue. */
    Map<String, String> ownerSettings();

    /** The settings with an auditor's read-only rights. */
    Map<String, String> auditorSettings();

    /** Adds an empty catalogue without clusters to the server, and returns the plugin's settings for it. */
    Map<String, String> addEmpty(String name);

    /** Makes the server unreachable and closes every connection. Its data is kept. */
    void stop();

    /** Undoes {@link #stop}. */
    void resume();

    /** The properties of brokers that load the store's plugin and keep their catalogue here. */
    default Map<String, String> brokerProperties() {
        return PluginDirectory.ofStore(store()).brokerProperties(brokerSettings());
    }

    /** Registers a cluster as ready. */
    default void register(String clusterId) {
        CatalogueAccess.with(ownerSettings()).register(clusterId);
    }

    /** Every record of a partition that the catalogue still has, those of deleted segments included. */
    default List<SegmentRecord> records(String clusterId, Uuid topicId, int partition) {
        return CatalogueAccess.with(ownerSettings()).records(clusterId, topicId, partition);
    }

    /** Changes a partition by the catalogue's rules, as a broker does, whatever the cluster's state. */
    default void write(String clusterId, TopicIdPartition partition, List<MetadataEvent> events) {
        CatalogueAccess.with(brokerSettings()).write(clusterId, partition, events);
    }

    /** Removes a partition's head and leaves its segments, as an incomplete restore might. */
    void loseHead(PartitionKey key);

    /** Stops the server and removes its data. */
    @Override
    void close();
}
