package dev.shelfmark.plugin;

import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.plugin.cluster.ClusterWatch;
import dev.shelfmark.plugin.writes.WriteRequest;
import dev.shelfmark.retry.LogThrottle;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits how long deletions of topics block the broker's metadata thread. On that thread Kafka waits for each deleted
 * partition in turn, without a limit, and no topic is created meanwhile. So after a write without an answer, further
 * ones fail at once until the store answers again. Kafka does not repeat a failed deletion; a log message, once per
 * topic, tells the operator.
 */
public final class DeletionWrites {

    private static final Logger LOG = LoggerFactory.getLogger(DeletionWrites.class);

    private final ClusterWatch watch;
    private final Ticker ticker;
    private final LogThrottle topics = new LogThrottle(Duration.ofDays(1));
    private volatile long silentAtNanos;
    private volatile boolean silent;

    DeletionWrites(ClusterWatch watch, Ticker ticker) {
        this.watch = watch;
        this.ticker = ticker;
    }

    /**
     * Submits a report of the metadata thread, with less than the usual time.
     *
     * @param submit starts the write, given how long it may take
     */
    public CompletableFuture<Void> submit(
            WriteRequest request, Duration usual, Function<Duration, CompletableFuture<Void>> submit) {
        if (silent && watch.snapshot().seenAtNanos() - silentAtNanos <= 0) {
            return reject(request, "not tried, as the store did not answer a moment ago");
        }
        Duration limit = usual.compareTo(BrokerThread.METADATA_WAIT) < 0 ? usual : BrokerThread.METADATA_WAIT;
        return submit.apply(limit).whenComplete((done, failure) -> {
            if (failure != null) {
                if (!KafkaExceptions.isRefusal(failure)) {
                    silentAtNanos = ticker.nanoTime();
                    silent = true;
                }
                logAbandoned(request.partition(), failure);
            }
        });
    }

    /** Fails a report that was not sent, and so says nothing about the store. */
    CompletableFuture<Void> reject(WriteRequest request, String why) {
        Exception failure = new RemoteStorageException(request + ": " + why);
        if (BrokerThread.current() == BrokerThread.METADATA) {
            logAbandoned(request.partition(), failure);
        }
        return CompletableFuture.failedFuture(failure);
    }

    /** Tells the operator that a read or write failed, and that Kafka has given up the deletion of this partition. */
    public void logAbandoned(TopicIdPartition partition, Throwable failure) {
        topics.log(
                partition.topicId(),
                omitted -> LOG.warn(
                        "Topic {} ({}): its deletion could not be recorded, and Kafka does not try again; its remote segments stay."
                                + " When the database answers, 'shelfmark repair' and 'shelfmark clean' delete what is left. Logged once per topic: {}",
                        partition.topic(),
                        partition.topicId(),
                        failure.getMessage()));
    }
}
