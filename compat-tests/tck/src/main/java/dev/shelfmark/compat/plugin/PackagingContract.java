package dev.shelfmark.compat.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import org.apache.kafka.common.utils.internals.ChildFirstClassLoader;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A store's plugin works as a directory and as a single jar, and shares only Kafka and SLF4J with the broker. The build names
 * the files in system properties.
 */
@Timeout(120)
public abstract class PackagingContract {

    protected static final Path DIRECTORY = Path.of(property("shelfmark.plugin.directory"));
    protected static final String VERSION = property("shelfmark.version");
    private static final Path JAR = Path.of(property("shelfmark.single.jar"));

    /** Returns the names of the directory's jars, without their versions. */
    protected abstract List<String> expectedJars();

    /** Whether a class of a library keeps its name in the single jar. */
    protected boolean keepsItsName(String entry) {
        return false;
    }

    /** Configures the plugin, and fails unless it reaches its database. */
    protected abstract void assertWorks(RemoteLogMetadataManager manager) throws Exception;

    private static String property(String name) {
        return Objects.requireNonNull(System.getProperty(name), "run by Maven only");
    }

    protected static List<Path> jars() throws IOException {
        try (Stream<Path> files = Files.list(DIRECTORY)) {
            return files.filter(file -> file.toString().endsWith(".jar")).toList();
        }
    }

    @Test
    void theDirectoryContainsOnlyTheExpectedJars() throws IOException {
        assertThat(jars())
                .extracting(jar -> jar.getFileName().toString().replaceFirst("-[0-9]+\\..*", ""))
                .containsExactlyInAnyOrderElementsOf(expectedJars());
    }

    @Test
    void theDirectoryContainsNoClassThatTheBrokerProvides() throws IOException {
        for (Path jar : jars()) {
            try (JarFile file = new JarFile(jar.toFile())) {
                assertThat(file.stream().map(ZipEntry::getName))
                        .as(jar.toString())
                        .noneMatch(name -> name.startsWith("org/slf4j/")
                                || name.startsWith("org/apache/kafka/")
                                || name.startsWith("org/jspecify/")
                                || name.startsWith("io/netty/")
                                || name.startsWith("scala/"));
            }
        }
    }

    @Test
    void everyManifestHasTheVersion() throws IOException {
        for (Path jar : jars()) {
            if (jar.getFileName().toString().startsWith("shelfmark-")) {
                try (JarFile file = new JarFile(jar.toFile())) {
                    assertThat(file.getManifest().getMainAttributes().getValue("Implementation-Version"))
                            .as(jar.toString())
                            .isEqualTo(VERSION);
                }
            }
        }
    }

    @Test
    void theDirectoryIsAlsoPackagedAsAnArchive() {
        assertThat(Path.of(DIRECTORY + ".tar.gz")).isNotEmptyFile();
    }

    @Test
    void theJarContainsNoClassThatCouldClashWithTheBrokers() throws IOException {
        try (JarFile jar = new JarFile(JAR.toFile())) {
            assertThat(jar.stream().map(ZipEntry::getName).filter(name -> name.endsWith(".class")))
                    .isNotEmpty()
                    .allMatch(name -> name.startsWith("dev/shelfmark/") || keepsItsName(name));
        }
    }

    @Test
    void theDirectoryWorksInKafkasPluginClassLoader() throws Exception {
        assertWorksIn(new ChildFirstClassLoader(DIRECTORY + "/*", new BrokerClasses()));
    }

    @Test
    void theJarWorksInKafkasPluginClassLoader() throws Exception {
        assertWorksIn(new ChildFirstClassLoader(JAR.toString(), new BrokerClasses()));
    }

    @Test
    void theJarWorksOnTheBrokersClassPath() throws Exception {
        assertWorksIn(new URLClassLoader(new URL[] {JAR.toUri().toURL()}, new BrokerClasses()));
    }

    private void assertWorksIn(URLClassLoader loader) throws Exception {
        try (loader;
                RemoteLogMetadataManager manager = loader.loadClass("dev.shelfmark.CatalogueRemoteLogMetadataManager")
                        .asSubclass(RemoteLogMetadataManager.class)
                        .getConstructor()
                        .newInstance()) {
            assertThat(manager.getClass().getPackage().getImplementationVersion())
                    .isEqualTo(VERSION);
            assertWorks(manager);
        }
    }
}
