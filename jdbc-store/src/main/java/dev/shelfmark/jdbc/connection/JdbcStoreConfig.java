package dev.shelfmark.jdbc.connection;

import java.net.URL;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Range;
import org.apache.kafka.common.config.ConfigException;

/**
 * The settings of the PostgreSQL store, {@code jdbc.*}. Every wait has a limit.
 *
 * @param values as {@link #definition} parsed them
 * @param statementTimeoutSetting the setting that the statement timeout comes from, for messages
 */
public record JdbcStoreConfig(Map<String, Object> values, String statementTimeoutSetting) {

    public static final String URL = "jdbc.url";
    private static final String URL_DOC =
            "Where PostgreSQL is: jdbc:postgresql://host:port/database. Several hosts may be given; only a primary is "
                    + "used. TLS is set up with pgjdbc's parameters, such as "
                    + "?sslmode=verify-full&sslrootcert=/path/ca.pem, and sslcert and sslkey for a client certificate; "
                    + "one that pgjdbc does not know is refused. Behind PgBouncer in transaction mode add "
                    + "prepareThreshold=0 (or set its max_prepared_statements), and set the three limits that travel "
                    + "as connection options to 0: jdbc.statement.timeout.ms, jdbc.lock.timeout.ms, "
                    + "jdbc.idle.in.transaction.timeout.ms; set them on the role instead. A user or password in the "
                    + "URL is refused: URLs are logged and listed in plain text.";

    public static final String USER = LoginSettings.USER;

    public static final String PASSWORD = LoginSettings.PASSWORD;

    public static final String SSL_PASSWORD = "jdbc.ssl.key.password";
    private static final String SSL_PASSWORD_DOC =
            "The password of the client key that the URL's sslkey names, if it has one.";

    public static final String SCHEMA = "jdbc.schema";
    private static final String SCHEMA_DOC =
            "The schema that holds the catalogue. Several Kafka clusters may share one.";

    public static final String POOL_MAX_SIZE = "jdbc.pool.max.size";
    private static final String POOL_MAX_SIZE_DOC =
            "How many connections a broker opens at most. The server's max_connections must allow for all brokers.";

    public static final String POOL_WAIT = "jdbc.pool.wait.timeout.ms";
    private static final String POOL_WAIT_DOC =
            "How long a request waits for a free connection, a new one included, before it fails as unavailable.";

    static final String POOL_IDLE = "jdbc.pool.idle.timeout.ms";
    private static final String POOL_IDLE_DOC =
            "An idle connection is closed after this time. An idle broker holds none.";

    static final String POOL_MAX_LIFETIME = "jdbc.pool.max.lifetime.ms";
    private static final String POOL_MAX_LIFETIME_DOC =
            "A connection is replaced at this age, so that brokers notice changed addresses.";

    static final String CONNECT_TIMEOUT = "jdbc.connect.timeout.ms";
    private static final String CONNECT_TIMEOUT_DOC =
            "How long opening a TCP connection to one host may take. Rounded up to whole seconds.";

    public static final String LOGIN_TIMEOUT = "jdbc.login.timeout.ms";
    private static final String LOGIN_TIMEOUT_DOC =
            "How long connecting may take in all: every host, TLS and authentication. Rounded up to whole seconds.";

    public static final String SOCKET_TIMEOUT = "jdbc.socket.timeout.ms";
    private static final String SOCKET_TIMEOUT_DOC =
            "How long to wait for the server's next byte before the connection is closed. Rounded up to whole "
                    + "seconds. Must be longer than jdbc.statement.timeout.ms: if the server gives up "
                    + "first, the outcome is known.";

    public static final String STATEMENT_TIMEOUT = "jdbc.statement.timeout.ms";
    private static final String STATEMENT_TIMEOUT_DOC =
            "The server ends a statement that runs longer (statement_timeout). 0 leaves it to the server's own setting.";

    public static final String LOCK_TIMEOUT = "jdbc.lock.timeout.ms";
    private static final String LOCK_TIMEOUT_DOC = "The server ends a statement that waits longer for a lock"
            + " (lock_timeout). 0 leaves it to the server's own setting.";

