package dev.shelfmark.tool.restore;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * The file of {@code shelfmark backup}: what a restore needs and neither the catalogue nor the remote storage has.
 *
 * @param version the file's format
 * @param bootstrapServers where the cluster answered
 * @param takenAtMs when the backup began, in milliseconds since 1970
 * @param groups the committed offsets, by group id
 */
record Backup(
        int version,
        String clusterId,
        String bootstrapServers,
        long takenAtMs,
        List<Topic> topics,
        List<Acl> acls,
        List<Quota> quotas,
        Map<String, List<Position>> groups) {

    /** Stands in if there is no backup. */
    static final Backup NONE = new Backup(JsonFile.VERSION, "", "", 0, List.of(), List.of(), List.of(), Map.of());

    String counts() {
        return " (topics: " + topics.size() + ", groups: " + groups.size() + ", ACLs: " + acls.size() + ", quotas: "
                + quotas.size() + ")";
    }

    /**
     * A topic.
     *
     * @param config its own settings, and the inherited ones that decide what is deleted
     * @param inherited the keys in {@code config} that the topic did not set itself
     * @param partitions by partition number
     * @param records empty unless the operator has asked for them
     */
    record Topic(
            String name,
            String id,
            int replicationFactor,
            Map<String, String> config,
            Set<String> inherited,
            List<Log> partitions,
            List<SavedRecord> records) {}

    /**
     * A record of a compacted topic.
     *
     * @param headers one map for each header, because their keys may repeat
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared; JSON holds arrays as Base64.
    record SavedRecord(
            int partition, long timestampMs, byte[] key, byte[] value, List<Map<String, byte @Nullable []>> headers) {}

    /** A partition's log start offset and log end offset. */
    record Log(long start, long end) {
        /** For a partition without a leader, or a partition that the backup lacks. */
        static final Log UNKNOWN = new Log(0, -1);
    }

    record Acl(
            ResourceType resourceType,
            String resourceName,
            PatternType patternType,
            String principal,
            String host,
            AclOperation operation,
            AclPermissionType permission) {}

    /**
     * The quotas of a user, client or address.
     *
     * @param entity names by entity type; null stands for the type's default
     */
    record Quota(Map<String, @Nullable String> entity, Map<String, Double> values) {}

    /**
     * A committed offset.
     *
     * @param leaderEpoch the epoch of the last record that was read, or -1
     */
    record Position(String topic, int partition, long offset, int leaderEpoch, String metadata) {}
}
