package dev.shelfmark.tool.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which commands work without a database, and that they then answer as they do after a migration. */
final class WithoutStoreTest extends MigratingCluster {
    private static final String BROKERS = " --bootstrap-server broker:9092";

    private final Path directory;

    WithoutStoreTest(@TempDir Path directory) throws IOException {
        super(directory);
        this.directory = directory;
    }

    @Test
    void listingsAreTheSameBeforeAndAfterAMigration() {
        List<String> commands = List.of("topics --by-partition --output json", "segments --output json");
        List<Result> before = commands.stream()
                .map(command -> shell.run(command + BROKERS).exits(0))
                .toList();
        migrate().exits(0);

        for (int i = 0; i < commands.size(); i++) {
            assertThat(before.get(i).err())
                    .startsWith("note: working without a database")
                    .hasLineCount(1);
            assertThat(before.get(i).out())
                    .contains("topicId")
                    .isEqualTo(shell.runConfigured(commands.get(i) + BROKERS)
                            .exits(0)
                            .out());
            assertThat(shell.run(commands.get(i) + BROKERS).exits(1).err())
                    .contains("has already been migrated")
                    .hasLineCount(1);
        }
    }

    @Test
    void findingsAndExplanationsAreTheSameBeforeAndAfterAMigration() {
        for (TopicIdPartition partition : history.partitions()) {
            TopicInfo topic = MemoryBrokers.tiered(partition.topic());
            shell.brokers.logs.put(
                    partition,
                    new PartitionLog(
                            partition.topicPartition(),
                            topic,
                            1,
                            0,
                            0,
                            1000,
                            1000,
                            OptionalLong.of(1 << 20),
                            OptionalLong.of(0)));
        }
        // Without the remedies, which differ on purpose.
        String check =
                "check --each --output csv --columns kind,topic,partition,segmentId,startOffset,endOffset,detail";
        String explain = "explain " + history.partitions().get(0).topic()
                + " --output csv --columns subject,text,kind,situation";
        String findings = shell.run(check + BROKERS).exits(1).out();
        String explanation = shell.run(explain + BROKERS).exits(0).out();
        brokers.time = Shell.NOW;
        migrate().exits(0);
        brokers.awaitAll(Shell.CLUSTER);

        assertThat(shell.runConfigured(check + BROKERS).exits(1).out())
                .contains("GAP", "unfinished upload", "unfinished deletion")
                .isEqualTo(findings);
        // Only the plugin takes consumers past a gap.
        String effectOfGap = "(?<=not in any readable segment\\.).*(?=\",GAP,)";
        assertThat(shell.runConfigured(explain + BROKERS).exits(0).out().replaceAll(effectOfGap, ""))
                .contains("REMOTE_SIZE", "GAP")
                .isEqualTo(explanation
                        .replaceFirst("source,.*METADATA_TOPIC\\R", "")
                        .replaceAll(effectOfGap, ""));
    }

    @Test
    void aFileMayNameOnlyTheBrokersButAForgottenStoreKeyIsAMistake() throws IOException {
        Path file = Files.writeString(directory.resolve("reader.properties"), "kafka.bootstrap.servers=broker:9092\n");
        assertThat(shell.run("segments --config " + file).exits(0).out()).contains("COPY_SEGMENT_FINISHED");

        Files.writeString(file, "kafka.bootstrap.servers=broker:9092\nmemory.url=here\n");
        assertThat(shell.run("segments --config " + file).exits(2).err()).contains("does not say which store");
    }

    @Test
    void whatNeedsACatalogueSaysSo() {
        for (String command : List.of("repair --yes" + BROKERS, "clean --bucket " + directory + BROKERS, "history")) {
            assertThat(shell.run(command).exits(2).err()).contains("needs Shelfmark's catalogue");
        }
        assertThat(shell.run("segments --state DELETE_SEGMENT_FINISHED" + BROKERS)
                        .exits(2)
                        .err())
                .contains("only Shelfmark's catalogue keeps deleted segments");
        assertThat(shell.run("topics").exits(2).err()).contains("--bootstrap-server", "--config");
    }

    @Test
    void aLoginThatMayNotReadTheTopicGetsOneLine() {
        shell.brokers.denied.add(AclOperation.READ);

        assertThat(shell.run("check" + BROKERS).exits(4).err())
                .contains("lacks Read")
                .hasLineCount(1);
    }
}
