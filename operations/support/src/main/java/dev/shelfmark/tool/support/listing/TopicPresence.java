package dev.shelfmark.tool.support.listing;

import dev.shelfmark.audit.Partition;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import dev.shelfmark.tool.support.kafka.TopicStatus;
import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Whether topics still exist, and where their logs start. Kafka reports neither to the catalogue, so only the brokers know. */
public final class TopicPresence {

    private final String clusterId;
    private final Map<Uuid, TopicStatus> statuses;
    private final Map<Partition, Long> logStarts = new HashMap<>();
    private List<String> whyStartsAreUnknown = List.of();

    private TopicPresence(String clusterId, Map<Uuid, TopicStatus> statuses) {
        this.clusterId = clusterId;
        this.statuses = statuses;
    }

    /** Asks the brokers, if there are any, about the topics of these partitions. */
    public static TopicPresence ask(@Nullable Brokers brokers, List<Partition> partitions) {
        if (brokers == null) {
            return new TopicPresence("", Map.of());
        }
        String clusterId = brokers.clusterId();
        Map<Uuid, String> names = new HashMap<>();
        for (Partition partition : partitions) {
            if (partition.cluster().equals(clusterId)) {
                names.put(Uuid.fromString(partition.topicId()), partition.topic());
            }
        }
        TopicPresence presence = new TopicPresence(clusterId, brokers.topicStatuses(names));
        presence.askForLogStarts(brokers, partitions);
        return presence;
    }

    private void askForLogStarts(Brokers brokers, List<Partition> partitions) {
        Map<TopicPartition, Partition> present = new HashMap<>();
        for (Partition partition : partitions) {
            if (isPresent(partition)) {
                present.put(new TopicPartition(partition.topic(), partition.number()), partition);
            }
        }
        TolerantLeaders leaders = new TolerantLeaders(brokers);
        leaders.offsets(present.keySet(), OffsetKind.START)
                .forEach((id, answer) ->
                        answer.known().ifPresent(start -> logStarts.put(present.get(id), start.offset())));
        whyStartsAreUnknown = leaders.explain(all -> true);
    }

    /** Whether the brokers have said that a partition's topic exists. */
    public boolean isPresent(Partition partition) {
        return of(partition).equals(Optional.of(Presence.PRESENT));
    }

    /** Names the existing partitions whose log start offset is unknown, as {@link TolerantLeaders#explain} does. */
    public List<String> whyStartsAreUnknown() {
        return whyStartsAreUnknown;
    }

    /** Returns a partition's log start offset, below which no consumer can read; -1 if no leader has told it. */
    public long logStart(Partition partition) {
        return logStarts.getOrDefault(partition, -1L);
    }

    /** Returns what the brokers have said of a partition's topic; empty if its cluster was not asked. */
    public Optional<Presence> of(Partition partition) {
        if (!partition.cluster().equals(clusterId)) {
            return Optional.empty();
        }
        return Optional.ofNullable(statuses.get(Uuid.fromString(partition.topicId())))
                .map(TopicStatus::presence);
    }
}
