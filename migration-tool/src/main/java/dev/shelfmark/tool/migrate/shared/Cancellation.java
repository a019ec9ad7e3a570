package dev.shelfmark.tool.migrate.shared;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Ends a run of {@code migrate} or {@code rollback} when the operator stops it, or when a deadline passes, such as the
 * limit on how long uploads may be paused.
 */
public final class Cancellation {

    private final Brokers kafka;
    private final Duration deadlineOption;
    private final ToolContext context;
    private volatile @Nullable Deadline deadline;

    public Cancellation(Brokers kafka, Duration deadlineOption, ToolContext context) {
        this.kafka = kafka;
        this.deadlineOption = deadlineOption;
        this.context = context;
    }

    /** Sets a deadline for everything that follows, including calls to Kafka. */
    public Deadline endIn(Duration limit) {
        Deadline end = Deadline.in(limit);
        deadline = end;
        kafka.endBy(end);
        return end;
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
                            : "the deadline of " + deadlineOption.toSeconds() + " s passed; give a longer --deadline");
        }
    }

    /** Sleeps for the given time, but wakes up early and fails if the command is stopped or the deadline passes. */
    public void pause(Duration length) {
        Deadline.in(deadline == null ? length : deadline.left(length)).await(this::stopped);
        check();
    }
}
