package org.apache.kafka.server.log.remote.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.LongConsumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

/** Runs Kafka's own code for one partition on the caller's thread. */
public final class KafkaTasks implements AutoCloseable {

    private final TopicIdPartition partition;
    private final UnifiedLog log;
    private final RemoteLogManager manager;
    private RemoteLogManager.RLMExpirationTask expiration;

    public KafkaTasks(
            TopicIdPartition partition,
            UnifiedLog log,
            LongConsumer raiseLogStart,
            RemoteLogMetadataManager metadata,
            RemoteStorageManager storage,
            Time time,
            Path directory)
            throws IOException {
        this.partition = partition;
        this.log = log;
        var config =
                new RemoteLogManagerConfig(new AbstractConfig(RemoteLogManagerConfig.configDef(), Map.of(), false));
        this.manager =
                new RemoteLogManager(
                        config,
                        1,
                        directory.toString(),
                        "cluster",
                        time,
                        unused -> Optional.of(log),
                        (unused, offset) -> raiseLogStart.accept(offset),
                        new BrokerTopicStats(true),
                        new Metrics(),
                        Optional.empty()) {
                    @Override
                    RemoteStorageManager createRemoteStorageManager() {
                        return storage;
                    }

                    @Override
                    RemoteLogMetadataManager createRemoteLogMetadataManager() {
                        return metadata;
                    }
                };
        this.expiration = manager.new RLMExpirationTask(partition);
    }

    /** Each leadership has a new task, which has yet to find out whether all segments are of its lineage. */
    public void becomeLeader() {
        expiration = manager.new RLMExpirationTask(partition);
    }

    public void expire() throws RemoteStorageException, ExecutionException, InterruptedException {
        expiration.cleanupExpiredRemoteLogSegments();
    }

    public long findHighestRemoteOffset() throws RemoteStorageException {
        return manager.findHighestRemoteOffset(partition, log).offset();
    }

    public long findLogStartOffset() throws RemoteStorageException {
        return manager.findLogStartOffset(partition, log);
    }

    @Override
    public void close() {
        manager.close();
    }

    /** Whether retention counts and expires a segment. */
    public static boolean isInLog(RemoteLogSegmentMetadata segment, long logEnd, NavigableMap<Integer, Long> epochs) {
        return RemoteLogManager.isRemoteSegmentWithinLeaderEpochs(
                segment, logEnd, RemoteLogManager.buildFilteredLeaderEpochMap(epochs));
    }
}
