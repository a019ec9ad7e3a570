package dev.shelfmark.compat.broker;

import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.Shelfmark;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.kafka.KafkaBrokers;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import org.awaitility.Awaitility;

/**
 * Runs the packaged {@code shelfmark} command in child processes.
 *
 * @param directory holds its configuration and output
 * @param bootstrapServers the cluster's address
 * @param javaOptions additional JVM options; may be empty
 */
public record ShelfmarkCommand(Path directory, String bootstrapServers, String javaOptions) {

    /** Its configuration file in the directory. */
    public static final String CONFIG = "owner.properties";

    /** Most runs are too short to benefit from the optimising compiler. */
    private static final String SHORT_LIVED = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC";

    private static final Duration LIMIT = Duration.ofMinutes(3);

    /** Writes the store's settings to a directory and returns a command that uses them. */
    public static ShelfmarkCommand in(Path directory, Map<String, String> settings, String bootstrapServers) {
        FileTrees.writeProperties(directory.resolve(CONFIG), settings);
        return new ShelfmarkCommand(directory, bootstrapServers, "");
    }

    /** The same command in a JVM with these options, such as {@code -Xmx80m}. */
    public ShelfmarkCommand withJavaOptions(String options) {
        return new ShelfmarkCommand(directory, bootstrapServers, options);
    }

    /** The exit code and output of a run. */
    public record Result(int exit, String output) {

        /** Fails unless the command ended with this exit code. */
        public Result exits(int code) {
            if (exit != code) {
                throw new IllegalStateException("the command ended with " + exit + ", not " + code + ":\n" + output);
            }
            return this;
        }
    }

    /** A command that was started. */
    public record Run(ChildProcess process) {

        /** The output so far. */
        public String output() {
            return process.output();
        }

        /** Waits until the output contains a text. */
        public Run awaitOutput(String text) {
            Awaitility.await(process + " to print '" + text + "'")
                    .atMost(LIMIT)
                    .pollInterval(Duration.ofMillis(10))
                    .until(() -> {
                        if (!process.alive() && !output().contains(text)) {
                            throw new IllegalStateException(process + " ended:\n" + output());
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

        /** Waits for the command to exit. */
        public Result await() {
            return await(LIMIT);
        }

        /** Waits for the command to exit, with a time limit. */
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
        List<String> command = new ArrayList<>(List.of(
                "env",
                "SHELFMARK_JAVA_OPTS=" + SHORT_LIVED + " " + javaOptions,
                launcher().toString()));
        command.addAll(List.of(arguments));
        command.addAll(List.of("--config", directory.resolve(CONFIG).toString()));
        if (brokers) {
            command.addAll(List.of("--bootstrap-server", bootstrapServers));
        }
        try {
            Path output = Files.createTempFile(directory, arguments[0] + "-", ".out");
            ProcessBuilder builder =
                    new ProcessBuilder(command).directory(directory.toFile()).redirectInput(new File("/dev/null"));
            return new Run(new ChildProcess("shelfmark " + arguments[0], builder, output));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + command, e);
        }
    }

    /** Runs a subcommand that needs brokers, and waits for it. */
    public Result run(String... arguments) {
        return start(arguments).await();
    }

    /** Runs a subcommand without {@code --bootstrap-server}, and waits for it. */
    public Result ask(String... arguments) {
        return start(false, arguments).await();
    }

    public static Path launcher() {
        return KafkaDistribution.built("migration-tool", "shelfmark-").resolve("bin/shelfmark");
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
