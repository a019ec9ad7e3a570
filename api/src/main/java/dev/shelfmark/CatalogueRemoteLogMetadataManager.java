package dev.shelfmark;

import dev.shelfmark.plugin.BrokerThread;
import dev.shelfmark.plugin.CataloguePlugin;
import dev.shelfmark.plugin.MetadataService;
import dev.shelfmark.plugin.bridge.Bridge;
import dev.shelfmark.plugin.config.RlmmConfig;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RemoteLogMetadataManager} that keeps the metadata of tiered storage in a database. To use it, name it in
 * {@code remote.log.metadata.manager.class.name}. Its settings are in {@code docs/configuration.md}.
 *
 * <p>If a read cannot be answered now, it throws {@link ReplicaNotAvailableException}, which brokers and clients retry.
 * It never returns an empty answer instead. On the broker's remote-log-reader threads, the exception is delayed by a
 * moment, because consumers retry at once. A write reports a failure through its future.
 *
 * <p>Thread-safe. Before {@link #configure}, reads and writes throw {@link IllegalStateException}.
 */
public class CatalogueRemoteLogMetadataManager implements RemoteLogMetadataManager {

    private volatile @Nullable MetadataService plugin;

    /** Called by the broker, which then calls {@link #configure}. */
    public CatalogueRemoteLogMetadataManager() {}

    /**
     * Checks the settings and starts to connect in the background, so a broker starts even if the database is down.
     *
     * @throws org.apache.kafka.common.config.ConfigException if a setting is invalid; the message names it and says
     *     what is allowed
     */
    @Override
    public synchronized void configure(Map<String, ?> configs) {
        if (plugin != null) {
            throw new IllegalStateException("configure() was called before");
        }
        ClassLoader loader = CatalogueRemoteLogMetadataManager.class.getClassLoader();
        RlmmConfig config = RlmmConfig.of(configs, loader);
        plugin = config.bridge() ? Bridge.start(config, loader) : CataloguePlugin.start(config);
    }

    @Override
    public CompletableFuture<Void> addRemoteLogSegmentMetadata(RemoteLogSegmentMetadata segment) {
        return plugin().addRemoteLogSegmentMetadata(segment);
    }

    @Override
    public CompletableFuture<Void> updateRemoteLogSegmentMetadata(RemoteLogSegmentMetadataUpdate update) {
        return plugin().updateRemoteLogSegmentMetadata(update);
    }

    @Override
    public CompletableFuture<Void> putRemotePartitionDeleteMetadata(RemotePartitionDeleteMetadata deletion) {
        return plugin().putRemotePartitionDeleteMetadata(deletion);
    }

    @Override
    public Optional<RemoteLogSegmentMetadata> remoteLogSegmentMetadata(
            TopicIdPartition partition, int epochForOffset, long offset) throws RemoteStorageException {
        try {
            return plugin().remoteLogSegmentMetadata(partition, epochForOffset, offset);
        } catch (ReplicaNotAvailableException e) {
            throw BrokerThread.delayed(e);
        }
    }

    @Override
    public Optional<RemoteLogSegmentMetadata> nextSegmentWithTxnIndex(
            TopicIdPartition partition, int epoch, long offset) throws RemoteStorageException {
        try {
            return plugin().nextSegmentWithTxnIndex(partition, epoch, offset);
        } catch (ReplicaNotAvailableException e) {
            throw BrokerThread.delayed(e);
        }
    }

    @Override
    public Optional<Long> highestOffsetForEpoch(TopicIdPartition partition, int leaderEpoch)
            throws RemoteStorageException {
        return plugin().highestOffsetForEpoch(partition, leaderEpoch);
    }

    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition)
            throws RemoteStorageException {
        return plugin().listRemoteLogSegments(partition);
    }

    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition, int leaderEpoch)
            throws RemoteStorageException {
        try {
            return plugin().listRemoteLogSegments(partition, leaderEpoch);
        } catch (ReplicaNotAvailableException e) {
            throw BrokerThread.delayed(e);
        }
    }

    @Override
    public long remoteLogSize(TopicIdPartition partition, int leaderEpoch) throws RemoteStorageException {
        return plugin().remoteLogSize(partition, leaderEpoch);
    }

    /** Never blocks or throws: after an exception Kafka would not apply the rest of the change. */
    @Override
    public void onPartitionLeadershipChanges(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        MetadataService started = plugin;
        if (started != null) {
            started.onPartitionLeadershipChanges(leaders, followers);
        }
    }

    /** Never blocks or throws, for the same reason. */
    @Override
    public void onStopPartitions(Set<TopicIdPartition> partitions) {
        MetadataService started = plugin;
        if (started != null) {
            started.onStopPartitions(partitions);
        }
    }

    /** Never blocks or throws: after an exception Kafka would stop the partition's task for good. */
    @Override
    public boolean isReady(TopicIdPartition partition) {
        MetadataService started = plugin;
        return started != null && started.isReady(partition);
    }

    /**
     * Waits a limited time for writes under way, then fails their futures. Safe to call twice, and after a failed
     * {@link #configure}.
     */
    @Override
    public void close() {
        MetadataService started = plugin;
        if (started != null) {
            started.close();
        }
    }

    /** Returns the service that {@link #configure} started. */
    final MetadataService plugin() {
        MetadataService started = plugin;
        if (started == null) {
            throw new IllegalStateException("the plugin was not configured");
        }
        return started;
    }
}
