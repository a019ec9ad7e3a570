package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.log.RetentionLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Describes how a topic's settings change when its retention is resumed. If someone has changed a limit since the
 * restore, that limit is left alone.
 *
 * @param toSet the saved values of the limits that nobody has changed since the restore
 * @param toInherit the limits that the topic will inherit again, because the new brokers' default is the saved value
 * @param toKeep the current values of the limits that were changed to something other than the saved value
 * @param tooLongLocally the local limits that exceed the new total limits, which Kafka may reject
 */
public record RetentionChange(
        Plan.Topic topic,
        Map<String, String> toSet,
        Set<String> toInherit,
        Map<String, String> toKeep,
        Set<String> tooLongLocally) {

    /** The settings that a restore sets to {@link #UNLIMITED}. */
    static final List<String> KEYS = List.of(TopicConfig.RETENTION_MS_CONFIG, TopicConfig.RETENTION_BYTES_CONFIG);

    static final String UNLIMITED = "-1";

    /** The value of a local retention limit that means "the same as the total limit". */
    private static final String AS_TOTAL = "-2";

    private static final String LOCAL = "local.";

    /** Compares a topic's saved retention with its current settings, and fails if the brokers did not return them. */
    public static RetentionChange of(Plan.Topic topic, Config current, BrokerDefaults defaults) {
        Map<String, String> toSet = new TreeMap<>();
        Set<String> toInherit = new TreeSet<>();
        Map<String, String> toKeep = new TreeMap<>();
        Set<String> tooLongLocally = new TreeSet<>();
        for (String key : KEYS) {
            ConfigEntry entry = entry(topic, current, key);
            String saved = topic.retention().getOrDefault(key, UNLIMITED);
            if (!isAsRestored(entry)) {
                if (!saved.equals(entry.value())) {
                    toKeep.put(key, entry.value());
                }
                continue;
            }
            if (topic.inherited().contains(key) && defaults.allGive(key, saved)) {
                toInherit.add(key);
            }
            if (!saved.equals(UNLIMITED)) {
                toSet.put(key, saved);
                if (exceeds(entry(topic, current, LOCAL + key).value(), saved)) {
                    tooLongLocally.add(LOCAL + key);
                }
            }
        }
        return new RetentionChange(topic, toSet, toInherit, toKeep, tooLongLocally);
    }

    private static ConfigEntry entry(Plan.Topic topic, Config current, String key) {
        ConfigEntry entry = current.get(key);
        if (entry == null) {
            throw CommandException.kafka(
                    "the brokers do not show " + key + " of topic " + topic.name() + "; run this again", null);
        }
        return entry;
    }

    private static boolean exceeds(String localLimit, String limit) {
        return localLimit.equals(UNLIMITED) || Long.parseLong(localLimit.strip()) > Long.parseLong(limit.strip());
    }

    public boolean changesAnything() {
        return !toSet.isEmpty() || !toInherit.isEmpty();
    }

    public ConfigResource resource() {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic.name());
    }

    /** Returns the operations that apply this change to the topic's settings. */
    public List<AlterConfigOp> operations() {
        List<AlterConfigOp> operations = new ArrayList<>();
        for (String key : KEYS) {
            if (toInherit.contains(key)) {
                operations.add(new AlterConfigOp(new ConfigEntry(key, ""), AlterConfigOp.OpType.DELETE));
            } else if (toSet.containsKey(key)) {
                operations.add(new AlterConfigOp(new ConfigEntry(key, toSet.get(key)), AlterConfigOp.OpType.SET));
            }
        }
        return operations;
    }

    /**
     * Like {@link #operations}, but also lowers the local limits to the total ones. This deletes nothing extra, because
     * no record outlives the total limit anyway.
     */
    public List<AlterConfigOp> operationsWithLocalLimits() {
        List<AlterConfigOp> operations = new ArrayList<>(operations());
        tooLongLocally.forEach(
                key -> operations.add(new AlterConfigOp(new ConfigEntry(key, AS_TOTAL), AlterConfigOp.OpType.SET)));
        return operations;
    }

    /**
     * Whether a limit is still as the restore set it. An inherited value means that someone has removed the setting.
     */
    private static boolean isAsRestored(ConfigEntry entry) {
        return entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG && UNLIMITED.equals(entry.value());
    }

    /** Returns the limits that this change sets. */
    public RetentionLimits limits() {
        return new RetentionLimits(
                newLimit(TopicConfig.RETENTION_MS_CONFIG), newLimit(TopicConfig.RETENTION_BYTES_CONFIG));
    }

    private long newLimit(String key) {
        return Long.parseLong(toSet.getOrDefault(key, UNLIMITED).strip());
    }
}
