package dev.shelfmark.tool.restore.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.storage.reader.DirectoryPlugin;
import dev.shelfmark.tool.storage.reader.StoragePlugin;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.File;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers can find their controllers. A restore survives a read that times out, and ends if the storage never answers. */
@Tag("integration")
class NodeWriterTest {
    private static final byte[] SNAPSHOT = {1, 2, 3};

    private final RemoteLogSegmentId id =
            RemoteLogSegmentId.generateNew(new TopicIdPartition(Uuid.randomUuid(), 0, "orders"));
    private final DirectoryPlugin.Control plugin;
    private final Node broker;

    NodeWriterTest(@TempDir Path bucket) throws IOException {
        Files.write(bucket.resolve(KafkaMapping.uuid(id.id()) + ".PRODUCER_SNAPSHOT"), SNAPSHOT);
        plugin = DirectoryPlugin.control(bucket);
        broker = new Node(
                "broker.properties",
                Map.of(
                        "node.id", "1",
                        "remote.log.storage.manager.class.name", DirectoryPlugin.class.getName(),
                        "rsm.config.directory", bucket.toString()));
    }

    private byte[] readAfterTimeouts(int timeouts) {
        plugin.fault = (fetch, content) -> {
            if (plugin.fetches.size() <= timeouts) {
                content.close();
                throw new SocketTimeoutException("Read timed out");
            }
            return content;
        };
        return NodeWriter.producerSnapshot(
                StoragePlugin.start(broker.file(), broker.settings()),
                new RemoteLogSegmentMetadata(id, 0, 9, 1, 1, 1, 100, Map.of(0, 0L)),
                broker);
    }

    private Node ofDynamicQuorum(int nodeId, String role) {
        Map<String, String> settings = new HashMap<>(broker.settings());
        settings.put("node.id", Integer.toString(nodeId));
        settings.put("process.roles", role);
        settings.put("log.dirs", "/var/lib/kafka");
        settings.put("controller.listener.names", "CONTROLLER");
        settings.put("listeners", "CONTROLLER://host-" + nodeId + ":9093");
        return new Node(nodeId + ".properties", settings);
    }

    @Test
    void aBrokerOfADynamicQuorumKnowsTheVotersWithoutTheMetadataLog(@TempDir Path to) throws Exception {
        Plan plan = new Plan(
                1,
                "lost",
                Uuid.randomUuid().toString(),
                0,
                List.of(),
                List.of(),
                List.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                Plan.UNKNOWN_PARTITIONS,
                0);
        List<Node> nodes = List.of(
                ofDynamicQuorum(1, "broker"), ofDynamicQuorum(2, "controller"), ofDynamicQuorum(3, "controller"));
        String user = "SCRAM-SHA-256=[name=only-for-controllers,password=secret]";

        writeInArabic(new NodeWriter.Job(to.toString(), plan, nodes, List.of(), List.of(user)));

        assertThat(to.resolve("node-1/dir-1/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint"))
                .content(StandardCharsets.ISO_8859_1)
                .contains("host-2", "host-3")
                .doesNotContain("host-1", "only-for-controllers");
    }

    /** Of Shelfmark's own code, the process gets only what the command gives it. */
    private static String classPath() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> Path.of(entry)
                        .getFileName()
                        .toString()
                        .matches("test-classes|.*-tests[.]jar|(?!shelfmark-).*[.]jar"))
                .collect(Collectors.joining(File.pathSeparator, "", File.pathSeparator + KafkaHome.ownJars()));
    }

    /** Runs the writer's process on a machine whose locale has other digits. */
    private static void writeInArabic(NodeWriter.Job job) throws Exception {
        Path log = Path.of(job.directory(), "log");
        Path input = Files.write(Path.of(job.directory(), "job"), new ObjectMapper().writeValueAsBytes(job));
        Process writer = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Duser.language=ar",
                        "-Duser.country=EG",
                        "-cp",
                        classPath(),
                        NodeWriter.class.getName())
                .redirectInput(input.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(writer.waitFor(2, TimeUnit.MINUTES)).isTrue();
            assertThat(writer.exitValue()).as(Files.readString(log)).isZero();
        } finally {
            writer.destroyForcibly();
        }
    }

    @Test
    void aReadThatTimesOutIsRepeated() {
        assertThat(readAfterTimeouts(1)).isEqualTo(SNAPSHOT);
        assertThat(plugin.fetches).hasSize(2);
    }

    @Test
    void theLastTimeoutIsNamedWithItsPartition() {
        assertThatThrownBy(() -> readAfterTimeouts(Integer.MAX_VALUE))
                .isInstanceOf(CommandException.class)
                .hasMessageContainingAll("orders-0", "after 4 attempts", "Read timed out");
        assertThat(plugin.fetches).hasSize(4);
    }
}
