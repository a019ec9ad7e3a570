package dev.shelfmark.dynamodb.connection;

import static org.apache.kafka.common.config.ConfigDef.Importance.HIGH;
import static org.apache.kafka.common.config.ConfigDef.Importance.LOW;
import static org.apache.kafka.common.config.ConfigDef.Importance.MEDIUM;
import static org.apache.kafka.common.config.ConfigDef.NO_DEFAULT_VALUE;
import static org.apache.kafka.common.config.ConfigDef.Range.between;

import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.types.Password;
import org.jspecify.annotations.Nullable;

/** Defines and validates the {@code dynamodb.*} settings, and gives typed access to their values. */
public final class DynamoDbStoreConfig {

    public static final String REGION = "dynamodb.region";
    public static final String TABLE = "dynamodb.table";
    public static final String ENDPOINT = "dynamodb.endpoint";

    static final String PROFILE = "dynamodb.credentials.profile";
    static final String ROLE_ARN = "dynamodb.credentials.role.arn";
    static final String ROLE_EXTERNAL_ID = "dynamodb.credentials.role.external.id";
    static final String WEB_IDENTITY_TOKEN_FILE = "dynamodb.credentials.web.identity.token.file";
    public static final String ACCESS_KEY_ID = "dynamodb.credentials.access.key.id";
    public static final String SECRET_ACCESS_KEY = "dynamodb.credentials.secret.access.key";

    static final String CONNECT_TIMEOUT = "dynamodb.connect.timeout.ms";
    public static final String REQUEST_TIMEOUT = "dynamodb.request.timeout.ms";
    public static final String CALL_TIMEOUT = "dynamodb.call.timeout.ms";
    public static final String LOAD_TIMEOUT = "dynamodb.load.timeout.ms";
    static final String MAX_CONNECTIONS = "dynamodb.max.connections";
    public static final String MAX_ATTEMPTS = "dynamodb.max.attempts";

    private static final Pattern REGION_CODE = Pattern.compile("[a-z0-9]+(-[a-z0-9]+)*");

    public static final ConfigDef DEFINITION = new ConfigDef()
            .define(
                    REGION,
                    ConfigDef.Type.STRING,
                    NO_DEFAULT_VALUE,
                    ConfigDef.LambdaValidator.with(DynamoDbStoreConfig::checkRegion, () -> "a region's code"),
                    HIGH,
                    """
                    The AWS region of the table, such as eu-central-1. Shelfmark never takes the region from the machine, because a \
                    broker that was moved to a different region would then find no table, or the wrong one. You need this setting even \
                    with dynamodb.endpoint, because requests are signed for a region.""")
            .define(TABLE, ConfigDef.Type.STRING, "shelfmark", new ConfigDef.NonEmptyString(), HIGH, """
                    The table's name, or its ARN if it belongs to a different account. Only that account can enable the table's \
                    time to live and its backups, so run `shelfmark upgrade-schema` there once. Several Kafka clusters may share a table.""")
            .define(ENDPOINT, ConfigDef.Type.STRING, "", MEDIUM, """
                    The URL to call instead of the region's public endpoint, such as a private endpoint or an emulator.""")
            .define(PROFILE, ConfigDef.Type.STRING, "", MEDIUM, """
                    The profile in the AWS configuration files from which to take credentials. If this is empty, the AWS SDK's default \
                    chain tries environment variables, system properties, a web identity token, the default profile, and the container's \
                    or instance's credentials.""")
            .define(ROLE_ARN, ConfigDef.Type.STRING, "", MEDIUM, """
                    The ARN of a role to assume. Shelfmark assumes the role with a web identity token, or with the credentials that it \
                    would otherwise use directly.""")
            .define(ROLE_EXTERNAL_ID, ConfigDef.Type.STRING, "", LOW, """
                    The external id to send when assuming the role, if the role requires one.""")
            .define(WEB_IDENTITY_TOKEN_FILE, ConfigDef.Type.STRING, "", LOW, """
                    The file that contains the web identity token with which to assume the role. You do not need this setting for the \
                    token of a Kubernetes service account, which the default chain finds automatically.""")
            .define(ACCESS_KEY_ID, ConfigDef.Type.STRING, "", LOW, """
                    An access key id, intended for emulators and tests. In production, prefer any other source of credentials, because \
                    this key cannot be rotated without a restart.""")
            .define(SECRET_ACCESS_KEY, ConfigDef.Type.PASSWORD, "", LOW, """
                    The secret access key that belongs to dynamodb.credentials.access.key.id.""")
            .define(CONNECT_TIMEOUT, ConfigDef.Type.INT, 2_000, between(1, 60_000), LOW, """
                    How long to wait for a connection, in milliseconds.""")
            .define(REQUEST_TIMEOUT, ConfigDef.Type.INT, 3_000, between(1, 300_000), MEDIUM, """
                    How long one request may take before it is abandoned and retried, in milliseconds.""")
            .define(CALL_TIMEOUT, ConfigDef.Type.INT, 10_000, between(1, 300_000), MEDIUM, """
                    How long a write or a small read may take, including retries, in milliseconds.""")
            .define(LOAD_TIMEOUT, ConfigDef.Type.INT, 60_000, between(1, 3_600_000), MEDIUM, """
                    How long it may take to read a whole partition, in milliseconds.""")
            .define(MAX_CONNECTIONS, ConfigDef.Type.INT, 32, between(1, 1_000), LOW, """
                    The maximum number of open connections.""")
            .define(MAX_ATTEMPTS, ConfigDef.Type.INT, 8, between(1, 100), LOW, """
                    The maximum number of attempts for a request that is throttled, conflicts with another request or gets no answer. \
                    The timeouts still apply, and eight attempts take about 2 s. Unlike a broker, the command keeps retrying a throttled \
                    or conflicting request until it times out.""");

