package dev.shelfmark.compat.versions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.plugin.HarnessStoreProvider;
import dev.shelfmark.store.CatalogueStore;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the same build of the plugin with the API classes of each supported Kafka version. */
@Tag("integration")
class SupportedVersionsTest {

    private static final Path APIS = Path.of("target", "kafka-apis");
    private static final String MONITORABLE = "dev.shelfmark.MonitorableCatalogueRemoteLogMetadataManager";

    @ParameterizedTest
    @ValueSource(strings = {"4.0", "4.1", "4.2", "4.3"})
    void behavesTheSameOnOlderBrokers(String version) throws Exception {
        List<String> reference = new PluginTour().call();

        assertThat(reference)
                .contains(
                        "ready before it is registered: false",
                        "lookup before it is registered: org.apache.kafka.common.errors.ReplicaNotAvailableException",
                        "highest: Optional[4]",
                        "size: 300",
                        "unknown: future failed with"
                                + " org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException",
                        "list after the deletion: false")
                .hasSize(12);
        try (URLClassLoader older = loader(version)) {
            assertThat(older.loadClass("org.apache.kafka.common.Uuid").getClassLoader())
                    .isSameAs(older);
            assertThat(tour(older)).isEqualTo(reference);
        }
    }

    /** Kafka 3.9 lacks the transaction index flag and the methods added in 4.0. */
    @Test
    void worksOnKafka39() throws Exception {
        try (URLClassLoader older = loader("3.9")) {
            assertThat(tour(older)).isEqualTo(expectedTour(false));
        }
    }

    /** Returns the plugin's answers with the Kafka that we compile against, or what they are without the flag. */
    static List<String> expectedTour(boolean hasTxnIndexFlag) throws Exception {
        List<String> reference = new PluginTour().call();
        // Without the flag, any segment may have a transaction index, so the search for one finds what the lookup does.
        return hasTxnIndexFlag
                ? reference
                : reference.stream()
                        .map(line -> line.startsWith("next: ") ? lookupAsNext(reference) : line)
                        .map(line -> line.replace(PluginTour.WITHOUT_TXN_INDEX, ""))
                        .toList();
    }

    private static String lookupAsNext(List<String> tour) {
        return tour.stream()
                .filter(line -> line.startsWith("lookup: "))
                .findFirst()
                .orElseThrow()
                .replace("lookup: ", "next: ");
    }

    @Test
    void onlyTheMonitorableClassNeedsKafkasMetricsInterface() throws Exception {
        try (URLClassLoader first = loader("4.0");
                URLClassLoader second = loader("4.1")) {
            assertThatThrownBy(() -> first.loadClass(MONITORABLE)).isInstanceOf(NoClassDefFoundError.class);
            assertThatCode(() -> second.loadClass(MONITORABLE)).doesNotThrowAnyException();
        }
    }

    static List<String> tour(ClassLoader loader) throws Exception {
        return run(loader, PluginTour.class);
    }

    @SuppressWarnings("unchecked")
    private static List<String> run(ClassLoader loader, Class<? extends Callable<List<String>>> work) throws Exception {
        Object loaded =
                loader.loadClass(work.getName()).getDeclaredConstructor().newInstance();
        return ((Callable<List<String>>) loaded).call();
    }

    /** Loads one version's API jars, the plugin and the tour, without the Kafka on this class path. */
    private static URLClassLoader loader(String version) throws IOException {
        List<URL> urls = new ArrayList<>();
        try (DirectoryStream<Path> jars = Files.newDirectoryStream(APIS.resolve(version), "*.jar")) {
            for (Path jar : jars) {
                urls.add(jar.toUri().toURL());
            }
        }
        assertThat(urls).as("jars in %s", APIS.resolve(version)).hasSize(2);
        for (Path place : pluginAndTour()) {
            urls.add(place.toUri().toURL());
        }
        return new URLClassLoader(urls.toArray(new URL[0]), ClassLoader.getPlatformClassLoader());
    }

    /** The class path of the tour, without Kafka. */
    static List<Path> pluginAndTour() {
        return Stream.of(
                        dev.shelfmark.CatalogueRemoteLogMetadataManager.class,
                        com.github.benmanes.caffeine.cache.Caffeine.class,
                        org.slf4j.Logger.class,
                        SegmentCatalogue.class,
                        CatalogueStore.class,
                        HarnessStoreProvider.class,
                        PluginTour.class)
                .map(Checkout::location)
                .toList();
    }
}
