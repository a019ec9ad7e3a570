package dev.shelfmark.tool.support.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.security.auth.module.UnixSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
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
    void aPrivateFilesNameIsSyncedToo(@TempDir Path directory) throws IOException {
        Path events = directory.resolve("events.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold();
            recording.start();

            new ResultFile("--file", directory.resolve("result")).writePrivately(out -> out.write('a'));

            recording.dump(events);
        }

        assertThat(RecordingFile.readAllEvents(events))
                .map(event -> event.getString("path"))
                .contains(directory.resolve(".").toString());
    }

    @Test
    void aReplacedFileKeepsItsGroup(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("result"));
        int group = anotherGroup((Integer) Files.getAttribute(file, "unix:gid"));
        Files.setAttribute(file, "unix:gid", group);

        new ResultFile("--file", file).write(out -> out.write('a'));

        assertThat(Files.getAttribute(file, "unix:gid")).isEqualTo(group);
    }

    private static int anotherGroup(int usual) {
        UnixSystem user = new UnixSystem();
        if (user.getUid() == 0) {
            return usual + 1;
        }
        OptionalLong other =
                LongStream.of(user.getGroups()).filter(group -> group != usual).findFirst();
        assumeTrue(other.isPresent(), "left out: needs a user with two groups");
        return (int) other.orElseThrow();
    }

    @Test
    void onlyAPrivateFileIsRestrictedToItsOwner(@TempDir Path directory) throws IOException {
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
