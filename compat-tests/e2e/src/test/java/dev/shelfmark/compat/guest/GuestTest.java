package dev.shelfmark.compat.guest;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.ChildProcess;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Shelfmark and a plugin with other versions of its libraries both work, in each placement that install.md allows. The
 * broker's class path also has files by which those libraries would load foreign classes, and the broker has system properties that are meant for the other plugin.
 */
@Tag("long-plugin")
final class GuestTest {

    private static final Path NEIGHBOURS = Checkout.root().resolve("compat-tests/neighbours/target/libs");
    private static final String ROLE = "arn:aws:iam::123456789012:role/shelfmark";

    private static final Map<String, String> FOREIGN_RESOURCES = Map.of(
            "software/amazon/awssdk/global/handlers/execution.interceptors",
            "software.amazon.awssdk.services.s3.internal.handlers.CreateBucketInterceptor",
            "software/amazon/awssdk/services/dynamodb/execution.interceptors",
            "com.example.Tracing",
            "org/postgresql/driverconfig.properties",
            "socketFactory=com.example.Sockets",
            "META-INF/services/javax.xml.stream.XMLInputFactory",
            "com.example.XmlParser");

    /** Where a plugin's jars are. */
    enum Place {
        OWN_CLASS_PATH,
        BROKERS_CLASS_PATH
    }

    /** The form of Shelfmark's download, where it is, and where the other plugin is. */
    enum Placement {
        BOTH_APART("/*", Place.OWN_CLASS_PATH, Place.OWN_CLASS_PATH),
        DIRECTORY_APART("/*", Place.OWN_CLASS_PATH, Place.BROKERS_CLASS_PATH),
        SINGLE_JAR_APART(".jar", Place.OWN_CLASS_PATH, Place.BROKERS_CLASS_PATH),
        NEIGHBOUR_APART(".jar", Place.BROKERS_CLASS_PATH, Place.OWN_CLASS_PATH),
        BOTH_ON_THE_BROKERS(".jar", Place.BROKERS_CLASS_PATH, Place.BROKERS_CLASS_PATH);

        private final String suffix;
        private final Place shelfmark;
        private final Place neighbour;

        Placement(String suffix, Place shelfmark, Place neighbour) {
            this.suffix = suffix;
            this.shelfmark = shelfmark;
            this.neighbour = neighbour;
        }
    }

    private final Map<String, String> environment = new HashMap<>(Map.of("AWS_REGION", "eu-central-1"));
    private final AtomicInteger logins = new AtomicInteger();
    private final HttpServer sts = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    private boolean namesNeighboursHttpClient = true;

    @TempDir
    private Path directory = Path.of("");

    GuestTest() throws IOException {}

    @BeforeAll
    static void downloadNeighbours() {
        Checkout.download("compat-tests/neighbours", "clean");
    }

    @BeforeEach
    void standInForSts() {
        byte[] answer = """
                <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                <AccessKeyId>AKIDTEST</AccessKeyId><SecretAccessKey>of-no-worth</SecretAccessKey>
                <SessionToken>session</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
                </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
                """.getBytes(StandardCharsets.UTF_8);
        sts.createContext("/", exchange -> {
            try (exchange) {
                String request = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
                if (request.contains("WebIdentityToken=of-the-service-account")) {
                    logins.incrementAndGet();
                }
                exchange.sendResponseHeaders(200, answer.length);
                exchange.getResponseBody().write(answer);
            }
        });
        sts.start();
        environment.put(
                "AWS_ENDPOINT_URL_STS", "http://127.0.0.1:" + sts.getAddress().getPort());
    }

    @AfterEach
    void stopSts() {
        sts.stop(0);
    }

