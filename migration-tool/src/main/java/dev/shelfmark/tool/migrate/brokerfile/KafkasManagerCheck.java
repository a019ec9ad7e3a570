package dev.shelfmark.tool.migrate.brokerfile;

import static dev.shelfmark.tool.support.kafka.MetadataTopic.DEFAULT_PARTITIONS;
import static dev.shelfmark.tool.support.kafka.MetadataTopic.PARTITIONS_SETTING;

import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;

/** Tests whether a broker's file keeps the settings of Kafka's own manager, which the plugin runs until the cutover. */
public final class KafkasManagerCheck {

    private static final String LISTENER = "remote.log.metadata.manager.listener.name";
    private static final Pattern CLIENT_SETTING =
            Pattern.compile("remote\\.log\\.metadata\\.(common\\.client|producer|consumer|admin)\\..+");
    private static final String KEEP =
            "Keep the settings of Kafka's own manager, because it serves the tiered data until the cutover";

    private KafkasManagerCheck() {}

    /** Returns an error if the file does not say how the manager reaches the brokers. */
    public static Optional<Obstacle> address(BrokerFile file) {
        boolean hasAddress = file.prefixed().keySet().stream().anyMatch(key -> key.endsWith(".bootstrap.servers"));
        return file.get(LISTENER).isEmpty() && !hasAddress
                ? Optional.of(file.wrong(LISTENER + " is not set", KEEP))
                : Optional.empty();
    }

    /** Compares the file with the metadata topic, and with the settings of its own or else of any running broker. */
    public static List<Obstacle> compare(BrokerFile file, Brokers kafka, ClusterLayout layout) {
        List<Obstacle> found = new ArrayList<>();
        partitions(file, layout).ifPresent(found::add);
        file.brokerId()
                .filter(layout::isRunning)
                .or(() ->
                        layout.knownBrokers().stream().filter(layout::isRunning).findFirst())
                .ifPresent(broker -> found.addAll(compareWithRunningBroker(file, kafka, broker)));
        return found;
    }

    static Optional<Obstacle> partitions(BrokerFile file, ClusterLayout layout) {
        String partitions = file.get(file.prefix() + PARTITIONS_SETTING);
        String expected = partitions.isEmpty() ? Integer.toString(DEFAULT_PARTITIONS) : partitions;
        return layout.metadataTopic()
                .map(topic -> Integer.toString(topic.partitions().size()))
                .filter(actual -> !actual.equals(expected))
                .map(actual -> file.wrong(
                        "Kafka's own manager expects " + expected
                                + (expected.equals("1") ? " partition in " : " partitions in ") + MetadataTopic.NAME
                                + ", which has " + actual,
                        "Set " + file.prefix() + PARTITIONS_SETTING + "=" + actual));
    }

    private static List<Obstacle> compareWithRunningBroker(BrokerFile file, Brokers kafka, int broker) {
        Config running = kafka.brokerSettings(Set.of(broker)).get(broker);
        if (running == null) {
            return List.of(file.notTried(
                    "could not be compared with the settings of the running broker " + broker,
                    "The broker did not answer in time, or hides its settings from this login. " + Acls.ADVICE));
        }
        if (BrokerInstructions.runsPlugin(running)) {
            // The file may then differ on purpose, to correct a mistake.
            return List.of();
        }
        List<Obstacle> found = new ArrayList<>();
        ConfigEntry before = running.get(LISTENER);
        String listener = file.get(LISTENER);
        if (before != null
                && before.value() != null
                && !listener.isEmpty()
                && !listener.equalsIgnoreCase(before.value())) {
            found.add(file.wrong(
                    LISTENER + " is " + listener + ", but broker " + broker + " runs with " + before.value(), KEEP));
        }
        String prefix = file.prefix();
        List<String> dropped = running.entries().stream()
                .map(ConfigEntry::name)
                .filter(key -> key.startsWith(prefix) && !file.settings().containsKey(key))
                .filter(key ->
                        CLIENT_SETTING.matcher(key.substring(prefix.length())).matches())
                .sorted()
                .toList();
        if (!dropped.isEmpty()) {
            found.add(file.wrong(
                    String.join(", ", dropped) + " is missing, although broker " + broker
                            + " is currently running with it",
                    KEEP));
        }
        return found;
    }
}
