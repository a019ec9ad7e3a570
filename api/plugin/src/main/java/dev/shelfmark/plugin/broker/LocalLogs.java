package dev.shelfmark.plugin.broker;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.store.PartitionKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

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
     * Returns the folders of a partition's log. There are two at the end of a move to another log directory, because
     * Kafka gives the new folder its name before it renames the old one.
     *
     * @throws IOException if a folder cannot be read
     */
    Set<Path> folders(String topic, PartitionKey key) throws IOException;

    /**
     * Returns the names of all folders in the broker's log directories, such as {@code orders-0}, or empty if not all
     * log directories are known. The copy of an unfinished move counts under its partition's name, because a starting
     * broker makes it the log if the original's disk has failed. The names of some files may be among them.
     */
    Optional<Set<String>> folderNames();

    /**
     * Where a log starts.
     *
     * @param offset the log start offset. Without a metric that belongs to the log, it is too high if a kill has set it
     *     back, and too low in a replica that was built from the remote tier
     * @param epoch the log's first leader epoch
     * @param localOffset the base offset of the first segment on the broker's disk
     * @param isMetricHidden whether a JMX filter hides a metric that we need to learn the log start offset
     * @param lineage all of the log's leader epochs
     */
    record LogStart(long offset, int epoch, long localOffset, boolean isMetricHidden, Lineage lineage) {

        static final LogStart OF_NEW_LOG = new LogStart(0, 0, 0, false, Lineage.UNKNOWN);

        /**
         * Whether a segment lies before the log, so that Kafka may delete it. After a kill, only its epochs may show that.
         */
        boolean isAfter(RemoteLogSegmentMetadata segment) {
            return segment.endOffset() < offset
                    || (segment.segmentLeaderEpochs().lastKey() < epoch && !hasAbandoned(segment));
        }

        /**
         * Whether a finished segment has records that this log has lost, at offsets that the log's start has yet to pass.
         * If all replicas have lost their disks, that is the partition's whole history.
         */
        boolean hasAbandoned(RemoteLogSegmentMetadata segment) {
            return segment.state() == COPY_SEGMENT_FINISHED
                    && segment.endOffset() >= offset
                    && lineage.hasReplaced(segment);
        }

        /** Whether a kill has revived records that Kafka had given up. */
        boolean isSetBack() {
            return offset < lineage.firstOffset();
        }

        LogStart atLeast(long earlierOffset) {
            return new LogStart(Math.max(offset, earlierOffset), epoch, localOffset, isMetricHidden, lineage);
        }

        LogStart withoutLocalSegments() {
            return new LogStart(offset, epoch, Long.MAX_VALUE, isMetricHidden, lineage);
        }
    }
}