    @ParameterizedTest
    @EnumSource
    void thePluginWorksOnPostgres(Placement placement) throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        try (CatalogueServer catalogue = JdbcCatalogue.start()) {
            assertWorks(placement, catalogue, catalogue.brokerSettings());
        }
    }

    @ParameterizedTest
    @EnumSource
    void onDynamoDbWithTheTokenThatKubernetesMounts(Placement placement) throws IOException {
        environment.put("AWS_WEB_IDENTITY_TOKEN_FILE", token());
        environment.put("AWS_ROLE_ARN", ROLE);
        assertLogsIn(placement, Map.of());
    }

    @Test
    void onDynamoDbWithATokenInTheSettings() throws IOException {
        assertLogsIn(
                Placement.DIRECTORY_APART,
                Map.of("dynamodb.credentials.web.identity.token.file", token(), "dynamodb.credentials.role.arn", ROLE));
    }

    /** For a profile the SDK creates the client of STS itself. install.md says what that means for the directory. */
    @ParameterizedTest
    @EnumSource(names = {"DIRECTORY_APART", "SINGLE_JAR_APART"})
    void onDynamoDbWithATokenInAProfile(Placement placement) throws IOException {
        namesNeighboursHttpClient = placement != Placement.DIRECTORY_APART;
        String profile = "[profile kafka]\nrole_arn=" + ROLE + "\nweb_identity_token_file=" + token() + "\n";
        environment.put("AWS_CONFIG_FILE", write("aws/config", profile).toString());
        assertLogsIn(placement, Map.of("dynamodb.credentials.profile", "kafka"));
    }

    private String token() throws IOException {
        return write("token", "of-the-service-account").toString();
    }

    private void assertLogsIn(Placement placement, Map<String, String> credentials) throws IOException {
        SkippedBackEnds.abortIfNamed("dynamodb");
        try (CatalogueServer catalogue = DynamoDbCatalogue.start()) {
            Map<String, String> settings = new HashMap<>(catalogue.ownerSettings());
            settings.keySet().removeIf(key -> key.startsWith("dynamodb.credentials."));
            settings.putAll(credentials);
            assertWorks(placement, catalogue, settings);
        }
        assertThat(logins).hasPositiveValue();
    }

    private void assertWorks(Placement placement, CatalogueServer catalogue, Map<String, String> own)
            throws IOException {
        String clusterId = Uuid.randomUuid().toString();
        catalogue.register(clusterId);
        Map<String, String> settings = new HashMap<>(own);
        settings.putAll(Map.of("cluster.id", clusterId, "broker.id", "1", "log.dir", directory.toString()));
        Path file = directory.resolve("plugin.properties");
        FileTrees.writeProperties(file, settings);

        String shelfmark = catalogue.pluginDirectory() + placement.suffix;
        ProcessBuilder host = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dlog4j2.level=INFO",
                "-Dhikaricp.configurationFile=/com/example/pool.properties",
                "-cp",
                brokersClassPath(placement, shelfmark),
                Host.class.getName(),
                file.toString(),
                placement.shelfmark == Place.OWN_CLASS_PATH ? shelfmark : "",
                placement.neighbour == Place.OWN_CLASS_PATH ? NEIGHBOURS + "/*" : "");
        if (namesNeighboursHttpClient) {
            host.command()
                    .add(
                            1,
                            "-Dsoftware.amazon.awssdk.http.service.impl=software.amazon.awssdk.http.apache.ApacheSdkHttpService");
        }
        host.environment().keySet().removeIf(name -> name.startsWith("AWS_"));
        host.environment().putAll(environment);
        ChildProcess process = new ChildProcess("the host", host, directory.resolve("host.log"));

        assertThat(process.awaitExit(Duration.ofMinutes(3))).as(process::output).isZero();
        assertThat(process.output()).contains("listed the segment: true");
    }

    /** Shelfmark comes last, where any class of the same name hides its own. */
    private String brokersClassPath(Placement placement, String shelfmark) throws IOException {
        for (Map.Entry<String, String> resource : FOREIGN_RESOURCES.entrySet()) {
            write("resources/" + resource.getKey(), resource.getValue());
        }
        List<String> entries = new ArrayList<>(List.of(
                KafkaDistribution.locate().classPath(),
                Checkout.classPathOf(Host.class),
                directory.resolve("resources").toString()));
        if (placement.neighbour == Place.BROKERS_CLASS_PATH) {
            FileTrees.names(NEIGHBOURS).stream()
                    // The single jar does not rename pgjdbc, so install.md rules out a second one on its class path.
                    .filter(jar -> placement.shelfmark == Place.OWN_CLASS_PATH || !jar.startsWith("postgresql-"))
                    .forEach(jar -> entries.add(NEIGHBOURS.resolve(jar).toString()));
        }
        if (placement.shelfmark == Place.BROKERS_CLASS_PATH) {
            entries.add(shelfmark);
        }
        return String.join(File.pathSeparator, entries);
    }

    private Path write(String name, String content) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.resolveSibling(""));
        return Files.writeString(file, content);
    }
}
