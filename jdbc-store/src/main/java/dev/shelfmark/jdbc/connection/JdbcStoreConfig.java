package dev.shelfmark.jdbc.connection;

import java.net.URL;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Range;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.types.Password;
import org.jspecify.annotations.Nullable;

/**
 * Defines and validates the {@code jdbc.*} settings, and gives typed access to their values.
 *
 * @param values the settings, parsed with {@link #definition}
 * @param statementTimeoutSetting the setting that the statement timeout comes from, for messages
 */
public record JdbcStoreConfig(Map<String, Object> values, String statementTimeoutSetting) {

    public static final String URL = "jdbc.url";
    public static final String USER = "jdbc.user";
    public static final String PASSWORD = "jdbc.password";
    public static final String PASSWORD_FILE = "jdbc.password.file";
    public static final String PROVIDER_CLASS = "jdbc.credentials.provider.class";
    public static final String PROVIDER_CONFIG = "jdbc.credentials.provider.config";
    public static final String SSL_PASSWORD = "jdbc.ssl.key.password";
    public static final String SCHEMA = "jdbc.schema";

    public static final String POOL_MAX_SIZE = "jdbc.pool.max.size";
    public static final String POOL_WAIT = "jdbc.pool.wait.timeout.ms";
    static final String POOL_MAX_LIFETIME = "jdbc.pool.max.lifetime.ms";

    static final String CONNECT_TIMEOUT = "jdbc.connect.timeout.ms";
    public static final String LOGIN_TIMEOUT = "jdbc.login.timeout.ms";
    public static final String SOCKET_TIMEOUT = "jdbc.socket.timeout.ms";
    public static final String STATEMENT_TIMEOUT = "jdbc.statement.timeout.ms";
    public static final String LOCK_TIMEOUT = "jdbc.lock.timeout.ms";
    public static final String IDLE_IN_TRANSACTION_TIMEOUT = "jdbc.idle.in.transaction.timeout.ms";
    public static final String MIGRATION_TIMEOUT = "jdbc.migration.timeout.ms";

    public static final String ROLE_PREFIX = "jdbc.role.prefix";
    public static final String GRANT_BROKER = "jdbc.grant.broker";
    public static final String GRANT_AUDITOR = "jdbc.grant.auditor";

    public static final String DEFAULT_SCHEMA = "shelfmark";
    public static final String DEFAULT_ROLE_PREFIX = "shelfmark";

    private static final ConfigDef.Validator VALID_ROLE_PREFIX = ConfigDef.LambdaValidator.with(
            (name, prefix) -> {
                if (!isRolePrefix(String.valueOf(prefix))) {
                    throw new ConfigException(name, prefix, "use shelfmark_ followed by up to 40 of a-z, 0-9 and _");
                }
            },
            () -> "shelfmark, or shelfmark_NAME");

    private static final ConfigDef.Validator VALID_URL = ConfigDef.LambdaValidator.with(
            (name, url) -> PostgresUrl.of(String.valueOf(url)), () -> "a jdbc:postgresql: URL without secrets");

    private static final ConfigDef.Validator VALID_SCHEMA = ConfigDef.LambdaValidator.with(
            (name, schema) -> new SchemaName((String) Objects.requireNonNull(schema)),
            () -> "a plain lower-case identifier");

    private static final ConfigDef.Validator ROLES = ConfigDef.LambdaValidator.with(
            (name, roles) -> {
                if (roles instanceof List<?> names && names.contains("")) {
                    throw new ConfigException(name, roles, "one of the names is empty; remove the extra comma");
                }
            },
            () -> "names of roles");

