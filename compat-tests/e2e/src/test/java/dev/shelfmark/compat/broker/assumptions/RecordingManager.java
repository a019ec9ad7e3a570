package dev.shelfmark.compat.broker.assumptions;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.broker.assumptions.Call.Kind;
import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.plugin.broker.ControllerMetricsReader;
import dev.shelfmark.plugin.broker.LogMetricsReader;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/**
 * The plugin, with each of Kafka's calls noted in a {@link CallLog} before the plugin gets it. Most of what we assume is
 * about who calls and in which order, and the plugin would hide a change there for as long as nothing else goes wrong.
 * This class runs inside the broker, so it must not use the test libraries.
 */
public final class RecordingManager extends CatalogueRemoteLogMetadataManager {
    /** The system property that names the directory of the call logs. */
    static final String DIRECTORY_PROPERTY = "shelfmark.calls.directory";

    private final Path directory = Path.of(System.getProperty(DIRECTORY_PROPERTY));
    private final Map<RemoteLogSegmentId, Long> startOffsets = new ConcurrentHashMap<>();
    private volatile int brokerId;

    @Override
    public synchronized void configure(Map<String, ?> configs) {
        CallLog log = new CallLog(directory, CallLog.NO_TOPIC);
        try {
            super.configure(configs);
        } catch (ConfigException e) {
            log.append(Kind.CONFIGURE, String.valueOf(e.getMessage()));
            throw e;
        }
        brokerId =
                Integer.parseInt(String.valueOf(configs.get(configs.containsKey("node.id") ? "node.id" : "broker.id")));
        log.append(Kind.CONFIGURE, "");
    }

    @Override
    public CompletableFuture<Void> addRemoteLogSegmentMetadata(RemoteLogSegmentMetadata segment) {
        startOffsets.put(segment.remoteLogSegmentId(), segment.startOffset());
        return write(
                Kind.COPY_SEGMENT_STARTED,
                segment.remoteLogSegmentId(),
                () -> super.addRemoteLogSegmentMetadata(segment));
    }

    @Override
    public CompletableFuture<Void> updateRemoteLogSegmentMetadata(RemoteLogSegmentMetadataUpdate update) {
        return write(
                Kind.valueOf(update.state().name()),
                update.remoteLogSegmentId(),
                () -> super.updateRemoteLogSegmentMetadata(update));
    }

    private CompletableFuture<Void> write(Kind kind, RemoteLogSegmentId id, Supplier<CompletableFuture<Void>> write) {
        CallLog log = logOf(id.topicIdPartition());
        Object subject = subjectOf(kind, id);
        if (log.isRefused(kind, subject)) {
            log.append(kind, subject, Call.REFUSED);
            return failingLater();
        }
        log.append(kind, subject, id.id().toString());
        return log.isHeld(kind) ? write.get().thenCompose(written -> released(log, kind)) : write.get();
    }

    /** A database takes time to fail, so only a Kafka that waits for the answer learns of the failure. */
    private static CompletableFuture<Void> failingLater() {
        CompletableFuture<Void> answer = new CompletableFuture<>();
        CompletableFuture.delayedExecutor(300, MILLISECONDS)
                .execute(() ->
                        answer.completeExceptionally(new RemoteStorageException("a test has refused this write")));
        return answer;
    }

