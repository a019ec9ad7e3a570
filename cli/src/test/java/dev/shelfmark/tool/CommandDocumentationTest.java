package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.support.failure.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/** {@code docs/reference/command.md} has every option of the help; {@code -Dshelfmark.docs=write} brings it up to date. */
class CommandDocumentationTest {

    private static final Path DOCUMENT = Path.of("..", "docs", "reference", "command.md");
    private static final String TABLE = "\n| argument | meaning |\n|---|---|\n";
    private static final Set<String> ABOUT_THE_FILE = Set.of("--config", "--user", "--password-file");
    private static final Pattern KEY = Pattern.compile(" In the file: (\\S+)\\.(?= )");
    private static final Pattern EXIT_CODE = Pattern.compile("The exit code .*?\\.(?= |$)");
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
        Set<String> shared = sharedRows();
        StringBuilder text = new StringBuilder("\n## Exit codes\n\n| code | meaning |\n|---|---|\n");
        for (ExitCode exitCode : ExitCode.values()) {
            text.append("| " + exitCode.code() + " | " + exitCode.meaning() + " |\n");
        }
        Set<String> keys = new TreeSet<>();
        StringBuilder others = new StringBuilder();
        for (String row : shared) {
            Matcher key = KEY.matcher(row);
            if (key.find()) {
                keys.add("| `" + key.group(1).replace("\\", "") + "` " + key.replaceFirst(""));
            } else {
                others.append(row);
            }
        }
        text.append("\n## Options that the file can set\n\n| key | argument | meaning |\n|---|---|---|\n"
                + String.join("", keys));
        text.append(
                "\n## Shared options\nEach command lists those that it takes, apart from the options that name the file, the login, the brokers and the bucket.\n"
                        + TABLE + others);
        commands().forEach((name, command) -> {
            if (command.getParent() != null) {
                text.append("\n## `" + name + "`\n" + section(command, shared));
            }
        });
        return text.toString();
    }

    /** Returns the rows that several commands have. Of a name with two such meanings, only the commoner one is shared. */
    private static Set<String> sharedRows() {
        Map<String, Long> uses = commands().values().stream()
                .flatMap(command -> arguments(command).stream())
                .filter(ArgSpec::isOption)
                .collect(Collectors.groupingBy(CommandDocumentationTest::row, TreeMap::new, Collectors.counting()));
        uses.values().removeIf(count -> count < 2);
        return new TreeSet<>(uses.keySet().stream()
                .collect(Collectors.toMap(
                        row -> row.split("[` ]+", 3)[1],
                        row -> row,
                        BinaryOperator.maxBy(Comparator.comparing(row -> uses.getOrDefault(row, 0L)))))
                .values());
    }

    /** The rest of the description and the examples are left to the help and the guides, but scripts rely on exit codes. */
    private static String section(CommandLine command, Set<String> sharedRows) {
        String[] description = command.getCommandSpec().usageMessage().description();
        StringBuilder text = new StringBuilder(description[0].split("(?<!^Experimental)\\.( |$)", 2)[0] + ".");
        EXIT_CODE.matcher(String.join(" ", description)).results().forEach(found -> text.append(" " + found.group()));
        StringBuilder own = new StringBuilder();
        StringJoiner shared = new StringJoiner("`, `", "\nShared options: `", "`.\n").setEmptyValue("");
        for (ArgSpec argument : arguments(command)) {
            if (!(argument instanceof OptionSpec option && sharedRows.contains(row(option)))) {
                own.append(row(argument));
            } else if (!KEY.matcher(row(option)).find() && !ABOUT_THE_FILE.contains(option.longestName())) {
                shared.add(option.longestName());
            }
        }
        return text.toString().replace("_", "\\_") + "\n" + (own.isEmpty() ? "" : TABLE + own) + shared;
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
