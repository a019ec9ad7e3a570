package dev.shelfmark.compat.broker.joins;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.GuideShell;
import dev.shelfmark.compat.broker.Kafka;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The steps of docs/guides/late-replicas.md, which cure broker 2, for the topics whose names match a pattern. */
record LateReplicasGuide(GuideShell shell, String topics) {

    private static final String PAGE = "late-replicas.md";

    void cancel(String entry) throws IOException {
        shell.run("echo '{\"version\":1,\"partitions\":[" + entry + "]}' > your-reassignment.json\n"
                + GuideShell.block(PAGE, "--cancel"));
    }

    /** Returns lines such as {@code orders 7 2 15000}. */
    List<String> findLateOn(Broker broker) throws IOException {
        String directories =
                broker.logDirectories().stream().map(path -> "'" + path + "'").collect(Collectors.joining(" "));
        return shell.run(GuideShell.block(PAGE, "for logs in").replace("/var/lib/kafka", directories))
                .lines()
                .filter(line -> line.matches("(" + topics + ") .*"))
                .toList();
    }

    List<String> collectLate() throws IOException {
        List<String> late = new ArrayList<>();
        for (Broker broker : shell.cluster().brokers()) {
            late.addAll(findLateOn(broker));
        }
        Files.write(shell.directory().resolve("late.txt"), late);
        return late;
    }

    /** Returns the verdict for each partition. */
    Map<String, String> survey() throws IOException {
        return withFunctions("survey")
                .lines()
                .map(line -> line.split(" ", -1))
                .collect(Collectors.toMap(words -> words[0] + "-" + words[1], words -> words[2]));
    }

    void elect() throws IOException {
        step("kafka-leader-election.sh");
    }

    void lendSpareReplicas() throws IOException {
        step("spare=3");
    }

    void tryAdditionalReplicas() throws IOException {
        withFunctions(GuideShell.block(PAGE, "tee all-late.txt"));
    }

    void withdrawStuckReplicas() throws IOException {
        step("all-late.txt - | reassign");
    }

    void readAndRemove() throws IOException {
        step("tee served.txt");
        step("rm served.txt");
    }

    void addBack() throws IOException {
        step("$3 == \"removed\"");
    }

    void restoreLists() throws IOException {
        step("surveys.done");
    }

    /** Returns the dumps. */
    List<Path> save(String shelfmark, Broker broker) throws IOException {
        String commands = GuideShell.block(PAGE, "shelfmark dump")
                .replace("shelfmark", shelfmark)
                .replace("server.properties", "'" + broker.propertiesFile() + "'");
        return withFunctions(commands)
                .lines()
                .map(line -> shell.directory().resolve(line.split(" ", -1)[3]))
                .toList();
    }

    void deleteSaved() throws IOException {
        step("kafka-delete-records.sh");
    }

    /** Returns the partitions in which a broker may have deleted live records. */
    List<String> suspectsOf(Broker broker) throws IOException {
        return shell.run("cp '" + broker.log() + "' server.log\n"
                        + GuideShell.block("troubleshooting.md", "cache truncation"))
                .lines()
                .filter(line -> line.matches("(" + topics + ")-\\d+"))
                .toList();
    }

    private void step(String words) throws IOException {
        withFunctions(GuideShell.block(PAGE, words));
        eventually(
                "the reassignments to finish",
                () -> assertThat(Kafka.answer(
                                shell.cluster()
                                        .admin()
                                        .listPartitionReassignments()
                                        .reassignments(),
                                "listing them"))
                        .isEmpty());
    }

    private String withFunctions(String commands) throws IOException {
        return shell.run(GuideShell.block(PAGE, "survey()") + "\n" + commands);
    }
}
