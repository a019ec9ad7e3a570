package dev.shelfmark.plugin.broker;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * Keeps an unfinished deletion of a partition's segments from moving the log start offset.
 *
 * <p>When a leader begins to copy, Kafka takes the first listed segment for the start of the log, whatever that segment's
 * state. Suppose that offsets 0 to 1200 are both tiered and on disk, and that tiering is turned off and on again. If the rows up
 * to offset 863 are gone by then and the others are not, Kafka moves the log start offset to 864, and deletes the records before
 * it from the disk. Two rules prevent that:
 *
 * <table>
 *   <caption>What an interrupted deletion leaves behind</caption>
 *   <tr><th>interrupted<th>rows that are left<th>the copy task finds
 *   <tr><td>before Kafka has deleted any object<td>the lowest are still finished, because of {@link #highestFirst}
 *       <td>the true start
 *   <tr><td>later<td>all are being deleted, so {@link #forCopyTask} omits them<td>no segment, and keeps its local start
 * </table>
 */
public final class LogStartProtection {

    private LogStartProtection() {}

    /** Orders a partition's segments for a thread that may be about to delete them all. Kafka reports them in this order. */
    public static Iterator<RemoteLogSegmentMetadata> highestFirst(Iterator<RemoteLogSegmentMetadata> segments) {
        if (!BrokerThread.METADATA.mayBeCalling()) {
            return segments;
        }
        List<RemoteLogSegmentMetadata> all = new ArrayList<>();
        segments.forEachRemaining(all::add);
        all.sort(Comparator.comparingLong(RemoteLogSegmentMetadata::startOffset).reversed());
        return Collections.unmodifiableList(all).iterator();
    }

    /**
     * Returns the segments of an epoch, or an empty list if they are all being deleted and the caller may be the copy task.
     * Retention must get the whole list instead, because it finishes those deletions.
     */
    public static Iterator<RemoteLogSegmentMetadata> forCopyTask(Iterator<RemoteLogSegmentMetadata> segments) {
        if (!BrokerThread.COPY.mayBeCalling()) {
            return segments;
        }
        List<RemoteLogSegmentMetadata> examined = new ArrayList<>();
        while (segments.hasNext()) {
            RemoteLogSegmentMetadata segment = segments.next();
            examined.add(segment);
            if (segment.state() != DELETE_SEGMENT_STARTED) {
                return concat(examined.iterator(), segments);
            }
        }
        return Collections.emptyIterator();
    }

    /** Stays lazy, because the copy task reads only the first of what may be a million segments. */
    private static <T> Iterator<T> concat(Iterator<T> first, Iterator<T> second) {
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return first.hasNext() || second.hasNext();
            }

            @Override
            public T next() {
                return first.hasNext() ? first.next() : second.next();
            }
        };
    }
}
