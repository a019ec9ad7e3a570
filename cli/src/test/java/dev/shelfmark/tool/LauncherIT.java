package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.servers.ChildProcess;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How the packaged command starts Java. */
final class LauncherIT {

    @TempDir
    Path directory;

    /** Runs a line of the shell in which {@code $0} is the command, and returns what it has printed. */
    private String run(String line, int exit) {
        ProcessBuilder builder = new ProcessBuilder(
                "bash", "-c", line, System.getProperty("shelfmark.command.directory") + "/bin/shelfmark");
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        ChildProcess command = new ChildProcess(
                "shelfmark", builder.directory(directory.toFile()), directory.resolve(line.hashCode() + ".out"));

        assertThat(command.awaitExit(Duration.ofMinutes(2)))
                .as(command.output())
                .isEqualTo(exit);
        return command.output();
    }

    /** With performance data, root's Java would delete a file through another user's link in {@code /tmp}. */
    @ParameterizedTest
    @ValueSource(strings = {"SHELFMARK_JAVA_OPTS", "_JAVA_OPTIONS"})
    void javaKeepsNoPerformanceDataWhicheverCollectorIsChosen(String variable) {
        assertThat(run(variable + "='-XX:+UseG1GC -XX:+PrintCommandLineFlags' $0 --version", 0))
                .contains("-XX:-UsePerfData");
    }

    @Test
    void textStaysTextWithoutALocale() {
        assertThat(run("LC_ALL=C $0 state --config $'Zo\\xc3\\xab'", 2)).contains("there is no file Zoë");
        assertThat(run("LC_ALL=C $0 state --config $'Zo\\xeb'", 2)).contains("not text in this locale");
        assertThat(run("echo other > one; $0 state --config @one", 2)).contains("there is no file @one");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "state --config /dev/zero",
                "state --config large",
                "state --config store --password-file large",
                "state --config store",
                "assess --bootstrap-server localhost:1 --command-config large"
            })
    void aLargeFileIsRefusedInASmallHeap(String arguments) throws IOException {
        try (RandomAccessFile large =
                new RandomAccessFile(directory.resolve("large").toFile(), "rw")) {
            large.setLength(1L << 30);
        }
        Files.writeString(
                directory.resolve("store"),
                "store=jdbc\njdbc.url=jdbc:postgresql://localhost:1/x\njdbc.password.file=large");

        assertThat(run("SHELFMARK_JAVA_OPTS=-Xmx128m $0 " + arguments + " || exit 2", 2))
                .containsPattern("(large|/dev/zero)\\b.*larger than the limit of 1 MiB");
    }

    @Test
    void onlyAShortCommandDoesWithoutTheSecondCompiler() {
        String flags = "SHELFMARK_JAVA_OPTS=-XX:+PrintFlagsFinal $0 ";

        assertThat(run(flags + "state", 2)).containsPattern("TieredStopAtLevel += 1");
        assertThat(run(flags + "segments", 2)).containsPattern("TieredStopAtLevel += 4");
    }
}
