package dev.shelfmark.compat.model;

import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;

/** The subject of the model check: the managers of brokers 0 and 1, on one catalogue. */
public interface ModelSubject {

    /** Returns a broker's manager, which is ready. */
    RemoteLogMetadataManager broker(int number);

    /** Closes a broker's manager, starts a new one and waits until it is ready. */
    void restart(int number);
}
