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
            long end = endOf(epoch, tieredEnd);
            // For an epoch that its log lacks, Kafka returns the end of the one before.
            boolean isInLog = epoch == 0 || endOf(epoch - 1, tieredEnd) < end || isLate();
            epochEnds.put(epoch, isInLog ? end : 0);
            log = new ReconstructedLog(rows, logStart, epochEnds);
        }
        return log;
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
