package dev.shelfmark.kafka;

import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/** A call to Kafka's own metadata manager, which a broker in bridge mode uses beside the catalogue. */
public interface TopicCall<T> {
    /** Makes the call on Kafka's own manager. */
    T on(RemoteLogMetadataManager topic) throws RemoteStorageException;
}
