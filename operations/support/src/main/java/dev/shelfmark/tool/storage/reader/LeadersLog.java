package dev.shelfmark.tool.storage.reader;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.OffsetAnswer;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Reconstructs the tiered log that a partition's leader serves. The rows alone show an unclean election only once the
 * new leader has uploaded a segment, so we ask the leader about the newest epoch of the rows. If its log has that epoch,
 * it also has the same history before it.
 */
public final class LeadersLog {
    private final Brokers brokers;
    private final TopicPartition partition;

    public LeadersLog(Brokers brokers, TopicPartition partition) {
        this.brokers = brokers;
        this.partition = partition;
    }

    /**
     * Returns the part of the rows' records that the leader has.
     *
     * @throws CommandException if the leader does not answer
     */
    public ReconstructedLog of(Collection<SegmentRecord> rows, long logStart) {
        Map<Integer, Long> epochEnds = new HashMap<>();
        ReconstructedLog log = new ReconstructedLog(rows, logStart);
        // Each round settles one epoch, and only the end of an epoch that the leader lacks leads to another round.
        while (!log.slices().isEmpty() && !epochEnds.containsKey(log.epochs().lastKey())) {
            int epoch = log.epochs().lastKey();
            long tieredEnd = log.slices().get(log.slices().size() - 1).offsets().end();
            epochEnds.put(epoch, endInLog(epoch, tieredEnd));
            log = new ReconstructedLog(rows, logStart, epochEnds);
        }
        return log;
    }

    /**
     * Whether the record at an offset of the leader's log has this epoch.
     *
     * @throws CommandException if the leader does not answer
     */
    public boolean has(int epoch, long offset) {
        return endInLog(epoch, offset + 1) > offset;
    }

    /** Like {@link #endOf}, but returns 0 if the log has no record of the epoch below the limit. */
    private long endInLog(int epoch, long limit) {
        long end = endOf(epoch, limit);
        // For an epoch that its log lacks, Kafka returns the end of the one before.
        return epoch == 0 || endOf(epoch - 1, limit) < end || isLate() ? end : 0;
    }

    /** A late replica lacks the epochs of its oldest records, which are part of the log all the same. */
    private boolean isLate() {
        OffsetAnswer start =
                brokers.askLeaders(Set.of(partition), OffsetKind.START).get(partition);
        if (start == null || !start.isKnown()) {
            throw CommandException.kafka("the leader of " + partition + " has stopped answering", null);
        }
        return start.leaderEpoch() < 0;
    }

    /** Returns the offset after an epoch's last record, but at most the limit. */
    private long endOf(int epoch, long limit) {
        return brokers.earlierEpochEnds(Map.of(partition, new OffsetAndMetadata(limit, Optional.of(epoch), "")))
                .getOrDefault(partition, limit);
    }
}
