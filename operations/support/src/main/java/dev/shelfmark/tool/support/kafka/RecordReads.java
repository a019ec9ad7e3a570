package dev.shelfmark.tool.support.kafka;

import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/** Has the leaders read records, which shows what a consumer would get. Every call has a time limit. */
public interface RecordReads {

    /**
     * Reads the records on a leader's disk, including aborted ones, until one of them is what the caller looks
     * for. Needs Read on the topic.
     *
     * @param step runs after each fetch, and may throw to stop
     */
    void scanUntil(PartitionLog log, Predicate<DatedOffset> isFound, Runnable step);

    /**
     * Asks a partition's leader to read the first tiered record since a time. The read occupies one of the threads
     * that consumers need, so callers should send one probe at a time, and skip any leader that
     * {@linkplain ReadProbe#mayOccupyLeader may still be busy} with an earlier one.
     *
     * @param spared brokers that must not be asked
     */
    ReadProbe probe(TopicPartition partition, long sinceMs, Set<Integer> spared);

    /** Asks a partition's leader for an offset, as a consumer would. Needs Read on the topic. */
    FetchProbe fetch(TopicIdPartition partition, long offset);
}
