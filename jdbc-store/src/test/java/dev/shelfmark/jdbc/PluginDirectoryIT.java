package dev.shelfmark.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.internals.ChildFirstClassLoader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The directory that goes onto a broker holds what is needed, and nothing that the broker has. */
@Tag("integration")
final class PluginDirectoryIT {

    private static final Path DIRECTORY =
            Path.of(Objects.requireNonNull(System.getProperty("shelfmark.plugin.directory"), "run by Maven only"));

    private static List<Path> jars() throws IOException {
        try (Stream<Path> files = Files.list(DIRECTORY)) {
            return files.filter(file -> file.toString().endsWith(".jar")).toList();
        }
    }

    @Test
    void containsOnlyTheExpectedJars() throws IOException {
        assertThat(jars())
                .extracting(jar -> jar.getFileName().toString().replaceFirst("-[0-9].*", ""))
                .containsExactlyInAnyOrder(
                        "HikariCP",
                        "caffeine",
                        "commons-io",
                        "geantyref",
                        "jdbi3-core",
                        "postgresql",
                        "shelfmark-catalogue",
                        "shelfmark-plugin",
                        "shelfmark-spi",
                        "shelfmark-jdbc-store");
    }

    @Test
    void containsNoClassThatTheBrokerProvides() throws IOException {
        for (Path jar : jars()) {
            try (JarFile file = new JarFile(jar.toFile())) {
                assertThat(file.stream().map(entry -> entry.getName()))
                        .as(jar.toString())
                        .noneMatch(name -> name.startsWith("org/slf4j/")
                                || name.startsWith("org/apache/kafka/")
                                || name.startsWith("org/jspecify/")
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
                            .isEqualTo(System.getProperty("shelfmark.version"));
                }
            }
        }
    }

    @Test
    void isAlsoPackagedAsAnArchive() {
        assertThat(Path.of(DIRECTORY + ".tar.gz")).isNotEmptyFile();
    }

    @Test
    void worksInKafkasPluginClassLoader() throws Exception {
        try (URLClassLoader loader = new ChildFirstClassLoader(DIRECTORY + "/*", new SingleJarIT.BrokerClasses())) {
            SingleJarIT.becomesReadyAndReportsItsVersion(loader, "directory");
        }
    }
}
