package dev.shelfmark.jdbc.connection;

import dev.shelfmark.jdbc.connection.ConnectAdvice.PasswordSource;
import dev.shelfmark.jdbc.connection.CredentialsProvider.Login;
import dev.shelfmark.store.StoreContext.Role;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGProperty;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Opens connections with the plugin's own copy of the driver.
 *
 * <p>We cannot use pgjdbc's data sources as they are. They go through {@code DriverManager}, which offers the URL to
 * every driver in the process, and HikariCP overwrites their login timeout. This class extends one of them only to
 * inherit the rest of the interface, and ignores its properties.
 */
public final class PostgresDataSource extends PGSimpleDataSource {

    private final PrimaryConnector connector;
    private final PostgresUrl url;
    private final String defaultUser;
    private final CredentialsProvider credentials;
    private final Properties properties;
    private final PasswordSource passwordSource;

    public PostgresDataSource(JdbcStoreConfig config, Role role, String applicationName) {
        this.url = config.url();
        this.connector = new PrimaryConnector(config, role);
        String user = config.text(JdbcStoreConfig.USER);
        this.defaultUser = user == null ? System.getProperty("user.name", "") : user;
        this.credentials = Logins.of(config);
        this.passwordSource = passwordSource(config, role);
        this.properties = properties(config, applicationName);
    }

    private static PasswordSource passwordSource(JdbcStoreConfig config, Role role) {
        if (config.text(JdbcStoreConfig.PASSWORD) == null) {
            return PasswordSource.PER_CONNECTION;
        }
        return role == Role.BROKER ? PasswordSource.BROKER_SETTING : PasswordSource.COMMAND_SETTING;
    }

    private static Properties properties(JdbcStoreConfig config, String applicationName) {
        Properties properties = new Properties();
        PGProperty.SSL_PASSWORD.set(properties, config.text(JdbcStoreConfig.SSL_PASSWORD));
        PGProperty.APPLICATION_NAME.set(properties, applicationName);
        // This makes the driver send the application name at login. A separate SET would make RDS Proxy pin the
        // connection.
        PGProperty.ASSUME_MIN_SERVER_VERSION.set(properties, "13");
        PGProperty.CONNECT_TIMEOUT.set(properties, seconds(config.duration(JdbcStoreConfig.CONNECT_TIMEOUT)));
        PGProperty.SOCKET_TIMEOUT.set(properties, seconds(config.duration(JdbcStoreConfig.SOCKET_TIMEOUT)));
        PGProperty.TCP_KEEP_ALIVE.set(properties, true);
        // An error's details quote whole rows, and a segment's custom metadata may contain encryption keys.
        PGProperty.LOG_SERVER_ERROR_DETAIL.set(properties, false);
        return properties;
    }

    static int seconds(Duration duration) {
        return Math.toIntExact((duration.toMillis() + 999) / 1000);
    }

    /**
     * Requests credentials, and opens a connection with them.
     *
     * @throws ConnectionFailedException with a message that gives the address, the role, the cause and any known remedy
     */
    @Override
    public Connection getConnection() throws ConnectionFailedException {
        Login login = login();
        String user = login.user() == null ? defaultUser : login.user();
        Properties mine = new Properties();
        mine.putAll(properties);
        PGProperty.USER.set(mine, user);
        PGProperty.PASSWORD.set(mine, login.password());
        try {
            return connector.connect(mine);
        } catch (PrimaryConnector.HostFailure e) {
            String why = ConnectAdvice.of(e.reason, login.password(), passwordSource);
            boolean namesHost = url.hosts().size() == 1 || why.contains(e.host);
            throw new ConnectionFailedException(
                    url, user, namesHost ? why : e.host + ": " + why, e.reason.getSQLState(), e.reason);
        }
    }

    /** Opens a connection, and identifies its server before anything else runs on it. */
    Connection getExaminedConnection(ServerWatch servers) throws ConnectionFailedException {
        Connection connection = getConnection();
        try {
            servers.examine(connection);
            return connection;
        } catch (SQLException e) {
            try {
                connection.close();
            } catch (SQLException closing) {
                e.addSuppressed(closing);
            }
            throw failure("cannot identify the server: " + e.getMessage(), e);
        }
    }

    /** Always fails. The inherited method would send the login to the driver's default address instead of the URL's. */
    @Override
    public Connection getConnection(@Nullable String user, @Nullable String password) throws SQLException {
        throw new SQLFeatureNotSupportedException("the login comes from the store's settings");
    }

    private Login login() throws ConnectionFailedException {
        try {
            return credentials.login(url.firstServer(defaultUser));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw failure("interrupted while waiting for the credentials", e);
        } catch (Exception e) {
            throw failure("cannot get the credentials: " + e.getMessage(), e);
        }
    }

    /** Creates the exception for a connection failure that was detected outside the driver. */
    ConnectionFailedException failure(String why, Throwable cause) {
        return new ConnectionFailedException(url, defaultUser, why, "08001", cause);
    }

    /** Names the server, the database and the role, for messages. */
    @Override
    public String toString() {
        return "PostgreSQL at " + url + " as " + defaultUser;
    }
}
