package dev.shelfmark.tool.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PasswordFilesTest {

    private static final String USER = System.getProperty("user.name");

    @Test
    void aRunAfterAKillUsesTheSavedPasswordUnlessOthersCanReadIt(@TempDir Path parent) throws IOException {
        PasswordFiles files = new PasswordFiles(parent.resolve("passwords"), USER);
        String password = files.readOrCreate("broker");

        assertThat(files.of("broker")).hasContent(password);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(files.of("broker"))))
                .isEqualTo("rw-------");
        assertThat(files.readOrCreate("broker")).isEqualTo(password).isNotEqualTo(files.readOrCreate("owner"));

        Files.setPosixFilePermissions(files.of("broker"), PosixFilePermissions.fromString("rw-r-----"));
        assertThatThrownBy(() -> files.readOrCreate("broker")).hasMessageContaining("chmod 600");
    }

    @Test
    void aByteOrderMarkIsNoPartOfThePassword(@TempDir Path directory) throws IOException {
        PasswordFiles files = new PasswordFiles(directory, USER);
        files.readOrCreate("broker");
        Files.writeString(files.of("broker"), "\uFEFFchosen\r\n");

        assertThat(files.readOrCreate("broker")).isEqualTo("chosen");
    }

    /** The administrator often runs as root, who can read anybody's file. */
    @Test
    void aFileOfAnotherUserIsRefused(@TempDir Path directory) {
        new PasswordFiles(directory, USER).readOrCreate("owner");

        assertThatThrownBy(() -> new PasswordFiles(directory, "the-administrator").readOrCreate("owner"))
                .hasMessageContaining("belongs to " + USER)
                .hasMessageContaining("No role was created");
    }

    /** They could rename or link a file of ours whose password they know, such as the brokers'. */
    @Test
    void noFileIsReusedFromADirectoryThatOthersCanChange(@TempDir Path directory) throws IOException {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
        PasswordFiles files = new PasswordFiles(directory, USER);
        assertThat(files.readOrCreate("broker")).isNotEmpty();
        Files.createSymbolicLink(files.of("owner"), files.of("broker"));

        assertThatThrownBy(() -> files.readOrCreate("owner")).hasMessageContaining("other users can replace");
    }
}
