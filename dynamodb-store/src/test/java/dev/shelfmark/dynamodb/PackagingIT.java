package dev.shelfmark.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import dev.shelfmark.compat.plugin.PackagingContract;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("dynamodb")
final class PackagingIT extends PackagingContract {

    private static final long LARGEST = 13L * 1024 * 1024;

    private final Set<String> signedTargets = ConcurrentHashMap.newKeySet();
    private HttpServer server;

    /** Stands in for a DynamoDB without items, and for an STS that issues no credentials. */
    @BeforeEach
    void startServer() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.getRequestBody().readAllBytes();
            if (exchange.getRequestHeaders().getFirst("Authorization") != null) {
                signedTargets.add(String.valueOf(exchange.getRequestHeaders().getFirst("X-Amz-Target")));
            }
            byte[] answer = "{}".getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().add("Content-Type", "application/x-amz-json-1.0");
            exchange.sendResponseHeaders(200, answer.length);
            try (OutputStream body = exchange.getResponseBody()) {
                body.write(answer);
            }
        });
        server.start();
    }

    @AfterEach
    void stopServer() {
        server.stop(0);
    }

    @Override
    protected List<String> expectedJars() {
        return List.of(
                "annotations",
                "apache5-client",
                "auth",
                "aws-core",
                "aws-json-protocol",
                "aws-query-protocol",
                "caffeine",
                "checksums",
                "checksums-spi",
                "dynamodb",
                "endpoints-spi",
                "http-auth",
                "http-auth-aws",
                "http-auth-spi",
                "http-client-spi",
                "httpclient5",
                "httpcore5",
                "httpcore5-h2",
                "identity-spi",
                "json-utils",
                "metrics-spi",
                "profiles",
                "protocol-core",
                "reactive-streams",
                "regions",
                "retries",
                "retries-spi",
                "sdk-core",
                "shelfmark-catalogue",
                "shelfmark-plugin",
                "shelfmark-spi",
                "shelfmark-dynamodb-store",
                "sts",
                "third-party-jackson-core",
                "utils",
                "utils-lite");
    }

    /** The SDK's classes have other names in the single jar, and are still found: a signed request arrives. */
    @Override
    protected void assertWorks(RemoteLogMetadataManager manager) {
        manager.configure(settings(Map.of("store", "dynamodb", "cluster.id", "a-cluster", "broker.id", "1")));
        Awaitility.await("a request of the plugin")
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(
                        () -> assertThat(signedTargets).anyMatch(target -> target.startsWith("DynamoDB_20120810.")));
    }

    @Test
    void staysWithinItsSizeLimit() throws IOException {
        long size = 0;
        for (Path jar : jars()) {
            size += Files.size(jar);
        }
        assertThat(size).isLessThan(LARGEST);
    }

    /** The SDK loads this class through the thread's class loader, which on a broker does not have the SDK. */
    @Test
    void findsWebIdentitiesInAClassLoaderOfItsOwn() throws IOException {
        try (ChildFirst loader = new ChildFirst(urls());
                CatalogueStore store = open(
                        loader,
                        Map.of(
                                "dynamodb.credentials.access.key.id", "",
                                "dynamodb.credentials.secret.access.key", "",
                                "dynamodb.credentials.role.arn", "arn:aws:iam::123456789012:role/shelfmark",
                                "dynamodb.credentials.web.identity.token.file", "/no/such/token"))) {
            assertThatThrownBy(() -> store.cluster("nobody"))
                    .isInstanceOf(StoreException.class)
                    .hasStackTraceContaining("/no/such/token");
        }
    }

    private CatalogueStore open(ClassLoader loader, Map<String, String> more) {
        StoreProvider provider = ServiceLoader.load(StoreProvider.class, loader).stream()
                .filter(found -> found.type().getClassLoader() == loader)
                .map(ServiceLoader.Provider::get)
                .findFirst()
                .orElseThrow();
        return provider.open(new StoreContext(
                provider.configDef().parse(settings(more)), Retention.NONE, "isolated", StoreListener.NONE));
    }

    private Map<String, String> settings(Map<String, String> more) {
        Map<String, String> settings = new HashMap<>(Map.of(
                "dynamodb.region", "eu-central-1",
                "dynamodb.endpoint", "http://127.0.0.1:" + server.getAddress().getPort(),
                "dynamodb.credentials.access.key.id", "AKIDTEST",
                "dynamodb.credentials.secret.access.key", "of-no-worth"));
        settings.putAll(more);
        return settings;
    }

    private static List<URL> urls() throws IOException {
        List<URL> urls = new ArrayList<>();
        for (Path jar : jars()) {
            urls.add(jar.toUri().toURL());
        }
        return urls;
    }

    /** As a broker loads it: child first, Kafka and SLF4J from above, no SDK from above. */
    private static final class ChildFirst extends URLClassLoader {
        ChildFirst(List<URL> jars) {
            super(jars.toArray(URL[]::new), PackagingIT.class.getClassLoader());
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            synchronized (getClassLoadingLock(name)) {
                Class<?> loaded = findLoadedClass(name);
                boolean shared = name.startsWith("java.")
                        || name.startsWith("javax.")
                        || name.startsWith("org.slf4j.")
                        || name.startsWith("org.apache.kafka.")
                        || name.startsWith("jdk.")
                        || name.startsWith("org.ietf.")
                        || name.startsWith("dev.shelfmark.store.");
                if (loaded == null && !shared) {
                    loaded = findClass(name);
                }
                return loaded == null ? super.loadClass(name, resolve) : loaded;
            }
        }
    }
}
