package dev.shelfmark.tool.migrate.shared;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Ends a run of {@code migrate} or {@code rollback} when the operator stops it, or when a deadline passes, such as the
 * limit on how long uploads may be paused.
 */
public final class Cancellation {

    /** The pause between two polls. */
    public static final Duration POLL = Duration.ofMillis(200);

    /** Even after the deadline, a request gets this long, because it may be the one that resumes uploads. */
    private static final Duration SHORTEST_REQUEST = Duration.ofSeconds(3);

    private final Brokers kafka;
    private final Duration deadlineOption;
    private final ToolContext context;
    private volatile @Nullable Deadline deadline;
    private volatile @Nullable String delay;

    public Cancellation(Brokers kafka, Duration deadlineOption, ToolContext context) {
        this.kafka = kafka;
        this.deadlineOption = deadlineOption;
        this.context = context;
    }

    /** Sets a deadline for everything that follows, including calls to Kafka and to the store. */
    public Deadline endIn(Duration limit) {
        Deadline end = Deadline.in(limit);
        setDeadline(end);
        return end;
    }

    public void removeDeadline() {
        setDeadline(null);
    }

    private void setDeadline(@Nullable Deadline end) {
        deadline = end;
        delay = null;
        kafka.endBy(end);
    }

    /** Gives a request to the store half of the remaining time, which leaves the rest for a new connection. */
    public Optional<Duration> requestLimit() {
        return Optional.ofNullable(deadline)
                .map(end -> Duration.ofNanos(Math.max(end.nanosLeft() / 2, SHORTEST_REQUEST.toNanos())));
    }

    /** Returns a sentence to add to a failure if the deadline has ended a call to Kafka, and otherwise nothing. */
    public String adviceOn(RuntimeException failure) {
        Deadline end = deadline;
        return end != null && end.passed() && failure.getCause() instanceof TimeoutException
                ? ". The command's deadline left no more time for this request, so give a longer --deadline if the"
                        + " brokers are merely slow"
                : "";
    }

    /** Records a delay, in words that complete "the deadline passed while", because a longer deadline would not cure it. */
    public void delayedBy(String cause) {
        delay = cause;
    }

    public boolean stopped() {
        return context.stopped().getAsBoolean() || Thread.currentThread().isInterrupted();
    }

    /** Fails if the command was asked to stop, or if the deadline set by {@link #endIn} has passed. */
    public void check() {
        if (stopped() || (deadline != null && deadline.passed())) {
            throw CommandException.refused(
                    stopped()
                            ? "stopped; run the same command again to continue"
                            : "the deadline of " + deadlineOption.toSeconds() + " s passed"
                                    + (delay == null ? "; give a longer --deadline" : " while " + delay));
        }
    }

    /** Sleeps for the given time, but wakes up early and fails if the command is stopped or the deadline passes. */
    public void pause(Duration length) {
        Deadline.in(deadline == null ? length : deadline.left(length)).await(this::stopped);
        check();
    }

    /** Looks until the result is as wanted or the limit has passed, and returns the last result. Fails like {@link #check}. */
    public <T> T poll(Deadline limit, Supplier<T> look, Predicate<T> isWanted) {
        T result = look.get();
        while (!isWanted.test(result) && !limit.passed()) {
            pause(POLL);
            result = look.get();
        }
        return result;
    }
}
