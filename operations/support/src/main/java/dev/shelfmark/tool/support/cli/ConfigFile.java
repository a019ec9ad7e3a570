package dev.shelfmark.tool.support.cli;

import dev.shelfmark.audit.AuditException;
import dev.shelfmark.audit.internal.SettingsFile;
import dev.shelfmark.kafka.Placeholders;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.text.TextFiles;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.utils.Utils;

/** A configuration file, parsed in the same way as a broker's {@code server.properties}. */
public final class ConfigFile {

    private final String name;
    private final Map<String, String> settings;
    private final SettingsFile plugin;

    /**
     * Wraps the contents of a file that has already been read.
     *
     * @param name the file's name, for messages
     */
    public ConfigFile(String name, Map<String, String> settings) {
        this.name = name;
        this.settings = settings;
        this.plugin = new SettingsFile(name, settings);
    }

    /**
     * Reads a file. Placeholders are not {@linkplain #resolve resolved} until the setting that contains them is needed.
     */
    public static ConfigFile read(Path path) {
        return new ConfigFile(path.toString(), Utils.propsToStringMap(properties(path)));
    }

    /** Returns the part of the file that chooses and configures the store. */
    SettingsFile plugin() {
        return plugin;
    }

    /**
     * Fails if the file has an unknown key. In a broker's file we only check the bucket's keys, because most of the
     * others are known only to Kafka.
     */
    void refuseUnknownKeys(List<StoreProvider> providers) {
        Map<String, String> checked = new HashMap<>(settings);
        if (TextFiles.isBrokers(settings.keySet())) {
            checked.keySet().removeIf(key -> !key.startsWith(CommandKeys.BUCKET));
        }
        CommandKeys.refuseUnknown(name, checked, plugin.pluginPrefix(), providers);
        if (!settings.containsKey(CommandKeys.BUCKET)
                && settings.keySet().stream().anyMatch(key -> key.startsWith(CommandKeys.BUCKET + "."))) {
            throw CommandException.usage(
                    name + " has settings for a bucket, but does not say which bucket: set 'bucket'");
        }
    }

    /** Returns a setting of {@link CommandKeys}; empty if it is missing or blank. */
    Optional<String> commandSetting(String key) {
        Map<String, String> resolved = resolveFully(Map.of(key, settings.getOrDefault(key, "")));
        return Optional.ofNullable(resolved.get(key)).map(String::trim).filter(value -> !value.isEmpty());
    }

    /** Returns the settings of the Kafka client other than its address, without their prefix. */
    Map<String, String> clientSettings() {
        Map<String, String> client = new TreeMap<>(settings);
        client.keySet().removeIf(key -> key.equals(CommandKeys.BOOTSTRAP_SERVERS) || !CommandKeys.isClientSetting(key));
        return Utils.entriesWithPrefix(resolveFully(client), CommandKeys.CLIENT_PREFIX);
    }

    private Map<String, String> resolveFully(Map<String, String> wanted) {
        Map<String, String> resolved = resolve(wanted);
        try {
            Placeholders.refuseUnresolved(resolved, "");
            return resolved;
        } catch (ConfigException e) {
            throw CommandException.usage(name + ": " + e.getMessage(), e);
        }
    }

    /** Returns only the file's name, because its contents may include secrets. */
    @Override
    public String toString() {
        return name;
    }

    /** Resolves the placeholders of one setting, and trims it as Kafka does. */
    public String resolve(String key, String value) {
        return asUsageError(() -> plugin.resolve(key, value));
    }

    /** Resolves placeholders with this file's config providers, as {@link SettingsFile#resolve(Map)} describes. */
    public Map<String, String> resolve(Map<String, String> wanted) {
        return asUsageError(() -> plugin.resolve(wanted));
    }

    private static <T> T asUsageError(Supplier<T> setting) {
        try {
            return setting.get();
        } catch (AuditException e) {
            throw CommandException.usage(String.valueOf(e.getMessage()), e);
        }
    }

    /** Reads a properties file with {@link TextFiles#properties}, without resolving placeholders. */
    public static Properties properties(Path path) {
        try {
            return TextFiles.properties(path);
        } catch (NoSuchFileException e) {
            throw CommandException.usage("there is no file " + path, e);
        } catch (IOException e) {
            throw CommandException.usage("the file " + path + " cannot be read: " + FileErrors.reason(e), e);
        }
    }
}
