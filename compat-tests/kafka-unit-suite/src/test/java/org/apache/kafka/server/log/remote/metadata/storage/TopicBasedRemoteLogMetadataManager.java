package org.apache.kafka.server.log.remote.metadata.storage;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.kafkasuite.SuiteCluster;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;

/**
 * The plugin under the name of Kafka's own manager, which it precedes on the class path.
 *
 * <p>All answers come from the plugin. Writes are also passed to the store of Kafka's own manager, because the tests verify
 * calls on a spy of it.
 */
public final class TopicBasedRemoteLogMetadataManager extends CatalogueRemoteLogMetadataManager {

    private static final TopicIdPartition ANY = new TopicIdPartition(Uuid.ONE_UUID, 0, "any");

    private final RemotePartitionMetadataStore spiedStore;
    private boolean configured;

    /** Called by the builder of Kafka's tests. */
    TopicBasedRemoteLogMetadataManager(
            Function<Integer, RemoteLogMetadataTopicPartitioner> unused,
            Supplier<RemotePartitionMetadataStore> spiedStore) {
        this.spiedStore = spiedStore.get();
    }

    /**
     * Gives each manager its own cluster, because some tests share a partition id. Ignores a second call, as Kafka's own
     * manager does.
     */
    @Override
    public synchronized void configure(Map<String, ?> configs) {
        if (configured) {
            return;
        }
        configured = true;
        // These tests expect every segment in its true state. A thread with an unknown name would be taken for Kafka's
        // retention or its copy task, which get other lists on purpose.
        Thread.currentThread().setName("shelfmark-kafkas-tests");
        Map<String, Object> settings = new HashMap<>(configs);
        settings.putAll(SuiteCluster.registerNew().settings());
        super.configure(settings);
    }

    /** Called by the builder, as a broker does. */
    public void onBrokerReady() {}

    /** The builder waits for it. */
    boolean isInitialized() {
        return isReady(ANY);
    }

    @Override
    public void onPartitionLeadershipChanges(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        super.onPartitionLeadershipChanges(leaders, followers);
        for (Set<TopicIdPartition> partitions : List.of(leaders, followers)) {
            partitions.forEach(spiedStore::maybeLoadPartition);
            partitions.forEach(spiedStore::markInitialized);
        }
    }

    @Override
    public CompletableFuture<Void> addRemoteLogSegmentMetadata(RemoteLogSegmentMetadata segment) {
        return super.addRemoteLogSegmentMetadata(segment)
                .thenRun(() -> spiedStore.handleRemoteLogSegmentMetadata(segment));
    }

    @Override
    public CompletableFuture<Void> updateRemoteLogSegmentMetadata(RemoteLogSegmentMetadataUpdate update) {
        return super.updateRemoteLogSegmentMetadata(update)
                .thenRun(() -> spiedStore.handleRemoteLogSegmentMetadataUpdate(update));
    }

    @Override
    public CompletableFuture<Void> putRemotePartitionDeleteMetadata(RemotePartitionDeleteMetadata deletion) {
        return super.putRemotePartitionDeleteMetadata(deletion)
                .thenRun(() -> spiedStore.handleRemotePartitionDeleteMetadata(deletion));
    }
}
