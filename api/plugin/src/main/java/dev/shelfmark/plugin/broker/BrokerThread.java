package dev.shelfmark.plugin.broker;

import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;

/**
 * The kind of broker thread that calls the plugin. Kafka's interface does not tell us why a method is called, and
 * different tasks call the same method. For example, a lookup can come from remote-log-reader threads, which may wait,
 * and from replica fetchers, which must not. Only the thread's name tells them apart. A thread with an unknown name is
 * treated with the most caution: it never waits long, and we assume that it may be running the copy task or deleting a
 * partition. Only {@link RetentionCycles} and the passing of gaps need a known name.
 *
 * <p>Other packages do not check the kind directly, but use methods such as {@link #mayStartAReplica}.
 */
public enum BrokerThread {

    /** {@code remote-log-reader-N}: reads remote segments for waiting consumers, which retry errors at once. */
    REMOTE_READER,

    /** {@code kafka-rlm-copy-…}: uploads segments in the background. Nobody waits for it. */
    COPY,
    /** {@code kafka-rlm-follower-…}: polls how far the leader has copied. Nobody waits for it. */
    FOLLOWER,
    /**
     * {@code kafka-rlm-expiration-…}: deletes expired segments. It gets no answers from the cache during an outage,
     * because Kafka would move the log start offset without being able to delete. See {@link RetentionCycles}.
     */
    RETENTION,

    /**
     * {@code kafka-N-metadata-loader-event-handler}: applies cluster metadata. Topic creations and leader changes wait
     * for it.
     */
    METADATA,

    /** {@code shelfmark-…}: the plugin's own background work. */
    PLUGIN,
    /** A replica fetcher, which must not be held up, or one of the threads above if Kafka has renamed it. */
    OTHER;

    private static final Duration SHORT = Duration.ofMillis(500);
    private static final Duration LONG = Duration.ofSeconds(15);
    private static final Duration RETRY_SOON = Duration.ofMillis(250);
    private static final Duration RETRY_SELDOM = Duration.ofSeconds(5);

    /** How long the metadata thread may wait when a topic is deleted: for the read, and for each commit. */
    public static final Duration METADATA_WAIT = Duration.ofSeconds(5);

    /**
     * How long any thread may wait for the cluster's state during a migration. It is short because a replica fetcher may be
     * waiting, and with it the replication of all its partitions.
     */
    public static final Duration STATE_WAIT = Duration.ofMillis(300);

    /** Kafka's own manager waits just as long before it fails a call for a partition that is not ready. */
    static final Duration FAILURE_DELAY = Duration.ofMillis(100);

    /**
     * Returns the failure, but first sleeps briefly if the caller is a {@link #REMOTE_READER}. A consumer fetches again
     * at once after an error, so errors without a delay would flood the broker with fetches and log lines.
     */
    public static RuntimeException delayed(RuntimeException failure, Ticker ticker) {
        if (readsForAConsumer()) {
            ticker.sleep(FAILURE_DELAY);
        }
        return failure;
    }

    static BrokerThread current() {
        return named(Thread.currentThread().getName());
    }

    public static BrokerThread named(String name) {
        if (name.startsWith("remote-log-reader")) {
            return REMOTE_READER;
        }
        if (name.contains("metadata-loader")) {
            return METADATA;
        }
        if (name.contains("rlm-expiration")) {
            return RETENTION;
        }
        if (name.contains("rlm-follower")) {
            return FOLLOWER;
        }
        if (name.contains("rlm-copy")) {
            return COPY;
        }
        return name.startsWith("shelfmark-") ? PLUGIN : OTHER;
    }

    /** Whether the calling thread is of this kind, or could be because its name is unknown. */
    boolean mayBeCalling() {
        BrokerThread caller = current();
        return caller == this || caller == OTHER;
    }

    /** Whether the calling thread may be a replica fetcher, which starts a new log after the segment that it looks up. */
    public static boolean mayStartAReplica() {
        return current() == OTHER;
    }

    /** Whether the calling thread certainly reads records for a consumer, who may be led past a gap. */
    public static boolean readsForAConsumer() {
        return current() == REMOTE_READER;
    }

    /** Whether the calling thread certainly runs a leader's uploads or its retention. */
    public static boolean runsALeadersTask() {
        BrokerThread caller = current();
        return caller == COPY || caller == RETENTION;
    }

    /** The same, but also true of a thread with an unknown name. */
    public static boolean mayRunALeadersTask() {
        return COPY.mayBeCalling() || RETENTION.mayBeCalling();
    }

    public static ReadPolicy currentReadPolicy() {
        return current().readPolicy();
    }

    /**
     * Returns the policy for this kind of thread, including how long it may wait for the store. Kafka's background
     * tasks bypass the circuit breaker, because one slow read would otherwise fail the tasks of thousands of
     * partitions.
     */
    ReadPolicy readPolicy() {
        return switch (this) {
            case COPY, FOLLOWER, PLUGIN -> new ReadPolicy(LONG, Duration.ZERO, true);
            case RETENTION -> new ReadPolicy(LONG, Duration.ZERO, false);
            case REMOTE_READER -> new ReadPolicy(SHORT, RETRY_SOON, true);
            case METADATA -> new ReadPolicy(METADATA_WAIT, RETRY_SELDOM, true);
            case OTHER -> new ReadPolicy(SHORT, RETRY_SELDOM, false);
        };
    }
}
