package dev.shelfmark.simulation;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/**
 * What Kafka does while one broker leads a partition: it copies, applies retention, and serves consumers. Every answer of
 * the plugin is compared with the truth. An answer may be refused, but never wrong.
 */
final class Leadership {

    private static final int RETAINED_SEGMENTS = 3;
    private static final int EPOCH = 0;

    final BrokerProcess broker;
    private final Partition partition;
    private final EventLoop loop;
    private boolean knowsCopiedOffset;
    private long copiedOffset;
    private boolean isCopying;
    private boolean isDeleting;
    private int uploads;

    Leadership(BrokerProcess broker, Partition partition, EventLoop loop) {
        this.broker = broker;
        this.partition = partition;
        this.loop = loop;
    }

    int uploads() {
        return uploads;
    }

    /** Kafka's copy task. Producers never pause, so there is always another segment. */
    void copy() throws RemoteStorageException {
        if (isCopying || !broker.plugin.isReady(partition.id)) {
            return;
        }
        if (!knowsCopiedOffset) {
            findLogStartOffset();
            copiedOffset = highestOffset();
            knowsCopiedOffset = true;
        }
        long start = Math.max(copiedOffset + 1, partition.localStartOf(broker.id));
        if (start > Math.max(copiedOffset + 1, partition.logStart)) {
            violate("would skip the offsets from " + (copiedOffset + 1) + ", which only the bucket has");
        }
        Uuid id = new Uuid(loop.jitter().nextLong(), loop.jitter().nextLong());
        RemoteLogSegmentMetadata segment = new RemoteLogSegmentMetadata(
                new RemoteLogSegmentId(partition.id, id),
                start,
                start + Partition.RECORDS_PER_SEGMENT - 1,
                0,
                broker.id,
                0,
                1,
                Map.of(EPOCH, start));
        isCopying = true;
        after(broker.plugin.addRemoteLogSegmentMetadata(segment), () -> upload(segment), () -> isCopying = false);
    }

    /** Kafka takes the first listed segment for the start of the log, and no segment for the first local offset. */
    private void findLogStartOffset() throws RemoteStorageException {
        Iterator<RemoteLogSegmentMetadata> segments = broker.plugin.listRemoteLogSegments(partition.id, EPOCH);
        long found = segments.hasNext() ? segments.next().startOffset() : partition.localStartOf(broker.id);
        if (found > partition.logStart) {
            violate("would move the log start offset from " + partition.logStart + " to " + found);
        }
    }

    private long highestOffset() throws RemoteStorageException {
        long highest = broker.plugin.highestOffsetForEpoch(partition.id, EPOCH).orElse(-1L);
        if (highest < partition.highestAcknowledged || highest > partition.highestUploaded) {
            violate("got the highest offset " + highest + ", but " + partition.highestAcknowledged
                    + " was acknowledged");
        }
        partition.deleteLocalSegments(broker.id, highest);
        return highest;
    }

    private void upload(RemoteLogSegmentMetadata segment) {
        partition.bucket.put(idOf(segment), segment);
        partition.highestUploaded = Math.max(partition.highestUploaded, segment.endOffset());
        Runnable finished = () -> {
            partition.acknowledgedUploads.add(idOf(segment));
            partition.highestAcknowledged = Math.max(partition.highestAcknowledged, segment.endOffset());
            partition.deleteLocalSegments(broker.id, segment.endOffset());
            copiedOffset = segment.endOffset();
            uploads++;
            isCopying = false;
        };
        after(report(segment, COPY_SEGMENT_FINISHED), finished, () -> isCopying = false);
    }

