package dev.shelfmark.audit;

/**
 * Identifies a partition. The topic's id is included, because a name can be reused after a topic is deleted.
 *
 * @param cluster the id of the Kafka cluster
 * @param topic the topic's name
 * @param topicId the topic's id
 * @param number the partition's number, starting at 0
 */
public record Partition(String cluster, String topic, String topicId, int number) {

    /** Returns the name that Kafka gives the partition, such as {@code orders-7}. */
    @Override
    public String toString() {
        return topic + "-" + number;
    }
}