    /** Returns the settings with their defaults, validators and documentation. */
    public static ConfigDef definition() {
        return new ConfigDef()
                .define(URL, ConfigDef.Type.STRING, ConfigDef.NO_DEFAULT_VALUE, VALID_URL, Importance.HIGH, """
                        The address of the database, as jdbc:postgresql://host:port/database. If you list several hosts, only the \
                        primary is used. A server on another host must have a certificate that Java's trust store or \
                        ?sslrootcert=/path/ca.pem verifies, unless the URL sets sslmode. Add sslcert and sslkey for a client \
                        certificate. Parameters that pgjdbc does not know are rejected. The URL must \
                        not contain a user or a password, because URLs are logged in plain text.""")
                .define(USER, ConfigDef.Type.STRING, null, Importance.HIGH, """
                        The role to connect as. Give brokers a role that has only a broker's privileges, rather than the owner's role.""")
                .define(PASSWORD, ConfigDef.Type.PASSWORD, null, Importance.HIGH, """
                        The role's password, which is read once at start-up. Overrides jdbc.password.file and \
                        jdbc.credentials.provider.class.""")
                .define(PASSWORD_FILE, ConfigDef.Type.STRING, null, Importance.HIGH, """
                        A file whose first line is the password. The file is read again for each new connection, so you can rotate the \
                        password without a restart. Existing connections stay open.""")
                .define(PROVIDER_CLASS, ConfigDef.Type.STRING, null, Importance.LOW, """
                        A class that supplies the credentials for each new connection, such as a short-lived token. The class must \
                        implement dev.shelfmark.jdbc.connection.CredentialsProvider, and its jar must be in the plugin's directory.""")
                .define(PROVIDER_CONFIG, ConfigDef.Type.PASSWORD, null, Importance.LOW, """
                        A configuration string that is passed to the class in jdbc.credentials.provider.class.""")
                .define(SSL_PASSWORD, ConfigDef.Type.PASSWORD, null, Importance.LOW, """
                        The password of the client key in the URL's sslkey parameter, if that key is encrypted.""")
                .define(SCHEMA, ConfigDef.Type.STRING, DEFAULT_SCHEMA, VALID_SCHEMA, Importance.MEDIUM, """
                        The schema that holds the catalogue. Several Kafka clusters may share one.""")
                .define(POOL_MAX_SIZE, ConfigDef.Type.INT, 10, Range.between(1, 1000), Importance.MEDIUM, """
                        The maximum number of connections that a broker opens. The server's max_connections must be high enough for all \
                        brokers together. One of two or more connections is kept for the broker's polls.""")
                .define(POOL_WAIT, ConfigDef.Type.LONG, 5_000L, millis(250), Importance.MEDIUM, """
                        How long a request waits for a connection, including the time to open a new one. After that, the request fails \
                        with a retriable error. If all connections are in use, it may first wait just as long for its turn. The \
                        command and the audit API also wait for a login that is under way, until jdbc.login.timeout.ms ends it.""")
                .define(POOL_MAX_LIFETIME, ConfigDef.Type.LONG, 1_800_000L, millis(30_000), Importance.LOW, """
                        The age at which a connection is replaced, so that brokers notice when the database's address changes.""")
                .define(CONNECT_TIMEOUT, ConfigDef.Type.LONG, 5_000L, millis(1), Importance.MEDIUM, """
                        How long it may take to open a TCP connection to one host. The value is rounded up to whole seconds.""")
                .define(LOGIN_TIMEOUT, ConfigDef.Type.LONG, 10_000L, millis(1), Importance.MEDIUM, """
                        The total time allowed for connecting, which includes trying every host, the TLS handshake and authentication. \
                        The value is rounded up to whole seconds.""")
                .define(SOCKET_TIMEOUT, ConfigDef.Type.LONG, 30_000L, millis(1), Importance.MEDIUM, """
                        How long the server may be silent during a request before the connection is closed. The value is rounded up to \
                        whole seconds. It must be longer than jdbc.statement.timeout.ms, so that the server cancels a slow statement \
                        first and its outcome is known.""")
                .define(STATEMENT_TIMEOUT, ConfigDef.Type.LONG, 20_000L, millis(0), Importance.MEDIUM, """
                        How long a statement may run before the server cancels it (statement_timeout). With 0, the server's own setting \
                        applies. Behind a pooler, the role's settings apply instead of this timeout, jdbc.lock.timeout.ms and \
                        jdbc.idle.in.transaction.timeout.ms.""")
                .define(LOCK_TIMEOUT, ConfigDef.Type.LONG, 10_000L, millis(0), Importance.MEDIUM, """
                        How long a statement may wait for a lock before the server cancels it (lock_timeout). With 0, the server's own \
                        setting applies.""")
                .define(IDLE_IN_TRANSACTION_TIMEOUT, ConfigDef.Type.LONG, 60_000L, millis(0), Importance.LOW, """
                        How long a session may be idle inside a transaction before the server ends it \
                        (idle_in_transaction_session_timeout). With 0, the server's own setting applies.""")
                .define(MIGRATION_TIMEOUT, ConfigDef.Type.LONG, 600_000L, millis(1_000), Importance.LOW, """
                        How long one statement may run during a schema migration (`shelfmark init`, `upgrade-schema`) or an import \
                        (`migrate`). This is also how long a schema migration waits for another one to finish.""")
                .define(
                        ROLE_PREFIX,
                        ConfigDef.Type.STRING,
                        DEFAULT_ROLE_PREFIX,
                        VALID_ROLE_PREFIX,
                        Importance.MEDIUM,
                        """
                        How the names of the roles begin that `--create-roles` creates: PREFIX_owner, PREFIX_broker and PREFIX_auditor. \
                        Each catalogue on a server needs a prefix of its own, such as shelfmark_staging. Brokers ignore this setting.""")
                .define(GRANT_BROKER, ConfigDef.Type.LIST, List.of(), ROLES, Importance.MEDIUM, """
                        The roles to which `shelfmark init`, `migrate` and `upgrade-schema` grant a broker's privileges, which allow \
                        reading and writing the catalogue but no DDL. If neither this setting nor jdbc.grant.auditor is set, \
                        PREFIX_broker and PREFIX_auditor get their privileges when a catalogue is created in a schema that \
                        PREFIX_owner owns. A revoked privilege is granted again only to the roles listed here.""")
                .define(GRANT_AUDITOR, ConfigDef.Type.LIST, List.of(), ROLES, Importance.LOW, """
                        The roles to which `shelfmark init`, `migrate` and `upgrade-schema` grant an auditor's privileges, which allow \
                        only reading.""");
    }

