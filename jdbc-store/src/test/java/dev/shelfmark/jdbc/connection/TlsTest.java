package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.store.StoreContext.Role;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.StoreAdministration;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** A failed TLS connection names its cause. */
@Timeout(120)
@Tag("integration")
@Isolated("sets system properties")
final class TlsTest {

    /** Reaches this machine, but counts as another one. */
    private static final String REMOTE = "127.1";

    @TempDir
    static Path directory;

    @AutoClose
    private static final LocalPostgres postgres = LocalPostgres.startTemporary();

    @BeforeAll
    static void start() throws Exception {
        TestCertificates certificates = new TestCertificates(directory);
        certificates.authority("ca");
        certificates.authority("other");
        certificates.signed("good", "localhost", "-1d", 30);
        certificates.signed("expired", "localhost", "-10d", 5);
        certificates.signed("elsewhere", "db.example.com", "-1d", 30);
        certificates.signed("remote", REMOTE, "-1d", 30);
        certificates.signed("client", "client", "-1d", 30);
        postgres.execute("postgres", "create role client login");
        postgres.createRole("token", postgres.password());
        postgres.execute(
                "postgres",
                "set password_encryption = md5; create role old login password '" + postgres.password() + "'");
        Files.writeString(postgres.data().resolve("pg_hba.conf"), """
                host all postgres all scram-sha-256
                hostssl all client all cert
                host all token all password
                host all old all md5
                """);
        postgres.execute("postgres", "alter system set ssl_ca_file = '" + directory.resolve("ca.pem") + "'");
        postgres.execute("postgres", "alter system set ssl_cert_file = '" + directory.resolve("server.crt") + "'");
        postgres.execute("postgres", "alter system set ssl_key_file = '" + directory.resolve("server.key") + "'");
        postgres.execute("postgres", "alter system set ssl = on");
        reload("good");
    }

