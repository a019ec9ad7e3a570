package dev.shelfmark.plugin.broker;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_STARTED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;

import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Predicate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.jspecify.annotations.Nullable;

/**
 * Shows segments to a cycle of Kafka's retention so that it does not count them towards {@code retention.bytes}. Only their
 * state is changed, so Kafka's metrics of sizes and the storage plugin get the true sizes. Kafka still counts the
 * segments on its disk that it takes for untiered, and expires tiered segments if those alone exceed the limit.
 */
final class Uncounted {

    private Uncounted() {}

    /**
     * Changes the list of a whole partition, from which Kafka deletes nothing. Later versions count its finished segments,
     * but their metric of the size includes those that are being deleted.
     *
     * <p>The finished segment with the highest end stays as it is, and comes last. It is below the log start offset only if
     * all are. Without it, this list and those of the epochs would both add up to 0. Kafka would conclude that every segment
     * belongs to its log, and from then on also count those of a lost lineage.
     */
    static Iterator<RemoteLogSegmentMetadata> ofPartition(Iterator<RemoteLogSegmentMetadata> segments) {
        return new Iterator<>() {
            private @Nullable RemoteLogSegmentMetadata newest;

            @Override
            public boolean hasNext() {
                return segments.hasNext() || newest != null;
            }

            @Override
            public RemoteLogSegmentMetadata next() {
                while (segments.hasNext()) {
                    RemoteLogSegmentMetadata segment = segments.next();
                    if (segment.state() != COPY_SEGMENT_FINISHED) {
                        return segment;
                    }
                    RemoteLogSegmentMetadata older = segment;
                    if (newest == null || segment.endOffset() > newest.endOffset()) {
                        older = newest;
                        newest = segment;
                    }
                    if (older != null) {
                        return inPartition(older);
                    }
                }
                RemoteLogSegmentMetadata last = newest;
                if (last == null) {
                    throw new NoSuchElementException();
                }
                newest = null;
                return last;
            }
        };
    }

    /** Changes one finished segment in the list of a whole partition. */
    static RemoteLogSegmentMetadata inPartition(RemoteLogSegmentMetadata segment) {
        return inState(segment, DELETE_SEGMENT_STARTED);
    }

    /**
     * Changes some segments in the list of an epoch. No version counts an unfinished upload,
     * and every version deletes an unfinished upload like any other segment if it is below the log start offset or too
     * old.
     */
    static Iterator<RemoteLogSegmentMetadata> ofEpoch(
            Iterator<RemoteLogSegmentMetadata> segments, Predicate<RemoteLogSegmentMetadata> isUncounted) {
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return segments.hasNext();
            }

            @Override
            public RemoteLogSegmentMetadata next() {
                RemoteLogSegmentMetadata segment = segments.next();
                return isUncounted.test(segment) ? inState(segment, COPY_SEGMENT_STARTED) : segment;
            }
        };
    }

    private static RemoteLogSegmentMetadata inState(RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) {
        return segment.createWithUpdates(new RemoteLogSegmentMetadataUpdate(
                segment.remoteLogSegmentId(),
                segment.eventTimestampMs(),
                segment.customMetadata(),
                state,
                segment.brokerId()));
    }
}
