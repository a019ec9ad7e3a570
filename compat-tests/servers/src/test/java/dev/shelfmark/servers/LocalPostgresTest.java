package dev.shelfmark.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
@Tag("integration")
final class LocalPostgresTest {

    /** Starts a tied process and a server, prints how to find them, and halts without stopping them. */
    static final class Program {
        public static void main(String[] args) {
            System.out.println(ChildProcess.start("sleep", List.of("sleep", "300"), ChildProcess.NO_LOG, true)
                    .pid());
            System.out.println(LocalPostgres.startTemporary().data().getParent());
            Runtime.getRuntime().halt(0);
        }
    }

    @Test
    void theServerBinariesFromMavenWork() {
        System.setProperty(PostgresPrograms.DIRECTORY, PostgresPrograms.FROM_MAVEN);
        try (LocalPostgres server = LocalPostgres.startTemporary()) {
            assertThat(server.number("postgres", "show server_version")).isEqualTo(18.4);
        } finally {
            System.clearProperty(PostgresPrograms.DIRECTORY);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "postgres, error while loading shared libraries: libicu.so",
        "initdb, initdb: error: postgres.bki does not exist",
        "pg_ctl, FATAL:  invalid value for parameter TimeZone",
        "pg_ctl, Segmentation fault"
    })
    void aBrokenInstallationNamesTheCauseAndTheAlternative(String broken, String cause, @TempDir Path programs)
            throws Exception {
        for (String name : List.of("initdb", "pg_ctl", "postgres")) {
            String script = name.equals(broken) ? "echo '" + cause + "'; exit 1" : "echo Success";
            Path program = Files.writeString(programs.resolve(name), "#!/bin/sh\n" + script);
            Files.setPosixFilePermissions(program, Machine.EXECUTABLE);
        }

        assertThatThrownBy(() -> LocalPostgres.startTemporary(programs))
                .isInstanceOf(MissingPrerequisite.class)
                .hasMessageContainingAll(programs.toString(), "COMPAT_POSTGRES_BIN=maven")
                .hasMessageEndingWith("The cause: " + cause);
    }

    @Test
    void aLoginNeedsThePasswordWhichOnlyItsOwnerCanRead() throws Exception {
        try (LocalPostgres server = LocalPostgres.startTemporary()) {
            assertThatThrownBy(() -> DriverManager.getConnection(server.url("postgres"), "postgres", "guess"))
                    .hasMessageContaining("password authentication failed");
            Path file = server.data().resolveSibling("password");
            assertThat(file).hasContent(server.password());
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                    .isEqualTo("rw-------");
        }
    }

    @Test
    void aServerAndAChildProcessEndWithTheirJvm() throws Exception {
        Process jvm = new ProcessBuilder(
                        ProcessHandle.current().info().command().orElseThrow(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Program.class.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (BufferedReader output = jvm.inputReader()) {
            long tied = Long.parseLong(output.readLine());
            Path directory = Path.of(output.readLine());
            assertThat(jvm.waitFor()).isZero();
            long end = System.nanoTime() + Duration.ofSeconds(30).toNanos();
            while ((Files.exists(directory) || running(tied)) && System.nanoTime() - end < 0) {
                Thread.sleep(50);
            }
            assertThat(directory).doesNotExist();
            assertThat(running(tied)).isFalse();
        }
    }

    /** A killed process that nobody has reaped still counts as alive, but has no command. */
    private static boolean running(long pid) {
        return ProcessHandle.of(pid)
                .flatMap(process -> process.info().command())
                .isPresent();
    }
}
