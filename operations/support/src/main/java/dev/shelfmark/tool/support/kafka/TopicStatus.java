package dev.shelfmark.tool.support.kafka;

import java.util.Map;

/**
 * Whether a topic exists, as far as this login can tell, and its leaders.
 *
 * @param presence whether it exists
 * @param leaders the leader of each partition that has one; empty unless the topic is {@link Presence#PRESENT}
 */
public record TopicStatus(Presence presence, Map<Integer, Integer> leaders) {

    public TopicStatus {
        leaders = Map.copyOf(leaders);
    }

    /** Whether a topic exists. */
    public enum Presence {
        /** The cluster has the topic. */
        PRESENT,
        /** The cluster has no topic with this id, and this login would see the topic if it existed. */
        GONE,
        /** Unknown, because this login may not describe the topic or its name is not known. */
        HIDDEN
    }

    /** A status without leaders. */
    public static TopicStatus of(Presence presence) {
        return new TopicStatus(presence, Map.of());
    }
}
