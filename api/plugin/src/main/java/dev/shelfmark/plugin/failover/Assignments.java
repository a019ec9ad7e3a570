package dev.shelfmark.plugin.failover;

import dev.shelfmark.store.PartitionKey;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The partitions that Kafka has given this broker, and which of them it leads. Thread-safe. */
final class Assignments {

    private final Map<PartitionKey, String> topicNames = new ConcurrentHashMap<>();
    private final Set<PartitionKey> led = ConcurrentHashMap.newKeySet();
    private volatile boolean hasBegun;

    /** The partitions whose segments Kafka's metadata thread is deleting. Kafka stops these partitions afterwards. */
    private final Set<PartitionKey> beingDeleted = ConcurrentHashMap.newKeySet();

    /** Records a leadership change. Both maps give the topic's name for each partition. */
    void onLeadershipChanges(Map<PartitionKey, String> leaders, Map<PartitionKey, String> followers) {
        topicNames.putAll(leaders);
        topicNames.putAll(followers);
        led.addAll(leaders.keySet());
        followers.keySet().forEach(led::remove);
        hasBegun = true;
        // Deletions run on the same thread as announcements, so any deletion has ended by now.
        beingDeleted.clear();
    }

    void onDeletionBegun(PartitionKey key) {
        beingDeleted.add(key);
    }

    boolean isBeingDeleted(PartitionKey key) {
        return beingDeleted.contains(key);
    }

    void onStopped(PartitionKey key) {
        beingDeleted.remove(key);
        led.remove(key);
        topicNames.remove(key);
    }

    /** Whether Kafka has announced any partition. */
    boolean hasBegun() {
        return hasBegun;
    }

    boolean isAssigned(PartitionKey key) {
        return topicNames.containsKey(key);
    }

    /** Whether Kafka has announced this broker's partitions, and this one is not among them. */
    boolean isUnassigned(PartitionKey key) {
        return hasBegun && !isAssigned(key);
    }

    boolean isLed(PartitionKey key) {
        return led.contains(key);
    }

    /** Returns the topic's name, or an empty string if the partition is not assigned. */
    String topicNameOf(PartitionKey key) {
        return topicNames.getOrDefault(key, "");
    }
}
