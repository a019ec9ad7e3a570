package dev.shelfmark.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.LongStream;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/**
 * Reads every retained record that a replica no longer has on its disk, from the leader or from a follower. An answer may be
 * refused, but never wrong. Answers about expired records do not count: a leader may not have learned the log start yet.
 */
record TieredReads(BrokerProcess broker, Partition partition, Replica replica) {

    /** Reads, seeks and searches all that is tiered. Returns false if anything was refused. */
    boolean tryEverything(EventLoop loop) {
        boolean isAnswered = KafkaThread.READER.run(loop, this::readTieredRecords);
        isAnswered &= KafkaThread.READER.run(loop, this::seekEveryTieredRecord);
        for (long offset = replica.logStart; offset < replica.localStart(); offset += 7) {
            long from = offset;
            isAnswered &= KafkaThread.READER.run(loop, () -> findAbortedTransaction(from));
        }
        return isAnswered;
    }

    /** A consumer gets past whatever has been given up, and skips nothing else. */
    void readTieredRecords() throws RemoteStorageException {
        long offset = Math.max(partition.retainedFrom, replica.logStart);
        while (offset < replica.localStart()) {
            RemoteLogSegmentMetadata found = broker.plugin
                    .remoteLogSegmentMetadata(partition.id, replica.epochAt(offset), offset)
                    .orElse(null);
            long intact = partition.firstIntact(replica, offset);
            if (found == null) {
                // Only a later segment leads past a gap, and the broker's own records may not be tiered yet.
                if (intact < replica.localStart()) {
                    broker.violate("cannot read offset " + intact + " of " + partition + ": no segment at " + offset);
                }
                return;
            }
            long first = Math.max(offset, found.startOffset());
            if (first > Math.min(intact, replica.localStart()) || !replica.holds(found, first)) {
                broker.violate("leads a consumer of " + partition + " from offset " + offset + " to " + found);
                return;
            }
            if (!partition.bucket.containsKey(found.remoteLogSegmentId().id())) {
                // The consumer waits here until the operator has retired the row.
                if (!partition.lostSegments.contains(found.remoteLogSegmentId().id())) {
                    broker.violate("cannot read offset " + offset + " of " + partition + ": no object");
                }
                return;
            }
            partition.passes += first > offset ? 1 : 0;
            offset = Math.min(found.endOffset() + 1, replica.endOf(replica.epochAt(first)));
        }
    }

    /**
     * Kafka seeks by time in each epoch's list, and only afterwards on its disk, from which local retention may by then
     * have dropped whatever is tiered. If a record is in neither, a seek for its timestamp lands too late.
     */
    void seekEveryTieredRecord() throws RemoteStorageException {
        // A reader does not ask this. It ends the cycle of retention that our only thread may have run before.
        boolean unused = broker.plugin.isReady(partition.id);
        long firstThatStays = Math.max(
                replica.localStart(),
                Objects.requireNonNullElse(replica.segments.floor(replica.highestTiered + 1), 0L));
        for (int epoch : List.copyOf(replica.retainedEpochs())) {
            List<RemoteLogSegmentMetadata> listed = new ArrayList<>();
            broker.plugin.listRemoteLogSegments(partition.id, epoch).forEachRemaining(listed::add);
            listed.removeIf(segment -> segment.state() != RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
            LongStream.range(Math.max(partition.retainedFrom, replica.logStart), firstThatStays)
                    .filter(offset -> replica.epochAt(offset) == epoch)
                    .filter(offset -> partition.firstIntact(replica, offset) == offset)
                    .filter(offset -> listed.stream().noneMatch(segment -> replica.holds(segment, offset)))
                    .findFirst()
                    .ifPresent(offset -> broker.violate("seeks past offset " + offset + " of " + partition));
        }
    }

    /** Without the marker, a consumer would take aborted records for committed ones. */
    void findAbortedTransaction(long from) throws RemoteStorageException {
        long marker = Partition.nextAbortMarker(Math.max(from, Math.max(partition.retainedFrom, replica.logStart)));
        if (marker < replica.localStart() && partition.firstIntact(replica, marker) == marker) {
            Optional<RemoteLogSegmentMetadata> found =
                    broker.plugin.nextSegmentWithTxnIndex(partition.id, replica.epochAt(marker), marker);
            if (found.isEmpty() || found.get().startOffset() > marker) {
                broker.violate("passes over the abort marker at offset " + marker + " of " + partition);
            }
        }
    }
}
