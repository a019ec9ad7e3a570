package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Iterables;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.internals.Topic;

/**
 * Finds the topics that ACLs hide from this login. Kafka silently leaves them out of its list of topics, but a broker
 * names all of its logs to anybody who may describe the cluster.
 */
public final class HiddenTopics {
    private HiddenTopics() {}

    /**
     * Returns the hidden topics, other than Kafka's own. Warns of brokers that do not name their logs.
     *
     * @param listed the topics that the login is known to see
     */
    public static Set<String> find(KafkaClients kafka, Set<String> listed) {
        Set<String> unlisted = topicsWithLogs(kafka);
        unlisted.removeIf(name -> listed.contains(name) || Topic.isInternal(name) || name.equals(MetadataTopic.NAME));
        // A topic may also be new, or deleted while a lagging broker still has its log, so only a refusal counts.
        Set<String> hidden = new TreeSet<>();
        for (List<String> batch : Iterables.partition(unlisted, KafkaClients.PER_REQUEST)) {
            kafka.admin().describeTopics(batch).topicNameValues().forEach((name, answer) -> {
                if (kafka.failureOf("describe the topic " + name, answer).orElse(null)
                        instanceof TopicAuthorizationException) {
                    hidden.add(name);
                }
            });
        }
        return hidden;
    }

    private static Set<String> topicsWithLogs(KafkaClients kafka) {
        String action = "describe log directories";
        Set<String> topics = new TreeSet<>();
        var options = new DescribeLogDirsOptions()
                .timeoutMs((int) kafka.requestTimeout().toMillis());
        kafka.admin()
                .describeLogDirs(kafka.runningBrokers().stream().map(Node::id).toList(), options)
                .descriptions()
                .forEach((broker, answer) -> {
                    Throwable failure = kafka.failureOf(action, answer).orElse(null);
                    if (failure == null) {
                        kafka.get(action, answer).values().stream()
                                .flatMap(directory -> directory.replicaInfos().keySet().stream())
                                .forEach(partition -> topics.add(partition.topic()));
                    } else {
                        kafka.notices.warning("cannot tell whether ACLs hide topics of broker " + broker
                                + ", which does not name its logs: " + failure.getMessage());
                    }
                });
        return topics;
    }
}
