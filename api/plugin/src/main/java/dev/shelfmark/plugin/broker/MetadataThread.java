package dev.shelfmark.plugin.broker;

import dev.shelfmark.store.StateChangeReason;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.jspecify.annotations.Nullable;

/**
 * Recognises the deletion of a whole partition, which Kafka's interface does not distinguish from retention. The
 * difference matters because only such a deletion withdraws the highest offsets, which makes a leader upload its local
 * records again. Kafka deletes partitions on its metadata thread. That thread also announces leadership changes, so we
 * can recognise it even if Kafka renames it. Thread-safe.
 */
public final class MetadataThread {

    private volatile @Nullable Thread announcer;

    public void onAnnouncement() {
        announcer = Thread.currentThread();
    }

    /** Whether the metadata thread is calling. That thread touches segments only to delete whole partitions. */
    public boolean isCalling() {
        BrokerThread kind = BrokerThread.current();
        return kind == BrokerThread.METADATA
                || (kind == BrokerThread.OTHER && Thread.currentThread().equals(announcer));
    }

    /**
     * Returns why the calling thread deletes a segment; null if that is not known, or if the update is not a deletion.
     */
    public @Nullable StateChangeReason reasonFor(RemoteLogSegmentState newState) {
        if (newState == RemoteLogSegmentState.COPY_SEGMENT_FINISHED) {
            return null;
        }
        if (isCalling()) {
            return StateChangeReason.TOPIC_DELETION;
        }
        return BrokerThread.current() == BrokerThread.RETENTION ? StateChangeReason.EXPIRATION : null;
    }
}
