package dev.shelfmark.tool.support.kafka;

import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;

/**
 * Which brokers hold a partition.
 *
 * @param leader -1 if there is none
 * @param replicas in Kafka's order, so the preferred leader comes first
 * @param eligible Kafka's eligible leader replicas, which are out of sync, but are elected when no replica is in sync
 */
public record Assignment(
        Uuid topicId, int leader, List<Integer> replicas, Set<Integer> inSync, Set<Integer> eligible) {}
