package dev.shelfmark.tool;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.support.console.MessageWriter;
import dev.shelfmark.tool.support.console.Terminal;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A terminal gets the same words as a file, in lines that fit, and with coloured severities. */
final class TerminalOutputTest {

    private static final String COLOUR = "\u001b\\[[0-9;]*m";
    private static final String TOPIC = "payments-of-the-european-region";

    private final Shell shell;
    private final AuditFixture partition;

    TerminalOutputTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        shell.registered();
        partition = AuditFixture.of(shell.store(), TOPIC, 0)
                .put(AuditFixture.finished(1, 0, 99), AuditFixture.finished(1, 200, 299));
        AuditFixture.of(shell.store(), "orders", 3)
                .put(AuditFixture.segment(COPY_SEGMENT_STARTED, 0, 99, Map.of(1, 0L), Duration.ofHours(1)));
    }

    private String onTerminal(String command, boolean colours) {
        shell.streams = stream -> new Terminal(stream, 80, colours);
        return shell.runConfigured(command).terminal();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"check", "check --quick", "topics", "segments", "state", "explain orders", "check --topic x"})
    void linesFitEightyColumns(String command) {
        assertThat(onTerminal(command, false).lines())
                .isNotEmpty()
                .allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(80));
    }

    @Test
    void columnsThatDoNotFitMoveBelowTheRow() {
        assertThat(onTerminal("check", false)).containsSubsequence("\nGAP ", "100", "199", "loss", "topic: " + TOPIC);
    }

    @Test
    void coloursAreAddedToSeveritiesAndChangeNothingElse() {
        String coloured = onTerminal("check", true);

        assertThat(coloured).containsPattern(COLOUR + "loss" + COLOUR).containsPattern(COLOUR + "error" + COLOUR);
        assertThat(coloured.replaceAll(COLOUR, "")).isEqualTo(onTerminal("check", false));
    }

    @ParameterizedTest
    @ValueSource(strings = {"json", "csv"})
    void outputForProgramsIsTheSameOnATerminal(String format) {
        String inFile = shell.runConfigured("check --output " + format).out();
        shell.streams = stream -> new Terminal(stream, 80, true);

        assertThat(shell.runConfigured("check --output " + format).out()).isEqualTo(inFile);
    }

    @Test
    void commandsStayOnOneLineAndNamesStayEscaped() {
        StringWriter shown = new StringWriter();
        MessageWriter messages = new MessageWriter(new Terminal(shown, 44, true));

        messages.println("warning: topic \u001b[2J has a gap, so run 'shelfmark check --quick' now");
        messages.println("    kafka-consumer-groups.sh --bootstrap-server BROKER --execute");

        assertThat(shown.toString().replaceAll(COLOUR, "").lines())
                .containsExactlyElementsOf(List.of(
                        "warning: topic \\u001b[2J has a gap, so run",
                        "  'shelfmark check --quick' now",
                        "    kafka-consumer-groups.sh --bootstrap-server BROKER --execute"));
    }

    @Test
    void anUploadThatIsDatedInTheFutureIsBlamedOnTheClocks() {
        partition.put(AuditFixture.segment(COPY_SEGMENT_FINISHED, 300, 399, Map.of(1, 300L), Duration.ofSeconds(-3)));

        assertThat(shell.runConfigured("explain " + TOPIC).out().replaceAll("\\s+", " "))
                .contains("finished at 2026-05-03 10:15:33 UTC by a clock that is at least 3 s ahead");
    }
}
