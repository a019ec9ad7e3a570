package dev.shelfmark.jdbc.connection;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigException;
import org.postgresql.Driver;
import org.postgresql.PGProperty;

/**
 * The value of {@link JdbcStoreConfig#URL}, as pgjdbc parses it. URLs appear in logs, process lists and
 * {@code DescribeConfigs}, so they must not contain secrets. We also reject parameters for which Shelfmark has a
 * setting, because the URL would silently override the setting.
 */
record PostgresUrl(String text, Properties parsed) {

    /** Drivers from 42.7.11 on work too, but have published vulnerabilities, so we do not advise them. */
    private static final String OLDEST_DRIVER = "42.7.15";

    private static final Map<PGProperty, String> SETTINGS = new EnumMap<>(Map.of(
            PGProperty.USER, JdbcStoreConfig.USER,
            PGProperty.PASSWORD, JdbcStoreConfig.PASSWORD,
            PGProperty.SSL_PASSWORD, JdbcStoreConfig.SSL_PASSWORD,
            PGProperty.CURRENT_SCHEMA, JdbcStoreConfig.SCHEMA,
            PGProperty.CONNECT_TIMEOUT, JdbcStoreConfig.CONNECT_TIMEOUT,
            PGProperty.LOGIN_TIMEOUT, JdbcStoreConfig.LOGIN_TIMEOUT,
            PGProperty.SOCKET_TIMEOUT, JdbcStoreConfig.SOCKET_TIMEOUT,
            PGProperty.OPTIONS, JdbcStoreConfig.STATEMENT_TIMEOUT + " and its neighbours"));

    private static final Set<PGProperty> SECRETS = Set.of(PGProperty.PASSWORD, PGProperty.SSL_PASSWORD);

    /** The values of {@code targetServerType} that select the primary. The driver still accepts the older name. */
    private static final Set<String> PRIMARY = Set.of("primary", "master");

    /** Parameters that name a third-party class, which may read URL parameters that pgjdbc does not know. */
    private static final Set<PGProperty> PLUGGED_IN = Set.of(
            PGProperty.AUTHENTICATION_PLUGIN_CLASS_NAME,
            PGProperty.SOCKET_FACTORY,
            PGProperty.SSL_FACTORY,
            PGProperty.SSL_HOSTNAME_VERIFIER,
            PGProperty.SSL_PASSWORD_CALLBACK,
            PGProperty.XML_FACTORY_FACTORY);

    /**
     * Parses and validates a JDBC URL.
     *
     * @throws ConfigException if the URL is malformed, or has a parameter that is not allowed
     */
    static PostgresUrl of(String url) {
        try {
            PostgresUrl parsed = parse(url);
            ServerTrust.addDefaults(parsed.parsed());
            if (ServerTrust.trustsSystemWithoutName(parsed.parsed())) {
                throw refused("sslrootcert=system needs sslmode=verify-full, because anybody can get a certificate from"
                        + " a public authority");
            }
            return parsed;
        } catch (NoSuchFieldError | NoSuchMethodError e) {
            // An application's framework may have replaced the driver that we declare.
            throw new ConfigException("Shelfmark needs version " + OLDEST_DRIVER
                    + " or newer of the PostgreSQL driver (org.postgresql:postgresql), but the class path has "
                    + Driver.class.getPackage().getImplementationVersion() + ", which lacks " + e.getMessage());
        }
    }

    private static PostgresUrl parse(String url) {
        String hint = "the URL has the form jdbc:postgresql://host:port/database?parameter=value&...";
        if (!url.startsWith("jdbc:postgresql:")) {
            throw refused(hint);
        }
        // Check this before the driver parses the URL. The driver would mistake the text before the @ for a host or a
        // port, and quote it in a warning.
        if (url.split("\\?", 2)[0].contains("@")) {
            throw refused("user and password do not belong in the URL, which is logged and listed in plain text: use "
                    + JdbcStoreConfig.USER + " and " + JdbcStoreConfig.PASSWORD);
        }
        // A parameter before the question mark may be a password. The driver would treat it as part of the database's
        // name, and the server would quote it in an error message.
        if (url.split("\\?", 2)[0].contains("=")) {
            throw refused(
                    "a URL has no equals sign before its question mark; user and password do not belong in it at all; "
                            + hint);
        }
        Properties parsed = Driver.parseURL(url, null);
        if (parsed == null) {
            throw refused(hint);
        }
        SETTINGS.forEach((property, setting) -> {
            if (parsed.stringPropertyNames().contains(property.getName())) {
                String why = SECRETS.contains(property)
                        ? "which is logged and listed in plain text"
                        : "because Shelfmark has a setting of its own for that";
                throw refused("the parameter " + property.getName() + " does not belong in the URL, " + why + ": use "
                        + setting);
            }
        });
        if (String.valueOf(PGProperty.PG_HOST.getOrDefault(parsed)).contains("/")) {
            throw refused("the host is a path, but pgjdbc cannot connect to a Unix socket: use localhost");
        }
        refuseUnknown(parsed);
        refuseUnknownValues(parsed);
        // In simple mode, values are sent within the statement's text, and arrays lose their types. The problem would
        // surface late, because only commits of several segments would fail.
        if ("simple".equals(parsed.getProperty(PGProperty.PREFER_QUERY_MODE.getName()))) {
            throw refused(PGProperty.PREFER_QUERY_MODE.getName() + " must not be simple; a pooler does not need it");
        }
        String target = parsed.getProperty(PGProperty.TARGET_SERVER_TYPE.getName(), "primary");
        if (!PRIMARY.contains(target)) {
            throw refused(PGProperty.TARGET_SERVER_TYPE.getName()
                    + " must be primary or left out: a standby lags behind, and a"
                    + " catalogue read from it may lack segments that exist");
        }
        return new PostgresUrl(url, parsed);
    }

