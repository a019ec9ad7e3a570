package dev.shelfmark.simulation;

import java.util.Optional;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/**
 * Reads every retained record that a replica no longer has on its disk, from the leader or from a follower. An answer may be
 * refused, but never wrong. Answers about expired records do not count: a leader may not have learned the log start yet.
 */
record TieredReads(BrokerProcess broker, Partition partition, Replica replica) {

    void readTieredRecords() throws RemoteStorageException {
        long offset = Math.max(partition.retainedFrom, replica.logStart);
        while (offset < replica.localStart()) {
            int epoch = replica.epochAt(offset);
            Optional<RemoteLogSegmentMetadata> found =
                    broker.plugin.remoteLogSegmentMetadata(partition.id, epoch, offset);
            if (found.isEmpty()
                    || !partition.bucket.containsKey(
                            found.get().remoteLogSegmentId().id())) {
                broker.violate("cannot read offset " + offset + " of " + partition + ": no "
                        + (found.isEmpty() ? "segment" : "object"));
                return;
            }
            offset = Math.min(found.get().endOffset() + 1, replica.endOf(epoch));
        }
    }

    /** Without the marker, a consumer would take aborted records for committed ones. */
    void findAbortedTransaction(long from) throws RemoteStorageException {
        long marker = Partition.nextAbortMarker(Math.max(from, Math.max(partition.retainedFrom, replica.logStart)));
        if (marker < replica.localStart()) {
            Optional<RemoteLogSegmentMetadata> found =
                    broker.plugin.nextSegmentWithTxnIndex(partition.id, replica.epochAt(marker), marker);
            if (found.isEmpty() || found.get().startOffset() > marker) {
                broker.violate("passes over the abort marker at offset " + marker + " of " + partition);
            }
        }
    }
}
