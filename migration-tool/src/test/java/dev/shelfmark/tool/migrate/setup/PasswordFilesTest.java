package dev.shelfmark.tool.migrate.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PasswordFilesTest {

    @Test
    void aRunAfterAKillUsesTheSavedPasswordUnlessOthersCanReadIt(@TempDir Path parent) throws IOException {
        PasswordFiles files = new PasswordFiles(parent.resolve("passwords"));
        String password = files.readOrCreate("broker");

        assertThat(files.of("broker")).hasContent(password);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(files.of("broker"))))
                .isEqualTo("rw-------");
        assertThat(files.readOrCreate("broker")).isEqualTo(password).isNotEqualTo(files.readOrCreate("owner"));

        Files.setPosixFilePermissions(files.of("broker"), PosixFilePermissions.fromString("rw-r-----"));
        assertThatThrownBy(() -> files.readOrCreate("broker")).hasMessageContaining("chmod 600");
    }
}