    /** Returns a warning if the URL's own parameters let somebody on the network pose as the server. */
    Optional<String> impostorWarning() {
        return !ServerTrust.allowsImpostor(parsed)
                ? Optional.empty()
                : Optional.of("the identity of PostgreSQL at " + this
                        + " is not verified, so somebody on the network could pose"
                        + " as that server, and capture the login. Set sslmode=verify-full, and no sslfactory that"
                        + " skips the check, in "
                        + JdbcStoreConfig.URL + " (docs/guides/postgresql.md#tls)");
    }

    /** Returns each server as {@code host:port}. */
    List<String> hosts() {
        String[] hosts = list(PGProperty.PG_HOST);
        String[] ports = list(PGProperty.PG_PORT);
        Arrays.setAll(hosts, i -> hosts[i] + ":" + ports[Math.min(i, ports.length - 1)]);
        return List.of(hosts);
    }

    CredentialsProvider.Address firstServer(String user) {
        int port = Integer.parseInt(list(PGProperty.PG_PORT)[0]);
        String database = parsed.getProperty(PGProperty.PG_DBNAME.getName(), user);
        return new CredentialsProvider.Address(list(PGProperty.PG_HOST)[0], port, database, user);
    }

    /** Returns the servers and the database, such as {@code db-1:5432,db-2:5432/kafka}. */
    @Override
    public String toString() {
        String database = parsed.getProperty(PGProperty.PG_DBNAME.getName());
        return String.join(",", hosts()) + (database == null ? "" : "/" + database);
    }

    private String[] list(PGProperty property) {
        return String.valueOf(property.getOrDefault(parsed)).split(",", -1);
    }

    /**
     * Rejects parameters that pgjdbc does not know. The driver would silently ignore them, so a misspelt TLS parameter
     * could leave the connection unencrypted.
     */
    private static void refuseUnknown(Properties parsed) {
        if (PLUGGED_IN.stream().anyMatch(property -> parsed.getProperty(property.getName()) != null)) {
            return;
        }
        for (String name : new TreeSet<>(parsed.stringPropertyNames())) {
            if (PGProperty.forName(name) == null) {
                String meant = Arrays.stream(PGProperty.values())
                        .map(PGProperty::getName)
                        .filter(known -> normalize(known).equals(normalize(name)))
                        .findFirst()
                        .map(known -> "; did you mean " + known + "?")
                        .orElse("");
                throw refused("pgjdbc knows no parameter " + name + ", and would ignore it" + meant);
            }
        }
    }

    /**
     * Rejects invalid values for the encryption parameters. The driver checks these values only when it connects, and
     * an invalid one then looks like a network failure.
     */
    private static void refuseUnknownValues(Properties parsed) {
        for (PGProperty property : List.of(
                PGProperty.SSL_MODE, PGProperty.SSL_NEGOTIATION, PGProperty.GSS_ENC_MODE, PGProperty.CHANNEL_BINDING)) {
            String value = parsed.getProperty(property.getName());
            String[] choices = Objects.requireNonNull(property.getChoices());
            if (value != null && Arrays.stream(choices).noneMatch(value::equalsIgnoreCase)) {
                // If the user typed the wrong separator, the value includes the next parameter, which may be a secret.
                throw refused(property.getName() + "=" + value.replaceFirst("(?s)[^\\w-].*", "...") + " is none of "
                        + String.join(", ", choices));
            }
        }
    }

    private static String normalize(String name) {
        return name.replaceAll("[^A-Za-z0-9]", "").toLowerCase(Locale.ROOT);
    }

    /** The message leaves out the URL, because we may be rejecting it for containing a secret. */
    private static ConfigException refused(String why) {
        return new ConfigException("Invalid value for configuration " + JdbcStoreConfig.URL + ": " + why);
    }
}
