package dev.shelfmark;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.plugin.CataloguePlugin;
import dev.shelfmark.plugin.bridge.KafkaTopicProbe;
import dev.shelfmark.plugin.bridge.TopicProbe;
import dev.shelfmark.plugin.calls.BrokerCalls;
import dev.shelfmark.plugin.config.PluginEnvironment;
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
 * A {@link RemoteLogMetadataManager} that keeps tiered storage metadata in a database. To use it, name it in
 * {@code remote.log.metadata.manager.class.name}. Its settings are in {@code docs/reference/configuration.md}.
 *
 * <p>If a read cannot be answered now, it throws {@link ReplicaNotAvailableException}, which brokers and clients retry.
 * It never returns an empty answer instead. On the broker's remote-log-reader threads, the exception is delayed
 * briefly, because consumers retry at once. A write reports a failure through its future. Only a new upload that has
 * to wait, because the broker has lost touch with its controller or the replica lacks its earlier leader epochs, gets that
 * exception too, so that Kafka does not count a failed upload.
 *
 * <p>A follower whose log was on disk when the broker started gets the same exception for ten seconds when it asks for the
 * highest tiered offset, so that it can truncate first.
 *
 * <p>If no segment holds an offset inside the log, a lookup on those threads gets the next segment, so that consumers
 * pass the gap. Every other caller gets an empty answer. A leader also answers those threads from memory for as long as
 * an outage of the database lasts.
 *
 * <p>Thread-safe. Before {@link #configure}, reads and writes throw {@link IllegalStateException}.
 */
public class CatalogueRemoteLogMetadataManager implements RemoteLogMetadataManager {

    private final TopicProbe topicProbe;
    private final PluginEnvironment environment;
    private volatile @Nullable CataloguePlugin plugin;

    public CatalogueRemoteLogMetadataManager() {
        this(new KafkaTopicProbe(), PluginEnvironment.SYSTEM);
    }

    CatalogueRemoteLogMetadataManager(TopicProbe topicProbe, PluginEnvironment environment) {
        this.topicProbe = topicProbe;
        this.environment = environment;
    }

    /**
     * Checks the settings and starts to connect in the background, so a broker starts even if the database is down.
     *
     * @throws org.apache.kafka.common.config.ConfigException if a setting is invalid; the message names the setting and
     *     says what is allowed
     */
    @Override
    public synchronized void configure(Map<String, ?> configs) {
        if (plugin != null) {
            throw new IllegalStateException("configure() was called before");
        }
        ClassLoader loader = CatalogueRemoteLogMetadataManager.class.getClassLoader();
        CataloguePlugin built = new CataloguePlugin(new RlmmConfig(configs, loader), loader, topicProbe, environment);
        built.start();
        plugin = built;
    }

    @Override
    public CompletableFuture<Void> addRemoteLogSegmentMetadata(RemoteLogSegmentMetadata segment) {
        return calls().add(segment);
    }

    @Override
    public CompletableFuture<Void> updateRemoteLogSegmentMetadata(RemoteLogSegmentMetadataUpdate update) {
        return calls().update(update);
    }

    @Override
    public CompletableFuture<Void> putRemotePartitionDeleteMetadata(RemotePartitionDeleteMetadata deletion) {
        return calls().deletePartition(deletion);
    }

    @Override
    public Optional<RemoteLogSegmentMetadata> remoteLogSegmentMetadata(
            TopicIdPartition partition, int epoch, long offset) throws RemoteStorageException {
        return calls().lookup(partition, epoch, offset);
    }

    @Override
    public Optional<RemoteLogSegmentMetadata> nextSegmentWithTxnIndex(
            TopicIdPartition partition, int epoch, long offset) throws RemoteStorageException {
        return calls().nextWithTxnIndex(partition, epoch, offset);
    }

    @Override
    public Optional<Long> highestOffsetForEpoch(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        return calls().highestOffset(partition, epoch);
    }

    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition)
            throws RemoteStorageException {
        return calls().list(partition);
    }

    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition, int epoch)
            throws RemoteStorageException {
        return calls().list(partition, epoch);
    }

    @Override
    public long remoteLogSize(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        return calls().sizeInBytes(partition, epoch);
    }

    /**
     * Records what this broker leads and follows. Never blocks or throws, because Kafka would then skip the rest of the
     * metadata change.
     */
    @Override
    public void onPartitionLeadershipChanges(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        if (plugin != null) {
            calls().onLeadershipChanges(leaders, followers);
        }
    }

    /** Forgets partitions that this broker no longer has. Never blocks or throws. */
    @Override
    public void onStopPartitions(Set<TopicIdPartition> partitions) {
        if (plugin != null) {
            calls().onStopPartitions(partitions);
        }
    }

    /**
     * Returns whether Kafka may use a partition. Never waits for the database, and never throws, because an exception
     * would end Kafka's task for good.
     */
    @Override
    public boolean isReady(TopicIdPartition partition) {
        return plugin != null && calls().isReady(partition);
    }

    /**
     * Waits a limited time for writes under way, then fails any that are still unfinished. Safe to call twice, and
     * after a failed {@link #configure}.
     */
    @Override
    public void close() {
        if (plugin != null) {
            plugin.close();
        }
    }

    private BrokerCalls calls() {
        return plugin().calls();
    }

    final CataloguePlugin plugin() {
        if (plugin == null) {
            throw new IllegalStateException("the plugin was not configured");
        }
        return plugin;
    }
}
