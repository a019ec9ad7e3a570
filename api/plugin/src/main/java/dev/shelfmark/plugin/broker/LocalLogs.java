package dev.shelfmark.plugin.broker;

import dev.shelfmark.store.PartitionKey;
import java.io.IOException;

/** Says what Kafka's own files show about a broker's logs. This needs neither the catalogue nor the journal. */
public interface LocalLogs {

    /**
     * Returns the last record of a partition's log that this broker no longer has on its disk, or {@link EpochOffset#NONE}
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
     * @param isExact false if the offset comes from the file of leader epochs. That file is too high after a kill has set the log
     *     start offset back, and too low in a replica that was built from the remote tier, until the offset moves again
     */
    record LogStart(long offset, boolean isExact) {}
}
