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
        /** The broker should be running, but has not answered in time. */
        SILENT,
        /** The broker does not hold the partition, which is normal for a moment after a reassignment. */
        NO_LOG,
        /** The broker's version of Kafka does not know the question. */
        TOO_OLD,
        /** The broker has answered with an error. */
        FAILED
    }

    /** Returns this as the answer to a question. */
    public <T> Answer<T> answer() {
        return new Answer<>(Optional.empty(), Optional.of(this));
    }

    /**
     * Returns the error of a command that cannot do without the answer. It is {@linkplain CommandException#isRetriable
     * retriable} if waiting may help.
     *
     * @param action completes "cannot"
     */
    public CommandException failure(String action) {
        boolean lasts = cause == Cause.TOO_OLD || cause == Cause.FAILED;
        return CommandException.kafka(
                "cannot " + action + ", because " + why, lasts ? null : new TimeoutException(why));
    }
}
