package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.util.Collection;
import java.util.Optional;
import org.apache.kafka.clients.admin.Config;

/**
 * Finds out how many partitions a new metadata topic needs. Kafka's own manager stops its broker if the topic's
 * partition count differs from the broker's setting, so we try to get the number right before we create the topic.
 */
public final class ExpectedPartitions {

    private ExpectedPartitions() {}

    /**
     * Returns the partition count that the brokers expect, or empty if they do not reveal it. Brokers list the names of
     * a plugin's settings but hide the values, so we know the count only if all brokers use
     * the default.
     */
    public static Optional<Integer> of(Brokers kafka) {
        Collection<Config> settings = settingsOf(kafka);
        return settings.isEmpty() || isSetIn(settings)
                ? Optional.empty()
                : Optional.of(MetadataTopic.DEFAULT_PARTITIONS);
    }

    /** Returns the partition count for a new cluster, which is Kafka's default. Fails if a broker is known to override it. */
    public static int ofNewCluster(Brokers kafka) {
        if (isSetIn(settingsOf(kafka))) {
            throw CommandException.usage("the cutover marker needs the topic " + MetadataTopic.NAME
                    + ", but the brokers hide the value of their " + MetadataTopic.PARTITIONS_SETTING
                    + ". Give that value with --metadata-topic-partitions N");
        }
        return MetadataTopic.DEFAULT_PARTITIONS;
    }

    private static Collection<Config> settingsOf(Brokers kafka) {
        return kafka.brokerSettings(kafka.registeredBrokers().keySet()).values();
    }

    private static boolean isSetIn(Collection<Config> settings) {
        return settings.stream()
                .flatMap(broker -> broker.entries().stream())
                .anyMatch(setting -> setting.name().endsWith(MetadataTopic.PARTITIONS_SETTING));
    }
}
