package dev.shelfmark.tool.migrate.brokerfile;

import static dev.shelfmark.tool.migrate.shared.BrokerInstructions.CLASS_NAME;
import static dev.shelfmark.tool.migrate.shared.BrokerInstructions.READ_QUEUE;
import static dev.shelfmark.tool.migrate.shared.BrokerInstructions.READ_QUEUE_LENGTH;
import static dev.shelfmark.tool.migrate.shared.BrokerInstructions.TIERING;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.failure.CommandException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigException;

/** Tests the settings in a broker's file as Kafka and the plugin would read them. */
public final class SettingsCheck {

    /** The byte order marks of UTF-8 and UTF-16, as Kafka sees them in ISO 8859-1. */
    private static final String UTF_8_MARK = "\u00EF\u00BB\u00BF";

    private static final List<String> UTF_16_MARKS = List.of("\u00FF\u00FE", "\u00FE\u00FF");

    /** The errors, and the plugin's settings unless they are invalid or hidden in placeholders. */
    public record Result(List<Obstacle> obstacles, Optional<RlmmConfig> config) {}

    private final BrokerFile file;
    private final List<StoreProvider> stores;
    private final List<Obstacle> found = new ArrayList<>();

    private SettingsCheck(BrokerFile file, List<StoreProvider> stores) {
        this.file = file;
        this.stores = stores;
    }

    public static Result check(BrokerFile file, List<StoreProvider> stores, String clusterId) {
        SettingsCheck check = new SettingsCheck(file, stores);
        check.checkKafkasSettings();
        check.checkPrefixes();
        return new Result(check.found, check.validate(clusterId));
    }

    /**
     * Returns an error if a byte order mark hides a setting, which would make all further errors misleading. Before a
     * comment or an empty line, the mark of UTF-8 is harmless.
     */
    public static Optional<Obstacle> byteOrderMark(BrokerFile file) {
        boolean hidesSetting = file.settings().keySet().stream()
                .anyMatch(key -> key.matches(UTF_8_MARK + "[^#!].*")
                        || UTF_16_MARKS.stream().anyMatch(key::startsWith));
        return hidesSetting
                ? Optional.of(file.wrong(
                        "Kafka does not skip the file's byte order mark, and so ignores the setting after it",
                        "Save the file as ASCII, or as UTF-8 without that mark"))
                : Optional.empty();
    }

    /** Returns a warning if the queue of remote reads is shorter than we advise. The file must have passed {@link TypeCheck}. */
    public static Optional<Obstacle> shortReadQueue(BrokerFile file) {
        String length = file.get(READ_QUEUE);
        if (!length.isEmpty() && Integer.parseInt(length) >= READ_QUEUE_LENGTH) {
            return Optional.empty();
        }
        return Optional.of(file.wrong(
                        READ_QUEUE + " is " + (length.isEmpty() ? "not set" : length)
                                + ", so consumers that wait for the database can overflow Kafka's queue of remote"
                                + " reads, at which some clients stop",
                        "Set it to at least " + READ_QUEUE_LENGTH)
                .asWarning());
    }

    private void checkKafkasSettings() {
        if (!Boolean.parseBoolean(file.get(TIERING))) {
            found.add(file.wrong(TIERING + " is not true", "Set it to true"));
        }
        String className = file.get(CLASS_NAME);
        if (!BrokerInstructions.isPlugin(className)) {
            found.add(file.wrong(
                    CLASS_NAME + " is " + (className.isEmpty() ? "not set" : className),
                    "Set it to " + BrokerInstructions.PLUGIN_CLASS));
        }
    }

    /** The plugin cannot complain about a setting that lacks the prefix, because the broker never passes it on. */
    private void checkPrefixes() {
        Set<String> known = new TreeSet<>(RlmmConfig.configDef().names());
        stores.forEach(store -> known.addAll(store.configDef().names()));
        known.retainAll(file.settings().keySet());
        known.forEach(key -> found.add(file.wrong(
                "the broker does not pass " + key + " to the plugin",
                "Add the prefix " + file.prefix() + " to the setting")));
    }

    private Optional<RlmmConfig> validate(String clusterId) {
        try {
            String name = file.get(file.prefix() + RlmmConfig.STORE);
            stores.stream()
                    .filter(store -> store.name().equals(name))
                    .forEach(store ->
                            RlmmConfig.rejectUnknownKeys(file.prefixed().keySet(), store));
            if (file.hidesAnyOf(file.ownSettings().values())) {
                return Optional.empty();
            }
            RlmmConfig config = new RlmmConfig(file.forPlugin(clusterId), stores);
            Path state = config.stateDirectory().normalize();
            file.logDirectories().stream()
                    .filter(logs ->
                            state.startsWith(logs) && !file.logDirectories().contains(state))
                    .forEach(logs -> found.add(rejected(file, config.stateDirectoryInside(logs))));
            return Optional.of(config);
        } catch (ConfigException e) {
            found.add(rejected(file, e));
        } catch (CommandException unresolved) {
            found.add(file.wrong(
                    String.valueOf(unresolved.getMessage()), "Correct the placeholder or its config provider"));
        }
        return Optional.empty();
    }

    static Obstacle rejected(BrokerFile file, ConfigException reason) {
        return file.wrong(
                "the plugin rejects its settings: "
                        + String.valueOf(reason.getMessage()).replaceFirst("\\.$", ""),
                "The broker would not start");
    }
}
