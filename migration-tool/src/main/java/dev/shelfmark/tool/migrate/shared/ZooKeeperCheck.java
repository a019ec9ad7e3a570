package dev.shelfmark.tool.migrate.shared;

import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.Optional;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;

/** Keeps the plugin off a cluster with ZooKeeper, where it cannot hold back a leader that is cut off. */
public final class ZooKeeperCheck {

    private ZooKeeperCheck() {}

    /** Returns an obstacle only if a broker says that it uses ZooKeeper, and so none if the brokers hide their settings. */
    public static Optional<Obstacle> find(Brokers kafka) {
        return kafka.brokerSettings(kafka.activeBrokers()).entrySet().stream()
                .filter(broker -> usesZooKeeper(broker.getValue()))
                .findFirst()
                .map(broker -> Obstacle.error(
                        Obstacle.Kind.ZOOKEEPER,
                        "broker " + broker.getKey() + " runs with ZooKeeper, where the plugin cannot keep a leader"
                                + " that is cut off from deleting tiered records",
                        "Move the cluster to KRaft first"));
    }

    /** Kafka goes by the roles, so the file of a broker in KRaft mode may still name ZooKeeper. */
    private static boolean usesZooKeeper(Config settings) {
        return shown(settings, "process.roles").filter(String::isBlank).isPresent()
                && !shown(settings, "zookeeper.connect").orElse("").isBlank();
    }

    private static Optional<String> shown(Config settings, String key) {
        return Optional.ofNullable(settings.get(key)).map(ConfigEntry::value);
    }
}
