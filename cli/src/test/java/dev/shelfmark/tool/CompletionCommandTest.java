package dev.shelfmark.tool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Bash runs the script, as it does when an operator presses the tab key. */
@Timeout(60)
class CompletionCommandTest {

    private static final String PRESS_TAB = """
            source "$1"
            COMP_LINE=$2
            read -ra COMP_WORDS <<<"$COMP_LINE"
            COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
            function=$(complete -p shelfmark | sed 's/.*-F \\([^ ]*\\).*/\\1/')
            "$function" 2>/dev/null
            printf '%s\\n' "${COMPREPLY[@]}"
            """;

    private final Path script;

    /** Picocli numbers the script's variables in the locale's digits, which only the real entry point overrides. */
    CompletionCommandTest(@TempDir Path directory) throws IOException, InterruptedException {
        script = directory.resolve("script");
        Process command = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Duser.language=ar",
                        "-Duser.country=EG",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Shelfmark.class.getName(),
                        "completion")
                .redirectOutput(script.toFile())
                .start();
        assertThat(command.waitFor()).isZero();
    }

    private List<String> complete(String line) throws IOException {
        Process bash = new ProcessBuilder("bash", "-c", PRESS_TAB, "bash", script.toString(), line)
                // Bash warns there if the user's locale is not installed.
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        return new String(bash.getInputStream().readAllBytes(), UTF_8).lines().toList();
    }

    @Test
    void commandsOptionsAndValuesAreCompleted() throws IOException {
        assertThat(complete("shelfmark rep")).containsExactlyInAnyOrder("repair", "replicas", "report");
        assertThat(complete("shelfmark restore fi")).containsExactly("finish");
        assertThat(complete("shelfmark check --read-d")).containsExactly("--read-data");
        assertThat(complete("shelfmark topics --output J")).containsExactly("JSON");
    }
}
