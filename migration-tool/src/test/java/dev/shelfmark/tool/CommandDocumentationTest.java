package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.cli.failure.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;

/** {@code docs/command.md} shows the help as it is; {@code -Dshelfmark.docs=write} brings it up to date. */
class CommandDocumentationTest {

    private static final Path DOCUMENT = Path.of("..", "docs", "command.md");
    private static final String GENERATED = "<!-- From here on generated from the command's own help. -->\n";

    @Test
    void theHelpIsAsTheDocumentShowsIt() throws IOException {
        String document = Files.readString(DOCUMENT);
        String introduction = document.substring(0, document.indexOf(GENERATED) + GENERATED.length());
        String expected = introduction + generated();
        if ("write".equals(System.getProperty("shelfmark.docs"))) {
            Files.writeString(DOCUMENT, expected);
        }
        assertThat(Files.readString(DOCUMENT)).isEqualTo(expected);
    }

    @Test
    void everyExitCodeIsExplained() {
        List<Integer> codes =
                List.of(ExitCode.values()).stream().map(ExitCode::code).toList();
        assertThat(codes).doesNotHaveDuplicates();
        commands()
                .forEach((name, command) ->
                        assertThat(command.getUsageMessage(Ansi.OFF)).as(name).contains("Exit codes:", "Example"));
    }

    /** A command line that the help breaks can't be pasted. */
    @Test
    void examplesFitTheHelp() {
        commands()
                .forEach((name, command) -> assertThat(
                                command.getCommandSpec().usageMessage().footer())
                        .as(name)
                        .allSatisfy(line -> assertThat(line).hasSizeLessThan(80)));
    }

    @Test
    void theHelpGroupsEveryCommandOnce() {
        CommandLine root = Objects.requireNonNull(commands().get("shelfmark"));
        assertThat(CommandGroups.commands())
                .doesNotHaveDuplicates()
                .containsExactlyInAnyOrderElementsOf(root.getSubcommands().keySet());
        assertThat(root.getUsageMessage(Ansi.OFF)).contains("Set up:", "Migrate:", "Audit:", "Mend:");
    }

    private static Map<String, CommandLine> commands() {
        Map<String, CommandLine> commands = new LinkedHashMap<>();
        collect(DocumentedCommandsTest.command(), commands);
        return commands;
    }

    private static void collect(CommandLine command, Map<String, CommandLine> into) {
        into.put(command.getCommandSpec().qualifiedName(), command);
        command.getSubcommands().values().forEach(sub -> collect(sub, into));
    }

    private static String generated() {
        StringBuilder text = new StringBuilder("\n## Exit codes\n\n| code | meaning |\n|---|---|\n");
        for (ExitCode exitCode : ExitCode.values()) {
            text.append("| ")
                    .append(exitCode.code())
                    .append(" | ")
                    .append(exitCode.meaning())
                    .append(" |\n");
        }
        commands().forEach((name, command) -> {
            command.setUsageHelpAutoWidth(false);
            text.append("\n## `").append(name).append("`\n\n```text\n");
            text.append(withoutExitCodes(command)).append("```\n");
        });
        return text.toString();
    }

    /** They stand once, in the table. */
    private static String withoutExitCodes(CommandLine command) {
        command.getCommandSpec().usageMessage().exitCodeListHeading("").exitCodeList(Map.of());
        return command.getUsageMessage(Ansi.OFF);
    }
}
