package dev.shelfmark.tool.checkbroker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.migrate.brokerfile.BrokerMachine;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import java.util.ServiceLoader;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** {@code check-broker} logs in to a real PostgreSQL with the trust store that the broker's variables name, such as {@code KAFKA_OPTS}. */
@Tag("integration")
@Isolated("sets system properties")
final class KafkaOptsTest {

    private static final String PASSWORD = "only-for-kafka";

    @AutoClose
    private final LocalPostgres postgres = LocalPostgres.startTemporary();

    private final Properties before = (Properties) System.getProperties().clone();
    private final Path directory;

    KafkaOptsTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @AfterEach
    void restoreTheSystemProperties() {
        System.setProperties(before);
    }

    /** Creates a certificate for localhost, and returns the options for a trust store that has only this certificate. */
    private String trusting(String name) throws IOException, InterruptedException, GeneralSecurityException {
        String command = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout NAME.key -out NAME.crt";
        Process openssl = new ProcessBuilder(command.replace("NAME", name).split(" ", -1))
                .directory(directory.toFile())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        assertThat(openssl.waitFor(1, TimeUnit.MINUTES)).isTrue();
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        Path store = directory.resolve(name + ".p12");
        try (InputStream certificate = Files.newInputStream(directory.resolve(name + ".crt"));
                OutputStream file = Files.newOutputStream(store)) {
            trusted.setCertificateEntry(
                    name, CertificateFactory.getInstance("X.509").generateCertificate(certificate));
            trusted.store(file, PASSWORD.toCharArray());
        }
        return " -Djavax.net.ssl.trustStore=" + store + "\t-Djavax.net.ssl.trustStorePassword=" + PASSWORD;
    }

    private void serve(String name) throws IOException {
        Path key = directory.resolve(name + ".key");
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));
        postgres.execute("postgres", "alter system set ssl_key_file = '" + key + "'");
        postgres.execute("postgres", "alter system set ssl_cert_file = '" + directory.resolve(name + ".crt") + "'");
        postgres.execute("postgres", "alter system set ssl = on");
        postgres.query("postgres", "select pg_reload_conf()");
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() -> postgres.query("postgres", "show ssl").contains("on"));
    }

    @Test
    void theLoginUsesTheBrokersTrustStoreWithoutShowingItsPassword() throws Exception {
        String right = trusting("right");
        String wrong = trusting("wrong");
        serve("right");
        Shell shell = new Shell(directory);
        shell.user = "kafka";
        shell.environment.clear();
        ServiceLoader.load(StoreProvider.class).forEach(shell.providers::add);
        String url = "jdbc:postgresql://localhost:" + postgres.port() + "/postgres?";
        Path owner = Files.writeString(
                directory.resolve("owner.properties"),
                "store=jdbc\njdbc.user=postgres\njdbc.url=" + url + "sslmode=disable\njdbc.password="
                        + postgres.password());
        shell.run("init --no-broker-check --cluster " + Shell.CLUSTER + " --config " + owner)
                .exits(0);
        BrokerMachine machine = new BrokerMachine(directory, shell);
        machine.settings.remove("rlmm.config.memory.url");
        machine.settings.putAll(Map.of(
                BrokerInstructions.CLASS_PATH,
                machine.plugin("dev.shelfmark.jdbc.JdbcStoreProvider"),
                "rlmm.config.store",
                "jdbc",
                "rlmm.config.jdbc.url",
                url + "sslrootcert=system",
                "rlmm.config.jdbc.user",
                "postgres",
                "rlmm.config.jdbc.password",
                postgres.password()));
        String check = "check-broker " + machine.file();

        // The command's own Java trusts the server.
        System.setProperty(
                "javax.net.ssl.trustStore", directory.resolve("right.p12").toString());
        System.setProperty("javax.net.ssl.trustStorePassword", PASSWORD);
        shell.run(check).exits(0);

        shell.environment.put("KAFKA_JMX_OPTS", wrong);
        assertThat(shell.run(check).exits(1).err()).contains("from KAFKA_JMX_OPTS: javax.net.ssl.trustStore");

        shell.environment.put("KAFKA_OPTS", right + wrong);
        Result refused = shell.run(check).exits(1);
        assertThat(refused.terminal()).containsIgnoringWhitespaces("certificate is not trusted");

        shell.environment.put("KAFKA_OPTS", "-javaagent:/no/such.jar -Dshelfmark.test.option=set" + wrong + right);
        Result passed = shell.run(check).exits(0);
        assertThat(passed.err())
                .contains("from KAFKA_OPTS: javax.net.ssl.trustStore, javax.net.ssl.trustStorePassword");
        assertThat(System.getProperty("shelfmark.test.option")).isNull();
        assertThat(refused.terminal() + passed.terminal()).doesNotContain(PASSWORD, ".p12");
    }
}
