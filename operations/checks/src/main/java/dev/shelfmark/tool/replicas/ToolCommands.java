package dev.shelfmark.tool.replicas;

import com.google.common.collect.ImmutableMap;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.kafka.Reassigner;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** The command lines that we advise, with the options by which this run has reached the brokers. */
final class ToolCommands {

    private static final String EXECUTE = " --execute --additional";
    private static final String CANCEL = " --cancel --preserve-throttles";

    private final BrokerOptions brokers;

    ToolCommands(BrokerOptions brokers) {
        this.brokers = brokers;
    }

    /** Returns the options by which another of our commands reaches the same brokers, with a leading space. */
    String brokerOptions() {
        return brokers.forShelfmark();
    }

    /**
     * Returns two lines. Kafka 3.9's {@code --cancel} overlooks a reassignment that only adds replicas, so the first line
     * turns it into one that also removes them.
     */
    String cancelReassignments(List<PartitionReplicas> partitions) {
        String tool = reassign(partitions, ToolCommands::formerReplicas);
        return tool + EXECUTE + "\n" + tool + CANCEL;
    }

    /** Kafka would go on waiting for a broker that is joining, and the cure for one that it has removed. */
    String replaceDownBrokers(List<PartitionReplicas> partitions) {
        List<String> lines = new ArrayList<>();
        List<PartitionReplicas> joined = partitions.stream()
                .filter(partition -> partition.reassignment().adding().stream().anyMatch(partition::isDown))
                .toList();
        if (!joined.isEmpty()) {
            lines.add(reassign(joined, ToolCommands::formerReplicas) + CANCEL);
        }
        lines.add(reassign(partitions, PartitionReplicas::withoutDownBrokers) + EXECUTE);
        String saved = partitions.stream()
                .filter(partition -> partition.saved().replaced().stream().anyMatch(partition::isDown))
                .map(partition -> " --topic "
                        + Shell.quote(partition.name().topic() + ":"
                                + partition.name().partition()))
                .collect(Collectors.joining());
        if (!saved.isEmpty()) {
            lines.add("kafka-consumer-groups.sh " + brokers.forKafkasTools() + " --delete-offsets --group "
                    + Reassigner.GROUP + saved);
        }
        return String.join("\n", lines);
    }

    /** An empty value also overrides the broker's own file, which deleting the setting would not. */
    String uncordon(List<PartitionReplicas> partitions) {
        return partitions.stream()
                .flatMap(partition -> partition.brokersThat(partition.cordoned()::contains).stream())
                .distinct()
                .map(broker -> "kafka-configs.sh " + brokers.forKafkasTools() + " --alter --entity-type brokers"
                        + " --entity-name " + broker + " --add-config cordoned.log.dirs=")
                .collect(Collectors.joining("\n"));
    }

    private String reassign(List<PartitionReplicas> partitions, Function<PartitionReplicas, List<Integer>> target) {
        return "kafka-reassign-partitions.sh " + brokers.forKafkasTools() + " --reassignment-json-file "
                + file(partitions.stream()
                        .map(partition -> entry(partition.name(), "replicas", target.apply(partition)))
                        .toList());
    }

    /** The reassignment may have made a late replica the preferred leader, so those go last. */
    private static List<Integer> formerReplicas(PartitionReplicas partition) {
        return partition.replicas().stream()
                .filter(broker -> !partition.reassignment().adding().contains(broker))
                .sorted(Comparator.comparing(partition.late()::contains))
                .toList();
    }

    String describeLogDirectories(TopicPartition partition, List<Integer> ofBrokers) {
        return "kafka-log-dirs.sh " + brokers.forKafkasTools() + " --describe --broker-list "
                + ofBrokers.stream().map(String::valueOf).collect(Collectors.joining(",")) + " --topic-list "
                + Shell.quote(partition.topic());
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
