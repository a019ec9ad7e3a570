package dev.shelfmark.tool.restore.cluster;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.audit.AuditException;
import dev.shelfmark.kafka.Placeholders;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The Kafka installation that the new cluster will run. We write the nodes' directories with that installation's own
 * classes, by running {@code NodeWriter} in a separate JVM.
 */
public final class KafkaHome {
    /** The Kafka release on which a restored cluster must start. */
    public static final String SUPPORTED = "4.4";

    private static final Pattern JAR = Pattern.compile("kafka-metadata-(\\d.*)\\.jar");
    private static final Duration LIMIT = Duration.ofHours(1);

    /** Options for agents and JMX. They may listen on a port, which the command's own JVM is already using. */
    private static final Pattern NOT_PASSED_ON =
            Pattern.compile("-(agentlib|agentpath|javaagent):.*|-Dcom\\.sun\\.management\\..*");

    /**
     * What we repeat of the second JVM's output, in which a plugin may log its secrets: an error whose message comes
     * from Java itself, or else only the type of the exception that has ended the process.
     */
    private static final Pattern CRASH = Pattern.compile(
            "java\\.lang\\.(NoClassDefFound|NoSuchMethod|NoSuchField|UnsupportedClassVersion|OutOfMemory)Error.*"
                    + "|(?<=^Exception in thread \"main\" )[\\w.$]+");

    private final Path libs;
    private final List<String> javaOptions;

    /**
     * Checks the installation.
     *
     * @param environment the command's environment; the second JVM needs the same Java options, such as a trust store
     * @throws CommandException if {@code home} has no Kafka, or an unsupported version
     */
    KafkaHome(Path home, Map<String, String> environment) {
        javaOptions = Stream.of(
                        environment.getOrDefault("SHELFMARK_JAVA_OPTS", "").split("\\s+"))
                .filter(option ->
                        !option.isEmpty() && !NOT_PASSED_ON.matcher(option).matches())
                .toList();
        libs = home.resolve("libs");
        List<String> versions = Stream.ofNullable(libs.toFile().list())
                .flatMap(Stream::of)
                .map(JAR::matcher)
                .filter(Matcher::matches)
                .map(jar -> jar.group(1))
                .toList();
        if (versions.size() != 1 || !versions.get(0).startsWith(SUPPORTED + ".")) {
            String found =
                    versions.isEmpty() ? "no libs/kafka-metadata-*.jar" : "Kafka " + String.join(" and ", versions);
            throw CommandException.usage(
                    "--kafka-home: " + home + " has " + found + ", but the new cluster must start on Kafka " + SUPPORTED
                            + ", regardless of which version the lost cluster ran");
        }
    }

    /**
     * Runs {@link NodeWriter} in a separate JVM, and waits for it to finish.
     *
     * @throws CommandException if the process fails or takes too long, or if the command is stopped
     */
    void write(NodeWriter.Job job, BooleanSupplier stopped) throws IOException {
        Process process =
                new ProcessBuilder(command()).redirectErrorStream(true).start();
        CompletableFuture<String> crash = CompletableFuture.supplyAsync(
                () -> crashIn(process.inputReader().lines()), task -> new Thread(task, "node-writer-output").start());
        try {
            send(job, process);
            Deadline.in(LIMIT).await(() -> !process.isAlive() || stopped.getAsBoolean());
            if (process.isAlive()) {
                throw CommandException.refused(
                        stopped.getAsBoolean()
                                ? "stopped"
                                : "the directories were not written within an hour; check the connection to the remote storage");
            }
        } finally {
            // Process.destroyForcibly would also close the output, whose end may not have been read yet.
            process.toHandle().destroyForcibly();
            process.onExit().join();
        }
        if (process.exitValue() != 0) {
            Path file = Path.of(job.directory(), NodeWriter.FAILURE);
            String reason = Files.exists(file)
                    ? Files.readString(file)
                    : "Java exited with code " + process.exitValue() + " when it ran the jars in " + libs
                            + crash.exceptionally(unreadable -> "")
                                    .completeOnTimeout("", 10, TimeUnit.SECONDS)
                                    .join()
                            + "; check that installation";
            throw process.exitValue() == ExitCode.STORAGE.code()
                    ? CommandException.storage(reason, new IOException(reason))
                    : CommandException.usage(reason);
        }
    }

    /** Returns the last crash that the output reports, in parentheses, or an empty text if it reports none. */
    static String crashIn(Stream<String> output) {
        return output.map(CRASH::matcher)
                .filter(Matcher::find)
                .map(found -> " (" + found.group() + ")")
                .reduce("", (earlier, later) -> later);
    }

    private static void send(NodeWriter.Job job, Process process) throws IOException {
        byte[] content = new ObjectMapper().writeValueAsBytes(job);
        try (OutputStream input = process.getOutputStream()) {
            input.write(content);
        } catch (IOException e) {
            // The process exited before reading its job. The caller reports the exit code.
        }
    }

    private List<String> command() {
        String classPath = libs + File.separator + "*" + File.pathSeparator + ownJars();
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        // Use a string instead of a class literal, because NodeWriter needs Kafka jars that only the new process has.
        String main = KafkaHome.class.getPackageName() + ".NodeWriter";
        List<String> command = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1"));
        command.addAll(javaOptions);
        command.addAll(List.of("-cp", classPath, main));
        return command;
    }

    /**
     * Returns the class path of Shelfmark's own jars, locating each jar through one of its classes. All third-party
     * libraries come from the Kafka installation.
     */
    static String ownJars() {
        return Stream.of(
                        KafkaHome.class,
                        CommandException.class,
                        AuditException.class,
                        Placeholders.class,
                        StoreException.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .map(jar -> Path.of(URI.create(jar.toString())).toString())
                .collect(Collectors.joining(File.pathSeparator));
    }
}
