package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Without Zstandard's native library, compressed segments are not called healthy, but their rows are still restored. */
@Tag("integration")
final class WithoutZstandardTest {

    /** A JVM loads the library once, so the scenario needs one of its own. */
    @Test
    void sizesThatCannotBeComparedAreNotExamined(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process scenario = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-DZstdNativePath=" + directory.resolve("absent"),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Scenario.class.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(scenario.waitFor(2, TimeUnit.MINUTES)).isTrue();
            assertThat(scenario.exitValue()).as(Files.readString(output)).isZero();
        } finally {
            scenario.destroyForcibly();
        }
    }

    static final class Scenario extends TieredCluster {

        private Scenario(Path directory) throws IOException {
            super(directory);
        }

        public static void main(String[] arguments) throws IOException {
            new Scenario(Path.of(arguments[0])).run();
        }

        private void run() {
            shell.registered();
            shell.logStart(TOPIC, 7, 0, 2);
            whole(segment(0, 99));
            check(" --compare").exits(0);

            compression = 2;
            whole(segment(100, 199));
            assertThat(check("").exits(1).terminal()).contains("NOT_EXAMINED", "Zstandard");
            assertThat(clean("").exits(1).err()).contains("Zstandard", "nothing is deleted");

            upload(segment(200, 299));
            whole(segment(300, 399));
            assertThat(repair(" --yes").exits(0).err()).contains("Zstandard");
            assertThat(rows()).hasSize(4);
        }
    }
}
