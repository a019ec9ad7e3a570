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
     * Returns the offset at which the leader epochs of a partition's log begin, or 0 if it has none. That is the log start offset,
     * except that it lags by a moment when that offset moves, and that a kill can set the real offset back.
     *
     * @throws IOException if the log cannot be found or read; the message says which
     */
    long logStartOffset(String topic, PartitionKey key) throws IOException;
}
