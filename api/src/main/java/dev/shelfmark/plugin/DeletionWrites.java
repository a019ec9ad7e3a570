package dev.shelfmark.plugin;

import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.plugin.cluster.ClusterWatch;
import dev.shelfmark.retry.QuietLog;
import java.time.Duration;
import org.apache.kafka.common.TopicIdPartition;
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

    /** Why a write fails at once. */
    public static final String NOT_TRIED = "not tried, as the store did not answer a moment ago";

    private final ClusterWatch watch;
    private final QuietLog topics = new QuietLog(Duration.ofDays(1));
    private volatile long silentAtNanos;
    private volatile boolean silent;

    DeletionWrites(ClusterWatch watch) {
        this.watch = watch;
    }

    /**
     * Returns how long a write of the calling thread may take: {@code usual}, or less on the metadata thread. Zero
     * means that the write must fail at once.
     */
    public Duration limit(Duration usual) {
        if (BrokerThread.current() != BrokerThread.METADATA) {
            return usual;
        }
        if (silent && watch.snapshot().seenAtNanos() - silentAtNanos <= 0) {
            return Duration.ZERO;
        }
        return usual.compareTo(BrokerThread.METADATA_WAIT) < 0 ? usual : BrokerThread.METADATA_WAIT;
    }

    /**
     * Records that a write of the metadata thread failed.
     *
     * @param tried whether it was sent. Only then does its failure say something about the store
     */
    public void failed(TopicIdPartition partition, Throwable failure, boolean tried) {
        if (tried && !KafkaExceptions.isRefusal(failure)) {
            silentAtNanos = System.nanoTime();
            silent = true;
        }
        givenUp(partition, String.valueOf(failure.getMessage()));
    }

    /** Tells the operator that a read or write failed, and that Kafka has given up the deletion of this partition. */
    public void givenUp(TopicIdPartition partition, String why) {
        topics.log(
                partition.topicId(),
                omitted -> LOG.warn(
                        "Topic {} ({}): its deletion could not be recorded, and Kafka does not try again; its remote segments stay."
                                + " When the database answers, 'shelfmark repair' and 'shelfmark clean' delete what is left. Logged once per topic: {}",
                        partition.topic(),
                        partition.topicId(),
                        why));
    }
}
