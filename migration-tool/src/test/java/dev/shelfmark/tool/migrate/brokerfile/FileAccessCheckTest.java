package dev.shelfmark.tool.migrate.brokerfile;

import static dev.shelfmark.tool.migrate.brokerfile.TrustedFilesTest.chmod;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacle.Severity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Elsewhere than on Linux, the temporary directory may itself be private to the test's user. */
@EnabledOnOs(OS.LINUX)
final class FileAccessCheckTest {

    private final Path directory;
    private final Path forGroup;
    private final Path forOwner;

    FileAccessCheckTest(@TempDir Path directory) throws IOException {
        this.directory = chmod(directory, "755");
        forGroup = chmod(Files.createFile(directory.resolve("group")), "640");
        forOwner = chmod(Files.createFile(directory.resolve("owner")), "600");
    }

    /** The broker's user owns neither file, and may or may not be in their group. */
    private static Optional<Severity> verdict(String brokersUser, Path... files) {
        return check(new UnixUser(() -> brokersUser, Set.of(), true), files).map(Obstacle::severity);
    }

    private static Optional<Obstacle> check(UnixUser user, Path... files) {
        BrokerFile file = new BrokerFile(Path.of("server.properties"), Map.of(), null, null);
        return new FileAccessCheck(file, "ada", Optional.of(user)).ofBroker(List.of(files));
    }

    /** Checks a path for a user who is known to be outside its group, and prints the verdict. */
    public static void main(String[] arguments) {
        Obstacle found = check(new UnixUser(() -> "kafka", Set.of(), false), Path.of(arguments[0]))
                .orElseThrow();
        System.out.println(found.severity() + " " + found.text());
    }

    /** With "." on the PATH, as in some root shells, a program that starts in a directory comes from that directory. */
    @Test
    void noProgramIsRunFromADirectoryThatTheBrokersFileNames() throws IOException {
        Path planted = chmod(Files.createDirectory(directory.resolve("plugin")), "750");
        Path trace = directory.resolve("has-run");
        for (String name : List.of("ls", "id", "getfacl", "stat")) {
            chmod(Files.writeString(planted.resolve(name), "#!/bin/sh\n: > '" + trace + "'\n"), "755");
        }
        ProcessBuilder java = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                FileAccessCheckTest.class.getName(),
                planted.toString());
        java.environment().put("PATH", ".:/usr/bin:/bin");
        ChildProcess check = new ChildProcess("the check", java, directory.resolve("output"));

        assertThat(check.awaitExit(Duration.ofMinutes(2))).as(check.output()).isZero();

        assertThat(trace).doesNotExist();
        assertThat(check.output()).contains(Severity.ERROR + " ", "access control list", "leave out --broker-config");
    }

    @Test
    void aDoubtAboutOneFileDoesNotHideThatAnotherIsClosed() {
        assertThat(verdict("kafka", forGroup)).contains(Severity.WARNING);
        assertThat(verdict("kafka", forGroup, forOwner)).contains(Severity.ERROR);
        assertThat(verdict("kafka", forOwner, forGroup)).contains(Severity.ERROR);
    }

    @Test
    void aBrokerThatRunsAsRootCanReadEveryFile() {
        assertThat(verdict("root", forGroup, forOwner)).isEmpty();
    }
}
