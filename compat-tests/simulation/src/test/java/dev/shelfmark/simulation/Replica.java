package dev.shelfmark.simulation;

import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.plugin.broker.Lineage;
import dev.shelfmark.plugin.broker.LocalLogs.LogStart;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/** One broker's log of a partition, as Kafka keeps it. A record takes one byte. */
final class Replica {

    final int broker;

    /** The start offset of each leader epoch that has records. */
    final NavigableMap<Integer, Long> epochs = new TreeMap<>();

    /** The first offset of each local segment. The last segment is active. */
    final NavigableSet<Long> segments = new TreeSet<>(Set.of(0L));

    long logStart;
    long logEnd;
    boolean isInSync;

    /** Whether it fetches nothing, although its broker runs. */
    boolean isLagging;

    /** Whether its local retention has yet to run, so that tiered records stay on its disk. */
    boolean keepsTieredRecords;

    /** Kafka saves the log start offset once a minute, so a kill sets it back. */
    long savedLogStart;

    /** Where the file of leader epochs begins. Kafka cuts it as soon as a running broker moves the log start offset. */
    private long epochFileStart;

    /** What the plugin has said is tiered. Kafka has it only in memory. */
    long highestTiered = -1;

    /** Until when it still counts as a follower that has just started, and that Kafka's own manager would tell nothing. */
    long startEndsAtNanos = Long.MIN_VALUE;

    Replica(int broker) {
        this.broker = broker;
    }

    long localStart() {
        return segments.first();
    }

    void raiseLogStart(long offset) {
        if (offset > logStart) {
            logStart = offset;
            epochFileStart = Math.max(epochFileStart, offset);
        }
    }

    /** Returns what the plugin reads from this log's folder. */
    EpochOffset lastRemoteOffset() {
        long offset = localStart() - 1;
        return offset < epochFileStart ? EpochOffset.NONE : new EpochOffset(epochAt(offset), offset);
    }

    /** Returns the log start as the plugin reads it. */
    LogStart logStartOnDisk() {
        List<EpochOffset> starts = epochs.entrySet().stream()
                .map(epoch -> new EpochOffset(epoch.getKey(), Math.max(epoch.getValue(), epochFileStart)))
                .toList();
        return new LogStart(logStart, epochAt(logStart), localStart(), false, new Lineage(starts));
    }

    int epochAt(long offset) {
        int found = epochs.isEmpty() ? 0 : epochs.firstKey();
        for (Map.Entry<Integer, Long> epoch : epochs.entrySet()) {
            found = epoch.getValue() <= offset ? epoch.getKey() : found;
        }
        return found;
    }

    /** Returns the offset after the last record of an epoch, or of the epochs before it. */
    long endOf(int epoch) {
        Map.Entry<Integer, Long> next = epochs.higherEntry(epoch);
        return next == null ? logEnd : next.getValue();
    }

    /** Returns the epochs from that of the log start on, as Kafka's cache has them. */
    NavigableSet<Integer> retainedEpochs() {
        return epochs.navigableKeySet().tailSet(epochAt(logStart), true);
    }

    /** Returns the epochs of a range of offsets, as a segment's metadata has them. */
    NavigableMap<Integer, Long> epochsBetween(long first, long last) {
        NavigableMap<Integer, Long> within = new TreeMap<>(epochs.subMap(epochAt(first), true, epochAt(last), true));
        within.put(epochAt(first), first);
        return within;
    }

    /** Whether all records of a segment are those of this log. After an unclean election some are not. */
    boolean hasRecordsOf(RemoteLogSegmentMetadata segment) {
        return segment.endOffset() < logEnd
                && segment.segmentLeaderEpochs().equals(epochsBetween(segment.startOffset(), segment.endOffset()));
    }

    /** Whether a segment has this log's record at an offset. */
    boolean holds(RemoteLogSegmentMetadata segment, long offset) {
        NavigableMap<Integer, Long> starts = segment.segmentLeaderEpochs();
        int epoch = epochAt(offset);
        Map.Entry<Integer, Long> next = starts.higherEntry(epoch);
        return starts.getOrDefault(epoch, Long.MAX_VALUE) <= offset
                && offset < (next == null ? segment.endOffset() + 1 : next.getValue());
    }

    /** Returns the first offset at which this log and another one differ. */
    long divergenceFrom(Replica other) {
        for (int epoch : epochs.descendingKeySet()) {
            if (other.epochs.containsKey(epoch)) {
                return Math.min(endOf(epoch), other.endOf(epoch));
            }
        }
        return 0;
    }

    /** Like Kafka, this does not lower what the replica counts as tiered. */
    void truncateTo(long offset) {
        logEnd = offset;
        epochs.values().removeIf(start -> start >= offset);
        segments.removeIf(start -> start > offset);
    }

    /** Drops all local records, and continues at an offset of the leader's log. */
    void restartAt(long offset, Replica leader) {
        epochs.clear();
        epochs.putAll(leader.epochs);
        segments.clear();
        segments.add(offset);
        epochFileStart = leader.logStart;
        logStart = Math.min(logStart, leader.logStart);
        savedLogStart = Math.min(savedLogStart, logStart);
        truncateTo(offset);
    }

    /** Local retention keeps nothing that is tiered or expired. */
    void dropLocalSegments(long highestDispensable) {
        while (segments.size() > 1
                && Objects.requireNonNull(segments.higher(localStart()))
                        <= Math.max(highestDispensable + 1, logStart)) {
            segments.pollFirst();
        }
    }

    /** Returns the bytes of the local segments that Kafka does not take for tiered. */
    long onlyLocalBytes() {
        Long first = segments.higher(highestTiered);
        return first == null ? 0 : logEnd - first;
    }

    /** Kafka's {@code findHighestRemoteOffset}. Returns -1 if nothing is tiered. */
    long askForHighestTiered(RemoteLogMetadataManager plugin, TopicIdPartition id) throws RemoteStorageException {
        for (int epoch : retainedEpochs().descendingSet()) {
            Optional<Long> highest = plugin.highestOffsetForEpoch(id, epoch);
            if (highest.isPresent()) {
                return Math.min(highest.get(), endOf(epoch) - 1);
            }
        }
        return -1;
    }
}
