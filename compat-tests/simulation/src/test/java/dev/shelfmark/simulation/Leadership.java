package dev.shelfmark.simulation;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.jspecify.annotations.Nullable;

/** What Kafka's tasks do while one broker leads a partition: they copy, and they delete. */
final class Leadership {

    final BrokerProcess broker;
    final Replica log;
    private final Partition partition;
    private final EventLoop loop;

    private boolean knowsCopiedOffset;
    private long copiedOffset;
    private @Nullable Uuid uploading;
    private boolean isDeleting;
    private boolean isCancelled;

    Leadership(BrokerProcess broker, Partition partition, EventLoop loop) {
        this.broker = broker;
        this.log = partition.replica(broker.id);
        this.partition = partition;
        this.loop = loop;
    }

    /** Kafka cancels its tasks when the leadership or the tiering ends. A report that is under way may still be written. */
    void cancelTasks() {
        isCancelled = true;
    }

    private boolean isActive() {
        return !isCancelled && broker.isRunning();
    }

    /** Kafka's copy task. It asks where to go on only once in a leadership. */
    void copy() throws RemoteStorageException {
        if (uploading != null || !isActive() || !broker.plugin.isReady(partition.id)) {
            return;
        }
        if (!knowsCopiedOffset) {
            findLogStartOffset();
            copiedOffset = log.askForHighestTiered(broker.plugin, partition.id);
            if (!isActive()) {
                return;
            }
            knowsCopiedOffset = true;
            partition.onTold(log, copiedOffset);
        }
        copyNextSegment();
    }

    /** Kafka takes the first listed segment for the start of the log, and no segment for the first local offset. */
    private void findLogStartOffset() throws RemoteStorageException {
        long found = log.localStart();
        for (int epoch : log.retainedEpochs()) {
            Iterator<RemoteLogSegmentMetadata> segments = broker.plugin.listRemoteLogSegments(partition.id, epoch);
            if (segments.hasNext()) {
                found = segments.next().startOffset();
                break;
            }
        }
        if (found > partition.firstIntact(log, partition.retainedFrom)) {
            broker.violate("would move the log start offset of " + partition + " from " + partition.retainedFrom
                    + " to " + found);
        } else if (isActive()) {
            log.raiseLogStart(found);
            partition.retainedFrom = Math.max(partition.retainedFrom, found);
        }
    }

    private void copyNextSegment() {
        Long next = log.segments.higher(Math.max(log.localStart(), Math.max(copiedOffset + 1, log.logStart)));
        if (next == null) {
            return;
        }
        long start = Objects.requireNonNull(log.segments.lower(next));
        if (start > Math.max(copiedOffset + 1, partition.retainedFrom)) {
            broker.violate("would skip the offsets of " + partition + " from " + (copiedOffset + 1));
        }
        Uuid id = new Uuid(loop.jitter().nextLong(), loop.jitter().nextLong());
        RemoteLogSegmentMetadata segment = new RemoteLogSegmentMetadata(
                new RemoteLogSegmentId(partition.id, id),
                start,
                next - 1,
                0,
                broker.id,
                loop.millis(),
                (int) (next - start),
                log.epochsBetween(start, next - 1),
                Partition.nextAbortMarker(start) >= next);
        uploading = id;
        after(broker.plugin.addRemoteLogSegmentMetadata(segment), () -> upload(segment), () -> uploading = null);
    }

    private void upload(RemoteLogSegmentMetadata segment) {
        partition.bucket.put(segment.remoteLogSegmentId().id(), segment);
        Runnable finished = () -> {
            partition.highestAcknowledged = segment.endOffset();
            partition.onTold(log, segment.endOffset());
            copiedOffset = segment.endOffset();

            uploading = null;
            copyNextSegment();
        };
        after(report(KafkaThread.COPY, segment, COPY_SEGMENT_FINISHED), finished, () -> uploading = null);
    }

    /** Kafka's expiration task. It moves the log start offset first, and deletes afterwards. */
    void applyRetention() throws RemoteStorageException {
        if (isDeleting || !knowsCopiedOffset || !isActive() || !broker.plugin.isReady(partition.id)) {
            return;
        }
        for (RemoteLogSegmentMetadata segment : new RetentionPass(broker, partition, log).run(uploading)) {
            // Now and then the remote storage fails to delete, which ends the pass too.
            if (!reportDeletion(segment, DELETE_SEGMENT_STARTED) || loop.chance(5)) {
                return;
            }
            partition.bucket.remove(segment.remoteLogSegmentId().id());
            if (!reportDeletion(segment, DELETE_SEGMENT_FINISHED)) {
                return;
            }
        }
    }

    /**
     * Returns whether the report is recorded. A pass belongs to its thread, so nothing else may run in its middle. If the
     * plugin holds the report back, the pass ends there, and the next one waits for the outcome.
     */
    private boolean reportDeletion(RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) {
        CompletableFuture<Void> report = report(KafkaThread.RETENTION, segment, state);
        broker.runWriters();
        if (!report.isDone()) {
            isDeleting = true;
            whenDone(report, unused -> isDeleting = false);
        }
        return report.isDone() && !report.isCompletedExceptionally() && isActive();
    }

    /** Deletes all segments, as Kafka does when a topic or its tiering ends. It does not try again after a failure. */
    void deleteAll(Runnable done) throws RemoteStorageException {
        List<RemoteLogSegmentMetadata> all = new ArrayList<>();
        broker.plugin.listRemoteLogSegments(partition.id).forEachRemaining(all::add);
        whenDone(reportAll(all, DELETE_SEGMENT_STARTED), isRecorded -> {
            if (isRecorded && broker.isRunning()) {
                all.forEach(segment ->
                        partition.bucket.remove(segment.remoteLogSegmentId().id()));
                whenDone(reportAll(all, DELETE_SEGMENT_FINISHED), unused -> done.run());
            } else {
                done.run();
            }
        });
    }

    private CompletableFuture<Void> reportAll(List<RemoteLogSegmentMetadata> segments, RemoteLogSegmentState state) {
        return CompletableFuture.allOf(segments.stream()
                .map(segment -> report(KafkaThread.METADATA, segment, state))
                .toArray(CompletableFuture[]::new));
    }

    private CompletableFuture<Void> report(
            KafkaThread thread, RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) {
        thread.enter();
        return broker.plugin.updateRemoteLogSegmentMetadata(new RemoteLogSegmentMetadataUpdate(
                segment.remoteLogSegmentId(), loop.millis(), Optional.empty(), state, broker.id));
    }

    private void after(CompletableFuture<Void> report, Runnable success, Runnable failure) {
        whenDone(report, isRecorded -> {
            if (isActive()) {
                (isRecorded ? success : failure).run();
            }
        });
    }

    private void whenDone(CompletableFuture<Void> report, Consumer<Boolean> next) {
        CompletableFuture<Void> unused = CompletableFuture.anyOf(report, broker.ended)
                .handle((done, error) -> {
                    loop.schedule(loop.seconds(0, 0.1), () -> next.accept(error == null && report.isDone()));
                    return null;
                });
    }
}
