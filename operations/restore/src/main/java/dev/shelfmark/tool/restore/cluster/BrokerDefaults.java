package dev.shelfmark.tool.restore.cluster;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.server.config.ConfigSynonym;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Works out which values a topic would inherit from the new cluster's brokers. */
public final class BrokerDefaults {
    private final List<Map<String, String>> brokers;

    /** Takes one map of settings for each broker. The maps may contain secrets. */
    public BrokerDefaults(List<Map<String, String>> brokers) {
        this.brokers = brokers;
    }

    /**
     * Whether a topic that does not set {@code topicKey} would inherit {@code value} on every broker. Returns false if
     * no broker is known.
     */
    boolean allGive(String topicKey, String value) {
        return !brokers.isEmpty()
                && brokers.stream()
                        .allMatch(broker -> inherited(broker, topicKey).equals(Optional.of(value)));
    }

    /**
     * Returns the value that a topic inherits from this broker. Some settings have several synonyms, such as
     * {@code log.retention.ms} and {@code log.retention.hours}, and the first one that is set wins.
     */
    private static Optional<String> inherited(Map<String, String> broker, String topicKey) {
        for (ConfigSynonym synonym :
                ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS.getOrDefault(topicKey, List.of())) {
            String value = broker.get(synonym.name());
            if (value != null) {
                return Optional.of(synonym.converter().apply(value.strip()));
            }
        }
        return Optional.ofNullable(LogConfig.configKeys().get(topicKey))
                .map(definition -> ConfigDef.convertToString(definition.defaultValue, definition.type));
    }
}
