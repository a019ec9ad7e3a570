package dev.shelfmark.tool.restore.files;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * The initial state of the new cluster. {@code restore cluster} saves the plan in a file for {@code restore finish}.
 *
 * @param version the version of the file format
 * @param clusterId the new cluster's id
 * @param firstProducerId higher than any producer id that the lost cluster assigned
 * @param groups the offsets to commit, by group id; each offset lies within its partition's log
 * @param shareGroups the start offsets to set, by share group id; each offset lies within its partition's log
 * @param shareGroupSettings the settings to give the share groups, by group id
 * @param metadataTopicPartitions how many partitions the new brokers expect Kafka's metadata topic to have, or {@link
 *     #UNKNOWN_PARTITIONS}
 * @param minInSyncReplicas the cluster-wide default of {@code min.insync.replicas} to set, or 0 to leave it alone
 */
public record Plan(
        int version,
        String lostClusterId,
        String clusterId,
        long firstProducerId,
        List<Topic> topics,
        List<SettingsBackup.Acl> acls,
        List<SettingsBackup.Quota> quotas,
        Map<String, List<SettingsBackup.Position>> groups,
        Map<String, List<SettingsBackup.Position>> shareGroups,
        Map<String, Map<String, String>> shareGroupSettings,
        int metadataTopicPartitions,
        int minInSyncReplicas) {

    /** The metadata topic's partition count in a plan of format 2, or if the nodes' files do not show it. */
    public static final int UNKNOWN_PARTITIONS = 0;

    /** The name of the plan's file, which is written next to the nodes' directories. */
    public static final String FILE = "plan.json";

    /**
     * A topic of the new cluster.
     *
     * @param config the topic's initial settings
     * @param retention the saved retention limits, which are only applied when the operator asks, since they delete
     *     records
     * @param inherited the keys of the settings that the topic inherited from the lost cluster's brokers
     * @param records the saved records of a compacted topic, which {@code restore finish} writes
     */
    public record Topic(
            String name,
            String id,
            Map<String, String> config,
            Map<String, String> retention,
            Set<String> inherited,
            List<Partition> partitions,
            List<SettingsBackup.SavedRecord> records) {}

    /**
     * A partition.
     *
     * @param replicas broker ids, the preferred leader first
     * @param savedEnd the log end offset at the time of the backup, or -1
     */
    public record Partition(String topic, String topicId, int number, List<Integer> replicas, Log log, long savedEnd) {
        public TopicPartition name() {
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
    public record Log(
            long start,
            long end,
            NavigableMap<Integer, Long> epochs,
            int leaderEpoch,
            int segments,
            long bytes,
            long version) {}

    /** Returns a copy of the plan without the named topics. The groups keep their offsets in those topics. */
    public Plan without(Set<String> names) {
        List<Topic> remainingTopics =
                topics.stream().filter(topic -> !names.contains(topic.name())).toList();
        return new Plan(
                version,
                lostClusterId,
                clusterId,
                firstProducerId,
                remainingTopics,
                acls,
                quotas,
                groups,
                shareGroups,
                shareGroupSettings,
                metadataTopicPartitions,
                minInSyncReplicas);
    }

    public List<Partition> partitions() {
        return topics.stream().flatMap(topic -> topic.partitions().stream()).toList();
    }

    /** Returns the partitions that have segments. */
    public List<Partition> tiered() {
        return partitions().stream()
                .filter(partition -> partition.log().segments() > 0)
                .toList();
    }
}
