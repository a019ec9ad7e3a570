package dev.shelfmark.simulation;

import java.util.Optional;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/**
 * Reads every retained record that a replica no longer has on its disk, from the leader or from a follower. An answer may be
 * refused, but never wrong. Answers about expired records do not count: a leader may not have learned the log start yet.
 */
record TieredReads(BrokerProcess broker, Partition partition, Replica replica) {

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
