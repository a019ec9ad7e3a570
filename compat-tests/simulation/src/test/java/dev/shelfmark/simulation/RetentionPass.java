package dev.shelfmark.simulation;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.jspecify.annotations.Nullable;

/** Kafka's selection of the segments that retention by size deletes, with its arithmetic. */
final class RetentionPass {

    private final BrokerProcess broker;
    private final Partition partition;
    private final Replica log;
    private final Set<RemoteLogSegmentMetadata> counted = new HashSet<>();
    private final Map<Uuid, RemoteLogSegmentMetadata> selected = new LinkedHashMap<>();
    private long bytesOverLimit;
    private long logStart;

    RetentionPass(BrokerProcess broker, Partition partition, Replica log) {
        this.broker = broker;
        this.partition = partition;
        this.log = log;
        this.logStart = log.logStart;
    }

    /**
     * Moves the log start offset, and returns the segments to delete.
     *
     * @param uploading the segment that is being copied, or null
     */
    Collection<RemoteLogSegmentMetadata> run(@Nullable Uuid uploading) throws RemoteStorageException {
        SortedSet<Integer> listedEpochs = new TreeSet<>();
        broker.plugin
                .listRemoteLogSegments(partition.id)
                .forEachRemaining(segment ->
                        listedEpochs.addAll(segment.segmentLeaderEpochs().keySet()));
        if (listedEpochs.isEmpty() || log.epochs.isEmpty()) {
            return List.of();
        }
        addUpSizes();
        walk(uploading);
        for (int epoch : listedEpochs.headSet(log.retainedEpochs().first())) {
            list(epoch).stream()
                    .filter(segment -> segment.segmentLeaderEpochs().lastKey()
                            < log.retainedEpochs().first())
                    .forEach(this::select);
        }
        if (logStart > log.logStart && broker.isRunning()) {
            requireEnoughLeft();
            log.raiseLogStart(logStart);
            partition.retainedFrom = Math.max(partition.retainedFrom, logStart);
        }
        requireOnlyPassedSegments();
        return selected.values();
    }

    private void addUpSizes() throws RemoteStorageException {
        for (int epoch : log.retainedEpochs()) {
            list(epoch).stream()
                    .filter(segment -> segment.state() == COPY_SEGMENT_FINISHED && log.hasRecordsOf(segment))
                    .forEach(counted::add);
        }
        bytesOverLimit = bytesFrom(0) - Partition.RETENTION_BYTES;
    }

    private long bytesFrom(long offset) {
        return log.onlyLocalBytes()
                + counted.stream()
                        .filter(segment -> segment.endOffset() >= offset)
                        .mapToLong(RemoteLogSegmentMetadata::segmentSizeInBytes)
                        .sum();
    }

    /** A segment below the log start offset was counted, but its deletion is no progress. */
    private void walk(@Nullable Uuid uploading) throws RemoteStorageException {
        for (int epoch : log.retainedEpochs()) {
            for (RemoteLogSegmentMetadata segment : list(epoch)) {
                Uuid id = segment.remoteLogSegmentId().id();
                if (id.equals(uploading)) {
                    return;
                }
                if (segment.state() == DELETE_SEGMENT_STARTED || segment.endOffset() < log.logStart) {
                    select(segment);
                } else if (!selected.containsKey(id) && log.hasRecordsOf(segment) && !expire(segment)) {
                    return;
                }
            }
        }
    }

    private boolean expire(RemoteLogSegmentMetadata segment) {
        bytesOverLimit -= segment.segmentSizeInBytes();
        if (bytesOverLimit >= 0) {
            logStart = Math.max(logStart, segment.endOffset() + 1);
            select(segment);
        }
        return bytesOverLimit >= 0;
    }

    private void select(RemoteLogSegmentMetadata segment) {
        selected.putIfAbsent(segment.remoteLogSegmentId().id(), segment);
    }

    /** What Kafka counts of the segments that it has not selected must still fill the limit. */
    private void requireEnoughLeft() {
        counted.removeIf(
                segment -> selected.containsKey(segment.remoteLogSegmentId().id()));
        if (bytesFrom(log.logStart) < Partition.RETENTION_BYTES) {
            broker.violate(
                    "gives up too many records of " + partition + ": only " + bytesFrom(log.logStart) + " are left");
        }
    }

    /** Whichever log a finished segment belongs to, it must stay until the start of the current one has passed it. */
    private void requireOnlyPassedSegments() {
        for (RemoteLogSegmentMetadata segment : selected.values()) {
            if (segment.state() == COPY_SEGMENT_FINISHED
                    && segment.endOffset() >= Math.max(logStart, partition.retainedFrom)) {
                broker.violate("deletes the offsets of " + partition + " from " + segment.startOffset() + " in epochs "
                        + segment.segmentLeaderEpochs().keySet() + ", although the log starts at " + logStart);
            }
        }
    }

    private List<RemoteLogSegmentMetadata> list(int epoch) throws RemoteStorageException {
        List<RemoteLogSegmentMetadata> listed = new ArrayList<>();
        broker.plugin.listRemoteLogSegments(partition.id, epoch).forEachRemaining(listed::add);
        return listed;
    }
}
