package dev.shelfmark.tool.support.cli;

import dev.shelfmark.kafka.Placeholders;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.utils.Utils;

/** A configuration file, read as brokers do. */
public final class ConfigFile {

    private static final String PREFIX_KEY = "remote.log.metadata.manager.impl.prefix";
    private static final String DEFAULT_PREFIX = "rlmm.config.";
    private static final String PROVIDERS = AbstractConfig.CONFIG_PROVIDERS_CONFIG;

    /** A file with one of these keys belongs to a broker. */
    private static final Set<String> BROKER_KEYS = Set.of(
            "node.id", "broker.id", "process.roles", "listeners", "log.dirs", "remote.log.storage.manager.class.name");

    private final String name;
    private final Map<String, String> settings;

    /**
     * Wraps the content of a file that was read before.
     *
     * @param name names the file in messages
     */
    public ConfigFile(String name, Map<String, String> settings) {
        this.name = name;
        this.settings = settings;
    }

    /** Reads a file. Its placeholders stay until somebody {@linkplain #resolve asks} for the settings that have them. */
    public static ConfigFile read(Path path) {
        return new ConfigFile(path.toString(), Utils.propsToStringMap(properties(path)));
    }

    /**
     * Returns the plugin's settings, with their placeholders. If any key has the prefix that brokers use for these
     * settings, all other keys are ignored.
     */
    Map<String, String> pluginSettings() {
        Map<String, String> prefixed = prefixedPluginSettings();
        return prefixed.isEmpty() ? settings : prefixed;
    }

    private Map<String, String> prefixedPluginSettings() {
        return Utils.entriesWithPrefix(settings, pluginPrefix());
    }

    private String pluginPrefix() {
        return resolve(PREFIX_KEY, settings.getOrDefault(PREFIX_KEY, DEFAULT_PREFIX));
    }

    /** Refuses a key that nothing reads, except in a broker's file, most of whose keys only Kafka knows. */
    void refuseUnknownKeys(List<StoreProvider> providers) {
        Map<String, String> checked = new HashMap<>(settings);
        if (!Collections.disjoint(settings.keySet(), BROKER_KEYS)) {
            checked.keySet().removeIf(key -> !key.startsWith(CommandKeys.BUCKET));
        }
        CommandKeys.refuseUnknown(name, checked, prefixedPluginSettings().isEmpty() ? "" : pluginPrefix(), providers);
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

    /** Returns the file's name, because its content has secrets. */
    @Override
    public String toString() {
        return name;
    }

    /** Resolves the placeholders of one setting, and trims it as Kafka does. */
    public String resolve(String key, String value) {
        return Objects.requireNonNull(resolve(Map.of(key, value)).get(key)).trim();
    }

    /**
     * Resolves placeholders such as {@code ${file:/secrets:password}} with this file's config providers. Loads only the
     * providers that these settings use: a broker's file may declare others, whose classes only the broker has. A
     * placeholder of a provider that the file does not declare stays.
     */
    public Map<String, String> resolve(Map<String, String> wanted) {
        List<String> providers = Stream.of(settings.getOrDefault(PROVIDERS, "").split(","))
                .map(String::trim)
                .filter(provider -> !keysUsing(provider, wanted).isEmpty())
                .toList();
        if (providers.isEmpty()) {
            return wanted;
        }
        providers.forEach(provider -> requireClass(provider, wanted));
        Map<String, String> withProviders = new HashMap<>(Utils.entriesWithPrefix(settings, PROVIDERS + ".", false));
        withProviders.putAll(wanted);
        withProviders.put(PROVIDERS, String.join(",", providers));
        try {
            Map<String, String> resolved =
                    new TreeMap<>(new AbstractConfig(new ConfigDef(), withProviders, false).originalsStrings());
            resolved.keySet().retainAll(wanted.keySet());
            return resolved;
        } catch (RuntimeException e) {
            throw CommandException.usage("the placeholders in " + name + " cannot be resolved: " + e.getMessage(), e);
        }
    }

    private static List<String> keysUsing(String provider, Map<String, String> wanted) {
        return wanted.entrySet().stream()
                .filter(setting -> setting.getValue().contains("${" + provider + ":"))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    private void requireClass(String provider, Map<String, String> wanted) {
        String className = settings.get(PROVIDERS + "." + provider + ".class");
        if (className == null) {
            // Kafka then leaves the placeholders, which the caller refuses.
            return;
        }
        try {
            Class.forName(className.trim(), false, Utils.getContextOrKafkaClassLoader());
        } catch (ClassNotFoundException | LinkageError e) {
            throw CommandException.usage(
                    name + ": the config provider '" + provider + "' is needed for "
                            + String.join(", ", keysUsing(provider, wanted)) + ", but this command lacks its class "
                            + className.trim()
                            + ". Put its jars into the command's lib directory, or use a file without this placeholder",
                    e);
        }
    }

    /** Reads a properties file in ISO 8859-1, as brokers and Kafka's commands do, without resolving placeholders. */
    public static Properties properties(Path path) {
        Properties properties = new Properties();
        try (InputStream in = Files.newInputStream(path)) {
            properties.load(in);
        } catch (NoSuchFileException e) {
            throw CommandException.usage("there is no file " + path, e);
        } catch (IOException e) {
            throw CommandException.usage("the file " + path + " cannot be read: " + FileErrors.reason(e), e);
        } catch (IllegalArgumentException e) {
            // The message for a malformed escape quotes nothing from the file.
            throw CommandException.usage("the file " + path + " cannot be read as properties: " + e.getMessage(), e);
        }
        return properties;
    }
}
