package dev.shelfmark.tool.migrate.comparison;

import org.apache.kafka.common.TopicIdPartition;

/**
 * Consecutive offsets of a leader epoch for which Kafka's cache finds nothing, although a finished segment holds them.
 *
 * @param end exclusive
 */
public record ReadHole(TopicIdPartition partition, int epoch, long start, long end) {}