    /** An upload goes by its start offset, because each attempt has a new id. */
    private Object subjectOf(Kind write, RemoteLogSegmentId segment) {
        if (write == Kind.COPY_SEGMENT_STARTED || write == Kind.COPY_SEGMENT_FINISHED) {
            return startOffsets.getOrDefault(segment, -1L);
        }
        Uuid id = segment.id();
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    private static CompletableFuture<Void> released(CallLog log, Kind kind) {
        return CompletableFuture.supplyAsync(
                        () -> log.isHeld(kind), CompletableFuture.delayedExecutor(100, MILLISECONDS))
                .thenCompose(isHeld -> isHeld ? released(log, kind) : CompletableFuture.allOf());
    }

    @Override
    public CompletableFuture<Void> putRemotePartitionDeleteMetadata(RemotePartitionDeleteMetadata deletion) {
        logOf(deletion.topicIdPartition()).append(Kind.DELETE_PARTITION, "");
        return super.putRemotePartitionDeleteMetadata(deletion);
    }

    @Override
    public Optional<RemoteLogSegmentMetadata> remoteLogSegmentMetadata(
            TopicIdPartition partition, int epoch, long offset) throws RemoteStorageException {
        beforeRead(Kind.LOOKUP, partition, epoch);
        return super.remoteLogSegmentMetadata(partition, epoch, offset);
    }

    @Override
    public Optional<RemoteLogSegmentMetadata> nextSegmentWithTxnIndex(
            TopicIdPartition partition, int epoch, long offset) throws RemoteStorageException {
        beforeRead(Kind.NEXT_WITH_TXN_INDEX, partition, epoch);
        return super.nextSegmentWithTxnIndex(partition, epoch, offset);
    }

    @Override
    public Optional<Long> highestOffsetForEpoch(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        beforeRead(Kind.HIGHEST_OFFSET, partition, epoch);
        return super.highestOffsetForEpoch(partition, epoch);
    }

    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition)
            throws RemoteStorageException {
        beforeRead(Kind.LIST, partition, "");
        logOf(partition).append(Kind.METRICS, LogMetricsReader.read(partition.topic(), partition.partition()));
        ControllerMetricsReader.read(brokerId)
                .forEach((metric, value) -> new CallLog(directory, metric).append(Kind.METRICS, value.toString()));
        return new WatchedList(super.listRemoteLogSegments(partition), logOf(partition));
    }

    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition, int epoch)
            throws RemoteStorageException {
        beforeRead(Kind.LIST_EPOCH, partition, epoch);
        return super.listRemoteLogSegments(partition, epoch);
    }

    @Override
    public long remoteLogSize(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        beforeRead(Kind.SIZE, partition, epoch);
        return super.remoteLogSize(partition, epoch);
    }

    private void beforeRead(Kind kind, TopicIdPartition partition, Object subject) {
        CallLog log = logOf(partition);
        if (log.isRefused(kind, subject)) {
            log.append(kind, subject, Call.REFUSED);
            throw KafkaExceptions.notReady("a test has refused this read");
        }
        log.append(kind, subject, "");
    }

    @Override
    public void onPartitionLeadershipChanges(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        leaders.forEach(partition -> logOf(partition).append(Kind.ANNOUNCE, "leader"));
        followers.forEach(partition -> logOf(partition).append(Kind.ANNOUNCE, "follower"));
        super.onPartitionLeadershipChanges(leaders, followers);
    }

    @Override
    public void onStopPartitions(Set<TopicIdPartition> partitions) {
        partitions.forEach(partition -> logOf(partition).append(Kind.STOP, ""));
        super.onStopPartitions(partitions);
    }

    @Override
    public boolean isReady(TopicIdPartition partition) {
        CallLog log = logOf(partition);
        log.append(Kind.IS_READY, "");
        return !log.isRefused(Kind.IS_READY, "") && super.isReady(partition);
    }

    private CallLog logOf(TopicIdPartition partition) {
        return new CallLog(directory, partition.topic());
    }

    private static final class WatchedList implements Iterator<RemoteLogSegmentMetadata> {
        private final Iterator<RemoteLogSegmentMetadata> segments;
        private final CallLog log;
        private final StringJoiner ids = new StringJoiner(" ");

        WatchedList(Iterator<RemoteLogSegmentMetadata> segments, CallLog log) {
            this.segments = segments;
            this.log = log;
        }

        @Override
        public boolean hasNext() {
            boolean hasNext = segments.hasNext();
            if (!hasNext) {
                log.append(Kind.END_OF_LIST, ids.toString());
            }
            return hasNext;
        }

        @Override
        public RemoteLogSegmentMetadata next() {
            RemoteLogSegmentMetadata segment = segments.next();
            ids.add(segment.remoteLogSegmentId().id().toString());
            return segment;
        }
    }
}