    public static final String IDLE_IN_TRANSACTION_TIMEOUT = "jdbc.idle.in.transaction.timeout.ms";
    private static final String IDLE_IN_TRANSACTION_TIMEOUT_DOC =
            "The server ends a session that holds a transaction open"
                    + " without working (idle_in_transaction_session_timeout). 0 leaves it to the server's own setting.";

    public static final String MIGRATION_TIMEOUT = "jdbc.migration.timeout.ms";
    private static final String MIGRATION_TIMEOUT_DOC =
            "How long one statement of a migration (`shelfmark init`, `upgrade-schema`) or of an import (`migrate`) may run, and how long a migration waits for another one to end.";

    public static final String GRANT_BROKER = "jdbc.grant.broker";
    private static final String GRANT_BROKER_DOC =
            "For `shelfmark init` and `shelfmark upgrade-schema` only: existing roles that are"
                    + " given a broker's rights (read and write the catalogue, no DDL).";

    public static final String GRANT_AUDITOR = "jdbc.grant.auditor";
    private static final String GRANT_AUDITOR_DOC =
            "For `shelfmark init` and `shelfmark upgrade-schema` only: existing roles that are"
                    + " given an auditor's rights (read only).";

    private static final ConfigDef.Validator ROLES = ConfigDef.LambdaValidator.with(
            (name, roles) -> {
                if (roles instanceof List<?> names && names.contains("")) {
                    throw new ConfigException(name, roles, "one of the names is empty: is there a comma too many?");
                }
            },
            () -> "names of roles");

    public static ConfigDef definition() {
        ConfigDef address = new ConfigDef()
                .define(
                        URL,
                        ConfigDef.Type.STRING,
                        ConfigDef.NO_DEFAULT_VALUE,
                        ConfigDef.LambdaValidator.with(
                                (name, url) -> {
                                    if (url != null) {
                                        PostgresUrl.check((String) url);
                                    }
                                },
                                () -> "a jdbc:postgresql: URL without secrets"),
                        Importance.HIGH,
                        URL_DOC);
        return LoginSettings.define(address)
                .define(SSL_PASSWORD, ConfigDef.Type.PASSWORD, null, Importance.LOW, SSL_PASSWORD_DOC)
                .define(
                        SCHEMA,
                        ConfigDef.Type.STRING,
                        "shelfmark",
                        ConfigDef.LambdaValidator.with(
                                (name, schema) -> new SchemaName((String) Objects.requireNonNull(schema)),
                                () -> "a plain lower-case identifier"),
                        Importance.MEDIUM,
                        SCHEMA_DOC)
                .define(
                        POOL_MAX_SIZE,
                        ConfigDef.Type.INT,
                        10,
                        Range.between(1, 1000),
                        Importance.MEDIUM,
                        POOL_MAX_SIZE_DOC)
                .define(POOL_WAIT, ConfigDef.Type.LONG, 5_000L, millis(250), Importance.MEDIUM, POOL_WAIT_DOC)
                .define(POOL_IDLE, ConfigDef.Type.LONG, 300_000L, millis(10_000), Importance.LOW, POOL_IDLE_DOC)
                .define(
                        POOL_MAX_LIFETIME,
                        ConfigDef.Type.LONG,
                        1_800_000L,
                        millis(30_000),
                        Importance.LOW,
                        POOL_MAX_LIFETIME_DOC)
                .define(CONNECT_TIMEOUT, ConfigDef.Type.LONG, 5_000L, millis(1), Importance.MEDIUM, CONNECT_TIMEOUT_DOC)
                .define(LOGIN_TIMEOUT, ConfigDef.Type.LONG, 10_000L, millis(1), Importance.MEDIUM, LOGIN_TIMEOUT_DOC)
                .define(SOCKET_TIMEOUT, ConfigDef.Type.LONG, 30_000L, millis(1), Importance.MEDIUM, SOCKET_TIMEOUT_DOC)
                .define(
                        STATEMENT_TIMEOUT,
                        ConfigDef.Type.LONG,
                        20_000L,
                        millis(0),
                        Importance.MEDIUM,
                        STATEMENT_TIMEOUT_DOC)
                .define(LOCK_TIMEOUT, ConfigDef.Type.LONG, 10_000L, millis(0), Importance.MEDIUM, LOCK_TIMEOUT_DOC)
                .define(
                        IDLE_IN_TRANSACTION_TIMEOUT,
                        ConfigDef.Type.LONG,
                        60_000L,
                        millis(0),
                        Importance.LOW,
                        IDLE_IN_TRANSACTION_TIMEOUT_DOC)
                .define(
                        MIGRATION_TIMEOUT,
                        ConfigDef.Type.LONG,
                        600_000L,
                        millis(1_000),
                        Importance.LOW,
                        MIGRATION_TIMEOUT_DOC)
                .define(GRANT_BROKER, ConfigDef.Type.LIST, List.of(), ROLES, Importance.MEDIUM, GRANT_BROKER_DOC)
                .define(GRANT_AUDITOR, ConfigDef.Type.LIST, List.of(), ROLES, Importance.LOW, GRANT_AUDITOR_DOC);
    }

