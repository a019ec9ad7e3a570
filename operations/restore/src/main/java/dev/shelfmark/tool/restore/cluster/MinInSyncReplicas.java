package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.files.SettingsBackup;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Keeps {@code min.insync.replicas} from falling unnoticed. Unlike other defaults, it does not come from the brokers'
 * files, because a new cluster's first controller stores its own value as the default for all brokers.
 */
final class MinInSyncReplicas {
    static final String KEY = TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

    private final List<Node> nodes;
    private final List<Node> controllers;
    private final BiConsumer<String, String> notes;

    /** Passes each note to {@code notes}, with the name of the topic or file that it concerns. */
    MinInSyncReplicas(List<Node> nodes, BiConsumer<String, String> notes) {
        this.nodes = nodes;
        this.controllers = nodes.stream().filter(Node::controller).toList();
        this.notes = notes;
    }

    /** Returns the defaults from which a topic of the new cluster inherits this setting. */
    BrokerDefaults defaults() {
        return new BrokerDefaults(controllers.stream().map(Node::settings).toList());
    }

    /** Notes the controllers that give a lower default than the lost cluster had, or than another node's file. */
    void noteLowerDefault(SettingsBackup backup) {
        Stream<Map<String, String>> savedDefaults = backup.topics().stream()
                .filter(topic -> topic.inherited().contains(KEY))
                .map(SettingsBackup.Topic::config);
        int expected = Stream.concat(savedDefaults, nodes.stream().map(Node::settings))
                .mapToInt(MinInSyncReplicas::valueIn)
                .max()
                .orElse(1);
        for (Node controller : controllers) {
            if (valueIn(controller.settings()) < expected) {
                notes.accept(
                        "controllers whose files lack " + KEY + "=" + expected + ", so that the default falls for"
                                + " internal topics, new topics and any topic without a saved value (add it to their"
                                + " real files too, because a new cluster ignores the brokers' value)",
                        controller.file());
            }
        }
    }

    /** Notes a saved topic for which the new cluster may acknowledge a record with fewer replicas. */
    void noteLowerValue(SettingsBackup.Topic topic, int replicas) {
        // Earlier versions saved these two only if the topic had its own value.
        if (!topic.config().keySet().containsAll(Set.of(KEY, TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG))) {
            notes.accept(
                    "topics that get the new cluster's defaults, because the backup of an earlier version lacks"
                            + " inherited settings such as " + KEY + " and message.timestamp.type",
                    topic.name());
        }
        if (replicas < Math.min(topic.replicationFactor(), valueIn(topic.config()))) {
            notes.accept(
                    "topics for which acks=all will wait for fewer replicas than their " + KEY
                            + ", because there are too few brokers",
                    topic.name());
        }
    }

    /** Returns Kafka's default of 1 unless the settings have a number, so a placeholder counts as the worst case. */
    private static int valueIn(Map<String, String> settings) {
        String value = settings.getOrDefault(KEY, "").strip();
        return value.matches("\\d{1,9}") ? Integer.parseInt(value) : 1;
    }
}
