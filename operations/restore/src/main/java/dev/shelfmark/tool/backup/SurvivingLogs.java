package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.OffsetsTopic;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * Tells a deletion from a lost disk by Kafka's own logs, because an emptied log has no record from before the loss. A log
 * without a leader, or one that the login may not describe, proves nothing.
 */
record SurvivingLogs(KafkaClients kafka, Brokers cluster) implements Succession.Evidence {

    @Override
    public boolean groupsLogPredates(String group, long timeMs) {
        OffsetsTopic topic = OffsetsTopic.describe(kafka);
        return topic.partitionOf(group).stream()
                .filter(topic.led()::contains)
                .anyMatch(partition -> predates(partition, timeMs));
    }

    @Override
    public boolean clusterPredates(long timeMs) {
        return Stream.of(MetadataTopic.NAME, OffsetsTopic.NAME)
                .anyMatch(name -> OffsetsTopic.describe(kafka, name).led().stream()
                        .anyMatch(partition -> predates(partition, timeMs)));
    }

    private boolean predates(TopicPartition partition, long timeMs) {
        long oldestMs = cluster.firstTimestampSince(partition, 0);
        return oldestMs >= 0 && oldestMs < timeMs;
    }
}