    private static void use(String certificate) throws IOException {
        Files.write(directory.resolve("server.crt"), Files.readAllBytes(directory.resolve(certificate + ".crt")));
        Path key = directory.resolve("server.key");
        Files.write(key, Files.readAllBytes(directory.resolve(certificate + ".key")));
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));
    }

    private static void reload(String certificate) throws Exception {
        use(certificate);
        List<String> before = postgres.query("postgres", "select pg_conf_load_time()");
        postgres.query("postgres", "select pg_reload_conf()");
        Awaitility.await()
                .atMost(20, TimeUnit.SECONDS)
                .until(() -> !postgres.query("postgres", "select pg_conf_load_time()")
                        .equals(before));
    }

    private static Map<String, String> settings(String user, String parameters) {
        Map<String, String> settings = new HashMap<>();
        settings.put(JdbcStoreConfig.URL, "jdbc:postgresql://localhost:" + postgres.port() + "/postgres?" + parameters);
        settings.put(JdbcStoreConfig.USER, user);
        settings.put(JdbcStoreConfig.PASSWORD, postgres.password());
        return settings;
    }

    /** The connection fails with these words. */
    private static void refused(String parameters, String... parts) {
        try (StoreAdministration administration = new JdbcStoreProvider()
                .open(TestDatabase.context(
                        settings("postgres", parameters), Duration.ZERO, dev.shelfmark.store.StoreListener.NONE))
                .administration()) {
            String begins = "cannot connect to PostgreSQL at localhost:" + postgres.port() + "/postgres as postgres: ";
            assertThatThrownBy(administration::clusters)
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageStartingWith(begins)
                    .hasMessageContainingAll(parts)
                    .message()
                    .doesNotContain(JdbcStoreConfig.POOL_MAX_SIZE);
        }
    }

    private static void connect(Map<String, String> settings) throws SQLException {
        JdbcStoreConfig config =
                JdbcStoreConfig.of(new JdbcStoreProvider().configDef().parse(settings));
        new PostgresDataSource(config, Role.COMMAND, "tls").getConnection().close();
    }

    private static String verifyFull() {
        return "sslmode=verify-full&sslrootcert=" + directory.resolve("ca.pem");
    }

    @Test
    void eachCertificateProblemHasItsOwnMessage() throws Exception {
        connect(settings("postgres", verifyFull()));
        refused(
                "sslmode=verify-full&sslrootcert=" + directory.resolve("other.pem"),
                "the server's certificate is not trusted: set sslrootcert in jdbc.url");
        refused("sslmode=verify-full&sslrootcert=/none.pem", "certificate file /none.pem: set sslrootcert");
        refused("sslmode=verify-full", "the server's certificate is not trusted: set sslrootcert in jdbc.url");
        refused("sslmode=verify-ca", "root.crt: set sslrootcert in jdbc.url");
        reload("expired");
        refused(verifyFull(), "the server's certificate expired (NotAfter: ", "renew it");
        reload("elsewhere");
        refused(verifyFull(), "the server's certificate is for db.example.com, but not for localhost", "jdbc.url");
        connect(settings("postgres", verifyFull().replace("verify-full", "verify-ca")));
        reload("good");
        connect(settings("postgres", verifyFull()));
    }

    @Test
    void aClientCertificateAuthenticates() throws SQLException {
        String with = verifyFull() + "&sslcert=" + directory.resolve("client.crt") + "&sslkey="
                + directory.resolve("client.pk8");
        connect(settings("client", with));
        assertThatThrownBy(() -> connect(settings("client", verifyFull())))
                .hasMessageContaining(" as client: ")
                .hasMessageContaining("sslcert and sslkey in jdbc.url");
    }

    /** A Kubernetes secret is mounted with this mode by default. */
    @Test
    void anUnknownCauseIsGivenInTheDriversWordsWithoutAdvice() throws IOException {
        Path key = Files.copy(directory.resolve("client.key"), directory.resolve("mounted.key"));
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-r--r--"));
        String with = verifyFull() + "&sslcert=" + directory.resolve("client.crt") + "&sslkey=" + key;

        assertThatThrownBy(() -> connect(settings("client", with)))
                .hasMessageContainingAll("localhost:" + postgres.port(), "mounted.key", "permissions")
                .hasMessageNotContaining(JdbcStoreConfig.URL);
    }

    @Test
    void aClearTextPasswordGoesToAVerifiedServerOrWhereTheUrlAllowsIt() throws SQLException {
        connect(settings("token", "ssl=true&sslrootcert=" + directory.resolve("ca.pem")));
        connect(settings("token", "sslmode=disable&requireAuth=password"));
        for (String unverified : List.of(
                "sslmode=disable",
                "ssl=true&sslmode=require",
                "ssl=true&sslfactory=org.postgresql.ssl.NonValidatingFactory")) {
            assertThatThrownBy(() -> connect(settings("token", unverified)))
                    .hasMessageContainingAll("sslmode=verify-full", "requireAuth=password");
        }
    }

    private static Map<String, String> remote(String user, String parameters) {
        Map<String, String> settings = settings(user, parameters);
        settings.computeIfPresent(JdbcStoreConfig.URL, (key, url) -> url.replace("localhost", REMOTE));
        return settings;
    }

    @Test
    void anUnverifiedServerOnAnotherMachineGetsNoMd5Hash() throws SQLException {
        assertThatThrownBy(() -> connect(remote("old", ""))).hasMessageContaining("certificate is not trusted");
        assertThatThrownBy(() -> connect(remote("old", "sslmode=disable"))).hasMessageContaining("requireAuth=md5");

        connect(remote("old", "sslmode=disable&requireAuth=md5"));
        connect(remote("postgres", "sslmode=disable"));
        connect(settings("old", ""));
    }

    @Test
    @SuppressWarnings("try")
    void withoutSslrootcertTheRootFileCountsAndThenJavasTrustStore(@TempDir Path home) throws Exception {
        KeyStore trusted = KeyStore.getInstance("JKS");
        trusted.load(null, null);
        try (InputStream ca = Files.newInputStream(directory.resolve("ca.pem"));
                OutputStream file = Files.newOutputStream(home.resolve("trusted"))) {
            trusted.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(ca));
            trusted.store(file, new char[0]);
        }
        try (AutoCloseable store = property("javax.net.ssl.trustStore", home.resolve("trusted"));
                AutoCloseable user = property("user.home", home);
                AutoCloseable certificate = () -> reload("good")) {
            assertThatThrownBy(() -> connect(remote("postgres", ""))).hasMessageContaining("is for localhost, but");
            connect(settings("postgres", "sslmode=verify-full"));
            reload("remote");
            connect(remote("token", ""));
            connect(remote(
                    "client",
                    "sslcert=" + directory.resolve("client.crt") + "&sslkey=" + directory.resolve("client.pk8")));

            Files.copy(
                    directory.resolve("other.pem"),
                    Files.createDirectory(home.resolve(".postgresql")).resolve("root.crt"));
            assertThatThrownBy(() -> connect(remote("postgres", ""))).hasMessageContaining("is not trusted");
            connect(remote("postgres", "sslrootcert=system"));
            connect(remote("postgres", "sslrootcert=" + directory.resolve("ca.pem")));
        }
    }

    @Test
    @SuppressWarnings("try")
    void aWrongPasswordInPgpassIsNamed(@TempDir Path home) throws Exception {
        Map<String, String> settings = settings("old", "");
        settings.remove(JdbcStoreConfig.PASSWORD);
        assertThatThrownBy(() -> connect(settings)).hasMessageContaining("no password was given");

        Path file = Files.writeString(home.resolve("pgpass"), "*:*:*:old:wrong\n");
        try (AutoCloseable named = property("org.postgresql.pgpassfile", file)) {
            assertThatThrownBy(() -> connect(settings)).hasMessageContaining("took the one in ~/.pgpass");
        }
    }

    private static AutoCloseable property(String name, Path value) {
        String before = System.setProperty(name, value.toString());
        return () -> System.getProperties().compute(name, (unused, now) -> before);
    }
}
