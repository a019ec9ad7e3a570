package dev.shelfmark.plugin.broker;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.jspecify.annotations.Nullable;

/**
 * Makes Kafka's retention finish an interrupted batch of deletions before it selects more segments.
 *
 * <p>A retention pass lists the whole partition, walks the lists of its epochs up to the first segment to keep, moves
 * the log start offset, and then deletes the selected segments one by one. The first failure ends the pass. The next
 * pass counts the remaining segments as part of the log, so retention by size would give up as many records again, with
 * every pass.
 *
 * <p>So after an interrupted pass, the lists of epochs show the next pass only the segments that the interrupted one
 * had walked past. Kafka still decides what to delete: hiding a segment from retention can only delay its deletion.
 * All other callers see every segment.
 *
 * <p>Thread-safe. A pass belongs to the thread that began it.
 */
public final class RetentionPasses {

    /** For each partition whose last pass did not finish its deletions, the segments that the next pass may see. */
    private final Map<TopicIdPartition, Set<Uuid>> unfinishedBatches = new ConcurrentHashMap<>();

    @SuppressWarnings("ThreadLocalUsage") // Not static, because a JVM may run several brokers.
    private final ThreadLocal<@Nullable Pass> currentPass = new ThreadLocal<>();

    /** Begins a pass on the calling thread, which has just listed the whole partition. */
    public void begin(TopicIdPartition partition) {
        // The pass puts the batch back if it fails. So one that finds nothing to delete ends the restriction.
        currentPass.set(new Pass(partition, unfinishedBatches.remove(partition)));
    }

    /** Ends the calling thread's pass, if it has one, because the thread begins another task. */
    public void end() {
        currentPass.remove();
    }

    /** Records that a read of the calling thread failed, which interrupts its pass. */
    public void onReadFailure() {
        Pass pass = currentPass.get();
        if (pass != null && pass.visible != null) {
            unfinishedBatches.put(pass.partition, pass.visible);
        }
    }

    /** Returns those segments of an epoch that the calling thread may see. */
    public Iterator<RemoteLogSegmentMetadata> visibleSegments(
            TopicIdPartition partition, int epoch, Iterator<RemoteLogSegmentMetadata> segments) {
        Pass pass = passOver(partition);
        if (pass == null) {
            return segments;
        }
        if (pass.visible == null) {
            return pass.trackWalk(epoch, segments);
        }
        return filter(segments, pass.visible);
    }

    private static Iterator<RemoteLogSegmentMetadata> filter(
            Iterator<RemoteLogSegmentMetadata> segments, Set<Uuid> ids) {
        List<RemoteLogSegmentMetadata> matching = new ArrayList<>();
        segments.forEachRemaining(segment -> {
            if (ids.contains(segment.remoteLogSegmentId().id())) {
                matching.add(segment);
            }
        });
        return matching.iterator();
    }

    /** Follows an update by the calling thread. The returned future completes after its outcome is recorded. */
    public CompletableFuture<Void> trackUpdate(RemoteLogSegmentMetadataUpdate update, CompletableFuture<Void> write) {
        Pass pass = passOver(update.topicIdPartition());
        if (pass == null || update.state() == RemoteLogSegmentState.COPY_SEGMENT_FINISHED) {
            return write;
        }
        Set<Uuid> batch = pass.collectBatch();
        if (BrokerThread.current() == BrokerThread.RETENTION) {
            // If the remote storage fails to delete, no further update comes. From an unknown thread that proves
            // nothing.
            unfinishedBatches.put(pass.partition, batch);
        }
        return write.whenComplete((done, failure) -> {
            if (failure != null) {
                unfinishedBatches.put(pass.partition, batch);
            } else if (update.state() == RemoteLogSegmentState.DELETE_SEGMENT_FINISHED) {
                unfinishedBatches.remove(pass.partition);
            }
        });
    }

    /** Forgets partitions that this broker no longer has. */
    public void onStopPartitions(Set<TopicIdPartition> partitions) {
        partitions.forEach(unfinishedBatches::remove);
    }

    private @Nullable Pass passOver(TopicIdPartition partition) {
        Pass pass = currentPass.get();
        return pass != null && pass.partition.equals(partition) ? pass : null;
    }

    /** One run of Kafka's retention task for one partition. */
    private static final class Pass {
        private final TopicIdPartition partition;

        /** The batch that this pass must finish, or null if it may see all segments. */
        private final @Nullable Set<Uuid> visible;

        private final Set<Uuid> batch = ConcurrentHashMap.newKeySet();
        private final List<Uuid> walkedPast = new ArrayList<>();
        private int lastEpoch = Integer.MIN_VALUE;

        Pass(TopicIdPartition partition, @Nullable Set<Uuid> visible) {
            this.partition = partition;
            this.visible = visible;
        }

        /** Adds the last walk to the segments that this pass is deleting, and returns them. */
        Set<Uuid> collectBatch() {
            if (visible != null) {
                return visible;
            }
            batch.addAll(walkedPast);
            walkedPast.clear();
            return batch;
        }

        /** Returns the same segments, and records each one after which the caller asks for more. */
        Iterator<RemoteLogSegmentMetadata> trackWalk(int epoch, Iterator<RemoteLogSegmentMetadata> segments) {
            if (epoch <= lastEpoch) {
                // Kafka starts over. Its earlier walk only added up sizes.
                walkedPast.clear();
            }
            lastEpoch = epoch;
            return new Iterator<>() {
                private @Nullable Uuid last;

                @Override
                public boolean hasNext() {
                    if (last != null) {
                        walkedPast.add(last);
                        last = null;
                    }
                    return segments.hasNext();
                }

                @Override
                public RemoteLogSegmentMetadata next() {
                    RemoteLogSegmentMetadata segment = segments.next();
                    last = segment.remoteLogSegmentId().id();
                    return segment;
                }
            };
        }
    }
}
