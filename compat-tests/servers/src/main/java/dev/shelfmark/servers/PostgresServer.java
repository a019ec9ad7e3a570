package dev.shelfmark.servers;

import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.testcontainers.containers.ContainerFetchException;
import org.testcontainers.containers.ContainerLaunchException;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;

/**
 * A PostgreSQL server and its superuser. {@link #find} takes the first of these:
 *
 * <ol>
 *   <li>the server that {@code -Dcompat.postgres.url=jdbc:postgresql://host:port/database} names, with {@code compat.postgres.user} and
 *       {@code compat.postgres.password}; the variable {@code COMPAT_POSTGRES_URL} does the same, and so on;
 *   <li>the programs in the directory that {@code compat.postgres.bin} names;
 *   <li>the official image, through Testcontainers, if a Docker engine answers;
 *   <li>programs that are installed, or else those of a Maven artifact: see {@link PostgresPrograms}.
 * </ol>
 */
public class PostgresServer implements AutoCloseable {

    private static final String IMAGE = "postgres:18.4";
    private static final int DEFAULT_PORT = 5432;

    /** An unusual time zone, so that tests catch code that relies on the server's. */
    static final String TIME_ZONE = "timezone=Asia/Kathmandu";

    private final String host;
    private final int port;
    private final String user;
    private final String password;

    PostgresServer(String host, int port, String user, String password) {
        this.host = host;
        this.port = port;
        this.user = user;
        this.password = password;
    }

    /** Returns the configured server, or starts one that stops when this JVM exits. */
    public static PostgresServer find() {
        return Machine.setting("compat.postgres.url").map(PostgresServer::given).orElseGet(PostgresServer::startOwn);
    }

    /** Starts a server even if one is configured, for tests that change its settings. */
    public static PostgresServer startOwn() {
        return Machine.setting(PostgresPrograms.DIRECTORY).isEmpty() && Docker.isAvailable()
                ? startContainer()
                : LocalPostgres.startWithoutFsync();
    }

    private static PostgresServer given(String url) {
        if (!url.startsWith("jdbc:postgresql://")) {
            throw new IllegalArgumentException(
                    "compat.postgres.url must have the form jdbc:postgresql://host:port/database, not " + url);
        }
        URI uri = URI.create(url.substring("jdbc:".length()));
        return new PostgresServer(
                uri.getHost(),
                uri.getPort() < 0 ? DEFAULT_PORT : uri.getPort(),
                Machine.setting("compat.postgres.user").orElse("postgres"),
                Machine.setting("compat.postgres.password").orElse(""));
    }

    @SuppressWarnings("resource") // Closed by close(), or by Testcontainers when the JVM ends.
    private static PostgresServer startContainer() {
        GenericContainer<?> container = new GenericContainer<>(IMAGE)
                .withExposedPorts(DEFAULT_PORT)
                .withEnv("POSTGRES_PASSWORD", "postgres")
                // As LocalPostgres sets up its servers.
                .withEnv("POSTGRES_INITDB_ARGS", "--auth=scram-sha-256 --encoding=UTF8 --no-locale")
                .withCommand("postgres", "-c", TIME_ZONE, "-c", "max_connections=300", "-c", "fsync=off")
                // The image starts the server twice, the first time to initialise it.
                .waitingFor(Wait.forLogMessage(".*ready to accept connections.*", 2));
        try {
            container.start();
        } catch (ContainerFetchException | ContainerLaunchException e) {
            throw new IllegalStateException(
                    "Docker cannot run " + IMAGE
                            + "; to test without Docker, name the directory of initdb in COMPAT_POSTGRES_BIN",
                    e);
        }
        return new PostgresServer(container.getHost(), container.getMappedPort(DEFAULT_PORT), "postgres", "postgres") {
            @Override
            public void close() {
                container.stop();
            }
        };
    }

    /** Returns the host to connect to. */
    public final String host() {
        return host;
    }

    /** Returns the port to connect to. */
    public final int port() {
        return port;
    }

    /** The superuser's password. */
    public final String password() {
        return password;
    }

    /** The URL of one of its databases. */
    public final String url(String database) {
        return "jdbc:postgresql://" + host + ":" + port + "/" + database;
    }

    /** A connection as superuser. */
    public final Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(url(database), user, password);
    }

    /** Runs a statement as superuser. */
    public final void execute(String database, String sql) {
        query(database, sql);
    }

    /** Runs a query that returns one number, as superuser. */
    public final double number(String database, String sql) {
        return Double.parseDouble(query(database, sql).get(0));
    }

    /** Runs a statement as superuser and returns the first column of its result, if it has one. */
    public final List<String> query(String database, String sql) {
        try (Connection connection = connect(database);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.execute(sql) ? statement.getResultSet() : null) {
            List<String> values = new ArrayList<>();
            while (rows != null && rows.next()) {
                values.add(rows.getString(1));
            }
            return values;
        } catch (SQLException e) {
            throw new IllegalStateException("PostgreSQL at " + url(database) + " refused a statement", e);
        }
    }

    /** Creates a role that can log in, unless it exists: several runs may share a given server. */
    public final void createRole(String name, String rolePassword) {
        execute("postgres", """
                do $$ begin
                  create role %s login password '%s';
                exception when duplicate_object or unique_violation then null;
                end $$
                """.formatted(name, rolePassword));
    }

    /** Creates an empty database in which a role may create a schema. */
    public final void createDatabase(String name, String owner) {
        execute("postgres", "create database " + name);
        execute("postgres", "grant create on database " + name + " to " + owner);
    }

    /** Removes a database, even if clients are connected. */
    public final void dropDatabase(String name) {
        execute("postgres", "drop database " + name + " with (force)");
    }

    /** Stops the server, unless it is an external one. */
    @Override
    public void close() {}
}
