package dev.shelfmark.compat.broker.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Result;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.servers.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kerby.kerberos.kerb.KrbException;
import org.apache.kerby.kerberos.kerb.server.SimpleKdcServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The released archive of the command has all that Kafka's SASL mechanisms and compression codecs need. */
@Tag("long-commands")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
final class ArchiveBrokerTest {

    private static final List<String> CODECS = List.of("gzip", "snappy", "lz4", "zstd");
    private static final String PASSWORD = "right-and-secret";
    private static final String SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required";
    private static final String OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";
    private static final String ALLOWED_URLS = "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=";

    @TempDir
    private static Path directory = Path.of("");

    @AutoClose
    private OAuthServer oauth;

    @AutoClose
    private CatalogueServer catalogue;

    @AutoClose
    private TestCluster cluster;

    private SimpleKdcServer kdc;

    /** Another maker's login module, which the archive lacks. */
    public static final class ForeignLoginModule extends PlainLoginModule {}

    @BeforeAll
    void start() throws Exception {
        SkippedBackEnds.abortIfNamed("postgres");
        String archive = Checkout.built("cli", "shelfmark-") + ".tar.gz";
        ChildProcess.run(
                directory.resolve("tar.log"),
                List.of("tar", "-xzf", archive, "-C", directory.toString(), "--strip-components=1"));
        oauth = new OAuthServer();
        startKdc();
        catalogue = JdbcCatalogue.start();
        cluster = TestCluster.builder()
                .users(Map.of("ada", PASSWORD))
                .brokerConfig(mechanisms())
                .jvmOption(kerberosOption())
                .jvmOption(ALLOWED_URLS + oauth.keysUrl())
                .start();
        for (ScramMechanism mechanism : List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512)) {
            ScramCredentialInfo info = new ScramCredentialInfo(mechanism, 4096);
            cluster.admin()
                    .alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("ada", info, PASSWORD)))
                    .all()
                    .get();
        }
        // The first one also waits for the metadata topic.
        tier("uncompressed");
        for (String codec : CODECS) {
            new TieredTopic(cluster, "__remote_log_metadata", Uuid.ZERO_UUID).configure("compression.type", codec);
            tier(codec);
        }
        FileTrees.writeProperties(directory.resolve(ShelfmarkCommand.CONFIG), catalogue.ownerSettings());
        assertThat(run(Map.of(), "migrate --import-only" + store() + brokers())
                        .exits(0)
                        .output())
                .as("the metadata topic has batches of each codec")
                .contains("5 partitions match");
    }

    @AfterAll
    void stopKdc() throws KrbException {
        if (kdc != null) {
            kdc.stop();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "GSSAPI"})
    void logsInWithEachSaslMechanism(String mechanism) throws IOException {
        String user = " username=\"ada\" password=\"" + PASSWORD + "\";";
        String login = switch (mechanism) {
            case "PLAIN" -> PlainLoginModule.class.getName() + " required" + user;
            case "GSSAPI" -> kerberos("ada") + "\nsasl.kerberos.service.name=kafka";
            case "OAUTHBEARER" -> oauthLogin(OAuthBearerLoginCallbackHandler.class.getName());
            default -> SCRAM + user;
        };
        String options = kerberosOption() + " " + ALLOWED_URLS + oauth.tokenUrl();

        assertThat(assess(Map.of("JDK_JAVA_OPTIONS", options), mechanism, login)
                        .exits(0)
                        .output())
                .contains("zstd: ");
    }

    @Test
    void aMissingClassIsNamedAndIsFoundOnTheClassPath() throws IOException {
        String module = ForeignLoginModule.class.getName();
        String login = module + " required username=\"ada\" password=\"" + PASSWORD + "\";";

        assertThat(assess(Map.of(), "PLAIN", login).exits(2).output())
                .contains("lacks the class " + module, "CLASSPATH");
        assertThat(assess(Map.of(), "OAUTHBEARER", oauthLogin("com.example.Handler"))
                        .exits(2)
                        .output())
                .contains("lacks the class com.example.Handler");
        assess(Map.of("CLASSPATH", Checkout.classPathOf(ForeignLoginModule.class)), "PLAIN", login)
                .exits(0);
    }

    @Test
    void readsTieredRecordsOfEachCodec() throws IOException {
        for (String codec : CODECS) {
            assertThat(dump(Map.of(), codec).exits(0).output().lines().filter(line -> line.startsWith("{")))
                    .as(codec)
                    .hasSize(10);
        }
    }

    @Test
    void aTemporaryDirectoryThatCannotHoldANativeLibraryIsNamed() throws IOException {
        Map<String, String> unusable = Map.of("JDK_JAVA_OPTIONS", "-Djava.io.tmpdir=/dev/null/tmp");
        for (Result result : List.of(run(unusable, "assess" + brokers()), dump(unusable, "zstd"))) {
            assertThat(result.exits(5).output()).contains("native library", "SHELFMARK_JAVA_OPTS=-Djava.io.tmpdir=");
        }
    }

    private void tier(String codec) {
        TieredTopic topic = cluster.create(TopicSpec.named(codec, 1).with("compression.type", codec));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(400);
            topic.awaitTiered(0);
        }
    }

    private void startKdc() throws KrbException, IOException {
        kdc = new SimpleKdcServer();
        kdc.setWorkDir(directory.toFile());
        kdc.setKdcHost("127.0.0.1");
        kdc.setAllowUdp(false);
        kdc.setKdcTcpPort(Ports.free());
        kdc.init();
        kdc.start();
        kdc.createAndExportPrincipals(directory.resolve("keytab").toFile(), "ada", brokersPrincipal());
    }

    /** A client asks for a ticket of the name that the broker's address resolves to. */
    private static String brokersPrincipal() throws IOException {
        return "kafka/" + InetAddress.getByAddress(new byte[] {127, 0, 0, 1}).getHostName();
    }

    private static String kerberosOption() {
        return "-Djava.security.krb5.conf=" + directory.resolve("krb5.conf");
    }

    private static String kerberos(String principal) {
        return "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab=\""
                + directory.resolve("keytab") + "\" principal=\"" + principal + "\";";
    }

    private String oauthLogin(String handler) {
        return OAUTH + " clientId=\"ada\" clientSecret=\"" + PASSWORD + "\";\nsasl.login.callback.handler.class="
                + handler + "\nsasl.oauthbearer.token.endpoint.url=" + oauth.tokenUrl();
    }

    private Map<String, String> mechanisms() throws IOException {
        Map<String, String> settings = new HashMap<>();
        Map.of(
                        "sasl.enabled.mechanisms",
                        "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER,GSSAPI",
                        "scram-sha-256.sasl.jaas.config",
                        SCRAM + ";",
                        "scram-sha-512.sasl.jaas.config",
                        SCRAM + ";",
                        "gssapi.sasl.jaas.config",
                        kerberos(brokersPrincipal()),
                        "oauthbearer.sasl.jaas.config",
                        OAUTH + ";",
                        "oauthbearer.sasl.server.callback.handler.class",
                        "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler")
                .forEach((key, value) -> settings.put("listener.name.login." + key, value));
        settings.put("sasl.kerberos.service.name", "kafka");
        settings.put("sasl.oauthbearer.jwks.endpoint.url", oauth.keysUrl());
        settings.put("sasl.oauthbearer.expected.audience", OAuthServer.AUDIENCE);
        settings.put("sasl.oauthbearer.expected.issuer", OAuthServer.ISSUER);
        return settings;
    }

    private Result assess(Map<String, String> environment, String mechanism, String login) throws IOException {
        Path file = Files.writeString(
                directory.resolve("client.properties"),
                "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=" + mechanism + "\nsasl.jaas.config=" + login);
        return run(
                environment,
                "assess --command-config " + file + " --bootstrap-server " + cluster.securedBootstrapServers());
    }

    private Result dump(Map<String, String> environment, String topic) throws IOException {
        Path broker = cluster.directory().resolve("broker-1/server.properties");
        return run(
                environment,
                "dump --topic " + topic + " --to-offset 9 --broker-config " + broker + store() + brokers());
    }

    private static String store() {
        return " --config " + directory.resolve(ShelfmarkCommand.CONFIG);
    }

    private String brokers() {
        return " --bootstrap-server " + cluster.bootstrapServers();
    }

    private static Result run(Map<String, String> environment, String arguments) throws IOException {
        List<String> command =
                new ArrayList<>(List.of(directory.resolve("bin/shelfmark").toString()));
        command.addAll(List.of(arguments.split(" ")));
        ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
        builder.environment().put("SHELFMARK_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC");
        builder.environment().putAll(environment);
        Path output = Files.createTempFile(directory, "shelfmark-", ".out");
        return new ShelfmarkCommand.Run(new ChildProcess("shelfmark", builder, output)).await();
    }
}
