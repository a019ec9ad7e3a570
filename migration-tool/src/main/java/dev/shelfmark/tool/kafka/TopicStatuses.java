package dev.shelfmark.tool.kafka;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.TopicStatus.Presence;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Looks topics up by name. For a name, the answer says whether this login may describe the topic. For an id, a topic
 * that it may not describe looks like one that does not exist.
 */
final class TopicStatuses {

    private static final int TOPICS_PER_REQUEST = 500;

    private final Admin admin;
    private final CallLimit limit;

    TopicStatuses(Admin admin, CallLimit limit) {
        this.admin = admin;
        this.limit = limit;
    }

    Map<Uuid, TopicStatus> of(Map<Uuid, String> names) {
        Map<Uuid, TopicStatus> statuses = new HashMap<>();
        List<Map.Entry<Uuid, String>> asked = new ArrayList<>();
        names.entrySet().forEach(topic -> {
            if (named(topic.getKey(), topic.getValue())) {
                asked.add(topic);
            } else {
                statuses.put(topic.getKey(), TopicStatus.of(Presence.HIDDEN));
            }
        });
        for (int from = 0; from < asked.size(); from += TOPICS_PER_REQUEST) {
            ask(asked.subList(from, Math.min(asked.size(), from + TOPICS_PER_REQUEST)), statuses);
        }
        return statuses;
    }

    /** Whether the topic's name is known. Otherwise the name is empty or the topic's id. */
    private static boolean named(Uuid id, String name) {
        return !name.isEmpty()
                && !name.equals(TextualId.of(new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits())));
    }

    private void ask(List<Map.Entry<Uuid, String>> topics, Map<Uuid, TopicStatus> statuses) {
        Map<String, KafkaFuture<TopicDescription>> answers = admin.describeTopics(
                        topics.stream().map(Map.Entry::getValue).distinct().toList())
                .topicNameValues();
        for (Map.Entry<Uuid, String> topic : topics) {
            KafkaFuture<TopicDescription> answer = answers.get(topic.getValue());
            statuses.put(
                    topic.getKey(),
                    answer == null
                            ? TopicStatus.of(Presence.HIDDEN)
                            : status(topic.getKey(), answer, "describe the topic " + topic.getValue()));
        }
    }

    private TopicStatus status(Uuid id, KafkaFuture<TopicDescription> answer, String action) {
        TopicDescription topic;
        try {
            topic = limit.get(action, answer);
        } catch (ToolFailure e) {
            if (e.getCause() instanceof UnknownTopicOrPartitionException) {
                return TopicStatus.of(Presence.GONE);
            } else if (e.getCause() instanceof TopicAuthorizationException
                    || e.getCause() instanceof InvalidTopicException) {
                return TopicStatus.of(Presence.HIDDEN);
            }
            throw e;
        }
        if (!topic.topicId().equals(id)) {
            // The topic was deleted, and a new one has its name.
            return TopicStatus.of(Presence.GONE);
        }
        Map<Integer, Integer> leaders = new HashMap<>();
        for (TopicPartitionInfo partition : topic.partitions()) {
            Node leader = partition.leader();
            if (leader != null && !leader.isEmpty()) {
                leaders.put(partition.partition(), leader.id());
            }
        }
        return new TopicStatus(Presence.PRESENT, leaders);
    }
}
