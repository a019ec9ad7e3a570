package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.AuditException;
import dev.shelfmark.errors.Causes;
import dev.shelfmark.kafka.Placeholders;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.text.NearestName;
import dev.shelfmark.text.TextFiles;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Finds the store and its settings in a properties file, as a broker would. The API and the command both use this class, so
 * that the same file works for both. Every failure is an {@link AuditException} of the kind {@code SETTINGS}.
 */
public final class SettingsFile {

    /** The key that chooses the store. */
    public static final String STORE = "store";

    private static final String PREFIX_KEY = "remote.log.metadata.manager.impl.prefix";
    private static final String DEFAULT_PREFIX = "rlmm.config.";
    private static final String PROVIDERS = AbstractConfig.CONFIG_PROVIDERS_CONFIG;

    private final String name;
    private final Map<String, String> settings;

    /**
     * Wraps settings that have already been read.
     *
     * @param name what to call the file in messages
     */
    public SettingsFile(String name, Map<String, String> settings) {
        this.name = name;
        this.settings = settings;
    }

    /** Reads a file in ISO 8859-1, as brokers do. A placeholder is only resolved when its setting is needed. */
    public static SettingsFile read(Path path) {
        try {
            return new SettingsFile(path.toString(), Utils.propsToStringMap(TextFiles.properties(path)));
        } catch (NoSuchFileException e) {
            throw wrong("there is no file " + path, e);
        } catch (IOException e) {
            throw wrong("the file " + path + " cannot be read: " + Causes.ofFile(e), e);
        }
    }

    /**
     * Returns the plugin's settings, without their prefix and with their placeholders unresolved. If any key has the
     * plugin's prefix, keys without it are ignored.
     */
    public Map<String, String> pluginSettings() {
        return Utils.entriesWithPrefix(settings, pluginPrefix());
    }

    /** Returns the prefix of the plugin's settings in this file, or an empty string if the file uses no prefix. */
    public String pluginPrefix() {
        String prefix = resolve(PREFIX_KEY, settings.getOrDefault(PREFIX_KEY, DEFAULT_PREFIX));
        return Utils.entriesWithPrefix(settings, prefix).isEmpty() ? "" : prefix;
    }

    /** Returns the provider of the store that the file chooses. */
    public StoreProvider provider(List<StoreProvider> providers) {
        Map<String, String> ofPlugin = pluginSettings();
        List<String> names =
                providers.stream().map(StoreProvider::name).sorted().toList();
        String written = ofPlugin.get(STORE);
        if (written == null) {
            String meant = NearestName.of(STORE, ofPlugin.keySet())
                    .map(key -> " (it has '" + key + "')")
                    .orElse("");
            throw wrong(
                    name + " does not say which store to use: set '" + STORE
                            + "' (with the prefix 'rlmm.config.' in a broker's file) to one of " + names + meant,
                    null);
        }
        String chosen = resolve(STORE, written);
        return providers.stream()
                .filter(provider -> provider.name().equals(chosen))
                .findFirst()
                .orElseThrow(() -> wrong(
                        name + " chooses the store '" + chosen + "', but the class path has only the stores " + names
                                + ". Correct the name, or add that store's jar",
                        null));
    }

    /**
     * Returns a store's validated settings. Fails if a key has the store's prefix but is unknown to the store.
     *
     * @param overrides values that replace those in the file. Placeholders in the replaced values are not resolved,
     *     because their config provider may exist only on the brokers
     */
    public Map<String, Object> storeSettings(StoreProvider provider, Map<String, String> overrides) {
        Map<String, String> own = new TreeMap<>(pluginSettings());
        own.keySet().removeIf(key -> !key.startsWith(provider.name() + ".") || overrides.containsKey(key));
        Set<String> known = provider.configDef().names();
        for (String key : own.keySet()) {
            if (!known.contains(key)) {
                String hint = NearestName.of(key, known)
                        .map(nearest -> "; did you mean '" + nearest + "'?")
                        .orElse("; the " + provider.name() + " store has " + known);
                throw wrong(name + ": unknown key '" + key + "'" + hint, null);
            }
        }
        Map<String, String> resolved = new TreeMap<>(resolve(own));
        try {
            Placeholders.refuseUnresolved(resolved, "");
            resolved.putAll(overrides);
            return provider.configDef().parse(resolved);
        } catch (ConfigException e) {
            throw wrong(name + ": " + e.getMessage(), e);
        }
    }

    /** Resolves the placeholders in one setting's value, and trims the result as Kafka does. */
    public String resolve(String key, String value) {
        return Objects.requireNonNull(resolve(Map.of(key, value)).get(key)).trim();
    }

    /**
     * Resolves placeholders such as {@code ${file:/secrets:password}} with this file's config providers. Loads only the
     * providers that these settings use: a broker's file may declare others, whose classes only the broker has. A
     * placeholder is left as it is if the file does not declare its provider.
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
            throw wrong("the placeholders in " + name + " cannot be resolved: " + e.getMessage(), e);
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
            // If a provider has no class, Kafka leaves its placeholders unresolved, and the caller rejects them.
            return;
        }
        try {
            Class.forName(className.trim(), false, Utils.getContextOrKafkaClassLoader());
        } catch (ClassNotFoundException | LinkageError e) {
            throw wrong(
                    name + ": the config provider '" + provider + "' is needed for "
                            + String.join(", ", keysUsing(provider, wanted)) + ", but its class " + className.trim()
                            + " is missing. Add its jars to the class path, which for the command is its lib directory,"
                            + " or use a file without this placeholder",
                    e);
        }
    }

    private static AuditException wrong(String message, @Nullable Throwable cause) {
        return new AuditException(AuditException.Kind.SETTINGS, message, cause);
    }

    /** Returns only the file's name, because the settings may contain secrets. */
    @Override
    public String toString() {
        return name;
    }
}