    /** Kafka's expiration task. It would count a segment that has come back, and delete too many others for it. */
    void applyRetention() throws RemoteStorageException {
        if (isDeleting || !knowsCopiedOffset || !broker.plugin.isReady(partition.id)) {
            return;
        }
        List<RemoteLogSegmentMetadata> listed = list();
        long retainedFrom = partition.highestAcknowledged + 1 - RETAINED_SEGMENTS * Partition.RECORDS_PER_SEGMENT;
        // Kafka moves the log start offset first, and deletes afterwards.
        partition.logStart = Math.max(partition.logStart, retainedFrom);
        listed.removeIf(segment -> segment.endOffset() >= partition.logStart);
        isDeleting = true;
        delete(new ArrayDeque<>(listed), () -> isDeleting = false);
    }

    /** Deletes all segments, as Kafka does for a deleted topic. It does not try again after a failure. */
    void deleteAll(Runnable done) throws RemoteStorageException {
        isCopying = true;
        delete(new ArrayDeque<>(list()), done);
    }

    private List<RemoteLogSegmentMetadata> list() throws RemoteStorageException {
        List<RemoteLogSegmentMetadata> listed = new ArrayList<>();
        broker.plugin.listRemoteLogSegments(partition.id).forEachRemaining(listed::add);
        List<Uuid> finished = new ArrayList<>();
        for (RemoteLogSegmentMetadata segment : listed) {
            // A pass of retention that must not count finished segments is shown them as being deleted.
            if (segment.state() == COPY_SEGMENT_FINISHED || segment.state() == DELETE_SEGMENT_STARTED) {
                finished.add(idOf(segment));
            }
            if (segment.state() == COPY_SEGMENT_FINISHED && partition.acknowledgedDeletions.contains(idOf(segment))) {
                violate("is shown the deleted segment at offset " + segment.startOffset());
            }
        }
        if (!finished.containsAll(partition.acknowledgedUploads)) {
            violate("is not shown a segment whose upload was acknowledged");
        }
        return listed;
    }

    private void delete(Deque<RemoteLogSegmentMetadata> segments, Runnable done) {
        RemoteLogSegmentMetadata segment = segments.poll();
        if (segment == null) {
            done.run();
            return;
        }
        partition.acknowledgedUploads.remove(idOf(segment));
        Runnable deleteObjects = () -> {
            partition.acknowledgedDeletions.add(idOf(segment));
            partition.bucket.remove(idOf(segment));
            after(report(segment, DELETE_SEGMENT_FINISHED), () -> delete(segments, done), done);
        };
        after(report(segment, DELETE_SEGMENT_STARTED), deleteObjects, done);
    }

    /** A consumer reads every offset that the leader's disk no longer has. */
    void consume() throws RemoteStorageException {
        long localStart = partition.localStartOf(broker.id);
        for (long offset = partition.logStart; offset < localStart; offset += Partition.RECORDS_PER_SEGMENT) {
            Optional<RemoteLogSegmentMetadata> found =
                    broker.plugin.remoteLogSegmentMetadata(partition.id, EPOCH, offset);
            if (found.isEmpty() || !partition.bucket.containsKey(idOf(found.get()))) {
                violate("cannot read offset " + offset + ": " + (found.isEmpty() ? "no segment" : "no object"));
            }
        }
    }

    private CompletableFuture<Void> report(RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) {
        return broker.plugin.updateRemoteLogSegmentMetadata(new RemoteLogSegmentMetadataUpdate(
                segment.remoteLogSegmentId(), 0, Optional.empty(), state, broker.id));
    }

    /** Kafka cancels its tasks when the leadership ends. A report that is under way may still be written. */
    private void after(CompletableFuture<Void> report, Runnable success, Runnable failure) {
        CompletableFuture<Void> unused =
                report.whenComplete((done, error) -> loop.schedule(loop.seconds(0, 0.1), () -> {
                    if (partition.leadership == this && broker.isRunning()) {
                        (error == null ? success : failure).run();
                    }
                }));
    }

    private static Uuid idOf(RemoteLogSegmentMetadata segment) {
        return segment.remoteLogSegmentId().id();
    }

    private void violate(String what) {
        // A process that was killed during the call has answered nobody.
        if (broker.isRunning()) {
            loop.violate("broker " + broker.id + ", the leader of " + partition + ", " + what);
        }
    }
}
