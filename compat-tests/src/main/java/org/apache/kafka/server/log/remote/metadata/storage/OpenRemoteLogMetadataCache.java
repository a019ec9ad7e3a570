package org.apache.kafka.server.log.remote.metadata.storage;

import java.util.Iterator;
import java.util.Optional;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;

/** Exposes the package-private methods of Kafka's cache. Both classes must have the same class loader. */
public class OpenRemoteLogMetadataCache extends RemoteLogMetadataCache {

    /** Creates an empty, initialised cache. */
    public OpenRemoteLogMetadataCache() {
        markInitialized();
    }

    protected void applyAdd(RemoteLogSegmentMetadata segment) {
        addCopyInProgressSegment(segment);
    }

    protected void applyUpdate(RemoteLogSegmentMetadataUpdate update) throws RemoteResourceNotFoundException {
        updateRemoteLogSegmentMetadata(update);
    }

    public Optional<RemoteLogSegmentMetadata> lookup(int epoch, long offset) {
        return remoteLogSegmentMetadata(epoch, offset);
    }

    public Optional<RemoteLogSegmentMetadata> nextWithTxnIndex(int epoch, long offset) {
        return nextSegmentWithTxnIndex(epoch, offset);
    }

    public Optional<Long> highestOffset(int epoch) {
        return highestOffsetForEpoch(epoch);
    }

    public Iterator<RemoteLogSegmentMetadata> listAll() {
        return listAllRemoteLogSegments();
    }

    public Iterator<RemoteLogSegmentMetadata> listEpoch(int epoch) throws RemoteResourceNotFoundException {
        return listRemoteLogSegments(epoch);
    }
}
