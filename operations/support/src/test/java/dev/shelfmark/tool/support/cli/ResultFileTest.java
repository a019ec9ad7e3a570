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
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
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

    /**
     * The recorder gets a JVM of its own. It rewrites classes of the JDK when it starts, which can crash a JVM in which other
     * tests are loading them (JDK-8277444).
     */
    @Test
    void aPrivateFilesNameIsSyncedToo(@TempDir Path directory) throws IOException, InterruptedException {
        Path events = directory.resolve("events.jfr");
        Path output = directory.resolve("output");
        Process writer = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:StartFlightRecording:settings=none,+jdk.FileForce#enabled=true,filename=" + events,
                        "-cp",
                        System.getProperty("java.class.path"),
                        PrivateWriter.class.getName(),
                        directory.resolve("result").toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(writer.waitFor(2, TimeUnit.MINUTES)).isTrue();
        } finally {
            writer.destroyForcibly();
        }

        assertThat(writer.exitValue()).as(Files.readString(output)).isZero();
        assertThat(RecordingFile.readAllEvents(events))
                .map(event -> event.getString("path"))
                .contains(directory.resolve(".").toString());
    }

    static final class PrivateWriter {
        private PrivateWriter() {}

        public static void main(String[] arguments) {
            new ResultFile("--file", Path.of(arguments[0])).writePrivately(out -> out.write('a'));
        }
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
