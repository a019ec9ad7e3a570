package dev.shelfmark.compat.versions;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.KafkaDistribution;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** What {@code bin/test-kafka} runs: the tests that the table of assumptions names, against one Kafka. */
public final class TestKafka {
    /** The system property that names the directory in which the tests keep their brokers' logs. */
    public static final String LOGS_PROPERTY = "compat.kafka.logs";

    private static final List<String> CLASSES = List.of(
            "dev.shelfmark.compat.versions.KafkaApiTest",
            "dev.shelfmark.compat.broker.assumptions.KafkaVersionsBrokerTest",
            "dev.shelfmark.compat.broker.assumptions.OwnManagerBrokerTest");

    private TestKafka() {}

    /** The argument is a directory or a version. Exits with 0 for a pass, with 2 if no test could begin, and else with 1. */
    public static void main(String[] arguments) throws IOException {
        KafkaDistribution kafka;
        try {
            kafka = find(arguments[0]);
        } catch (IllegalStateException | UncheckedIOException e) {
            System.err.println("test-kafka: error: " + e.getMessage());
            System.exit(2);
            return;
        }
        System.exit(test(kafka, System.out) ? 0 : 1);
    }

    static KafkaDistribution find(String argument) throws IOException {
        KafkaDistribution kafka = Files.isDirectory(Path.of(argument))
                ? new KafkaDistribution(Path.of(argument).toRealPath())
                : download(argument);
        try (URLClassLoader jars = kafka.classLoader(List.of())) {
            if (jars.findResource("kafka/Kafka.class") == null) {
                throw new IllegalStateException(
                        kafka.libs()
                                + " lacks the broker's jar, such as kafka_2.13-4.4.0.jar; name a folder that has all the jars of a broker");
            }
        }
        String version = kafka.version();
        if (kafka.isBefore("3.9")) {
            throw new IllegalStateException("this is Kafka " + version + ", but the plugin needs 3.9 or newer");
        }
        return kafka;
    }

    private static KafkaDistribution download(String version) {
        System.out.println("Fetching Kafka " + version + " with Maven, unless it is here already ...");
        try {
            return KafkaDistribution.release(version);
        } catch (IllegalStateException e) {
            throw new IllegalStateException(
                    "cannot fetch Kafka " + version + ". If it is not a published release, unpack it and name its"
                            + " directory instead. " + e.getMessage(),
                    e);
        }
    }

    private static boolean test(KafkaDistribution kafka, PrintStream console) throws IOException {
        Path runs = Files.createDirectories(Checkout.root().resolve("target/test-kafka"));
        Path logs = Files.createTempDirectory(runs, "run-");
        System.setProperty(
                KafkaDistribution.DIRECTORY_PROPERTY, kafka.directory().toString());
        System.setProperty(LOGS_PROPERTY, logs.toString());
        PrintStream file =
                new PrintStream(new FileOutputStream(logs.resolve("tests.log").toFile(), true), true, UTF_8);
        System.setOut(file);
        System.setErr(file);

        console.println("Testing Kafka " + kafka.version() + " in " + kafka.directory());
        console.println("The tests start their own brokers and PostgreSQL. Their logs go to " + logs);
        boolean passes = new AssumptionRun(Assumption.ofThePage(), logs, console).run(CLASSES);
        console.println(
                passes
                        ? "Kafka " + kafka.version() + " passes. The tests cannot show behaviour of Kafka that we know"
                                + " nothing about, so also read what its release notes say about tiered storage."
                        : "Kafka " + kafka.version() + " does not pass, so do not use the plugin with it yet. "
                                + Assumption.PAGE + " says what each assumption protects.");
        return passes;
    }
}
