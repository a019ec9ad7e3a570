package dev.shelfmark.rds;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.config.ConfigDef;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/**
 * The released jar beside the released plugin, in a process with the environment of a pod on EKS. Small servers stand in
 * for STS, and for RDS up to the password.
 */
@Tag("integration")
final class IamLoginIT {

    private static final String STS_ANSWER = """
            <AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
            <AssumeRoleWithWebIdentityResult><Credentials>
            <AccessKeyId>ASIAPOD</AccessKeyId><SecretAccessKey>of-no-worth</SecretAccessKey>
            <SessionToken>session</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
            </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>""";

    /** Opens the store with the settings of docs/guides/postgresql.md, at the port in the first argument. */
    static final class Broker {

        private Broker() {}

        public static void main(String[] arguments) {
            JdbcStoreProvider provider = new JdbcStoreProvider();
            Map<String, String> settings = Map.of(
                    "jdbc.url",
                            "jdbc:postgresql://localhost:" + arguments[0]
                                    + "/kafka?sslmode=disable&requireAuth=password",
                    "jdbc.user", "shelfmark_broker",
                    "jdbc.pool.wait.timeout.ms", "60000",
                    "jdbc.credentials.provider.class", "dev.shelfmark.rds.IamLogin",
                    "jdbc.credentials.provider.config", "eu-central-1");
            try (CatalogueStore store = provider.open(new StoreContext(
                    provider.configDef().parse(settings),
                    Retention.NONE,
                    StoreContext.Role.BROKER,
                    "shelfmark-broker-1",
                    StoreListener.NONE))) {
                store.verify();
            }
        }
    }

    @Test
    void aServiceAccountLogsInWithATokenThatNoMessageShows(@TempDir Path directory) throws Exception {
        HttpServer sts = startSts();
        Path output = directory.resolve("output");
        try (ServerSocket rds = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            ProcessBuilder builder = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-cp",
                            classPath(directory),
                            Broker.class.getName(),
                            Integer.toString(rds.getLocalPort()))
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile());
            builder.environment().keySet().removeIf(name -> name.startsWith("AWS_"));
            builder.environment()
                    .putAll(Map.of(
                            "AWS_REGION",
                            "eu-west-1",
                            "AWS_ROLE_ARN",
                            "arn:aws:iam::123456789012:role/kafka",
                            "AWS_WEB_IDENTITY_TOKEN_FILE",
                            Files.writeString(directory.resolve("token"), "pod-token")
                                    .toString(),
                            "AWS_ENDPOINT_URL_STS",
                            "http://127.0.0.1:" + sts.getAddress().getPort()));
            Process broker = builder.start();
            try {
                assertThat(refusePassword(rds))
                        .startsWith("localhost:" + rds.getLocalPort() + "/?")
                        .contains("Action=connect", "DBUser=shelfmark_broker", "X-Amz-Security-Token=session")
                        .containsPattern("X-Amz-Credential=ASIAPOD%2F[0-9]{8}%2Feu-central-1%2Frds-db%2F");
                assertThat(broker.waitFor(2, TimeUnit.MINUTES)).isTrue();
            } finally {
                broker.destroyForcibly();
                System.out.println(Files.readString(output));
            }
        } finally {
            sts.stop(0);
        }
        assertThat(Files.readString(output))
                .contains("PAM authentication failed")
                .doesNotContain("X-Amz");
    }

    /** Also names an XML parser, as the jar of another plugin may. The login must not look for that parser. */
    private static String classPath(Path directory) throws URISyntaxException, IOException {
        Path services = Files.createDirectories(directory.resolve("META-INF/services"));
        Files.writeString(services.resolve("javax.xml.stream.XMLInputFactory"), "com.example.XmlParser");
        List<String> entries = new ArrayList<>(List.of(
                directory.toString(),
                System.getProperty("shelfmark.plugin.directory") + "/*",
                System.getProperty("shelfmark.single.jar")));
        for (Class<?> type : List.of(ConfigDef.class, Logger.class, Broker.class)) {
            entries.add(Path.of(type.getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .toURI())
                    .toString());
        }
        return String.join(File.pathSeparator, entries);
    }

    private static HttpServer startSts() throws IOException {
        HttpServer sts = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        sts.createContext("/", exchange -> {
            boolean known = new String(exchange.getRequestBody().readAllBytes(), UTF_8).contains("pod-token");
            exchange.sendResponseHeaders(known ? 200 : 403, 0);
            exchange.getResponseBody().write(STS_ANSWER.getBytes(UTF_8));
            exchange.close();
        });
        sts.start();
        return sts;
    }

    /** Asks a client for its password in clear text and refuses it, as RDS does without a policy. Returns the password. */
    private static String refusePassword(ServerSocket rds) throws IOException {
        rds.setSoTimeout(120_000);
        try (Socket client = rds.accept()) {
            client.setSoTimeout(120_000);
            DataInputStream in = new DataInputStream(client.getInputStream());
            DataOutputStream out = new DataOutputStream(client.getOutputStream());
            in.skipNBytes(in.readInt() - Integer.BYTES);
            out.write(new byte[] {'R', 0, 0, 0, 8, 0, 0, 0, 3});
            assertThat(in.readByte()).isEqualTo((byte) 'p');
            String password = new String(in.readNBytes(in.readInt() - Integer.BYTES), UTF_8);
            byte[] fields = "SFATAL\0C28000\0MPAM authentication failed\0\0".getBytes(UTF_8);
            out.writeByte('E');
            out.writeInt(Integer.BYTES + fields.length);
            out.write(fields);
            return password;
        }
    }
}
