package dev.shelfmark;

import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.kafka.TopicCall;
import dev.shelfmark.plugin.CataloguePlugin;
import dev.shelfmark.plugin.bridge.Bridge;
import dev.shelfmark.plugin.bridge.KafkaTopicProbe;
import dev.shelfmark.plugin.bridge.TopicProbe;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.plugin.broker.FollowerPolls;
import dev.shelfmark.plugin.broker.RetentionGuard;
import dev.shelfmark.plugin.broker.RetentionPasses;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.writes.WriteRequest;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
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

    private final PluginEnvironment environment;
    private final FollowerPolls polls;
    private final RetentionGuard retentionGuard = RetentionGuard.forThisBroker();
    private final RetentionPasses retentionPasses = new RetentionPasses();
    private final TopicProbe topicProbe;
    private volatile @Nullable CataloguePlugin plugin;

    /** Null unless the broker is in bridge mode. Set before {@link #plugin}, so read it after that. */
    private volatile @Nullable Bridge bridge;

    /** Called by the broker, which then calls {@link #configure}. */
    public CatalogueRemoteLogMetadataManager() {
        this(new KafkaTopicProbe(), PluginEnvironment.SYSTEM);
    }

    CatalogueRemoteLogMetadataManager(TopicProbe topicProbe, PluginEnvironment environment) {
        this.environment = environment;
        this.polls = new FollowerPolls(environment.ticker());
        this.topicProbe = topicProbe;
    }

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
        RlmmConfig config = new RlmmConfig(configs, loader);
        if (config.bridge()) {
            bridge = new Bridge(config, loader, topicProbe);
        }
        CataloguePlugin created = bridge == null ? new CataloguePlugin(config, environment) : bridge.catalogue();
        created.start(bridge);
        plugin = created;
    }

    @Override
    public CompletableFuture<Void> addRemoteLogSegmentMetadata(RemoteLogSegmentMetadata segment) {
        TopicIdPartition partition = segment.topicIdPartition();
        // A leader asks for the highest offset only once, before its first upload, even if nothing was tiered then.
        retentionGuard.onHighestOffsetKnown(partition);
        return write(new WriteRequest(
                "add", partition, KafkaMapping.event(segment), topic -> topic.addRemoteLogSegmentMetadata(segment)));
    }

    @Override
    public CompletableFuture<Void> updateRemoteLogSegmentMetadata(RemoteLogSegmentMetadataUpdate update) {
        MetadataEvent event =
                KafkaMapping.event(update).because(BrokerThread.current().deletionReason());
        CompletableFuture<Void> written = write(new WriteRequest(
                "update", update.topicIdPartition(), event, topic -> topic.updateRemoteLogSegmentMetadata(update)));
        return retentionPasses.trackUpdate(update, written);
    }

    @Override
    public CompletableFuture<Void> putRemotePartitionDeleteMetadata(RemotePartitionDeleteMetadata deletion) {
        return write(new WriteRequest(
                "delete-partition",
                deletion.topicIdPartition(),
                KafkaMapping.event(deletion),
                topic -> topic.putRemotePartitionDeleteMetadata(deletion)));
    }

    private CompletableFuture<Void> write(WriteRequest request) {
        CataloguePlugin started = plugin();
        return bridge == null ? started.write(request) : bridge.write(request);
    }

    @Override
    public Optional<RemoteLogSegmentMetadata> remoteLogSegmentMetadata(
            TopicIdPartition partition, int epoch, long offset) throws RemoteStorageException {
        return read(
                "lookup",
                catalogue -> lookup(catalogue, key(partition), epoch, offset).map(toKafka(partition)),
                topic -> topic.remoteLogSegmentMetadata(partition, epoch, offset));
    }

    /** A replica fetcher's lookup may be the one with which a replica starts its log. A consumer's drops no local data. */
    private Optional<SegmentRecord> lookup(SegmentCatalogue catalogue, PartitionKey key, int epoch, long offset) {
        Optional<SegmentRecord> found = catalogue.lookup(key, epoch, offset, Function.identity());
        return BrokerThread.current() == BrokerThread.OTHER
                ? plugin().failover().journalled(key, found)
                : found;
    }

    @Override
    public Optional<RemoteLogSegmentMetadata> nextSegmentWithTxnIndex(
            TopicIdPartition partition, int epoch, long offset) throws RemoteStorageException {
        return read(
                "next-with-txn-index",
                catalogue -> catalogue.nextWithTxnIndex(key(partition), epoch, offset, toKafka(partition)),
                topic -> topic.nextSegmentWithTxnIndex(partition, epoch, offset));
    }

    @Override
    public Optional<Long> highestOffsetForEpoch(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        Optional<Long> highest = read(
                "highest-offset",
                catalogue -> highestOffset(catalogue, key(partition), epoch),
                topic -> topic.highestOffsetForEpoch(partition, epoch));
        // An answer from the topic counts too: Kafka does not ask again after a cutover.
        if (highest.isPresent() && BrokerThread.current() == BrokerThread.FOLLOWER) {
            retentionGuard.onFollowerPoll(partition, highest.get());
        } else if (highest.isPresent()) {
            retentionGuard.onHighestOffsetKnown(partition);
        }
        return highest;
    }

    private Optional<Long> highestOffset(SegmentCatalogue catalogue, PartitionKey key, int epoch) {
        Optional<Long> highest = BrokerThread.current() == BrokerThread.FOLLOWER
                ? polls.highestOffset(catalogue, key, epoch)
                : catalogue.highestOffset(key, epoch);
        return plugin().failover().journalled(key, epoch, highest);
    }

    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition)
            throws RemoteStorageException {
        retentionPasses.end();
        try {
            return retentionPasses.begin(
                    partition,
                    read(
                            "list",
                            catalogue -> list(catalogue, partition),
                            topic -> topic.listRemoteLogSegments(partition)));
        } catch (ReplicaNotAvailableException e) {
            if (BrokerThread.current() == BrokerThread.METADATA) {
                plugin().deletions().logAbandoned(partition, e);
            }
            throw e;
        }
    }

    private Iterator<RemoteLogSegmentMetadata> list(SegmentCatalogue catalogue, TopicIdPartition partition) {
        Iterator<RemoteLogSegmentMetadata> segments = catalogue.list(key(partition), toKafka(partition));
        if (BrokerThread.current() == BrokerThread.METADATA) {
            return plugin().listedForDeletion(partition, segments);
        }
        if (BrokerThread.current().mayRunRetention() && segments.hasNext()) {
            retentionGuard.check(partition, () -> catalogue.highestOffsets(key(partition)));
        }
        return plugin().metrics().led().trackSize(partition, segments);
    }

    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition, int epoch)
            throws RemoteStorageException {
        Iterator<RemoteLogSegmentMetadata> segments = read(
                "list-epoch",
                catalogue -> catalogue.list(key(partition), epoch, toKafka(partition)),
                topic -> topic.listRemoteLogSegments(partition, epoch));
        return retentionPasses.ofEpoch(partition, segments);
    }

    @Override
    public long remoteLogSize(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        return read(
                "size",
                catalogue -> catalogue.sizeInBytes(key(partition), epoch),
                topic -> topic.remoteLogSize(partition, epoch));
    }

    /** Asks the catalogue, or in bridge mode Kafka's own manager while its topic is the source of truth. */
    private <T> T read(String call, Function<SegmentCatalogue, T> ofCatalogue, TopicCall<T> ofTopic)
            throws RemoteStorageException {
        CataloguePlugin started = plugin();
        try {
            return bridge != null && bridge.readsTopic()
                    ? bridge.topic().read(ofTopic)
                    : started.read(call, ofCatalogue);
        } catch (ReplicaNotAvailableException e) {
            retentionPasses.onReadFailure();
            throw BrokerThread.delayed(e);
        } catch (RemoteStorageException | RuntimeException e) {
            retentionPasses.onReadFailure();
            throw e;
        }
    }

    private PartitionKey key(TopicIdPartition partition) {
        return plugin().key(partition);
    }

    private static Function<SegmentRecord, RemoteLogSegmentMetadata> toKafka(TopicIdPartition partition) {
        return segment -> KafkaMapping.segment(partition, segment);
    }

    /** Records what this broker leads and follows. Never blocks or throws: Kafka would not apply the rest of the change. */
    @Override
    public void onPartitionLeadershipChanges(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        if (plugin != null) {
            retentionGuard.onBecomeLeader(leaders);
            retentionGuard.onResignation(followers);
            retentionPasses.onBecomeLeader(leaders);
            retentionPasses.onResignation(followers);
            plugin.onLeadershipChanges(leaders, followers);
        }
        if (bridge != null) {
            bridge.topic().onLeadershipChanges(leaders, followers);
        }
    }

    /** Forgets partitions that this broker no longer has. Never blocks or throws, for the same reason. */
    @Override
    public void onStopPartitions(Set<TopicIdPartition> partitions) {
        if (plugin != null) {
            retentionGuard.onStopPartitions(partitions);
            partitions.forEach(partition -> polls.forget(key(partition)));
            retentionPasses.onResignation(partitions);
            plugin.onStopPartitions(partitions);
        }
        if (bridge != null) {
            bridge.topic().onStopPartitions(partitions);
        }
    }

    /** Returns whether Kafka may use a partition. Never blocks or throws: Kafka would stop its task permanently. */
    @Override
    public boolean isReady(TopicIdPartition partition) {
        // Each of Kafka's tasks begins with this call.
        retentionPasses.end();
        return plugin != null && (bridge == null ? plugin.isReady(partition) : bridge.isReady(partition));
    }

    /**
     * Waits a limited time for writes under way, then fails their futures. Safe to call twice, and after a failed
     * {@link #configure}.
     */
    @Override
    public void close() {
        if (plugin != null) {
            // One deadline for both, as they may have the same writes.
            Deadline deadline = Deadline.in(plugin.closeTimeout(), environment.ticker());
            if (bridge != null) {
                bridge.close(deadline);
            }
            plugin.close(deadline);
        }
    }

    final CataloguePlugin plugin() {
        if (plugin == null) {
            throw new IllegalStateException("the plugin was not configured");
        }
        return plugin;
    }
}
