package dev.shelfmark.compat.broker.catalogue;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.harness.StoreHarness;
import dev.shelfmark.compat.harness.WriteFault;
import dev.shelfmark.compat.store.TestPartition;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;

/**
 * A database server that holds a catalogue, of any store. The settings that it returns have no {@code rlmm.config.}
 * prefix, so they suit both the plugin and the {@code shelfmark} command.
 */
public interface CatalogueServer extends AutoCloseable {

    StoreProvider provider();

    /** The catalogue's address, for display. */
    String address();

    /** The plugin's settings, with the privileges of a broker. */
    Map<String, String> brokerSettings();

    /** The settings with which an operator prepares and changes the catalogue. */
    Map<String, String> ownerSettings();

    /** The settings with an auditor's read-only privileges. */
    Map<String, String> auditorSettings();

    /** Adds an empty catalogue without clusters to the server, and returns the plugin's settings for it. */
    Map<String, String> addEmpty(String name);

    /** Makes the server unreachable and closes every connection. Its data is kept. */
    void stop();

    /** Undoes {@link #stop}. */
    void resume();

    /** The properties of brokers that load the store's plugin and keep their catalogue here. */
    default Map<String, String> brokerProperties() {
        return brokerProperties(brokerSettings());
    }

    /** Like {@link #brokerProperties()}, with other settings for the plugin. */
    default Map<String, String> brokerProperties(Map<String, String> settings) {
        Map<String, String> properties = new HashMap<>();
        properties.put("remote.log.metadata.manager.class.name", "dev.shelfmark.CatalogueRemoteLogMetadataManager");
        properties.put("remote.log.metadata.manager.class.path", pluginDirectory() + "/*");
        settings.forEach((key, value) -> properties.put("rlmm.config." + key, value));
        return properties;
    }

    /** The directory of jars that an operator puts on a broker. */
    default Path pluginDirectory() {
        String store = provider().name();
        return KafkaDistribution.built(store + "-store", "shelfmark-" + store + "-");
    }

    /** Opens the administration, with the owner's privileges. */
    default StoreAdministration administration() {
        return provider().open(context(ownerSettings())).administration();
    }

    /** Creates the schema in the catalogue that an owner's settings name. */
    default void migrate(Map<String, String> settings) {
        try (StoreAdministration administration =
                provider().open(context(settings)).administration()) {
            administration.migrate();
        }
    }

    private StoreContext context(Map<String, String> settings) {
        return new StoreContext(
                provider().configDef().parse(settings), StoreHarness.A_DAY, "shelfmark-compat", StoreListener.NONE);
    }

    /** Registers a cluster as ready. */
    default void register(String clusterId) {
        ClusterRecord ready =
                new ClusterRecord(clusterId, ClusterState.READY, 1, Instant.now(), "test", "a new cluster");
        try (StoreAdministration administration = administration()) {
            if (!administration.putCluster(ready)) {
                throw new IllegalStateException("cluster " + clusterId + " is already registered");
            }
        }
    }

    /** Every record of a partition that the catalogue still has, those of deleted segments included. */
    default List<SegmentRecord> records(String clusterId, Uuid topicId, int partition) {
        PartitionKey key = KafkaMapping.key(clusterId, new TopicIdPartition(topicId, partition, ""));
        try (CatalogueStore store = provider().open(context(ownerSettings()))) {
            return new TestPartition(store, key).select(new Selection.ChangedSince(0));
        }
    }

    /** Changes a partition by the catalogue's rules, as a broker does, whatever the cluster's state. */
    default void write(String clusterId, TopicIdPartition partition, List<MetadataEvent> events) {
        PartitionKey key = KafkaMapping.key(clusterId, partition);
        try (CatalogueStore store = provider().open(context(brokerSettings()))) {
            new SegmentCatalogue(store, CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run)
                    .writer()
                    .write(key, partition.topic(), events, Deadline.in(Duration.ofSeconds(30)));
        }
    }

    /** Removes a partition's head and leaves its segments, as an incomplete restore might. */
    void loseHead(PartitionKey key);

    /** Removes the highest offset of a leader epoch, and leaves the head and the segments. */
    void loseHighestOffset(PartitionKey key, int epoch);

    /** Makes brokers' writes of segments fail, while reads go on. */
    WriteFault.Injection inject(WriteFault fault);

    /** Stops the server and removes its data. */
    @Override
    void close();
}
