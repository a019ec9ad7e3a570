package dev.shelfmark.jdbc.connection;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.util.function.Consumer;

/**
 * Creates a HikariCP pool that ignores the configuration file named by the system property
 * {@code hikaricp.configurationFile}. On a broker, that file is meant for another plugin. It might name a driver that
 * only the other plugin has, or turn autocommit off, in which case we would lose acknowledged commits.
 *
 * <p>HikariCP's constructors always read the file, so we unset the system property while they run. This cannot affect
 * another plugin, because Kafka configures its plugins one after the other.
 */
final class PoolWithoutDefaults {

    private static final String DEFAULTS_FILE = "hikaricp.configurationFile";

    private PoolWithoutDefaults() {}

    static synchronized HikariDataSource create(Consumer<HikariConfig> settings) {
        String otherPluginsFile = System.clearProperty(DEFAULTS_FILE);
        try {
            HikariConfig config = new HikariConfig();
            settings.accept(config);
            return new HikariDataSource(config);
        } finally {
            if (otherPluginsFile != null) {
                System.setProperty(DEFAULTS_FILE, otherPluginsFile);
            }
        }
    }
}
