package dev.shelfmark.tool.restore;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import org.apache.kafka.common.TopicPartition;

/**
 * What the new cluster begins with. {@code restore cluster} saves it for {@code restore finish}.
 *
 * @param version the file's format
 * @param clusterId the new cluster's id
 * @param firstProducerId above every id that the lost cluster gave out
 * @param groups the offsets to commit, by group id; each is within its partition's log
 */
record Plan(
        int version,
        String lostClusterId,
        String clusterId,
        long firstProducerId,
        List<Topic> topics,
        List<Backup.Acl> acls,
        List<Backup.Quota> quotas,
        Map<String, List<Backup.Position>> groups) {

    /** The plan's name, beside the nodes' directories. */
    static final String FILE = "plan.json";

    /**
     * A topic.
     *
     * @param config the settings that it begins with
     * @param retention saved settings that delete records, and are held back until the operator asks for them
     */
    record Topic(
            String name,
            String id,
            Map<String, String> config,
            Map<String, String> retention,
            List<Partition> partitions) {}

    /**
     * A partition.
     *
     * @param replicas broker ids, the preferred leader first
     * @param savedEnd the log end offset at the time of the backup, or -1
     */
    record Partition(String topic, String topicId, int number, List<Integer> replicas, Log log, long savedEnd) {
        TopicPartition name() {
            return new TopicPartition(topic, number);
        }
    }

    /**
     * The tiered part of a partition's log.
     *
     * @param start the first offset
     * @param end the offset of the next record to be written
     * @param epochs the start offset of each leader epoch; empty if nothing is tiered
     * @param leaderEpoch the epoch that the new cluster begins with
     * @param version the partition's version in the lost cluster's catalogue
     */
    record Log(
            long start,
            long end,
            NavigableMap<Integer, Long> epochs,
            int leaderEpoch,
            int segments,
            long bytes,
            long version) {}

    List<Partition> partitions() {
        return topics.stream().flatMap(topic -> topic.partitions().stream()).toList();
    }

    /** Returns the partitions that have segments. */
    List<Partition> tiered() {
        return partitions().stream()
                .filter(partition -> partition.log().segments() > 0)
                .toList();
    }
}
