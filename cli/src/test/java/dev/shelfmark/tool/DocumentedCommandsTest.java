package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.support.cli.ToolContext;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.ParameterException;

/** Each {@code shelfmark} command line in README and docs has commands, options and values that the command takes. */
class DocumentedCommandsTest {

    private static final Path ROOT = Path.of("..");

    /** Its quotes include mistakes on purpose; a test of its own runs all of them. */
    private static final String TROUBLES = "troubleshooting.md";

    private static final Pattern BLOCK = Pattern.compile("(?ms)^[ \\t]*```[\\w-]*\\n(.*?)^[ \\t]*```");
    private static final Pattern LINE =
            Pattern.compile("(?m)^[ \\t]*(?:\\$ )?(?:sudo (?:-u \\w+ )?)?(?:\\S*/)?shelfmark (\\S.*)$");
    private static final Pattern INLINE = Pattern.compile("`(?:\\S*/)?shelfmark (\\w[^`]*)`");
    private static final Pattern ARGUMENT = Pattern.compile("\"([^\"]*)\"|'([^']*)'|(\\S+)");
    private static final Pattern REST_OF_SHELL = Pattern.compile("\\s(?:#|[|&;<>]|2>).*$");

    /** A value that a loop supplies, such as {@code "$partition"} or {@code $((first - 1))}. */
    private static final Pattern COMPUTED_VALUE = Pattern.compile("\"\\$[a-z]+\"|\\$\\(\\(.*?\\)\\)");

    /** Shared by all lines, because building the command takes far longer than parsing one. */
    private final CommandLine parser = command();

    @Test
    void everyCommandLineIsUnderstood() throws IOException {
        List<String> wrong = new ArrayList<>();
        int commands = 0;
        for (Path page : pages()) {
            String text = Files.readString(page);
            for (String line : lines(text)) {
                commands++;
                wrong(line, false).ifPresent(why -> wrong.add(page.getFileName() + ": shelfmark " + line + ": " + why));
            }
            Matcher inline = INLINE.matcher(BLOCK.matcher(text).replaceAll(""));
            while (inline.find()) {
                commands++;
                String line = inline.group(1).replace('\n', ' ');
                wrong(line, true).ifPresent(why -> wrong.add(page.getFileName() + ": shelfmark " + line + ": " + why));
            }
        }
        assertThat(wrong).isEmpty();
        assertThat(commands).as("command lines that were found").isGreaterThan(80);
    }

    @Test
    void everyExampleOfTheHelpIsUnderstood() {
        List<String> examples = lines("```\n" + footers(parser) + "```");

        assertThat(examples)
                .hasSizeGreaterThan(30)
                .allSatisfy(line -> assertThat(wrong(line, false)).as(line).isEmpty());
    }

    private static String footers(CommandLine command) {
        StringBuilder text =
                new StringBuilder(new Help(command.getCommandSpec(), Help.defaultColorScheme(Help.Ansi.OFF)).footer());
        command.getSubcommands().values().forEach(below -> text.append(footers(below)));
        return text.toString();
    }

    @Test
    void aWrongOptionIsFound() {
        assertThat(wrong("check --no-such-option", false)).isPresent();
        assertThat(wrong("chekc", true)).isPresent();
        assertThat(wrong("check --output yaml", true)).isPresent();
    }

    private static List<Path> pages() throws IOException {
        try (Stream<Path> docs = Files.walk(ROOT.resolve("docs"))) {
            return Stream.concat(Stream.of(ROOT.resolve("README.md")), docs)
                    .filter(page -> page.toString().endsWith(".md") && !page.endsWith(TROUBLES))
                    .sorted()
                    .toList();
        }
    }

    private static List<String> lines(String page) {
        List<String> found = new ArrayList<>();
        Matcher block = BLOCK.matcher(page);
        while (block.find()) {
            Matcher line = LINE.matcher(block.group(1).replaceAll("\\\\\\n\\s*", " "));
            while (line.find()) {
                if (line.group(1).contains("\u00b7")) {
                    // A list of commands in a drawing.
                    continue;
                }
                found.add(line.group(1));
            }
        }
        return found;
    }

    /**
     * Why a command line is refused, without what it leaves to a variable of the shell.
     *
     * @param part whether it may lack what is required, as in the middle of a sentence
     */
    private Optional<String> wrong(String line, boolean part) {
        List<String> arguments = new ArrayList<>();
        Matcher argument = ARGUMENT.matcher(REST_OF_SHELL
                .matcher(COMPUTED_VALUE.matcher(line).replaceAll("1"))
                .replaceAll("")
                .replace("\u2026", "")
                .replaceAll("\\$[A-Z]+", ""));
        while (argument.find()) {
            arguments.add(
                    argument.group(1) != null
                            ? argument.group(1)
                            : argument.group().replace("'", ""));
        }
        try {
            StringWriter warnings = new StringWriter();
            parser.setErr(new PrintWriter(warnings)).parseArgs(arguments.toArray(String[]::new));
            return Optional.of(warnings.toString()).filter(warning -> !warning.isEmpty());
        } catch (MissingParameterException e) {
            return part ? Optional.empty() : Optional.of(String.valueOf(e.getMessage()));
        } catch (ParameterException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** The command, without anything to run it on. */
    static CommandLine command() {
        ToolContext nowhere = new ToolContext(
                List.of(),
                connection -> {
                    throw new IllegalStateException("nothing is run");
                },
                Clock.systemUTC(),
                Map.of(),
                "nobody",
                false,
                () -> false,
                Optional.empty());
        PrintWriter nothing = new PrintWriter(Writer.nullWriter());
        return Shelfmark.commandLine(nowhere, nothing, nothing);
    }
}
