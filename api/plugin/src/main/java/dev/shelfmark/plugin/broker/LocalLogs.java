package dev.shelfmark.plugin.broker;

import dev.shelfmark.store.PartitionKey;
import java.io.IOException;

/** Says which records a broker has only in the remote tier. This needs neither the catalogue nor the journal. */
public interface LocalLogs {

    /**
     * Returns the last record of a partition's log that this broker no longer has on its disk, or {@link EpochOffset#NONE}
     * if the whole log is local.
     *
     * @throws IOException if the log cannot be found or read; the message says which
     */
    EpochOffset lastRemoteOffset(String topic, PartitionKey key) throws IOException;
}
