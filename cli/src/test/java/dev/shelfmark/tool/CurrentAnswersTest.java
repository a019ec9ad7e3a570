package dev.shelfmark.tool;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.storage.reader.TieredPartition;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs every command that reads against a catalogue with two clusters, which both have a topic {@code orders}. The
 * configured cluster has one segment in the catalogue and two in its metadata topic, and the other cluster has three.
 */
final class CurrentAnswersTest {
    private static final String OTHER = "other-cluster";
    private static final String OUTDATED = "metadata topic is the source of truth of cluster " + Shell.CLUSTER;

    private final Path directory;
    private final TieredPartition orders;
    private final Shell shell;

    CurrentAnswersTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        orders = new TieredPartition(directory);
        shell = orders.shell;
        shell.configure("kafka.bootstrap.servers=broker:9092", "broker.config=" + orders.brokerFile);
        shell.brokers.denied.clear();
        TopicIdPartition id =
                new TopicIdPartition(KafkaMapping.uuid(orders.rows.key().topicId()), 0, "orders");
        SegmentRecord imported = orders.write(1).upload();
        SegmentRecord later = orders.write(1).upload(row -> row.state(COPY_SEGMENT_STARTED));
        List.of(imported, later)
                .forEach(row -> shell.brokers.report(id, row, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED));
        shell.brokers.putLog(
                id,
                new PartitionLog(
                        id.topicPartition(),
                        MemoryBrokers.tiered("orders"),
                        1,
                        0,
                        2,
                        4,
                        4,
                        OptionalLong.of(100),
                        OptionalLong.of(3_000)));
        shell.brokers.latestTiered.put(id.topicPartition(), 1L);
        shell.registered(OTHER);
        new AuditFixture(shell.store(), new PartitionKey(OTHER, new UUID(9, 9), 0), "orders")
                .put(
                        AuditFixture.finished(0, 0, 9),
                        AuditFixture.finished(0, 10, 19),
                        AuditFixture.finished(0, 20, 29));
    }

    private void moveTo(ClusterState state) {
        shell.cluster(new ClusterRecord(Shell.CLUSTER, state, 2, Shell.NOW, "bob", ""));
    }

    private Shell.Result run(String command) {
        return shell.runConfigured(command);
    }

    private String report(String options, int exit) throws IOException {
        Path file = directory.resolve("report.html");
        run("report --file " + file + options).exits(exit);
        return Files.readString(file);
    }

    @ParameterizedTest
    @EnumSource
    void everyAnswerIsCurrentAndAboutTheClusterOfTheBrokers(ClusterState state) throws IOException {
        moveTo(state);
        boolean isOutdated = state.sourceOfTruth() == ClusterState.SourceOfTruth.TOPIC;
        int segments = isOutdated ? 2 : 1;
        int exit = state == ClusterState.RECOVERING ? 1 : 0;

        assertThat(run("topics --output json").exits(exit).values("segments")).containsExactly("" + segments);
        assertThat(run("segments --state copy_segment_finished --output json")
                        .exits(exit)
                        .values("cluster"))
                .hasSize(segments)
                .containsOnly(Shell.CLUSTER);
        assertThat(run("dump --topic orders").exits(exit).out().lines()).hasSize(2 * segments);
        assertThat(run("explain orders --output json").exits(exit).out()).contains(" in " + segments + " segment");
        assertThat(report("", exit)).contains("Cluster " + Shell.CLUSTER).doesNotContain(OTHER);
        assertThat(run("check").err()).contains("1 partition, " + segments + " segment");
        assertThat(run("state --output json").exits(0).values("cluster")).containsExactly(Shell.CLUSTER);
        assertThat(run("topics --any-older-than 90d --output json").exits(7).values("cluster"))
                .containsExactly(Shell.CLUSTER);
        run("history").exits(isOutdated ? 1 : exit);
        assertThat(run("restore topic --topic orders --to new").exits(1).err())
                .contains(isOutdated || exit == 1 ? "add --skip-missing" : "has no deleted segments");
    }

    @ParameterizedTest
    @EnumSource(names = {"IMPORTING", "DRAINING_TO_READY", "BRIDGED"})
    void withoutItsBrokersAnOutdatedClusterGetsNoAnswer(ClusterState state) {
        moveTo(state);
        String report = "report --file " + directory.resolve("report.html");
        for (String command : List.of("topics", "segments", "dump --topic orders", "explain orders", report)) {
            Shell.Result result = run(command + " --bootstrap-server none").exits(1);
            assertThat(result.out()).as(command).isEmpty();
            assertThat(result.err()).contains(OUTDATED, "--bootstrap-server", "--cluster ID");
        }
        assertThat(run("topics --cluster all").exits(1).err()).contains(OUTDATED);
        assertThat(run("check --bootstrap-server none --output json").exits(1).out())
                .contains("NOT_EXAMINED", OUTDATED);
        assertThat(run("topics --output json --cluster " + OTHER).exits(0).values("segments"))
                .containsExactly("3");
    }

    @Test
    void aClusterThatIsNotRegisteredIsReadFromItsTopicUnlessThatHasTheCutoverMarker() {
        moveTo(ClusterState.RECOVERING);
        shell.provider.administration().deleteCluster(Shell.CLUSTER, deleted -> {});

        assertThat(run("topics --output json").exits(0).values("segments")).containsExactly("2");
        assertThat(run("state").exits(1).err()).contains(Shell.CLUSTER + " is not registered", OTHER);

        shell.writeCutoverMarker();
        assertThat(run("topics").exits(1).err()).contains(Shell.CLUSTER + " is not registered");
    }

    @Test
    void checkStillReportsOnThePluginWhileItReadsTheTopic() {
        moveTo(ClusterState.DRAINING_TO_READY);
        assertThat(run("check --output json").exits(1).out()).contains("uploads pause");

        shell.writeCutoverMarker();
        assertThat(run("check --output json").exits(1).out()).contains("uploads pause", "NOT_EXAMINED");
        assertThat(run("topics").exits(1).err()).contains(OUTDATED);
    }

    @Test
    void theOptionChoosesAnotherClusterOrAll() throws IOException {
        assertThat(run("topics --cluster all --output json").exits(0).values("cluster"))
                .containsExactly(OTHER, Shell.CLUSTER);
        assertThat(run("state --cluster all --output json").exits(0).values("cluster"))
                .containsExactlyInAnyOrder(OTHER, Shell.CLUSTER);
        assertThat(run("check --cluster all").err()).contains("2 partitions, 4 segments", OTHER + ": did not compare");
        assertThat(run("check --cluster " + OTHER).err()).contains("1 partition, 3 segments");
        assertThat(run("explain orders --cluster " + OTHER).exits(0).out()).contains("in 3 segments");
        for (String cluster : List.of("all", OTHER)) {
            assertThat(report(" --cluster " + cluster, 1)).contains("cluster " + OTHER + " was not compared");
        }
        assertThat(report(" --cluster all", 1)).contains(" in cluster " + OTHER + "</small>");
        for (String cluster : List.of("all", OTHER)) {
            assertThat(run("dump --topic " + TextualId.of(new UUID(9, 9)) + " --cluster " + cluster)
                            .exits(2)
                            .err())
                    .contains("--bootstrap-server none");
        }
        for (String command : List.of("repair", "monitor", "explain orders")) {
            run(command + " --cluster all").exits(2);
        }
    }

    @Test
    void brokersThatAreDownHaveAWayOut() {
        shell.brokers.away = true;

        assertThat(run("segments").exits(4).err()).contains("add --bootstrap-server none");
        run("segments --bootstrap-server none").exits(0);
        assertThat(run("state --output json").exits(0).values("cluster")).hasSize(2);
    }
}
