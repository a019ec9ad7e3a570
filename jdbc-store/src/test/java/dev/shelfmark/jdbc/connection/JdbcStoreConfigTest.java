package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Settings are checked before anything is done with them. */
final class JdbcStoreConfigTest {

    private static final String PLAIN = "jdbc:postgresql://localhost/test";

    private static JdbcStoreConfig parse(String... settings) {
        Map<String, String> values = new HashMap<>(Map.of(JdbcStoreConfig.URL, PLAIN));
        for (int i = 0; i < settings.length; i += 2) {
            values.put(settings[i], settings[i + 1]);
        }
        return JdbcStoreConfig.of(JdbcStoreConfig.definition().parse(values));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "db/kafka?sslmode=require",
                "localhost,db/kafka?sslmode=prefer",
                "127.0.0.1.example.com/kafka?sslmode=disable",
                "db/kafka?sslmode=verify-full&sslfactory=org.postgresql.ssl.NonValidatingFactory"
            })
    void anUnverifiedServerOnAnotherMachineGetsAWarning(String address) {
        assertThat(parse(JdbcStoreConfig.URL, "jdbc:postgresql://" + address).impostorWarning())
                .isPresent();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "localhost/kafka",
                "127.0.0.1:6432/kafka",
                "[::1]/kafka",
                "db/kafka?sslmode=verify-full",
                "db/kafka?ssl=true",
                "db/kafka?sslmode=require&channelBinding=require",
                "db/kafka?socketFactory=com.example.Connector"
            })
    void aVerifiedOrLocalServerGetsNoWarning(String address) {
        assertThat(parse(JdbcStoreConfig.URL, "jdbc:postgresql://" + address).impostorWarning())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "db/kafka                                | verify-full |",
                "localhost,db/kafka                      | verify-full |",
                "db/kafka?ssl=false                      | verify-full |",
                "db/kafka?requireAuth=md5                | verify-full | md5",
                "localhost/kafka?sslrootcert=system      | verify-full |",
                "db/kafka?sslmode=require                | require     | !password,!md5",
                "db/kafka?sslmode=disable&requireAuth=md5| disable     | md5",
                "localhost/kafka                         |             | !password",
                "db/kafka?channelBinding=require         |             | !password",
                "db/kafka?gssEncMode=require             |             | !password",
                "db/kafka?socketFactory=example.Connector|             | !password"
            })
    void aServerOnAnotherMachineIsVerifiedUnlessTheUrlSaysOtherwise(String address, String mode, String logins) {
        Properties parameters = PostgresUrl.of("jdbc:postgresql://" + address).parsed();

        assertThat(parameters.getProperty("sslmode")).isEqualTo(mode);
        assertThat(parameters.getProperty("requireAuth")).isEqualTo(logins);
    }

    @Test
    void defaultsSuffice() {
        JdbcStoreConfig config = parse();
        assertThat(config.schema().name()).isEqualTo("shelfmark");
        assertThat(config.duration(JdbcStoreConfig.SOCKET_TIMEOUT))
                .isGreaterThan(config.duration(JdbcStoreConfig.STATEMENT_TIMEOUT));
        assertThat(config.duration(JdbcStoreConfig.STATEMENT_TIMEOUT))
                .isGreaterThan(config.duration(JdbcStoreConfig.LOCK_TIMEOUT));
    }

    @Test
    void everySettingHasThePrefixAndADescription() {
        for (ConfigDef.ConfigKey key : JdbcStoreConfig.definition().configKeys().values()) {
            assertThat(key.name).startsWith("jdbc.");
            assertThat(key.documentation).as(key.name).isNotBlank();
        }
    }

    @Test
    void theUrlIsRequired() {
        assertThatThrownBy(() -> JdbcStoreConfig.definition().parse(Map.of()))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("jdbc.url");
    }

    @ParameterizedTest
    @CsvSource({
        "user=hunter2, jdbc.user",
        "password=hunter2, jdbc.password",
        "sslpassword=hunter2, jdbc.ssl.key.password",
        "sslmode=require&password=hunter2, jdbc.password",
        "currentSchema=hunter2, because Shelfmark has a setting of its own for that: use jdbc.schema",
        "socketTimeout=2, jdbc.socket.timeout.ms",
        "connectTimeout=2, jdbc.connect.timeout.ms",
        "loginTimeout=2, jdbc.login.timeout.ms",
        "options=-c%20hunter2, jdbc.statement.timeout.ms",
        "preferQueryMode=simple, must not be simple",
        "sslmode=verify-ca&sslrootcert=system, needs sslmode=verify-full",
        "host=/run/postgresql, Unix socket",
        "sslmode=verify_full, sslmode=verify_full is none of disable",
        "sslmode=require;password=hunter2, sslmode=require... is none of",
        "channelBinding=required, channelBinding=required is none of",
        "targetServerType=any, primary"
    })
    void aUrlParameterThatHasItsOwnSettingIsRefused(String parameters, String instead) {
        assertThatThrownBy(() -> parse(JdbcStoreConfig.URL, PLAIN + "?" + parameters))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("jdbc.url")
                .hasMessageContaining(instead)
                .message()
                .doesNotContain("hunter2");
    }

    /** The driver silently ignores unknown parameters, so a misspelt TLS parameter would mean no encryption. */
    @ParameterizedTest
    @CsvSource({
        "sslMode=verify-full, did you mean sslmode?",
        "ssl_mode=verify-full, did you mean sslmode?",
        "sslmode=verify-full&sslRootCert=/x/ca.pem, did you mean sslrootcert?",
        "prepareThreshhold=0, no parameter prepareThreshhold",
        "Password=hunter2, did you mean password?",
        "target_server_type=any, did you mean targetServerType?"
    })
    void aParameterThatTheDriverDoesNotKnowIsRefused(String parameters, String message) {
        assertThatThrownBy(() -> parse(JdbcStoreConfig.URL, PLAIN + "?" + parameters))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("jdbc.url")
                .hasMessageContaining(message)
                .message()
                .doesNotContain("hunter2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "jdbc:postgresql://ann:hunter2@localhost/test",
                "jdbc:postgresql://ann:hunter2@localhost:5432/test?sslmode=require",
                "jdbc:postgresql://ann:hun/hunter2@one:5432,two:5432/test",
                "jdbc:postgresql://ann@localhost/test"
            })
    void credentialsBeforeTheHostAreRefusedAndNotLogged(String url) {
        List<String> logged = new ArrayList<>();
        Handler handler = new Handler() {
            @Override
            public void publish(LogRecord line) {
                logged.add(line.getMessage() + " " + Arrays.toString(line.getParameters()));
            }

            @Override
            public void flush() {}

            @Override
            public void close() {}
        };
        Logger driver = Logger.getLogger("org.postgresql");
        driver.addHandler(handler);
        try {
            assertThatThrownBy(() -> parse(JdbcStoreConfig.URL, url))
                    .isInstanceOf(ConfigException.class)
                    .hasMessageContaining("jdbc.user")
                    .hasMessageContaining("jdbc.password")
                    .message()
                    .doesNotContain("hunter2", "ann");
        } finally {
            driver.removeHandler(handler);
        }
        assertThat(logged).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "postgresql://localhost/x",
                "jdbc:mysql://localhost/x",
                "jdbc:postgresql://host:port/x",
                "jdbc:postgresql://host/x&password=hunter2",
                "jdbc:postgresql://host/x;password=hunter2?sslmode=require",
                "jdbc:postgresql:x&password=hunter2"
            })
    void aMalformedUrlIsRefused(String url) {
        assertThatThrownBy(() -> parse(JdbcStoreConfig.URL, url))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("jdbc:postgresql://host:port/database")
                .message()
                .doesNotContain("hunter2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "jdbc:postgresql://one:5432,two:5433/db?targetServerType=master",
                "jdbc:postgresql://one:5432,two:5433/db?targetServerType=primary&sslmode=verify-full",
                "jdbc:postgresql:db",
                "jdbc:postgresql://one/db?socketFactory=org.acme.Proxy&acmeInstance=a:b",
                "jdbc:postgresql://one/db?authenticationPluginClassName=org.acme.Iam&acmeRegion=north",
                "jdbc:postgresql://[::1]:5432/db?prepareThreshold=0&sslrootcert=/x/ca.pem"
            })
    void otherUrlParametersAreAccepted(String url) {
        assertThat(parse(JdbcStoreConfig.URL, url).url().text()).isEqualTo(url);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "Tiers", "1tiers", "tiers x", "tiers\"", "pg_tiers", "tiers;drop", "schéma"})
    void anInvalidSchemaNameIsRefused(String name) {
        assertThatThrownBy(() -> parse(JdbcStoreConfig.SCHEMA, name)).isInstanceOf(ConfigException.class);
    }

    @Test
    void migrationsHaveTheirOwnTimeouts() {
        JdbcStoreConfig limited =
                parse(JdbcStoreConfig.MIGRATION_TIMEOUT, "90000").forMigrations();
        assertThat(limited.duration(JdbcStoreConfig.STATEMENT_TIMEOUT)).hasSeconds(90);
        assertThat(limited.duration(JdbcStoreConfig.IDLE_IN_TRANSACTION_TIMEOUT))
                .hasSeconds(120);
    }

    /** For example after an extra comma. */
    @ParameterizedTest
    @ValueSource(strings = {"shelfmark_broker,", ", ", "one,,two"})
    void anEmptyRoleNameIsRefused(String roles) {
        for (String setting : List.of(JdbcStoreConfig.GRANT_BROKER, JdbcStoreConfig.GRANT_AUDITOR)) {
            assertThatThrownBy(() -> parse(setting, roles))
                    .isInstanceOf(ConfigException.class)
                    .hasMessageContaining(setting);
        }
    }

    @Test
    void theSocketTimeoutMustExceedTheStatementTimeout() {
        assertThatThrownBy(() ->
                        parse(JdbcStoreConfig.SOCKET_TIMEOUT, "20000", JdbcStoreConfig.STATEMENT_TIMEOUT, "20000"))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("jdbc.socket.timeout.ms")
                .hasMessageContaining("jdbc.statement.timeout.ms");
    }
}
