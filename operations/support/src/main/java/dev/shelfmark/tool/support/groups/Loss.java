package dev.shelfmark.tool.support.groups;

import org.apache.kafka.common.TopicPartition;

/**
 * Offsets of a live partition that consumers will no longer find. Like every range, it excludes its end.
 *
 * @param logStart the partition's log start offset now. A group below it is reset whatever the command does
 */
public record Loss(TopicPartition partition, long logStart, long start, long end) {

    /** The log start offset is going to move, for example because retention resumes. */
    public static Loss ofBeginning(TopicPartition partition, long logStart, long newLogStart) {
        return new Loss(partition, logStart, logStart, newLogStart);
    }

    /** Records before {@code end} can still be read, but not for long. Groups must read them, so none is moved. */
    public static Loss ofReadableRecords(TopicPartition partition, long logStart, long end) {
        return new Loss(partition, logStart, end, end);
    }

    @Override
    public String toString() {
        return "offsets " + start + " to " + (end - 1) + " of " + partition;
    }
}
