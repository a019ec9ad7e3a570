package dev.shelfmark.tool.support.kafka;

import java.util.Comparator;
import org.apache.kafka.common.TopicPartition;

/** One broker's log of a partition. Replicas are ordered by topic, partition and broker. */
public record Replica(TopicPartition partition, int broker) implements Comparable<Replica> {

    private static final Comparator<Replica> ORDER =
            Comparator.comparing(Replica::partition, KafkaClients.BY_NAME).thenComparingInt(Replica::broker);

    @Override
    public int compareTo(Replica other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return partition + " on broker " + broker;
    }
}
