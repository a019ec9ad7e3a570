package dev.shelfmark.tool.migrate.brokerfile;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;

/**
 * Finds settings of running brokers that Kafka's own manager ignores, but that the plugin would reject at the restart,
 * such as those of an earlier trial with another manager.
 */
public final class LeftoverSettings {

    private LeftoverSettings() {}

    /**
     * Returns an obstacle if a broker runs with such a setting. A broker reports the setting until it restarts, so only
     * a new file can show that the operator has removed it.
     *
     * @param files the new files, each of which speaks for the broker with its id, or for all if it has none
     */
    public static Optional<Obstacle> find(Migration run, StoreProvider store, List<BrokerFile> files) {
        ClusterLayout layout = run.readLayout();
        Set<Integer> asked = layout.knownBrokers().stream()
                .filter(layout::isRunning)
                .filter(broker -> files.stream()
                        .noneMatch(file -> file.brokerId().orElse(broker).equals(broker)))
                .collect(Collectors.toSet());
        Set<Integer> brokers = new TreeSet<>();
        Set<String> keys = new TreeSet<>();
        run.kafka().brokerSettings(asked).forEach((broker, settings) -> {
            List<String> rejected = BrokerInstructions.runsPlugin(settings) ? List.of() : rejected(settings, store);
            if (!rejected.isEmpty()) {
                brokers.add(broker);
                keys.addAll(rejected);
            }
        });
        if (brokers.isEmpty()) {
            return Optional.empty();
        }
        String problem = "the plugin does not know " + String.join(", ", keys) + ", so broker "
                + Obstacles.some(brokers) + " would not start with it";
        return Optional.of(
                files.isEmpty()
                        ? Obstacle.error(
                                Obstacle.Kind.BROKER_SETTING,
                                problem,
                                "Remove that from the brokers' files. A broker reports its old settings until it"
                                        + " restarts, so then name a corrected file with --broker-config")
                        : Obstacle.warning(
                                Obstacle.Kind.BROKER_SETTING,
                                problem,
                                "Remove that from those brokers' files too, which 'shelfmark check-broker' confirms"));
    }

    private static List<String> rejected(Config settings, StoreProvider store) {
        String prefix = Optional.ofNullable(settings.get(BrokerFile.PREFIX))
                .map(ConfigEntry::value)
                .orElse(RlmmConfig.BROKER_PREFIX);
        return settings.entries().stream()
                .map(ConfigEntry::name)
                .filter(key -> key.startsWith(prefix) && !RlmmConfig.isKnown(key.substring(prefix.length()), store))
                .toList();
    }
}
