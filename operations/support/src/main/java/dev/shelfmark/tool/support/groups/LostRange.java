package dev.shelfmark.tool.support.groups;

import org.apache.kafka.common.TopicPartition;

/**
 * Offsets of a live partition that consumers will no longer find, and that the brokers will not take them past. Like
 * every range, it excludes its end.
 *
 * @param logStart the partition's log start offset now. A group below it is reset whatever the command does
 * @param advice what helps a group that the command cannot move past the range
 */
public record LostRange(TopicPartition partition, long logStart, long start, long end, GroupAdvice advice) {

    /** The log start offset is going to move, for example because retention resumes. */
    public static LostRange ofBeginning(TopicPartition partition, long logStart, long newLogStart) {
        return new LostRange(partition, logStart, logStart, newLogStart, GroupAdvice.STOP);
    }

    /** Groups can still read past this range, but not for long. They must do so themselves, so none is moved. */
    public LostRange asReadable() {
        return new LostRange(partition, logStart, end, end, GroupAdvice.READ_ON);
    }

    /** While tiered storage is paused, no group can read on, and no segment is uploaded. */
    public LostRange whilePaused() {
        return new LostRange(partition, logStart, start, end, GroupAdvice.FAIL_THERE);
    }

    boolean isReadable() {
        return start == end;
    }
}
