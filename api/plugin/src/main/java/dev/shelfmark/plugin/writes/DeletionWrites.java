package dev.shelfmark.plugin.writes;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.errors.LogThrottle;
import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.plugin.cluster.ClusterWatch;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiFunction;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the updates of a topic's deletion, and limits how long they block the broker's metadata thread. Kafka sends
 * the updates for all segments of a partition from that thread, and waits for them without a timeout. Until the updates
 * are done, the broker cannot apply other changes, such as the creation of a topic. {@link MarkedDeletions} turns the
 * updates that begin the deletion into one write.
 *
 * <p>At most one commit's worth of updates is in flight at a time, and each update's timeout starts when it is sent. A
 * deletion of any size therefore continues as long as the store makes progress, and fails soon after the store stops
 * responding. No update is acknowledged before it is durable, because Kafka deletes the objects next.
 *
 * <p>Once a write has gone unanswered, further writes fail at once until the store responds again. Kafka does not retry
 * a failed deletion, so we tell the operator with one log message per topic. Thread-safe.
 */
public final class DeletionWrites {

    private static final Logger LOG = LoggerFactory.getLogger(DeletionWrites.class);

    private final ClusterWatch watch;
    private final Ticker ticker;
    private final LogThrottle topics = new LogThrottle(Duration.ofDays(1));
    private volatile long silentAtNanos;
    private volatile boolean silent;
    private final WriteWindow window;
    private final MarkedDeletions marked;

    /** @param timer ends the wait for expected updates that Kafka never sends */
    public DeletionWrites(
            ClusterWatch watch,
            int maxSegmentsPerCommit,
            ScheduledExecutorService timer,
            PluginEnvironment environment) {
        this.marked = new MarkedDeletions(timer, environment.clock());
        this.watch = watch;
        this.window = new WriteWindow(maxSegmentsPerCommit);
        this.ticker = environment.ticker();
    }

    public void onListed(TopicIdPartition partition, List<RemoteLogSegmentMetadata> segments) {
        marked.onListed(
                partition,
                segments.stream()
                        .map(segment ->
                                KafkaMapping.uuid(segment.remoteLogSegmentId().id()))
                        .toList());
    }

    public void onDeletionEnded() {
        marked.onDeletionEnded();
    }

    public void close() {
        marked.close();
    }

    /**
     * Submits an update from the metadata thread, and caps its timeout at the time that this thread may wait.
     *
     * @param submit starts a write, given how long it may take
     */
    public CompletableFuture<Void> submit(
            WriteRequest request, Duration usual, BiFunction<WriteRequest, Duration, CompletableFuture<Void>> submit) {
        return marked.submit(request, write -> send(write, usual, submit));
    }

    private CompletableFuture<Void> send(
            WriteRequest request, Duration usual, BiFunction<WriteRequest, Duration, CompletableFuture<Void>> submit) {
        if (silent && watch.snapshot().seenAtNanos() - silentAtNanos <= 0) {
            return reject(request, "the write was not attempted, because the database did not answer a moment ago");
        }
        return window.submit(() -> submit.apply(request, cap(usual))).whenComplete((done, failure) -> {
            if (failure != null) {
                if (!KafkaExceptions.isRefusal(failure)) {
                    silentAtNanos = ticker.nanoTime();
                    silent = true;
                }
                // If only the deletion mark was refused, the deletion continues with individual updates.
                if (!(KafkaExceptions.isRefusal(failure) && request.event() instanceof MetadataEvent.MarkSegments)) {
                    logAbandoned(request.partition(), failure);
                }
            }
        });
    }

    static Duration cap(Duration usual) {
        return usual.compareTo(BrokerThread.METADATA_WAIT) < 0 ? usual : BrokerThread.METADATA_WAIT;
    }

    /** Fails an update without sending it. This does not count as a failure of the store. */
    CompletableFuture<Void> reject(WriteRequest request, String why) {
        Exception failure = new RemoteStorageException(request + ": " + why);
        if (request.deletesPartition()) {
            logAbandoned(request.partition(), failure);
        }
        return CompletableFuture.failedFuture(failure);
    }

    /** Tells the operator that a read or write failed, and that Kafka has abandoned the deletion of this partition. */
    public void logAbandoned(TopicIdPartition partition, Throwable failure) {
        topics.log(
                partition.topicId(),
                omitted -> LOG.warn(
                        "Topic {} ({}): its deletion could not be recorded. Kafka does not try again, so the topic's segments remain in the remote storage. To delete them once the database is available and they are six hours old (--age), run 'shelfmark repair --retire {}' and then 'shelfmark clean --plan FILE', each first without and then with --yes. This is logged once per topic: {}",
                        partition.topic(),
                        partition.topicId(),
                        // By now, the name may belong to a new topic.
                        partition.topicId(),
                        failure.getMessage()));
    }
}
