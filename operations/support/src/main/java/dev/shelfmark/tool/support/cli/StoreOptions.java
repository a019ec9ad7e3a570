package dev.shelfmark.tool.support.cli;

import dev.shelfmark.audit.AuditException;
import dev.shelfmark.audit.internal.SettingsFile;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreContext.Role;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.text.TextFiles;
import dev.shelfmark.tool.support.aws.AwsLogin;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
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

/**
 * The options for logging in to a store. There is no option for the password itself, because other users can see
 * command lines.
 */
final class StoreOptions {

    private static final String PASSWORD_VARIABLE = "SHELFMARK_PASSWORD";
    private static final String NEEDS_CATALOGUE = "this command needs Shelfmark's catalogue, but ";
    private static final Duration BROKERS_RETENTION = Duration.ofDays(7);

    /**
     * The character that the JVM substitutes for bytes in an argument or a variable that are invalid in the locale's encoding.
     */
    static final char UNDECODABLE = '\uFFFD';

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

    /**
     * Returns whether the operator intends to use a store. A file with a store's settings counts even if the key
     * {@code store} is missing or misspelt, so that the mistake is reported.
     */
    boolean namesStore(ConfigOption config, ToolContext context) {
        Set<String> keys = config.file()
                .map(file -> file.plugin().pluginSettings().keySet())
                .orElse(Set.of());
        return user != null
                || passwordFile != null
                || keys.contains(SettingsFile.STORE)
                || context.providers().stream()
                        .anyMatch(provider -> keys.stream().anyMatch(key -> key.startsWith(provider.name() + ".")));
    }

    /** Returns the store that the options name, without connecting. */
    // We check --config here, because picocli would demand a required option twice in a command with subcommands.
    StoreHandle target(ConfigOption config, Role role, ToolContext context, Messages err) {
        ConfigFile file = config.file()
                .orElseThrow(() -> CommandException.usage(NEEDS_CATALOGUE
                        + "no configuration file is named. Give --config FILE or set " + ConfigOption.VARIABLE
                        + ", using a file that specifies the store, such as a broker's server.properties"));
        StoreProvider provider = provider(file, context.providers());
        Map<String, Object> settings =
                AwsLogin.addProfileTo(file.plugin().storeSettings(provider, login(provider, context)));
        try {
            Retention retention = new Retention(
                    retention(file, Retention.DELETED_SEGMENTS_SETTING), retention(file, Retention.HISTORY_SETTING));
            StoreContext opening = new StoreContext(settings, retention, role, "shelfmark-command", StoreListener.NONE);
            return new StoreHandle(provider.name(), () -> provider.open(opening), null, retention, context, err);
        } catch (ConfigException e) {
            throw CommandException.usage(file + ": " + e.getMessage(), e);
        }
    }

    /** Returns the user and password from the options and the environment, which override those in the file. */
    private Map<String, String> login(StoreProvider provider, ToolContext context) {
        Map<String, String> login = new TreeMap<>();
        if (user != null) {
            login.put(loginKey(provider, "user"), user);
        }
        String password = passwordFile == null ? passwordOfEnvironment(context) : firstLine(passwordFile);
        // Shells often pass an unset variable as an empty one.
        if (!password.isEmpty()) {
            login.put(loginKey(provider, "password"), password);
        }
        return login;
    }

    private static String passwordOfEnvironment(ToolContext context) {
        String password = context.environment().getOrDefault(PASSWORD_VARIABLE, "");
        if (password.indexOf(UNDECODABLE) >= 0) {
            throw CommandException.usage(PASSWORD_VARIABLE + " has characters that this locale cannot represent: set"
                    + " LC_ALL=C.UTF-8, or use --password-file, which is read as UTF-8");
        }
        return password;
    }

    private static StoreProvider provider(ConfigFile file, List<StoreProvider> providers) {
        try {
            return file.plugin().provider(providers);
        } catch (AuditException e) {
            throw CommandException.usage(NEEDS_CATALOGUE + e.getMessage(), e);
        }
    }

    private static String loginKey(StoreProvider provider, String what) {
        String key = provider.name() + "." + what;
        if (!provider.configDef().names().contains(key)) {
            throw CommandException.usage("the " + provider.name() + " store takes no " + what
                    + ", so remove the option or environment variable that sets it");
        }
        return key;
    }

    private static Duration retention(ConfigFile file, String key) {
        String value = file.resolve(
                key, file.plugin().pluginSettings().getOrDefault(key, Long.toString(BROKERS_RETENTION.toMillis())));
        return Duration.ofMillis((Long) ConfigDef.parseType(key, value, ConfigDef.Type.LONG));
    }

    private static String firstLine(Path file) {
        try {
            return TextFiles.password(file);
        } catch (IOException e) {
            throw CommandException.usage("the password file " + file + " cannot be read: " + FileErrors.reason(e), e);
        }
    }
}
