package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.storage.bucket.SpillFile;
import dev.shelfmark.tool.support.console.EscapingWriter;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What leaves the command: names from outside, files, and pipes. */
@Timeout(120)
@Tag("integration")
final class OutputTest {

    private static final String HOSTILE = "=cmd|x\u001b[2J\u009b" + (char) 0x202e + "\rover\nforged";
    private static final String CONTROL = "[\\x1b\\x9b\\x{202e}]|\r(?!\n)";

    @TempDir
    private Path directory = Path.of("");

    @Test
    void namesAreEscapedForTerminalsAndSpreadsheets() throws IOException {
        Shell shell = new Shell(directory);
        shell.registered();
        shell.cluster(new ClusterRecord("-_id", ClusterState.READY, 1, Shell.NOW, "-1+cmd|x", HOSTILE));

        assertThat(shell.runConfigured("state --wide").terminal())
                .contains("\\u001b[2J", "over forged")
                .doesNotContainPattern(CONTROL);
        assertThat(shell.runConfigured("state --output csv").out())
                .contains("\n-_id,", ",'-1+cmd", ",\"'=cmd")
                .doesNotContainPattern(CONTROL);
        String json = shell.runConfigured("state --output json").out();
        assertThat(json).doesNotContainPattern(CONTROL);
        assertThat(new ObjectMapper().readTree(json).findValuesAsText("note")).contains(HOSTILE);
        assertThat(shell.run("state", HOSTILE).exits(2).err())
                .contains("\\u001b")
                .hasLineCount(1)
                .doesNotContainPattern(CONTROL);
    }

    @Test
    void aFormattedMessageIsNotLeftInABuffer() {
        StringWriter shown = new StringWriter();
        new EscapingWriter(new PrintWriter(new BufferedWriter(shown), true)).printf(Locale.ROOT, "wrote %d%n", 1);
        assertThat(shown.toString()).startsWith("wrote 1");
    }

    @Test
    void aLinkOrPipeIsNotReplacedByAReport() throws Exception {
        Shell shell = new Shell(directory);
        shell.registered();
        Path link = Files.createSymbolicLink(directory.resolve("link"), shell.config);
        Path pipe = directory.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        for (Path file : List.of(link, pipe)) {
            assertThat(shell.runConfigured("report --file " + file).exits(2).err())
                    .contains("give the path of a regular file");
        }
        assertThat(link).isSymbolicLink();
    }

    @Test
    void closedPipeIsNotReportedAsAnError() throws Exception {
        Process process = java("read go", Shelfmark.class, "--help");
        process.getInputStream().close();
        process.getOutputStream().close();
        assertThat(process.getErrorStream()).hasContent("");
        assertThat(process.waitFor()).isEqualTo(141);
    }

    /** Writes more temporary files than it may. */
    static final class Spilling {
        public static void main(String[] args) {
            try (SpillFile<Integer, byte[]> files = new SpillFile<>(Path.of(args[0]), byte[].class)) {
                for (int i = 0; i < 10_000; i++) {
                    files.add(i, new byte[1_000]);
                }
            }
        }
    }

    @Test
    void aFullDiskLeavesNoTemporaryFiles() throws Exception {
        Process process = java("ulimit -f 8", Spilling.class, directory.toString());
        assertThat(process.getErrorStream())
                .asString(StandardCharsets.UTF_8)
                .contains("cannot write temporary files", "--work-directory");
        assertThat(directory).isEmptyDirectory();
    }

    /** Starts a class after a command of the shell. */
    private static Process java(String before, Class<?> main, String argument) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        ProcessBuilder builder = new ProcessBuilder(
                "sh", "-c", before + "; exec \"$0\" -XX:-UsePerfData \"$@\"", java, main.getName(), argument);
        builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        builder.environment().remove("JAVA_TOOL_OPTIONS");
        return builder.start();
    }
}
