package dev.shelfmark.tool.restore.files;

import dev.shelfmark.tool.support.console.Formats;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the file that {@code shelfmark backup-settings} writes. It holds everything that a restore needs but cannot
 * get from the catalogue or the remote storage.
 *
 * @param version the version of the file format
 * @param bootstrapServers the address at which the cluster was reached
 * @param takenAtMs when the backup began, in milliseconds since the epoch
 * @param groups the committed offsets, by group id
 * @param shareGroups the start offsets of the share groups, by group id; their metadata is always empty
 * @param shareGroupSettings the share groups' own settings, such as {@code share.isolation.level}, by group id
 * @param omissions why the backup is incomplete, each a sentence without its full stop; empty for a whole backup
 */
public record SettingsBackup(
        int version,
        String clusterId,
        String bootstrapServers,
        long takenAtMs,
        List<Topic> topics,
        List<Acl> acls,
        List<Quota> quotas,
        Map<String, List<Position>> groups,
        Map<String, List<Position>> shareGroups,
        Map<String, Map<String, String>> shareGroupSettings,
        List<String> omissions) {

    /** An empty backup, which is used when the operator has none. */
    public static final SettingsBackup NONE = new SettingsBackup(
            JsonFile.VERSION, "", "", 0, List.of(), List.of(), List.of(), Map.of(), Map.of(), Map.of(), List.of());

    /** Ends the omission for a deleted topic of {@code --save-records}, which no later backup could have either. */
    public static final String TOPIC_IS_GONE = "no longer show that topic";

    public SettingsBackup withOmissions(List<String> reasons) {
        return new SettingsBackup(
                version,
                clusterId,
                bootstrapServers,
                takenAtMs,
                topics,
                acls,
                quotas,
                groups,
                shareGroups,
                shareGroupSettings,
                reasons);
    }

    /** Whether an outage or an ACL may have hidden groups. What a backup says of share groups is no such omission. */
    public boolean mayLackGroups() {
        return omissions.stream().anyMatch(each -> each.contains(" groups") && !each.contains(" share groups"));
    }

    public Map<String, Topic> topicsById() {
        return topics.stream().collect(Collectors.toMap(Topic::id, topic -> topic, (first, second) -> first));
    }

    /** Names the backup in a sentence. */
    public String describe() {
        return (omissions.isEmpty() ? "the" : "the incomplete") + " backup of "
                + Formats.time(Instant.ofEpochMilli(takenAtMs)) + counts();
    }

    public String counts() {
        long unknown = topics.stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(log -> !log.hasEnd())
                .count();
        return " (topics: " + topics.size() + ", groups: " + (groups.size() + shareGroups.size()) + ", ACLs: "
                + acls.size() + ", quotas: " + quotas.size()
                + (unknown == 0 ? "" : ", partitions with unknown offsets: " + unknown) + ")";
    }

    /**
     * A topic at the time of the backup.
     *
     * @param config the topic's own settings, plus the inherited ones that applications rely on
     * @param inherited the keys in {@code config} whose values come from the brokers' defaults
     * @param partitions the offsets of each partition, indexed by partition number
     * @param records empty unless the topic was named in {@code --save-records}
     */
    public record Topic(
            String name,
            String id,
            int replicationFactor,
            Map<String, String> config,
            Set<String> inherited,
            List<Log> partitions,
            List<SavedRecord> records) {

        public Log log(int partition) {
            return partition < partitions.size() ? partitions.get(partition) : Log.UNKNOWN;
        }
    }

    /**
     * A record of a compacted topic.
     *
     * @param headers a single-entry map for each header, because several headers may have the same key
     */
    public @SuppressWarnings("ArrayRecordComponent") // Never compared; JSON holds arrays as Base64.
    record SavedRecord(
            int partition, long timestampMs, byte[] key, byte[] value, List<Map<String, byte @Nullable []>> headers) {}

    /**
     * A partition's log start offset and log end offset.
     *
     * @param tieredEnd the records from {@code start} up to this offset were in remote storage; -1 if none is known to be
     */
    public record Log(long start, long end, long tieredEnd) {
        /** Used for a partition whose leader did not answer during the backup, or that is not in the backup at all. */
        public static final Log UNKNOWN = withoutEnd(0);

        public Log(long start, long end) {
            this(start, end, -1);
        }

        public static Log withoutEnd(long start) {
            return new Log(start, -1);
        }

        public boolean hasEnd() {
            return end >= 0;
        }

        public boolean isShorterThan(Log other) {
            return hasEnd() && end < Math.max(other.start, other.end);
        }
    }

    /** One access control entry, with the resources that it concerns. */
    public record Acl(
            ResourceType resourceType,
            String resourceName,
            PatternType patternType,
            String principal,
            String host,
            AclOperation operation,
            AclPermissionType permission) {}

    /**
     * The quotas of a user, client id or IP address.
     *
     * @param entity names by entity type, where null stands for the default entity of that type
     */
    public record Quota(Map<String, @Nullable String> entity, Map<String, Double> values) {}

    /**
     * A committed offset.
     *
     * @param leaderEpoch the epoch of the last record that was read, or -1
     */
    public record Position(String topic, int partition, long offset, int leaderEpoch, String metadata) {}
}
