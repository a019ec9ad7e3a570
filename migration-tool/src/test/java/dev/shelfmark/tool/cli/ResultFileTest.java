package dev.shelfmark.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ResultFileTest {

    @Test
    void aFailedWriteLeavesTheOldFileAndNothingElse(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("result"), "old");

        assertThatThrownBy(() -> new ResultFile("--file", file).write(out -> {
                    out.write('n');
                    throw new IOException("No space left on device");
                }))
                .hasMessageContainingAll("--file", "No space left");

        assertThat(file).hasContent("old");
        assertThat(directory.toFile().list()).containsExactly("result");
    }

    @Test
    void aPrivateFileIsItsOwnersAndAnotherIsAsUsual(@TempDir Path directory) throws IOException {
        Path usual = Files.createFile(directory.resolve("usual"));
        Path file = directory.resolve("result");

        new ResultFile("--file", file).write(out -> out.write('a'));
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(Files.getPosixFilePermissions(usual));

        new ResultFile("--file", file).writePrivately(out -> out.write('b'));
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");

        new ResultFile("--file", file).write(out -> out.write('c'));
        assertThat(file).hasContent("c");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .as("replacing a file shows it to nobody new")
                .isEqualTo("rw-------");
    }
}
