package dev.shelfmark.compat.broker;

import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.Shelfmark;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.kafka.KafkaBrokers;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.ServiceLoader;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * The {@code shelfmark} command that the build has packed, as processes of its own.
 *
 * @param directory for its configuration and what it prints
 * @param bootstrapServers of the cluster
 * @param program the command itself
 * @param javaOptions more options of its JVM; may be empty
 */
public record ShelfmarkCommand(Path directory, String bootstrapServers, Path program, String javaOptions) {

    /** Its configuration file in the directory. */
    public static final String CONFIG = "owner.properties";

    /** Most runs end before the second compiler pays. */
    private static final String SHORT_LIVED = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC";

    private static final Duration LIMIT = Duration.ofMinutes(3);

    /** With the store's settings. */
    public static ShelfmarkCommand in(Path directory, Map<String, String> settings, String bootstrapServers) {
        Properties file = new Properties();
        file.putAll(settings);
        try {
            Files.createDirectories(directory);
            try (Writer writer = Files.newBufferedWriter(directory.resolve(CONFIG))) {
                file.store(writer, null);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("can't configure the command in " + directory, e);
        }
        return new ShelfmarkCommand(directory, bootstrapServers, launcher(), "");
    }

    /** The same command in a JVM with these options, such as {@code -Xmx80m}. */
    public ShelfmarkCommand withJavaOptions(String options) {
        return new ShelfmarkCommand(directory, bootstrapServers, program, options);
    }

    /** What became of a run. */
    public record Result(int exit, String output) {

        /** Fails unless the command ended with this exit code. */
        public Result exits(int code) {
            if (exit != code) {
                throw new IllegalStateException("the command ended with " + exit + ", not " + code + ":\n" + output);
            }
            return this;
        }
    }

    /** One that runs. */
    public static final class Run {
        private final String name;
        private final ChildProcess process;
        private final Path output;

        private Run(String name, ChildProcess process, Path output) {
            this.name = name;
            this.process = process;
            this.output = output;
        }

        /** What it has printed. */
        public String output() {
            try {
                return Files.readString(output, StandardCharsets.UTF_8);
            } catch (IOException e) {
                throw new UncheckedIOException("can't read " + output, e);
            }
        }

        /** Waits until it has printed something. */
        public Run awaitOutput(String text) {
            Awaitility.await(name + " to print '" + text + "'")
                    .atMost(LIMIT)
                    .pollInterval(Duration.ofMillis(10))
                    .until(() -> {
                        if (!process.alive() && !output().contains(text)) {
                            throw new IllegalStateException(name + " ended:\n" + output());
                        }
                        return output().contains(text);
                    });
            return this;
        }

        /** Whether it has not ended yet. */
        public boolean running() {
            return process.alive();
        }

        /** SIGKILL. */
        public void kill() {
            process.kill();
        }

        /** Waits for its end. */
        public Result await() {
            return await(LIMIT);
        }

        /** Waits for its end, at most so long. */
        public Result await(Duration limit) {
            int exit = process.awaitExit(limit);
            return new Result(exit, output());
        }
    }

    /** Starts a subcommand that needs brokers. */
    public Run start(String... arguments) {
        return start(true, arguments);
    }

    private Run start(boolean brokers, String... arguments) {
        List<String> command = new ArrayList<>(
                List.of("env", "SHELFMARK_JAVA_OPTS=" + SHORT_LIVED + " " + javaOptions, program.toString()));
        command.addAll(List.of(arguments));
        command.add("--config");
        command.add(directory.resolve(CONFIG).toString());
        if (brokers) {
            command.add("--bootstrap-server");
            command.add(bootstrapServers);
        }
        try {
            Path output = Files.createTempFile(directory, arguments[0] + "-", ".out");
            return new Run(
                    "shelfmark " + arguments[0],
                    ChildProcess.start("shelfmark " + arguments[0], command, output, false, directory),
                    output);
        } catch (IOException e) {
            throw new UncheckedIOException("can't run " + command, e);
        }
    }

    /** Runs a subcommand to its end. */
    public Result run(String... arguments) {
        return start(arguments).await();
    }

    /** Runs a subcommand that asks no broker to its end. */
    public Result ask(String... arguments) {
        return start(false, arguments).await();
    }

    /** Runs a subcommand that asks only the store, and must succeed; what it printed. */
    public String withoutBrokers(String... arguments) {
        return ask(arguments).exits(0).output();
    }

    public static Path launcher() {
        Path target = KafkaDistribution.builtBy("migration-tool");
        try (Stream<Path> entries = Files.list(target)) {
            return entries.map(entry -> entry.resolve("bin").resolve("shelfmark"))
                    .filter(Files::isExecutable)
                    .max(Comparator.naturalOrder())
                    .orElseThrow(() -> new IllegalStateException("no shelfmark command in " + target
                            + "; build it with: mvn -pl migration-tool -am -DskipTests package"));
        } catch (IOException e) {
            throw new UncheckedIOException("can't list " + target, e);
        }
    }

    /** Runs a whole command line in this JVM, which saves the seconds that a new one takes. Adds no options. */
    public static Result inProcess(Clock clock, String... arguments) {
        StringWriter output = new StringWriter();
        PrintWriter printer = new PrintWriter(output);
        List<StoreProvider> providers = ServiceLoader.load(StoreProvider.class).stream()
                .map(ServiceLoader.Provider::get)
                .toList();
        ToolContext context = new ToolContext(
                providers,
                connection -> new KafkaBrokers(connection, printer::println),
                clock,
                Map.of(),
                "operator",
                false,
                () -> false);
        int exit = Shelfmark.commandLine(context, printer, printer).execute(arguments);
        return new Result(exit, output.toString());
    }
}
