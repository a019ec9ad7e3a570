package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.tool.support.failure.CommandException;
import java.util.Optional;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Why Kafka has not answered a question about a partition. Code decides by the cause, and only people read the text.
 *
 * @param why a clause that can follow "because"
 */
public record Unknown(Cause cause, String why) {

    public static final Unknown LEADERLESS = new Unknown(Cause.NO_LEADER, "there is no leader");
    public static final Unknown DELETED = new Unknown(Cause.DELETED, "the topic has been deleted");

    /** The reasons that callers can tell apart. */
    public enum Cause {
        /** The brokers agree that the topic does not exist. */
        DELETED,
        NO_LEADER,
        /** The controller does not count the broker as running. */
        DOWN,
        /** The broker should be running, but has not answered in time, or has asked us to try again. */
        SILENT,
        /** The broker does not hold the partition, which is normal for a moment after a reassignment. */
        NO_LOG,
        /** The broker's version of Kafka does not know the question. */
        TOO_OLD,
        /** The broker has answered with an error that lasts. */
        FAILED
    }

    /** Returns this as the answer to a question. */
    public <T> Answer<T> answer() {
        return new Answer<>(Optional.empty(), Optional.of(this));
    }

    /** Whether waiting may bring an answer. */
    boolean mayPass() {
        return cause != Cause.DELETED && cause != Cause.TOO_OLD && cause != Cause.FAILED;
    }

    /**
     * Returns the error of a command that cannot do without the answer. It is {@linkplain CommandException#isRetriable
     * retriable} if this {@link #mayPass}.
     *
     * @param action completes "cannot"
     */
    public CommandException failure(String action) {

        return CommandException.kafka(
                "cannot " + action + ", because " + why, mayPass() ? new TimeoutException(why) : null);
    }
}
