package dev.shelfmark.compat.broker;

import static dev.shelfmark.compat.broker.LateEpochsCluster.HEALTHY;
import static dev.shelfmark.compat.broker.LateEpochsCluster.LATE;
import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.servers.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs the guides' commands about late leader epochs on a topic's first partition, with Kafka's own tools. */
record LateEpochsGuide(TieredTopic topic, KafkaDistribution kafka) {

    private static final String TROUBLESHOOTING = "troubleshooting.md";

    /** The classes in {@code org.apache.kafka.tools} that Kafka's scripts start. */
    private static final Map<String, String> SCRIPTS = Map.of(
            "kafka-get-offsets.sh", "GetOffsetShell",
            "kafka-reassign-partitions.sh", "reassign.ReassignPartitionsCommand",
            "kafka-leader-election.sh", "LeaderElectionCommand",
            "kafka-console-consumer.sh", "consumer.ConsoleConsumer",
            "kafka-delete-records.sh", "DeleteRecordsCommand");

    boolean isLate(int broker) throws IOException {
        String start = run(command(TROUBLESHOOTING, "kafka-get-offsets.sh") + " 2> /dev/null");
        return epochsStart(broker) > Long.parseLong(start.substring(start.lastIndexOf(':') + 1));
    }

    /** Returns {@link Long#MAX_VALUE} for a replica without any epoch. */
    long epochsStart(int broker) throws IOException {
        Path data = topic.cluster().broker(broker).data();
        String entry = run(command(TROUBLESHOOTING, "sed ").replace("/var/lib/kafka", "'" + data + "'"));
        return entry.isEmpty() ? Long.MAX_VALUE : Long.parseLong(entry.substring(entry.indexOf(' ') + 1));
    }

    void electAndRead(int leader, int follower) throws IOException {
        reassign(leader, follower);
        run(command(TROUBLESHOOTING, "kafka-leader-election.sh"));
        topic.awaitLeader(0, broker -> broker.id() == leader);
        assertThat(run(command(TROUBLESHOOTING, "kafka-console-consumer.sh"))).contains("a total of 1 messages");
    }

    void removeAndAddBack(int leader, int follower) throws IOException {
        reassign(leader);
        Path folder = topic.cluster()
                .broker(follower)
                .data()
                .resolve(topic.partition(0).toString());
        eventually("the replica to be removed", () -> assertThat(folder).doesNotExist());
        reassign(leader, follower);
    }

    void reassign(Integer... replicas) throws IOException {
        run(command(TROUBLESHOOTING, "echo ").replace("[1,2]", List.of(replicas).toString()));
        run(command(TROUBLESHOOTING, "kafka-reassign-partitions.sh"));
        topic.awaitInSync(0, Set.of(replicas));
    }

    void cancelReassignment() throws IOException {
        run(command(TROUBLESHOOTING, "echo "));
        run(command(TROUBLESHOOTING, "kafka-reassign-partitions.sh")
                .replace("--execute --additional", "--cancel --preserve-throttles"));
    }

    /** Whether the brokers' logs prove that the records before an offset had expired or been deleted. */
    boolean allowsDeletionBefore(long offset) throws IOException {
        String lines = searchLogs(command(TROUBLESHOOTING, "grep ").replace("15000", Long.toString(offset)));
        return lines.contains("Incremented") && !lines.contains("Found");
    }

    /** Returns the log lines that show what a late leader has deleted. */
    String deletions() throws IOException {
        return searchLogs(command(TROUBLESHOOTING, "grep -E '[=:]orders-7[],].*(Incremented log start|"));
    }

    private String searchLogs(String grep) {
        String logs = Stream.of(HEALTHY, LATE)
                .map(broker -> "'" + topic.cluster().broker(broker).log() + "'")
                .collect(Collectors.joining(" "));
        return run(grep.replaceFirst("server\\.log.*", logs) + " || test $? = 1");
    }

    void deleteRecordsBefore(long offset) throws IOException {
        run(command("repair.md", "kafka-delete-records.sh").replace("15000", Long.toString(offset)));
    }

    /** Returns the first command of a page that begins with these words, adapted to the topic. */
    String command(String page, String beginning) throws IOException {
        return Files.readString(Checkout.root().resolve("docs/guides").resolve(page))
                .replace("\\\n", "")
                .lines()
                .map(line -> line.strip().replaceFirst("^`(shelfmark .*?)`.*", "$1"))
                .filter(line -> line.startsWith(beginning))
                .findFirst()
                .orElseThrow()
                .replaceAll("\\b7\\b", "0")
                .replace("orders", topic.name())
                .replace("broker:9092", topic.cluster().bootstrapServers());
    }

    private String run(String command) {
        String program = command.substring(0, command.indexOf(' '));
        String script = SCRIPTS.containsKey(program)
                ? command.replace(
                        program, "java -XX:TieredStopAtLevel=1 org.apache.kafka.tools." + SCRIPTS.get(program))
                : command;
        Path directory = topic.cluster().directory();
        ProcessBuilder shell = new ProcessBuilder("bash", "-ec", script).directory(directory.toFile());
        shell.environment().put("CLASSPATH", kafka.classPath());
        ChildProcess child = new ChildProcess(program, shell, directory.resolve("guide-" + UUID.randomUUID()));
        assertThat(child.awaitExit(Duration.ofMinutes(3))).as(child::output).isZero();
        System.out.println("$ " + command + "\n" + child.output());
        return child.output().strip();
    }
}
