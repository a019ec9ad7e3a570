package dev.shelfmark.servers;

import static java.nio.file.attribute.PosixFilePermission.OTHERS_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each test starts a JVM with a strict umask, an empty cache, no locale, and no program but {@code sh} on its PATH. */
@Tag("integration")
final class BareSystemTest {

    private static final Duration LIMIT = Duration.ofMinutes(3);

    private final Path directory;
    private final Path programs;

    BareSystemTest(@TempDir Path parent) throws IOException {
        directory = parent.resolve("with a space");
        programs = Files.createDirectories(directory.resolve("programs"));
        Files.createSymbolicLink(programs.resolve("sh"), Path.of("/bin/sh"));
    }

    static final class FindPrograms {
        public static void main(String[] args) {
            System.out.println(PostgresPrograms.find());
        }
    }

    static final class StartServer {
        public static void main(String[] args) {
            LocalPostgres.startLasting(Path.of("server")).close();
        }
    }

    static final class SendSignal {
        public static void main(String[] args) {
            ChildProcess child = ChildProcess.start("sh", List.of("sh", "-c", "read -r _"), ChildProcess.NO_LOG, false);
            child.signal("KILL");
            System.out.println(child.awaitExit(LIMIT));
        }
    }

    @Test
    void postgresIsUnpackedSoThatAnotherUserCanRunIt() throws IOException {
        Path bin = Path.of(run(FindPrograms.class, 0));

        assertThat(bin).startsWith(directory.resolve(".cache"));
        ChildProcess.run(
                directory.resolve("log"), List.of(bin.resolve("postgres").toString(), "--version"));
        try (Stream<Path> tree = Files.walk(bin.getParent())) {
            for (Path path : tree.toList()) {
                boolean executable = Files.isDirectory(path) || path.startsWith(bin);
                assertThat(Files.getPosixFilePermissions(path))
                        .as("%s", path)
                        .contains(executable ? OTHERS_EXECUTE : OTHERS_READ);
            }
        }
    }

    @Test
    void anIntelMacGetsUniversalBinaries() throws IOException {
        Path bin = Path.of(run(FindPrograms.class, 0, "-Dos.name=Mac OS X", "-Dos.arch=x86_64"));

        assertThat(Files.readAllBytes(bin.resolve("initdb")))
                .as("the magic number, two architectures, and the code of x86-64")
                .startsWith(0xca, 0xfe, 0xba, 0xbe, 0, 0, 0, 2, 1, 0, 0, 7);
    }

    @Test
    void aSignalNeedsOnlyTheShell() {
        assertThat(run(SendSignal.class, 0)).isEqualTo("137");
    }

    /** The JVM only pretends to be this user, so the directory belongs to somebody else. */
    @Test
    void aUserWithoutAHomeTrustsNoTemporaryCacheOfAnotherUser() throws IOException {
        Path cache = Files.createDirectory(directory.resolve("shelfmark-cache-a-stranger"));

        assertThat(run(FindPrograms.class, 1, "-Duser.home=/dev/null")).contains(cache + " belongs to ");
    }

    @ParameterizedTest
    @CsvSource({"-Dos.name=Windows 11, use WSL", "-Dos.name=FreeBSD, has no PostgreSQL for freebsd"})
    void anotherSystemIsNotTakenForLinux(String option, String message) {
        assertThat(run(FindPrograms.class, 1, option)).contains(message);
    }

    @ParameterizedTest
    @CsvSource({
        "?, no entry in /etc/passwd",
        "root, install util-linux",
        "a-stranger, COMPAT_POSTGRES_BIN=maven. The cause:"
    })
    void aServerThatCannotStartSaysWhatItLacks(String user, String message) throws IOException {
        for (String name : List.of("initdb", "pg_ctl", "postgres")) {
            Path program = Files.writeString(programs.resolve(name), "#!/missing/loader\n");
            Files.setPosixFilePermissions(program, Machine.EXECUTABLE);
        }

        assertThat(run(StartServer.class, 1, "-Duser.name=" + user, "-Dcompat.postgres.bin=" + programs))
                .contains(message);
    }

    @Test
    void ifMavensProgramsCannotStartTheAdviceIsToInstallOthers() throws IOException {
        Path bin = Path.of(run(FindPrograms.class, 0));
        Files.writeString(bin.resolve("postgres"), "#!/missing/loader\n");

        assertThat(run(StartServer.class, 1)).contains("directory of its initdb. The cause:");
    }

    private String run(Class<?> main, int exit, String... options) {
        List<String> command = new ArrayList<>(List.of("sh", "-c", "umask 077; exec \"$@\"", "sh"));
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        // Root would use the machine's cache.
        command.addAll(List.of("-Duser.name=a-stranger", "-Duser.home=" + directory, "-Djava.io.tmpdir=" + directory));
        command.addAll(List.of(options));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
        ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
        builder.environment().clear();
        builder.environment().put("PATH", programs.toString());
        builder.environment().put("COMPAT_POSTGRES_BIN", PostgresPrograms.FROM_MAVEN);

        ChildProcess jvm = new ChildProcess(main.getSimpleName(), builder, directory.resolve("output"));

        assertThat(jvm.awaitExit(LIMIT)).as(jvm::output).isEqualTo(exit);
        return jvm.output().strip();
    }
}
