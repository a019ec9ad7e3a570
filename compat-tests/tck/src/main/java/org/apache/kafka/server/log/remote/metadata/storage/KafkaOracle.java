package org.apache.kafka.server.log.remote.metadata.storage;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;

/**
 * Kafka's own cache, fed as Kafka's own manager feeds it, plus the history that is needed to judge differences. It calls
 * package-private methods, so it must have the same class loader as Kafka's classes.
 */
public final class KafkaOracle extends RemoteLogMetadataCache {

    private final Set<RemoteLogSegmentId> deleted = new HashSet<>();
    private final Map<RemoteLogSegmentId, Integer> finishedAt = new HashMap<>();
    private final Map<RemoteLogSegmentId, Set<Integer>> everyEpoch = new HashMap<>();
    private Map<RemoteLogSegmentId, RemoteLogSegmentMetadata> segments = Map.of();
    private int step;

    public KafkaOracle() {
        markInitialized();
    }

    /** Adds a segment. Returns false and skips it if it was deleted, because Kafka's cache would recreate it. */
    public boolean add(RemoteLogSegmentMetadata segment) {
        step++;
        RemoteLogSegmentId id = segment.remoteLogSegmentId();
        if (deleted.contains(id)) {
            return false;
        }
        addCopyInProgressSegment(segment);
        refresh();
        if (segment.equals(segments().get(id))) {
            everyEpoch
                    .computeIfAbsent(id, unused -> new HashSet<>())
                    .addAll(segment.segmentLeaderEpochs().keySet());
        }
        return true;
    }

    /** Applies an update. Like Kafka's own manager, ignores one of an unknown segment. */
    public void update(RemoteLogSegmentMetadataUpdate update) {
        step++;
        RemoteLogSegmentId id = update.remoteLogSegmentId();
        RemoteLogSegmentMetadata before = segments().get(id);
        try {
            updateRemoteLogSegmentMetadata(update);
            refresh();
        } catch (RemoteResourceNotFoundException e) {
            // Kafka's own manager logs it and reports success; nothing has changed.
            return;
        }
        RemoteLogSegmentMetadata after = segments().get(id);
        if (before != null && after == null) {
            deleted.add(id);
        } else if (after != null && after.state() == RemoteLogSegmentState.COPY_SEGMENT_FINISHED) {
            finishedAt.putIfAbsent(id, step);
        }
    }

    /** Every segment that is not deleted. */
    public Map<RemoteLogSegmentId, RemoteLogSegmentMetadata> segments() {
        return segments;
    }

    private void refresh() {
        Map<RemoteLogSegmentId, RemoteLogSegmentMetadata> all = new HashMap<>();
        listAllRemoteLogSegments().forEachRemaining(segment -> all.put(segment.remoteLogSegmentId(), segment));
        segments = Map.copyOf(all);
    }

    /** Returns Kafka's segment for an offset of a leader epoch. */
    public Optional<RemoteLogSegmentMetadata> lookup(int epoch, long offset) {
        return remoteLogSegmentMetadata(epoch, offset);
    }

    /** Returns Kafka's next segment with a transaction index. */
    public Optional<RemoteLogSegmentMetadata> nextWithTxnIndex(int epoch, long offset) {
        return nextSegmentWithTxnIndex(epoch, offset);
    }

    /** Returns Kafka's highest offset of a leader epoch. */
    public Optional<Long> highestOffset(int epoch) {
        return highestOffsetForEpoch(epoch);
    }

    /** Empty when Kafka's cache throws instead of answering. */
    public Optional<List<RemoteLogSegmentMetadata>> list(int epoch) {
        try {
            return Optional.of(Utils.toList(listRemoteLogSegments(epoch)));
        } catch (RemoteResourceNotFoundException e) {
            return Optional.empty();
        }
    }

    /** Whether one segment was finished after another, by the order of the reports. */
    public boolean finishedLater(RemoteLogSegmentMetadata segment, RemoteLogSegmentMetadata than) {
        return finishedAt.getOrDefault(segment.remoteLogSegmentId(), -1)
                > finishedAt.getOrDefault(than.remoteLogSegmentId(), -1);
    }

    /** Whether a segment ever had an epoch. A repeated add may have replaced its epochs since. */
    public boolean onceHad(RemoteLogSegmentId id, int epoch) {
        return everyEpoch.getOrDefault(id, Set.of()).contains(epoch);
    }

    /** Whether a deleted segment once had an epoch. */
    public boolean deletedOnceHad(int epoch) {
        return deleted.stream().anyMatch(id -> onceHad(id, epoch));
    }
}
