package dev.shelfmark.tool.support.kafka;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * What it takes to replace replicas safely. Every call may be repeated. A change returns Kafka's reason for each partition
 * for which it was refused, and applies to the others.
 */
public interface Reassigner {

    /** The consumer group in whose committed offsets the {@link #notes} are kept. It never has members. */
    String GROUP = "shelfmark-replicas";

    /** A reassignment that has not finished. */
    record Reassignment(Set<Integer> adding, Set<Integer> removing) {
        public static final Reassignment NONE = new Reassignment(Set.of(), Set.of());
    }

    Map<TopicPartition, Reassignment> reassignments();

    /** Returns the brokers that run and answer, and for each whether all of its log directories are cordoned. */
    Map<Integer, Boolean> cordons();

    /**
     * Asks for these lists of replicas, and does not wait. A reassignment in progress goes on waiting for the replicas
     * that it is adding, even if the new list lacks them, so only {@link #cancel} can withdraw those. The controller refuses
     * a list with a broker that is cordoned or not registered, even if that broker holds the partition already.
     */
    Map<TopicPartition, String> reassign(Map<TopicPartition, List<Integer>> replicas);

    /** Removes the replicas that a reassignment is adding. Does nothing if the reassignment has finished. */
    Map<TopicPartition, String> cancel(TopicPartition partition);

    /** Lets the first replica of each partition lead, provided that it is in sync. */
    void electPreferredLeaders(Set<TopicPartition> partitions);

    /** Returns the texts that {@link #putNotes} has stored in the cluster. Kafka drops them with their topic. */
    Map<TopicPartition, String> notes();

    Map<TopicPartition, String> putNotes(Map<TopicPartition, String> notes);

    Map<TopicPartition, String> removeNotes(Set<TopicPartition> partitions);
}
