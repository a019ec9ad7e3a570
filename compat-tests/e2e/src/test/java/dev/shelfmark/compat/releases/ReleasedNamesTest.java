package dev.shelfmark.compat.releases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.tool.Shelfmark;
import dev.shelfmark.tool.support.cli.ToolContext;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/** The names that people have put into their settings, scripts and alerts stay. Other tests keep the pages true. */
class ReleasedNamesTest {

    /** Shared by all lines, because building the command takes far longer than parsing one. */
    private static final CommandLine PARSER = collectingErrors(command(Writer.nullWriter()));

    /** The names that have gone on purpose, as the changelog describes. */
    private static final Set<String> WITHDRAWN =
            Set.of("shelfmark backup-settings --accept-loss", "shelfmark restore cluster --accept-skipping");

    @BeforeAll
    static void recordIfAsked() throws IOException {
        Optional<Path> release = Releases.toRecord();
        if (release.isPresent()) {
            Files.write(release.get().resolve("names.txt"), names(), StandardOpenOption.CREATE_NEW);
        }
    }

    static List<Path> releases() throws IOException {
        return Releases.recorded("names.txt").stream().map(Path::getParent).toList();
    }

    @ParameterizedTest
    @MethodSource("releases")
    void everyReleasedNameStillExists(Path release) throws IOException {
        Set<String> gone = new TreeSet<>(Files.readAllLines(release.resolve("names.txt")));
        gone.removeAll(names());
        gone.removeAll(WITHDRAWN);
        // The tests below try these, because the pages do not show a name that only an alias keeps alive.
        gone.removeIf(name -> name.startsWith("shelfmark") || name.startsWith("setting ") || name.startsWith("kind "));

        assertThat(gone)
                .as("see docs/reference/versions.md#what-an-upgrade-keeps")
                .isEmpty();
    }

    @ParameterizedTest
    @MethodSource("releases")
    void everyCommandAndOptionOfAReleaseIsAccepted(Path release) throws IOException {
        List<String> lines = released(release, "shelfmark ");

        assertThat(lines).hasSizeGreaterThan(100).allMatch(ReleasedNamesTest::isAccepted);
        assertThat(List.of("check --chekc", "state set --check", "state sett"))
                .noneMatch(ReleasedNamesTest::isAccepted);
    }

    @ParameterizedTest
    @MethodSource("releases")
    void everySettingOfAReleaseIsAccepted(Path release) throws IOException {
        List<String> keys = released(release, "setting ");

        assertThat(keys).hasSizeGreaterThan(10).allMatch(ReleasedNamesTest::isKnownToABroker);
        assertThat(List.of("write.thread", "jdbc.users", "dynamodb.tables"))
                .noneMatch(ReleasedNamesTest::isKnownToABroker);
    }

    /** The command's file may be a copy of the plugin's settings. */
    @ParameterizedTest
    @MethodSource("releases")
    void theCommandAcceptsAFileWithEverySetting(Path release, @TempDir Path directory) throws IOException {
        Set<String> keys = new TreeSet<>(released(release, "setting "));

        keys.removeIf(key -> key.startsWith("jdbc.") || key.startsWith("dynamodb."));
        Path file = Files.write(
                directory.resolve("file"), keys.stream().map(key -> key + "=1").toList());
        StringWriter err = new StringWriter();

        command(err).execute("state", "--config", file.toString());

        assertThat(err.toString())
                .as("the first error after the keys were checked")
                .contains("chooses the store '1'");
    }

    @ParameterizedTest
    @MethodSource("releases")
    void everyKindOfFindingIsAccepted(Path release) throws IOException {
        List<String> kinds = released(release, "kind ");
        assertThat(kinds).hasSizeGreaterThan(10).allMatch(kind -> isAccepted("check --only " + kind));
        assertThat(isAccepted("check --only " + String.join(",", kinds) + " --only=" + kinds.get(1)))
                .isTrue();
        assertThat(isAccepted("check --only GAPS")).isFalse();
    }

    private static List<String> released(Path release, String kind) throws IOException {
        return Files.readAllLines(release.resolve("names.txt")).stream()
                .filter(name -> name.startsWith(kind) && !WITHDRAWN.contains(name))
                .map(name -> name.substring(kind.length()))
                .toList();
    }

    /** Parses a command with at most one option. Values and required options may be missing. */
    private static boolean isAccepted(String line) {
        return PARSER.parseArgs(line.split(" ")).asCommandLineList().stream()
                .allMatch(command -> command.getUnmatchedArguments().isEmpty() && !hasInvalidValue(command));
    }

    private static CommandLine command(Writer output) {
        ToolContext nowhere = new ToolContext(
                List.of(),
                connection -> {
                    throw new IllegalStateException("there are no brokers");
                },
                Clock.systemUTC(),
                Map.of(),
                "nobody",
                false,
                () -> false,
                Optional.empty());
        return Shelfmark.commandLine(nowhere, new PrintWriter(output), new PrintWriter(output));
    }

    private static boolean hasInvalidValue(CommandLine command) {
        return command.getParseResult().errors().stream()
                .anyMatch(error -> String.valueOf(error.getMessage()).startsWith("Invalid value"));
    }

    private static CommandLine collectingErrors(CommandLine command) {
        command.getCommandSpec().parser().collectErrors(true);
        command.getSubcommands().values().forEach(ReleasedNamesTest::collectingErrors);
        return command;
    }

    /** Configures the plugin with the key. Its value may be refused, but only after the key was found. */
    private static boolean isKnownToABroker(String key) {
        Map<String, String> settings = new HashMap<>(Map.of("cluster.id", "cluster", "node.id", "1"));
        settings.putAll(
                key.startsWith("dynamodb.")
                        ? Map.of("store", "dynamodb", "dynamodb.region", "eu-central-1")
                        : Map.of("store", "jdbc", "jdbc.url", "jdbc:postgresql://db/kafka"));
        settings.putIfAbsent(key, "1");
        try {
            new RlmmConfig(settings, ReleasedNamesTest.class.getClassLoader());
            return true;
        } catch (ConfigException e) {
            return String.valueOf(e.getMessage()).startsWith("Invalid value 1 for configuration " + key);
        }
    }

    private static Set<String> names() throws IOException {
        Set<String> names = new TreeSet<>();
        found(page("reference/configuration.md"), "(?m)^\\| `([^`]+)`").forEach(key -> names.add("setting " + key));
        found(page("reference/metrics.md"), "`(shelfmark_\\w+)`").forEach(metric -> names.add("metric " + metric));
        found(page("reference/findings.md"), "(?m)^\\| `([A-Z_]+)`").forEach(kind -> names.add("kind " + kind));
        PARSER.getSubcommands().values().forEach(command -> addNames(command, names));
        return names;
    }

    private static void addNames(CommandLine command, Set<String> names) {
        String name = command.getCommandSpec().qualifiedName();
        names.add(name);
        command.getCommandSpec().options().stream()
                .filter(option -> !option.hidden() && !option.inherited() && !option.usageHelp())
                .forEach(option -> names.add(name + " " + option.longestName()));
        command.getSubcommands().values().forEach(below -> addNames(below, names));
    }

    private static String page(String name) throws IOException {
        return Files.readString(Checkout.root().resolve("docs").resolve(name));
    }

    private static List<String> found(String text, String regex) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
