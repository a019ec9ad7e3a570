package dev.shelfmark.jdbc.connection;

import dev.shelfmark.errors.Causes;
import dev.shelfmark.jdbc.connection.CredentialsProvider.Login;
import dev.shelfmark.text.TextFiles;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import org.apache.kafka.common.config.ConfigException;

/**
 * Chooses where new connections get their login from. A fixed password takes precedence over a password file or a
 * provider class.
 */
final class Logins {

    private Logins() {}

    /**
     * Returns the source of credentials that the settings name.
     *
     * @throws ConfigException if the named class cannot be used
     */
    static CredentialsProvider of(JdbcStoreConfig config) {
        String password = config.text(JdbcStoreConfig.PASSWORD);
        String file = config.text(JdbcStoreConfig.PASSWORD_FILE);
        String className = config.text(JdbcStoreConfig.PROVIDER_CLASS);
        if (password == null && file != null) {
            return address -> new Login(null, firstLine(file));
        } else if (password == null && className != null) {
            return loadProvider(
                    className, Objects.requireNonNullElse(config.text(JdbcStoreConfig.PROVIDER_CONFIG), ""));
        }
        return address -> new Login(null, password);
    }

    private static String firstLine(String file) throws IOException {
        String named = JdbcStoreConfig.PASSWORD_FILE + "=" + file;
        try {
            return TextFiles.password(Path.of(file));
        } catch (NoSuchFileException e) {
            throw new IOException(named + " does not exist", e);
        } catch (IOException e) {
            throw new IOException("cannot read " + named + ": " + Causes.ofFile(e), e);
        }
    }

    private static CredentialsProvider loadProvider(String name, String config) {
        try {
            // Class.forName uses the plugin's class loader, rather than the thread's context class loader.
            CredentialsProvider provider = Class.forName(name)
                    .asSubclass(CredentialsProvider.class)
                    .getConstructor()
                    .newInstance();
            provider.configure(config);
            return provider;
        } catch (ClassNotFoundException e) {
            throw invalidProvider(name, "there is no such class in the plugin's directory", e);
        } catch (ClassCastException e) {
            throw invalidProvider(name, "it does not implement " + CredentialsProvider.class.getName(), e);
        } catch (ReflectiveOperationException | LinkageError e) {
            throw invalidProvider(
                    name,
                    "it cannot be instantiated: it must be public, with a public constructor without parameters",
                    e);
        } catch (IllegalArgumentException e) {
            throw invalidProvider(name, JdbcStoreConfig.PROVIDER_CONFIG + " is refused: " + e.getMessage(), e);
        }
    }

    private static ConfigException invalidProvider(String name, String why, Throwable cause) {
        ConfigException refused = new ConfigException(JdbcStoreConfig.PROVIDER_CLASS, name, why);
        refused.initCause(cause);
        return refused;
    }
}