    /** At most a day: longer than any sensible limit, and short enough for APIs that take milliseconds as an int. */
    private static Range millis(long least) {
        return Range.between(least, Duration.ofDays(1).toMillis());
    }

    /**
     * Creates the settings from parsed values.
     *
     * @throws ConfigException if the socket timeout is not longer than the statement timeout
     */
    public static JdbcStoreConfig of(Map<String, Object> values) {
        JdbcStoreConfig config = new JdbcStoreConfig(values, STATEMENT_TIMEOUT);
        // Refuses login settings that contradict each other.
        LoginSettings.of(values);
        if (config.duration(SOCKET_TIMEOUT).compareTo(config.duration(STATEMENT_TIMEOUT)) <= 0) {
            throw new ConfigException(SOCKET_TIMEOUT + " (" + values.get(SOCKET_TIMEOUT) + ") must be longer than "
                    + STATEMENT_TIMEOUT + " (" + values.get(STATEMENT_TIMEOUT)
                    + "): otherwise the outcome of slow writes would be unknown");
        }
        return config;
    }

    /** Returns the servers, the database and the schema. */
    public String address() {
        return ServerAddress.of(url()) + "/" + schema().name();
    }

    /** Whether no limit is sent to the server, as for a pooler that accepts no connection options. */
    public boolean limitless() {
        return Stream.of(STATEMENT_TIMEOUT, LOCK_TIMEOUT, IDLE_IN_TRANSACTION_TIMEOUT)
                .allMatch(limit -> duration(limit).isZero());
    }

    /**
     * Returns the settings for migrations and bulk loading, whose statements run longer. If no limit is sent to the
     * server, none is sent for these either.
     */
    public JdbcStoreConfig forMigrations() {
        long statement = duration(MIGRATION_TIMEOUT).toMillis();
        long socket = statement + duration(SOCKET_TIMEOUT).toMillis();
        Map<String, Object> longer = new HashMap<>(values);
        longer.put(SOCKET_TIMEOUT, socket);
        if (!limitless()) {
            longer.put(STATEMENT_TIMEOUT, statement);
            longer.put(IDLE_IN_TRANSACTION_TIMEOUT, socket);
        }
        return new JdbcStoreConfig(longer, MIGRATION_TIMEOUT);
    }

    String url() {
        return (String) value(URL);
    }

    LoginSettings login() {
        return LoginSettings.of(values);
    }

    public SchemaName schema() {
        return new SchemaName((String) value(SCHEMA));
    }

    int poolMaxSize() {
        return (Integer) value(POOL_MAX_SIZE);
    }

    public Duration duration(String name) {
        return Duration.ofMillis((Long) value(name));
    }

    public List<String> list(String name) {
        return ((List<?>) value(name)).stream().map(String.class::cast).toList();
    }

    private Object value(String name) {
        return Objects.requireNonNull(values.get(name), name);
    }
}