    /**
     * Returns the valid range for a timeout. The maximum of one day is longer than any sensible timeout, and still fits
     * into APIs that take milliseconds as an int.
     */
    private static Range millis(long least) {
        return Range.between(least, Duration.ofDays(1).toMillis());
    }

    /**
     * Creates the settings from parsed values.
     *
     * @throws ConfigException if settings contradict each other
     */
    public static JdbcStoreConfig of(Map<String, Object> values) {
        JdbcStoreConfig config = new JdbcStoreConfig(values, STATEMENT_TIMEOUT);
        if (values.get(PASSWORD_FILE) != null && values.get(PROVIDER_CLASS) != null) {
            throw new ConfigException("set " + PASSWORD_FILE + " or " + PROVIDER_CLASS + ", not both");
        }
        if (config.duration(SOCKET_TIMEOUT).compareTo(config.duration(STATEMENT_TIMEOUT)) <= 0) {
            throw new ConfigException(SOCKET_TIMEOUT + " (" + values.get(SOCKET_TIMEOUT) + ") must be longer than "
                    + STATEMENT_TIMEOUT + " (" + values.get(STATEMENT_TIMEOUT)
                    + "): otherwise the outcome of slow writes would be unknown");
        }
        return config;
    }

    /** Returns the servers, the database and the schema, such as {@code db-1:5432/kafka/shelfmark}. */
    public String address() {
        return url() + "/" + schema().name();
    }

    /** Returns a copy with longer timeouts, for migrations, bulk loading and the deletion of a cluster. */
    public JdbcStoreConfig forMigrations() {
        long statement = duration(MIGRATION_TIMEOUT).toMillis();
        long socket = statement + duration(SOCKET_TIMEOUT).toMillis();
        Map<String, Object> longer = new HashMap<>(values);
        longer.put(SOCKET_TIMEOUT, socket);
        // A migration holds its lock on one connection, and reads on another.
        longer.put(POOL_MAX_SIZE, Math.max(2, poolMaxSize()));
        longer.put(STATEMENT_TIMEOUT, statement);
        longer.put(IDLE_IN_TRANSACTION_TIMEOUT, socket);
        return new JdbcStoreConfig(longer, MIGRATION_TIMEOUT);
    }

    /** Returns a warning if the server is on another machine, and its identity is not verified. */
    public Optional<String> impostorWarning() {
        return url().impostorWarning();
    }

    PostgresUrl url() {
        return PostgresUrl.of((String) value(URL));
    }

    /** Returns the value of a string or password setting, or null if it is not set. */
    @Nullable
    String text(String name) {
        return values.get(name) instanceof Password secret ? secret.value() : (String) values.get(name);
    }

    public SchemaName schema() {
        return new SchemaName((String) value(SCHEMA));
    }

    public String rolePrefix() {
        return (String) value(ROLE_PREFIX);
    }

    /** The prefix is restricted, so that we never mistake another application's roles for the catalogue's. */
    public static boolean isRolePrefix(String text) {
        return text.matches("shelfmark(_[a-z0-9_]{1,40})?");
    }

    int poolMaxSize() {
        return (Integer) value(POOL_MAX_SIZE);
    }

    /** Returns a setting that is given in milliseconds. */
    public Duration duration(String name) {
        return Duration.ofMillis((Long) value(name));
    }

    /** Returns a setting that is a list of names. */
    public List<String> list(String name) {
        return ((List<?>) value(name)).stream().map(String.class::cast).toList();
    }

    private Object value(String name) {
        return Objects.requireNonNull(values.get(name), name);
    }
}
