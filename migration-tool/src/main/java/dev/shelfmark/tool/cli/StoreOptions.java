package dev.shelfmark.tool.cli;

import dev.shelfmark.kafka.NearestName;
import dev.shelfmark.kafka.Placeholders;
import dev.shelfmark.plugin.config.RlmmConfig;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.cli.failure.CommandException;
import dev.shelfmark.tool.cli.failure.FileErrors;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name a store. None takes the password itself, because other users can read command lines. */
final class StoreOptions {

    private static final String PASSWORD_VARIABLE = "SHELFMARK_PASSWORD";
    private static final String STORE = "store";
    private static final Duration BROKERS_RETENTION = Duration.ofDays(7);

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The store's settings: a broker's server.properties, or a file with the plugin's keys, with "
                    + "or without the prefix rlmm.config.")
    private @Nullable Path config;

    @Option(
            names = "--user",
            paramLabel = "NAME",
            description = "Log in to the store as NAME, such as the schema's owner, instead of the user in the file.")
    private @Nullable String user;

    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            description = "Read the store's password from the first line of FILE. The environment variable "
                    + PASSWORD_VARIABLE + " works too. Both override the configuration file.")
    private @Nullable Path passwordFile;

    /** Returns the store that the options name, without connecting. */
    // --config is checked here: as a required option, picocli would demand it twice for a command with subcommands.
    StoreHandle target(ToolContext context, PrintWriter err) {
        if (config == null) {
            throw CommandException.usage("--config FILE is missing: it names the store's settings, such as a broker's "
                    + "server.properties");
        }
        Map<String, Object> file = ConfigFile.pluginSettings(config);
        StoreProvider provider = provider(file, context.providers());
        Map<String, Object> settings = storeSettings(file, provider);
        if (user != null) {
            settings.put(loginKey(provider, "user"), user);
        }
        String password = passwordFile == null ? context.environment().get(PASSWORD_VARIABLE) : firstLine(passwordFile);
        // Shells often pass an unset variable as an empty one.
        if (password != null && !password.isEmpty()) {
            settings.put(loginKey(provider, "password"), password);
        }
        try {
            Placeholders.refuseUnresolved(settings, "");
            Retention retention = new Retention(
                    retention(file, RlmmConfig.DELETED_RETENTION_MS), retention(file, RlmmConfig.HISTORY_RETENTION_MS));
            return new StoreHandle(provider, provider.configDef().parse(settings), retention, context, err);
        } catch (ConfigException e) {
            throw CommandException.usage(config + ": " + e.getMessage(), e);
        }
    }

    private StoreProvider provider(Map<String, Object> file, List<StoreProvider> providers) {
        List<String> names =
                providers.stream().map(StoreProvider::name).sorted().toList();
        Object chosen = file.get(STORE);
        if (chosen == null) {
            String meant = NearestName.of(STORE, file.keySet())
                    .map(key -> " (it has '" + key + "')")
                    .orElse("");
            throw CommandException.usage(config + " does not say which store: set '" + STORE + "' (with the prefix "
                    + "'rlmm.config.' in a broker's file) to one of " + names + meant);
        }
        return providers.stream()
                .filter(provider -> provider.name().equals(chosen))
                .findFirst()
                .orElseThrow(() -> CommandException.usage(
                        config + " chooses the store '" + chosen + "'; this command knows " + names));
    }

    /** Returns the settings with the store's prefix, and refuses those that it does not know. */
    private Map<String, Object> storeSettings(Map<String, Object> file, StoreProvider provider) {
        Map<String, Object> own = new TreeMap<>(file);
        own.keySet().removeIf(key -> !key.startsWith(provider.name() + "."));
        Set<String> known = provider.configDef().names();
        for (String key : own.keySet()) {
            if (!known.contains(key)) {
                throw CommandException.usage(config + ": unknown key '" + key + "'"
                        + CommandException.didYouMean(key, known, "; the " + provider.name() + " store has " + known));
            }
        }
        return own;
    }

    private static String loginKey(StoreProvider provider, String what) {
        String key = provider.name() + "." + what;
        if (!provider.configDef().names().contains(key)) {
            throw CommandException.usage("the " + provider.name() + " store takes no " + what
                    + ": leave out the option or the environment variable that gives one");
        }
        return key;
    }

    private static Duration retention(Map<String, Object> file, String key) {
        Object value = file.getOrDefault(key, BROKERS_RETENTION.toMillis());
        return Duration.ofMillis((Long) ConfigDef.parseType(key, value, ConfigDef.Type.LONG));
    }

    private static String firstLine(Path file) {
        try {
            String password = Files.readString(file).lines().findFirst().orElse("");
            if (password.isBlank()) {
                throw CommandException.usage("there is no password in " + file + ": its first line is empty");
            }
            return password;
        } catch (IOException e) {
            throw CommandException.usage("the password file " + file + " can't be read: " + FileErrors.reason(e), e);
        }
    }
}
