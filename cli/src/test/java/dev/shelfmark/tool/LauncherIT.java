package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.servers.ChildProcess;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How the packaged command starts Java. */
final class LauncherIT {

    /** With performance data, root's Java would delete a file through another user's link in {@code /tmp}. */
    @Test
    void javaKeepsNoPerformanceDataWhicheverCollectorIsChosen(@TempDir Path directory) {
        ProcessBuilder builder =
                new ProcessBuilder(System.getProperty("shelfmark.command.directory") + "/bin/shelfmark", "--version");
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("SHELFMARK_JAVA_OPTS", "-XX:+UseG1GC -XX:+PrintCommandLineFlags");
        ChildProcess command = new ChildProcess("shelfmark", builder, directory.resolve("output"));

        assertThat(command.awaitExit(Duration.ofMinutes(2)))
                .as(command.output())
                .isZero();
        assertThat(command.output()).contains("-XX:-UsePerfData");
    }
}
