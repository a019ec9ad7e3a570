package dev.shelfmark.tool.check.snapshot;

import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the catalogue and the brokers know about one topic.
 *
 * @param name the topic's name, or its id if the name is unknown
 * @param info null unless the brokers have the topic
 * @param leaders the leader of each partition that is known to have one
 * @param shared whether the catalogue also lists this topic id under another cluster
 */
public record KnownTopic(
        String name,
        TopicExistence existence,
        @Nullable TopicInfo info,
        Map<Integer, Integer> leaders,
        boolean shared) {

    /** Returns this topic as it is right after its deletion. */
    public KnownTopic justDeleted() {
        return new KnownTopic(name, TopicExistence.RECENTLY_DELETED, null, Map.of(), shared);
    }

    public KnownTopic withInfo(TopicInfo current) {
        return new KnownTopic(name, existence, current, leaders, shared);
    }
}
