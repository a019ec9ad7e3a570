package dev.shelfmark.tool.replicas;

import com.google.common.collect.ImmutableMap;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.console.Shell;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** The command lines that we advise, with the options by which this run has reached the brokers. */
record ToolCommands(BrokerOptions brokers) {

    /**
     * Returns two lines. Kafka 3.9's {@code --cancel} overlooks a reassignment that only adds replicas, so the first line
     * turns it into one that also removes them.
     */
    String cancelReassignments(List<PartitionReplicas> partitions) {
        String tool = "kafka-reassign-partitions.sh " + brokers.forKafkasTools() + " --reassignment-json-file "
                + file(partitions.stream()
                        .map(partition -> entry(partition.name(), "replicas", formerReplicas(partition)))
                        .toList());
        return tool + " --execute --additional\n" + tool + " --cancel --preserve-throttles";
    }

    /** The reassignment may have made a late replica the preferred leader, so those go last. */
    private static List<Integer> formerReplicas(PartitionReplicas partition) {
        return partition.replicas().stream()
                .filter(broker -> !partition.reassignment().adding().contains(broker))
                .sorted(Comparator.comparing(partition.late()::contains))
                .toList();
    }

    String deleteRecordsBefore(TopicPartition partition, long offset) {
        return "kafka-delete-records.sh " + brokers.forKafkasTools() + " --offset-json-file "
                + file(List.of(entry(partition, "offset", offset)));
    }

    private static Map<String, Object> entry(TopicPartition partition, String key, Object value) {
        return ImmutableMap.of("topic", partition.topic(), "partition", partition.partition(), key, value);
    }

    private static String file(List<Map<String, Object>> entries) {
        return "<(echo " + Shell.quote(Json.line(ImmutableMap.of("version", 1, "partitions", entries))) + ")";
    }
}
