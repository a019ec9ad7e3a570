package dev.shelfmark.plugin.broker;

import dev.shelfmark.store.PartitionKey;
import java.io.IOException;

/**
 * Reads the state of a broker's logs from Kafka's own files and metrics, independently of the catalogue and the
 * journal.
 */
public interface LocalLogs {

    /**
     * Returns the last offset of a partition's log that this broker no longer has on its disk, or {@link EpochOffset#NONE}
     * if the whole log is local.
     *
     * @throws IOException if the log cannot be found or read; the message says which
     */
    EpochOffset lastRemoteOffset(String topic, PartitionKey key) throws IOException;

    /**
     * Returns where a partition's log starts.
     *
     * @throws IOException if the log cannot be found or read; the message says which
     */
    LogStart logStart(String topic, PartitionKey key) throws IOException;

    /**
     * A log start offset.
     *
     * @param isExact false if the offset comes from the leader epoch checkpoint file. Such an offset is too high if the
     *     broker was killed and restarted with an older log start offset, and too low in a replica that was built from
     *     the remote tier. Either error lasts until the log start offset moves again
     */
    record LogStart(long offset, boolean isExact) {}
}
