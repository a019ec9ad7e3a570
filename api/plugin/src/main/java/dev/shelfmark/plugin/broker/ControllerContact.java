package dev.shelfmark.plugin.broker;

import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a broker that has lost touch with its controller from beginning retention cycles and uploads. Kafka replaces
 * such a leader without being able to tell it. If it still reached the database, it would delete segments that the new
 * leader offers to consumers, and upload records a second time.
 *
 * <p>By default, a controller writes a metadata record twice a second even when it is idle, so the broker waits while no
 * records arrive. However, a controller without idle records also falls silent after a burst of changes. While heartbeats
 * are answered, the broker therefore waits only for as long as records had been arriving.
 *
 * <p>A broker can lead a second after it has started, which is too soon to know its controller's habits. Kafka's first task
 * therefore turns the rule on as if records had been arriving for 30 s. Thread-safe.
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
        CANNOT_TELL,
        IN_TOUCH,
        ALL_WAIT,
        RETENTION_WAITS
    }

    private final String clusterId;
    private final boolean isEnabled;
    private final Supplier<ControllerMetrics> metrics;
    private final Consumer<String> onRefusal;
    private final Ticker ticker;

    private State state = State.CANNOT_TELL;
    private ControllerMetrics last = new ControllerMetrics(OptionalLong.empty(), OptionalLong.empty(), false);
    private Deadline nextRecordDue;
    private Deadline nextAnswerDue;
    private Deadline endOfUploadWait;
    private long changesSinceSilence;

    /** Before Kafka's first task, a silence is normal, because a broker applies no records while it recovers its logs. */
    private boolean hasSeenTask;

    /** For how many more samples we wait for a controller that answers heartbeats, but sends no records. */
    private long patience;

    /**
     * Creates the rule, which needs {@link #watchOn} to work.
     *
     * @param onRefusal gets the name of each refused call, so that a long wait fires the alert for failing calls
     */
    public ControllerContact(
            String clusterId,
            boolean isEnabled,
            Supplier<ControllerMetrics> metrics,
            Consumer<String> onRefusal,
            Ticker ticker) {
        this.clusterId = clusterId;
        this.isEnabled = isEnabled;
        this.metrics = metrics;
        this.onRefusal = onRefusal;
        this.ticker = ticker;
        this.nextRecordDue = Deadline.in(Duration.ZERO, ticker);
        this.nextAnswerDue = nextRecordDue;
        this.endOfUploadWait = nextRecordDue;
    }

    /** Keeps taking samples. The thread must do nothing else, because a late sample looks like a silence. */
    public void watchOn(ScheduledExecutorService thread) {
        if (!isEnabled) {
            return;
        }
        Runnable turn = () -> {
            try {
                sample();
            } catch (RuntimeException | Error e) {
                LOG.error("Cluster {}: reading Kafka's metrics of the controller failed unexpectedly", clusterId, e);
            } finally {
                watchOn(thread);
            }
        };
        Future<?> unused = thread.schedule(turn, SAMPLE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Throws an exception that Kafka retries if no retention cycle may begin now. */
    public synchronized void checkRetention(String call) {
        onTask();
        if (isWaiting()) {
            throw refusal(call);
        }
    }

    /** Throws an exception that Kafka retries if no upload may begin now. */
    public synchronized void checkUpload(String call) {
        onTask();
        if (state == State.ALL_WAIT) {
            throw refusal(call);
        }
    }

    private RuntimeException refusal(String call) {
        onRefusal.accept(call);
        return KafkaExceptions.notReady(REASON);
    }

    private void onTask() {
        if (isEnabled && !hasSeenTask) {
            hasSeenTask = true;
            onFirstTask();
        }
        noticeDeadlines();
    }

    /** A silence that has already begun counts, because the first task may come long after the election. */
    private void onFirstTask() {
        // The records that made this broker a leader may be newer than the last sample.
        sample();
        if (last.metadataOffset().isEmpty()) {
            giveUp();
        } else if (state == State.CANNOT_TELL) {
            beInTouch(CHANGES_TO_BEGIN);
        }
    }

    private boolean isWaiting() {
        return state == State.ALL_WAIT || state == State.RETENTION_WAITS;
    }

    synchronized void sample() {
        ControllerMetrics now = metrics.get();
        if (now.isStopping() && now.isAnyMissing()) {
            // Kafka removes metrics as it stops. That must not end a wait, as a cut-off broker needs minutes to stop.
            return;
        }
        noticeDeadlines();
        // Without this metric we assume answers, or retention could wait for a healthy controller for ever.
        if (now.answeredHeartbeats().isEmpty() || !now.answeredHeartbeats().equals(last.answeredHeartbeats())) {
            nextAnswerDue = Deadline.in(LONGEST_SILENCE, ticker);
        }
        if (now.metadataOffset().isPresent() && !now.metadataOffset().equals(last.metadataOffset())) {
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
                    "Cluster {}: no metadata record was applied for {} s, so either {}, or the controller is quiet."
                            + " Other brokers may take over the partitions, so retention and uploads wait. Reads continue",
                    clusterId,
                    LONGEST_SILENCE.toSeconds(),
                    REASON);
        } else if (state == State.ALL_WAIT && endOfUploadWait.passed()) {
            state = State.RETENTION_WAITS;
            LOG.warn(
                    "Cluster {}: uploads resume after {} minutes without the controller, so that the disks do not"
                            + " fill. Retention still waits. If other brokers have taken over, stop this one, because"
                            + " it would upload the same records again",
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
            beInTouch(changesSinceSilence);
        }
    }

    private void beInTouch(long leastPatience) {
        LOG.info(
                "Cluster {}: this broker is in touch with its controller{}",
                clusterId,
                isWaiting() ? " again, so retention and uploads resume" : ", and will notice if it is cut off");
        state = State.IN_TOUCH;
        patience = Math.max(patience, leastPatience);
    }

    private boolean mustGiveUp() {
        return state != State.CANNOT_TELL && (last.metadataOffset().isEmpty() || patience == 0);
    }

    private void giveUp() {
        state = State.CANNOT_TELL;
        LOG.warn("Cluster {}: {} (docs/design/reliability.md#a-broker-is-cut-off-from-kafka)", clusterId, whyOff());
    }

    /** Returns the cause and the cure while the rule is off or limited, for the plugin's heartbeat. */
    public synchronized Optional<String> limitationNote() {
        if (state == State.CANNOT_TELL) {
            return hasSeenTask ? Optional.of(whyOff()) : Optional.empty();
        }
        if (last.answeredHeartbeats().isEmpty()) {
            return Optional.of(
                    "if the broker is cut off from Kafka, its retention waits only for a limited time, and can"
                            + " then lose records. " + howToShow(ControllerMetrics.HEARTBEAT_MBEAN));
        }
        return Optional.empty();
    }

    private String whyOff() {
        String risk = "the broker cannot tell whether it is cut off from Kafka, so it would go on deleting after"
                + " being replaced as a leader. ";
        if (last.metadataOffset().isEmpty()) {
            return risk + howToShow(ControllerMetrics.METADATA_MBEAN) + ". With ZooKeeper, move to KRaft first";
        }
        return risk + "Metadata records do not arrive regularly, so check its connection to the controllers, and"
                + " leave their metadata.max.idle.interval.ms at the default of 500";
    }

    private static String howToShow(String mbean) {
        return "JMX lacks " + mbean + ", so add org.apache.kafka.common.metrics.JmxReporter to the list in"
                + " metric.reporters, and let any JMX filter pass that MBean";
    }
}
