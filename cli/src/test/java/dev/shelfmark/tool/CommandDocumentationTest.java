package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.support.failure.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** {@code docs/reference/command.md} shows the help as it is; {@code -Dshelfmark.docs=write} brings it up to date. */
class CommandDocumentationTest {

    private static final Path DOCUMENT = Path.of("..", "docs", "reference", "command.md");
    private static final String TABLE = "\n| argument | meaning |\n|---|---|\n";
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

    /** A command line that the help breaks cannot be pasted. */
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
        assertThat(Pattern.compile("(?m)^  ([a-z][a-z-]+)  ")
                        .matcher(root.getUsageMessage(Ansi.OFF))
                        .results()
                        .map(line -> line.group(1)))
                .doesNotHaveDuplicates()
                .containsExactlyInAnyOrderElementsOf(root.getSubcommands().keySet());
        assertThat(root.getUsageMessage(Ansi.OFF))
                .containsSubsequence(
                        "assess ", "explain ", "Set up:", "Migrate:", "Audit:", "Repair:", "assess --bootstrap-server");
    }

    @Test
    void theHelpBeginsWithAFewOptionsAndEndsWithTuning() {
        commands()
                .forEach((name, command) -> assertThat(HelpLayout.mainOptions(command.getCommandSpec()))
                        .as(name)
                        .hasSizeLessThan(12));
        assertThat(Objects.requireNonNull(commands().get("shelfmark repair")).getUsageMessage(Ansi.OFF))
                .containsSubsequence(
                        "Example",
                        "Options:",
                        "--yes",
                        "--topic",
                        "--bootstrap-server=",
                        "--config=",
                        "safety check:",
                        "--trust-bucket",
                        "Tuning:",
                        "--requests",
                        "Exit codes:");
    }

    @Test
    void theHelpShowsEveryOptionOnce() {
        commands()
                .forEach((name, command) -> assertThat(Pattern.compile(
                                        "(?m)^(?!.*\\\\$) {2}(?:-\\w, | {4})(--[\\w-]+)(?:[=\\[]| +[A-Z]|$)")
                                .matcher(command.getUsageMessage(Ansi.OFF).replace("--[no-]", "--"))
                                .results()
                                .map(line -> line.group(1)))
                        .as(name)
                        .containsExactlyInAnyOrderElementsOf(
                                optionNames(command).toList()));
    }

    @Test
    void everyGroupedOptionExists() {
        assertThat(HelpLayout.GROUPS.stream().flatMap(group -> group.options().stream()))
                .isSubsetOf(commands().values().stream()
                        .flatMap(CommandDocumentationTest::optionNames)
                        .toList());
    }

    private static Stream<String> optionNames(CommandLine command) {
        return command.getCommandSpec().options().stream().map(OptionSpec::longestName);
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
        Map<String, Long> uses = commands().values().stream()
                .flatMap(command -> arguments(command).stream())
                .filter(ArgSpec::isOption)
                .collect(Collectors.groupingBy(CommandDocumentationTest::row, TreeMap::new, Collectors.counting()));
        uses.values().removeIf(count -> count < 2);
        // A name with two meanings is explained at each command.
        Map<String, List<String>> byName =
                uses.keySet().stream().collect(Collectors.groupingBy(row -> row.split("[` ]+", 3)[1]));
        byName.values().stream()
                .filter(rows -> rows.size() > 1)
                .flatMap(List::stream)
                .forEach(uses::remove);
        text.append("\n## Shared options\n\nEvery command takes `--help`, and names below which of these it takes.\n")
                .append(TABLE);
        uses.keySet().forEach(text::append);
        commands()
                .forEach((name, command) ->
                        text.append("\n## `" + name + "`\n").append(section(command, uses.keySet())));
        return text.toString();
    }

    private static String section(CommandLine command, Set<String> sharedRows) {
        UsageMessageSpec usage = command.getCommandSpec().usageMessage();
        usage.autoWidth(false).exitCodeListHeading("").exitCodeList(Map.of());
        if (command.getParent() == null) {
            return "\n```text\n" + command.getUsageMessage(Ansi.OFF) + "```\n";
        }
        StringBuilder own = new StringBuilder();
        StringJoiner shared =
                new StringJoiner("`, `", "\n[Shared options](#shared-options): `", "`.\n").setEmptyValue("");
        for (ArgSpec argument : arguments(command)) {
            if (argument instanceof OptionSpec option && sharedRows.contains(row(option))) {
                shared.add(option.longestName());
            } else {
                own.append(row(argument));
            }
        }
        usage.width(120);
        Help help = new Help(command.getCommandSpec(), Help.defaultColorScheme(Ansi.OFF));
        return "\n```text\n" + help.description() + help.footer() + "```\n" + (own.isEmpty() ? "" : TABLE + own)
                + shared;
    }

    private static List<ArgSpec> arguments(CommandLine command) {
        return command.getCommandSpec().args().stream()
                .filter(argument -> !argument.hidden() && !argument.inherited())
                .filter(argument -> !(argument instanceof OptionSpec option && option.usageHelp()))
                .toList();
    }

    private static String row(ArgSpec argument) {
        String name = argument instanceof OptionSpec option ? option.longestName() + " " : "";
        String label = argument.isOption() && argument.arity().min() == 0
                ? "[" + argument.paramLabel() + "]"
                : argument.paramLabel();
        String value = argument.arity().max() > 0 ? label : "";
        String meaning = (argument.isOption() && argument.required() ? "Required. " : "")
                + String.join(" ", argument.description()).replace('\n', ' ');
        return "| `" + (name + value).strip().replace("|", "\\|") + "` | " + meaning.replaceAll("[|<*]", "\\\\$0")
                + " |\n";
    }
}
