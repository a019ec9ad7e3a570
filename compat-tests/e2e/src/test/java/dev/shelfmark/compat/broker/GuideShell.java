package dev.shelfmark.compat.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.servers.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Runs the guides' blocks of commands in a directory, with Kafka's own tools. */
public record GuideShell(TestCluster cluster, KafkaDistribution kafka, Path directory) {

    private static final Pattern BLOCK = Pattern.compile("```sh\n(.*?)```", Pattern.DOTALL);

    /**
     * The classes in {@code org.apache.kafka.tools} that Kafka's scripts start. The tool for groups gets the timeout of newer
     * releases, because that of 3.9 gives up after five seconds, and exits with 0 nevertheless.
     */
    private static final Map<String, String> SCRIPTS = Map.of(
            "kafka-topics.sh", "TopicCommand",
            "kafka-configs.sh", "ConfigCommand",
            "kafka-get-offsets.sh", "GetOffsetShell",
            "kafka-reassign-partitions.sh", "reassign.ReassignPartitionsCommand",
            "kafka-leader-election.sh", "LeaderElectionCommand",
            "kafka-console-consumer.sh", "consumer.ConsoleConsumer",
            "kafka-consumer-groups.sh", "consumer.group.ConsumerGroupCommand --timeout 30000",
            "kafka-delete-records.sh", "DeleteRecordsCommand");

    public static String page(String name) throws IOException {
        return Files.readString(Checkout.root().resolve("docs/guides").resolve(name));
    }

    /** Returns the first block of a page that contains these words. */
    public static String block(String page, String words) throws IOException {
        return BLOCK.matcher(page(page))
                .results()
                .map(match -> match.group(1).strip())
                .filter(block -> block.contains(words))
                .findFirst()
                .orElseThrow(() -> new AssertionError(page + " has no commands with " + words));
    }

    /** Returns the standard output, and fails if a command does. */
    public String run(String commands) throws IOException {
        String scripts = SCRIPTS.entrySet().stream()
                .map(script -> script.getKey() + "() { java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp \"$KAFKA\""
                        + " org.apache.kafka.tools." + script.getValue() + " \"$@\"; }\n")
                .collect(Collectors.joining());
        String script = scripts + "exec > stdout\n" + commands.replace("broker:9092", cluster.bootstrapServers());
        ProcessBuilder shell = new ProcessBuilder("bash", "-ec", script)
                .directory(Files.createDirectories(directory).toFile());
        shell.environment().put("KAFKA", kafka.classPath());
        ChildProcess child = new ChildProcess("bash", shell, directory.resolve("stderr-" + UUID.randomUUID()));
        int exit = child.awaitExit(Duration.ofMinutes(5));
        String output = Files.readString(directory.resolve("stdout")).strip();
        System.out.println(output + "\n" + child.output());
        assertThat(exit).as("%s%n%s%n%s", commands, output, child.output()).isZero();
        return output;
    }
}
