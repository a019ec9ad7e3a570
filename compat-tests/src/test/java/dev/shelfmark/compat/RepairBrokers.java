package dev.shelfmark.compat;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.LogRange;
import dev.shelfmark.tool.kafka.MetadataReader;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.kafka.MetadataWriter;
import dev.shelfmark.tool.kafka.PartitionLog;
import dev.shelfmark.tool.kafka.TopicInfo;
import dev.shelfmark.tool.kafka.TopicStatus;
import dev.shelfmark.tool.kafka.TopicStatus.Presence;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** Brokers that say of topics what a test lets them say. */
final class RepairBrokers implements Brokers {

    private final String clusterId;
    private final Map<Uuid, String> topics = new HashMap<>();
    private final Map<Uuid, Integer> leaders = new HashMap<>();
    final Set<String> hidden = new HashSet<>();

    RepairBrokers(String clusterId) {
        this.clusterId = clusterId;
    }

    void add(UUID id, String name, int leader) {
        Uuid topic = new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
        topics.put(topic, name);
        leaders.put(topic, leader);
    }

    @Override
    public Map<Uuid, TopicStatus> topicStatuses(Map<Uuid, String> names) {
        Map<Uuid, TopicStatus> statuses = new HashMap<>();
        names.forEach((id, name) -> {
            Integer leader = leaders.get(id);
            statuses.put(
                    id,
                    hidden.contains(name)
                            ? TopicStatus.of(Presence.HIDDEN)
                            : leader == null
                                    ? TopicStatus.of(Presence.GONE)
                                    : new TopicStatus(Presence.PRESENT, Map.of(0, leader)));
        });
        return statuses;
    }

    @Override
    public String clusterId() {
        return clusterId;
    }

    @Override
    public Map<Uuid, TopicInfo> topics() {
        Map<Uuid, TopicInfo> seen = new HashMap<>();
        topics.forEach((id, name) -> {
            if (!hidden.contains(name)) {
                seen.put(id, new TopicInfo(name, true, -1, false));
            }
        });
        return seen;
    }

    @Override
    public Map<TopicIdPartition, Long> localStarts() {
        return Map.of();
    }

    @Override
    public Map<TopicIdPartition, PartitionLog> logs(Collection<String> names) {
        return Map.of();
    }

    @Override
    public long firstTimestampSince(TopicPartition partition, long timestampMs) {
        return -1;
    }

    @Override
    public Map<TopicPartition, LogRange> logRanges(Set<TopicPartition> partitions) {
        Map<TopicPartition, LogRange> ranges = new HashMap<>();
        partitions.forEach(partition -> ranges.put(partition, new LogRange(0, 0, Long.MAX_VALUE)));
        return ranges;
    }

    @Override
    public void endBy(Deadline deadline) {}

    @Override
    public Optional<MetadataTopic> metadataTopic() {
        return Optional.empty();
    }

    @Override
    public Map<TopicPartition, Long> offsetsSince(Map<TopicPartition, Long> times) {
        return Map.of();
    }

    @Override
    public Map<Integer, Boolean> registeredBrokers() {
        return Map.of(1, true);
    }

    @Override
    public MetadataReader reader() {
        throw new UnsupportedOperationException();
    }

    @Override
    public MetadataWriter writer() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void createMetadataTopic(int partitions, short replicationFactor) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
}
