package dev.shelfmark.kafka;

import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/** A call to Kafka's own manager, which a broker uses while the metadata topic is the source of truth. */
public interface TopicCall<T> {
    T on(RemoteLogMetadataManager topic) throws RemoteStorageException;
}