    private final Map<String, Object> values;

    /**
     * Wraps the parsed settings.
     *
     * @throws ConfigException if settings contradict each other
     */
    public DynamoDbStoreConfig(Map<String, Object> values) {
        this.values = values;
        endpoint();
        requireWith(ACCESS_KEY_ID, SECRET_ACCESS_KEY);
        requireWith(SECRET_ACCESS_KEY, ACCESS_KEY_ID);
        requireWith(WEB_IDENTITY_TOKEN_FILE, ROLE_ARN);
        requireWith(ROLE_EXTERNAL_ID, ROLE_ARN);
        requireApart(PROFILE, ACCESS_KEY_ID);
        requireApart(PROFILE, WEB_IDENTITY_TOKEN_FILE);
        requireApart(ACCESS_KEY_ID, WEB_IDENTITY_TOKEN_FILE);
    }

    public String region() {
        return (String) value(REGION);
    }

    public String table() {
        return (String) value(TABLE);
    }

    /** Returns the URL to call instead of the region's public endpoint, if one is configured. */
    public Optional<URI> endpoint() {
        return text(ENDPOINT).map(text -> {
            try {
                URI uri = new URI(text);
                if (uri.getRawUserInfo() != null) {
                    throw badEndpoint(
                            "credentials do not belong in the URL, which is logged: use dynamodb.credentials.*");
                }
                if (uri.getHost() != null && List.of("http", "https").contains(uri.getScheme())) {
                    return uri;
                }
                if (String.valueOf(uri.getRawAuthority()).matches(".*_[^@]*")) {
                    throw badEndpoint("Java accepts no underscore in a host name, so use an alias or the IP address");
                }
                throw badEndpoint("must be an http or https URL with a host");
            } catch (URISyntaxException e) {
                throw badEndpoint("must be a URL: " + e.getReason());
            }
        });
    }

    /** Creates an exception whose message leaves out the URL, because the URL may contain a secret. */
    private static ConfigException badEndpoint(String why) {
        return new ConfigException("Invalid value for configuration " + ENDPOINT + ": " + why);
    }

    /**
     * Checks the format of the region. The SDK would turn any string into a host name, so a malformed region would
     * otherwise go unnoticed until requests fail.
     */
    private static void checkRegion(String name, @Nullable Object region) {
        if (region != null && !REGION_CODE.matcher((String) region).matches()) {
            throw new ConfigException(name, region, "must be the code of a region, such as eu-central-1");
        }
    }

    /** Returns the value of a string or password setting, or empty if it is blank. */
    Optional<String> text(String name) {
        String text = value(name) instanceof Password secret ? secret.value() : (String) value(name);
        return text.isBlank() ? Optional.empty() : Optional.of(text);
    }

    /** Returns a setting that is given in milliseconds. */
    public Duration duration(String name) {
        return Duration.ofMillis((Integer) value(name));
    }

    public int maxConnections() {
        return number(MAX_CONNECTIONS);
    }

    int number(String name) {
        return (Integer) value(name);
    }

    private Object value(String name) {
        return Objects.requireNonNull(values.get(name), name);
    }

    private void requireWith(String one, String other) {
        if (text(one).isPresent() && text(other).isEmpty()) {
            throw new ConfigException("'" + one + "' is set without '" + other + "': set both, or neither");
        }
    }

    private void requireApart(String one, String other) {
        if (text(one).isPresent() && text(other).isPresent()) {
            throw new ConfigException(
                    "'" + one + "' and '" + other + "' are both set: choose one way to get credentials");
        }
    }
}
