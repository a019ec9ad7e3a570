package dev.shelfmark.soak.differential;

import java.time.Duration;
import java.util.List;

/**
 * What a history can do to its topic. Records are named by their number within the partition, from 0, because the same
 * record may have different offsets in the two clusters.
 */
interface TopicOperations {

    /** The size of a segment, which holds three records. */
    int SEGMENT_BYTES = 1024;

    /** The size of a record in the log, where each is a batch of its own. */
    int RECORD_BYTES = 320;

    int RECORDS_PER_SEGMENT = SEGMENT_BYTES / RECORD_BYTES;

    /** How records are written. */
    enum Delivery {
        PLAIN,
        COMMITTED,
        ABORTED
    }

    /** Creates the topic with one partition. */
    void create(List<Integer> replicas, Settings settings);

    void delete();

    /** Adds a partition, which Kafka requires to have as many replicas as partition 0. */
    void addPartition(int leader);

    void produce(int partition, int records, int ageDays, Delivery delivery);

    /**
     * Writes records that the unclean election at the end of this round will discard. They have no number, and are written only
     * if the partition has a replica that was in sync until the round began.
     */
    void produceDoomed(int partition, int records, int ageDays);

    /** Reads from the start of a partition for a few seconds, as a consumer in this broker's rack. */
    void consume(int partition, int broker);

    /** Deletes the records up to and including this one. */
    void deleteRecords(int partition, int lastRecord);

    void configure(Settings settings);

    /** Reassigns a partition, and elects the first of the replicas if it is in sync soon. */
    void move(int partition, List<Integer> replicas);

    /** Begins to move the leader's replica to its broker's other log directory. */
    void moveToOtherDirectory(int partition);

    /** Makes the next upload of each broker fail, and leave an object that can never be deleted. */
    void lockNextUpload();

    /** Leaves a stray log of partition 0 on each broker, whose metrics that broker may show after its next start. */
    void leaveStrayLog(long logStartOffset);

    void pause(Duration length);

    /** Waits, at most for this long, until the brokers have stopped uploading and deleting the topic's objects. */
    void settle(Duration limit);
}
