package dev.shelfmark.tool.support.kafka;

import java.time.Duration;
import org.apache.kafka.common.TopicPartition;

/**
 * What happened when a leader was asked for the first record since some time, which it has to read from the remote
 * storage through its own plugin. This needs only Describe on the topic.
 *
 * @param sinceMs the timestamp that was asked for; {@link #FIRST} for the first record
 * @param leader the broker that was asked, or -1
 * @param offset the offset of the record that was read, or -1
 * @param timestampMs the timestamp of that record, or -1
 */
public record ReadProbe(
        TopicPartition partition, long sinceMs, int leader, Result result, long offset, long timestampMs) {

    public static final long FIRST = 0;

    /** How long a leader may take. Kafka allows the same time for such a lookup by default. */
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** How a probe ended. */
    public enum Result {
        /** The leader returned a record that is no longer on its disk. */
        READ,
        /** The leader answered with an error. So does a leader that is merely busy, so one failure proves nothing. */
        FAILED,
        /** The leader asks us to try again later, or has not loaded the partition's metadata yet. */
        NOT_READY,
        /** The leader did not answer in time, although it answers other requests. The read may still hold a thread. */
        TIMED_OUT,
        /** The leader stopped answering altogether during the probe. The read may still hold a thread. */
        LEADER_LOST,
        /** The timestamp leads to none of the records that only the remote storage has. */
        NOT_FOUND,
        /** The probe shows nothing, for example because all records are on the disk, or the leader has changed. */
        NOTHING_TO_READ
    }

    /** Returns a probe that has not read a record. */
    public static ReadProbe of(TopicPartition partition, long sinceMs, int leader, Result result) {
        return new ReadProbe(partition, sinceMs, leader, result, -1, -1);
    }

    /** Whether the leader answered with an error, which a later probe has to confirm. */
    public boolean isError() {
        return result == Result.FAILED || result == Result.NOT_READY;
    }

    /** Whether this probe may still hold one of the leader's threads, so that another probe would tie up one more. */
    public boolean mayOccupyLeader() {
        return result == Result.TIMED_OUT || result == Result.LEADER_LOST;
    }
}
