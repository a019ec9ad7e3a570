package dev.shelfmark.config;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.JarOutputStream;
import java.util.zip.ZipEntry;
import org.apache.kafka.common.config.ConfigException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DuplicateJarCheckTest {

    @Test
    void twoReleasesInOneDirectoryAreRefusedByName(@TempDir Path directory) throws IOException {
        URL old = jar(directory.resolve("shelfmark-api-0.1.0.jar"));
        URL next = jar(directory.resolve("shelfmark-api-0.2.0.jar"));
        try (URLClassLoader one = new URLClassLoader(new URL[] {next, next}, null);
                URLClassLoader both = new URLClassLoader(new URL[] {old, next}, null)) {
            assertThatCode(() -> DuplicateJarCheck.require(one)).doesNotThrowAnyException();
            assertThatThrownBy(() -> DuplicateJarCheck.require(both))
                    .isInstanceOf(ConfigException.class)
                    .hasMessageContaining("shelfmark-api-0.1.0.jar, ")
                    .hasMessageContaining("shelfmark-api-0.2.0.jar;");
        }
    }

    private static URL jar(Path file) throws IOException {
        try (OutputStream out = Files.newOutputStream(file);
                JarOutputStream jar = new JarOutputStream(out)) {
            jar.putNextEntry(new ZipEntry("dev/shelfmark/CatalogueRemoteLogMetadataManager.class"));
        }
        return file.toUri().toURL();
    }
}
