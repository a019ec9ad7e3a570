package dev.shelfmark.plugin.broker;

import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a broker that has lost touch with its controller from beginning retention cycles and uploads. Kafka replaces
 * such a leader without being able to tell it. If it still reached the database, it would delete segments that the new
 * leader offers to consumers, and upload second copies that count towards {@code retention.bytes}.
 *
 * <p>By default, a controller writes a metadata record twice a second even when it is idle, so the broker waits while no
 * records arrive. However, a controller without idle records also falls silent after a burst of changes. While heartbeats
 * are answered, the broker therefore waits only for as long as records had been arriving. Thread-safe.
 */
public final class ControllerContact {

    private static final Logger LOG = LoggerFactory.getLogger(ControllerContact.class);
    private static final String REASON = "this broker has lost touch with its controller";
    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(500);

    /** By default, a broker sends a heartbeat every 2 s, and is replaced 9 s after the last one. */
    private static final Duration LONGEST_SILENCE = Duration.ofSeconds(5);

    /** An outage of all controllers looks the same, and disks fill while nothing is uploaded. */
    private static final Duration LONGEST_UPLOAD_WAIT = Duration.ofMinutes(15);

    /** A silence means something only after the offset has changed this often without one. */
    private static final int CHANGES_TO_BEGIN = 60;

    /** A single change is not enough, because a broker that returns must first learn what it still leads. */
    private static final int CHANGES_TO_RESUME = 10;

    private enum State {
        STARTING,
        CANNOT_TELL,
        IN_TOUCH,
        ALL_WAIT,
        RETENTION_WAITS
    }

    private final String clusterId;
    private final int brokerId;
    private final Ticker ticker;

    private State state = State.STARTING;
    private ControllerMetrics last = new ControllerMetrics(OptionalLong.empty(), OptionalLong.empty());
    private Deadline nextRecordDue;
    private Deadline nextAnswerDue;
    private Deadline endOfUploadWait;
    private long changesSinceSilence;

    /** Counts from the first retention cycle, because a broker applies no records while it recovers its logs. */
    private @Nullable Deadline endOfStart;

    /** For how many more samples we wait for a controller that answers heartbeats, but sends no records. */
    private long patience;

    public ControllerContact(String clusterId, int brokerId, Ticker ticker) {
        this.clusterId = clusterId;
        this.brokerId = brokerId;
        this.ticker = ticker;
        this.nextRecordDue = Deadline.in(Duration.ZERO, ticker);
        this.nextAnswerDue = nextRecordDue;
        this.endOfUploadWait = nextRecordDue;
    }

    /** Turns the rule on. The thread must do nothing else, because a late sample looks like a silence. */
    public void watchOn(ScheduledExecutorService thread) {
        Runnable turn = () -> {
            try {
                onSample(ControllerMetrics.read(brokerId));
            } catch (RuntimeException | Error e) {
                LOG.error("Cluster {}: reading Kafka's metrics of the controller failed unexpectedly", clusterId, e);
            } finally {
                watchOn(thread);
            }
        };
        Future<?> unused = thread.schedule(turn, SAMPLE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Throws an exception that Kafka retries if no retention cycle may begin now. */
    public synchronized void checkRetention() {
        if (endOfStart == null) {
            endOfStart = Deadline.in(Duration.ofMinutes(1), ticker);
        }
        noticeDeadlines();
        if (isWaiting()) {
            throw KafkaExceptions.notReady(REASON);
        }
    }

    /** Throws an exception that Kafka retries if no upload may begin now. */
    public synchronized void checkUpload() {
        noticeDeadlines();
        if (state == State.ALL_WAIT) {
            throw KafkaExceptions.notReady(REASON);
        }
    }

    private boolean isWaiting() {
        return state == State.ALL_WAIT || state == State.RETENTION_WAITS;
    }

    synchronized void onSample(ControllerMetrics now) {
        noticeDeadlines();
        // Without this metric we assume answers, or retention could wait for a healthy controller for ever.
        if (now.answeredHeartbeats().isEmpty() || !now.answeredHeartbeats().equals(last.answeredHeartbeats())) {
            nextAnswerDue = Deadline.in(LONGEST_SILENCE, ticker);
        }
        if (now.appliedOffset().isPresent() && !now.appliedOffset().equals(last.appliedOffset())) {
            onNewRecords();
        } else if (isWaiting() && !nextAnswerDue.passed()) {
            patience--;
        }
        last = now;
        if (mustGiveUp()) {
            giveUp();
        }
    }

    /** Kafka's threads call this too, because they may run before the next sample when a frozen process wakes up. */
    private void noticeDeadlines() {
        if (state == State.IN_TOUCH && nextRecordDue.passed()) {
            state = State.ALL_WAIT;
            endOfUploadWait = Deadline.in(LONGEST_UPLOAD_WAIT, ticker);
            LOG.warn(
                    "Cluster {}: {}, and has applied no metadata record for {} s. Other brokers may take over its"
                            + " partitions, so retention and uploads wait. Reads continue",
                    clusterId,
                    REASON,
                    LONGEST_SILENCE.toSeconds());
        } else if (state == State.ALL_WAIT && endOfUploadWait.passed()) {
            state = State.RETENTION_WAITS;
            LOG.warn(
                    "Cluster {}: uploads resume after {} minutes without the controller, so that the disks do not"
                            + " fill. Retention still waits. If other brokers have taken over, stop this one, because"
                            + " its uploads would count twice towards retention.bytes",
                    clusterId,
                    LONGEST_UPLOAD_WAIT.toMinutes());
        }
    }

    private void onNewRecords() {
        changesSinceSilence = nextRecordDue.passed() ? 1 : changesSinceSilence + 1;
        nextRecordDue = Deadline.in(LONGEST_SILENCE, ticker);
        if (state == State.IN_TOUCH) {
            patience = Math.min(patience + 1, LONGEST_UPLOAD_WAIT.dividedBy(SAMPLE_INTERVAL));
        } else if (changesSinceSilence >= (isWaiting() ? CHANGES_TO_RESUME : CHANGES_TO_BEGIN)) {
            LOG.info(
                    "Cluster {}: this broker is in touch with its controller{}",
                    clusterId,
                    isWaiting() ? " again, so retention and uploads resume" : ", and will notice if it is cut off");
            state = State.IN_TOUCH;
            patience = Math.max(patience, changesSinceSilence);
        }
    }

    private boolean mustGiveUp() {
        return switch (state) {
            case STARTING -> endOfStart != null && endOfStart.passed();
            case CANNOT_TELL -> false;
            case IN_TOUCH, ALL_WAIT, RETENTION_WAITS -> last.appliedOffset().isEmpty() || patience == 0;
        };
    }

    /** The warning stays out of the plugin's heartbeat, because such a cluster is healthy, and nobody should be paged. */
    private void giveUp() {
        state = State.CANNOT_TELL;
        String cause = last.appliedOffset().isPresent()
                ? "metadata records do not arrive regularly, as when metadata.max.idle.interval.ms is 0 or high"
                : "JMX lacks " + ControllerMetrics.METADATA_MBEAN + ", as it does with ZooKeeper or a JMX filter";
        LOG.warn(
                "Cluster {}: this broker cannot tell whether it is cut off from Kafka, because {}. Its retention and"
                        + " uploads therefore go on even if it has been replaced as a leader"
                        + " (docs/design/reliability.md#a-broker-is-cut-off-from-kafka)",
                clusterId,
                cause);
    }
}
