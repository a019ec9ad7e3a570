package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.log.RetentionLimits;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Turns the saved settings into those of the new cluster's topics. */
final class PlannedSettings {
    private static final String MIN_IN_SYNC = TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

    /** The lost cluster's default of {@code min.insync.replicas}, or a higher one from a node's file. */
    private final int minInSync;

    private final BrokerDefaults ofBrokers;

    /** A new cluster's first controller stores its own {@code min.insync.replicas} as the default of all brokers. */
    private final BrokerDefaults ofControllers;

    private final Remarks remarks;

    PlannedSettings(SettingsBackup backup, List<Node> nodes, Remarks remarks) {
        Stream<Map<String, String>> savedDefaults = backup.topics().stream()
                .filter(topic -> topic.inherited().contains(MIN_IN_SYNC))
                .map(SettingsBackup.Topic::config);
        this.minInSync = Stream.concat(savedDefaults, nodes.stream().map(Node::settings))
                .mapToInt(PlannedSettings::minInSyncIn)
                .reduce(1, Math::max);
        this.ofBrokers = defaultsOf(nodes, Node::broker);
        this.ofControllers = defaultsOf(nodes, Node::controller);
        this.remarks = remarks;
    }

    private static BrokerDefaults defaultsOf(List<Node> nodes, Predicate<Node> role) {
        return new BrokerDefaults(
                nodes.stream().filter(role).map(Node::settings).toList());
    }

    /** Returns a topic's saved retention limits, treating an unknown limit as unlimited. */
    static RetentionLimits savedRetention(SettingsBackup.Topic topic) {
        return new RetentionLimits(
                limit(topic, TopicConfig.RETENTION_MS_CONFIG), limit(topic, TopicConfig.RETENTION_BYTES_CONFIG));
    }

    private static long limit(SettingsBackup.Topic topic, String key) {
        String value = topic.config().get(key);
        return value != null && isValid(key, value) ? Long.parseLong(value.strip()) : -1;
    }

    /** Returns a topic with its planned settings. An inherited value stays inherited only if the new nodes give the same. */
    Plan.Topic applyTo(
            LostTopic topic,
            boolean hasSegments,
            List<Plan.Partition> partitions,
            List<SettingsBackup.SavedRecord> records) {
        SettingsBackup.Topic saved = topic.saved;
        Map<String, String> config = saved == null ? new TreeMap<>() : validSettings(saved);
        Set<String> inherited = saved == null ? Set.of() : saved.inherited();
        Map<String, String> retention = Map.of();
        if (hasSegments) {
            config.put("remote.storage.enable", "true");
            config.put("cleanup.policy", "delete");
            retention = suspendRetention(config);
        }
        for (String key : inherited) {
            boolean staysInherited = key.equals(MIN_IN_SYNC)
                    ? minInSyncIn(config) == minInSync && minInSyncToSet() == 0
                    : ofBrokers.allGive(key, config.getOrDefault(key, ""));
            if (staysInherited && !retention.containsKey(key)) {
                config.remove(key);
            }
        }
        return new Plan.Topic(topic.name, topic.id, config, retention, inherited, partitions, records);
    }

    /**
     * Makes retention unlimited, and returns the previous limits. Otherwise Kafka might delete restored segments at
     * once, because of the new brokers' defaults or because a limit was raised after the backup.
     */
    private static Map<String, String> suspendRetention(Map<String, String> config) {
        Map<String, String> retention = new TreeMap<>();
        for (String key : RetentionChange.KEYS) {
            Optional.ofNullable(config.put(key, RetentionChange.UNLIMITED))
                    .ifPresent(value -> retention.put(key, value));
        }
        return retention;
    }

    /**
     * Returns the saved settings that are valid in the new cluster. We have to check them ourselves, because
     * controllers do not validate their bootstrap records, and the backup may come from an older Kafka version.
     */
    private Map<String, String> validSettings(SettingsBackup.Topic topic) {
        Map<String, String> valid = new TreeMap<>();
        topic.config().forEach((key, value) -> {
            // Replication throttles refer to the ids of the old brokers.
            if (isValid(key, value) && !key.endsWith(".throttled.replicas")) {
                valid.put(key, value);
            } else {
                remarks.note(
                        "topics that lose " + key + "=" + value + ", which does not fit the new cluster", topic.name());
            }
        });
        return valid;
    }

    private static boolean isValid(String key, String value) {
        ConfigDef.ConfigKey definition = LogConfig.configKeys().get(key);
        return definition != null
                && new ConfigDef()
                        .define(definition).validate(Map.of(key, value)).stream()
                                .allMatch(checked -> checked.errorMessages().isEmpty());
    }

    /** Returns the default of {@code min.insync.replicas} that {@code restore finish} sets, or 0 if the controllers give it. */
    int minInSyncToSet() {
        return ofControllers.allGive(MIN_IN_SYNC, Integer.toString(minInSync)) ? 0 : minInSync;
    }

    /** Returns Kafka's default of 1 unless the settings have a number. */
    private static int minInSyncIn(Map<String, String> settings) {
        String value = settings.getOrDefault(MIN_IN_SYNC, "").strip();
        return value.matches("\\d{1,9}") ? Integer.parseInt(value) : 1;
    }
}
