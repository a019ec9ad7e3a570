package dev.shelfmark.tool.support.kafka;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.metadata.storage.RemoteLogMetadataTopicPartitioner;

/**
 * The current state of the topic {@code __remote_log_metadata}.
 *
 * @param id the topic id. The offsets are only valid for this id, and not if the topic is recreated
 * @param partitions the offsets of its partitions, by partition number
 */
public record MetadataTopic(Uuid id, List<Offsets> partitions, TopicInfo settings) {

    /** The topic's name, which is fixed in Kafka. */
    public static final String NAME = "__remote_log_metadata";

    /** The setting of Kafka's own manager for the number of partitions, without its prefix. */
    public static final String PARTITIONS_SETTING = "remote.log.metadata.topic.num.partitions";

    /** Kafka's default for {@link #PARTITIONS_SETTING}. */
    public static final int DEFAULT_PARTITIONS = 50;

    /** Follows {@link #whyRecordsExpire}. */
    public static final String RETENTION_ADVICE = "Set both to -1 with kafka-configs.sh";

    /** Describes the retention with which the topic would lose metadata or the cutover marker; empty if it has none. */
    public static Optional<String> whyRecordsExpire(TopicInfo settings) {
        if (settings.retentionMs() < 0 && settings.retentionBytes() < 0) {
            return Optional.empty();
        }
        return Optional.of("the topic " + NAME + " deletes old records (retention.ms=" + settings.retentionMs()
                + ", retention.bytes=" + settings.retentionBytes() + ")");
    }

    /** The partition in which Kafka keeps the events of a user partition. */
    public int partitionOf(TopicIdPartition partition) {
        return new RemoteLogMetadataTopicPartitioner(partitions.size()).metadataPartition(partition);
    }

    /** An upper bound on the number of records, because some offsets may have no record. */
    public long records() {
        return partitions.stream()
                .mapToLong(offsets -> offsets.end() - offsets.start())
                .sum();
    }

    /** The end offsets, by partition. */
    public Map<Integer, Long> ends() {
        return partitions.stream().collect(Collectors.toMap(Offsets::partition, Offsets::end));
    }

    /** The topic as it will be when the records before these offsets are deleted. */
    public MetadataTopic from(Map<Integer, Long> starts) {
        List<Offsets> rest = partitions.stream()
                .map(all -> new Offsets(
                        all.partition(), Math.max(all.start(), starts.getOrDefault(all.partition(), 0L)), all.end()))
                .toList();
        return new MetadataTopic(id, rest, settings);
    }

    /** The number of offsets that have been deleted from the start of all partitions. */
    public long removed() {
        return partitions.stream().mapToLong(Offsets::start).sum();
    }

    /**
     * The offsets of one partition.
     *
     * @param partition its number
     * @param start the first offset that still exists
     * @param end the end offset, one past the last record
     */
    public record Offsets(int partition, long start, long end) {}
}
