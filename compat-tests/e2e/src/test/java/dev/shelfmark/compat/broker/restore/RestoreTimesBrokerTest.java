package dev.shelfmark.compat.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.restore.LostCluster.Step;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.FileSystemRemoteStorageManager;
import dev.shelfmark.tool.support.console.Formats;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.storage.internals.log.ProducerStateManager;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Restores a generated bucket without a backup, onto one node with a dynamic quorum and two log directories, and prints
 * the time of each step. {@code -Drestore.partitions=10,1000,10000} chooses the sizes.
 */
@Tag("long-commands")
@Timeout(1800)
class RestoreTimesBrokerTest {
    private static final int PARTITIONS_PER_TOPIC = 10;
    private static final int EPOCH = 7;
    private static final long START = 500;

    /** Beyond the brokers' default retention. */
    private static final long LONG_AGO_MS = 1_600_000_000_000L;

    private long lastNanos;

    static IntStream sizes() {
        return Stream.of(System.getProperty("restore.partitions", "10").split(","))
                .mapToInt(Integer::parseInt);
    }

    @ParameterizedTest
    @MethodSource("sizes")
    void aBucketWithoutABackupIsEnough(int partitions) throws Exception {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = LostCluster.builder(catalogue)
                        .jvmOption("-Xmx2g")
                        .upWithin(Duration.ofMinutes(10))
                        .create()) {
            Broker node = cluster.broker(1);
            Path secondDisk = cluster.directory().resolve("second-disk");
            configure(node, secondDisk);
            upload(
                    cluster,
                    IntStream.range(0, partitions)
                            .mapToObj(RestoreTimesBrokerTest::partition)
                            .toList());
            Path scram = Files.writeString(
                    cluster.directory().resolve("scram"), "SCRAM-SHA-256=[name=ada,password=secret]\n");
            LostCluster lost = new LostCluster(cluster, catalogue);

            System.out.println("time for " + partitions + " partitions");
            long gone = System.nanoTime();
            lastNanos = gone;
            lost.repair();
            took("repair");
            String plan = lost.run(Step.WRITE, "--scram-file", scram.toString())
                    .exits(0)
                    .output();
            took("restore cluster");
            lost.copyDirectories();
            FileTrees.copy(lost.restored().resolve("node-1/dir-2"), secondDisk);
            took("copy");
            lost.startNodes();
            cluster.awaitUp(node);
            took("start");
            var finish = CompletableFuture.supplyAsync(
                    () -> lost.run(Step.FINISH).exits(0), task -> new Thread(task).start());
            assertThat(firstRecord(cluster, finish)).isEqualTo("topic-0-0 at " + START);
            took("finish, to the first record");
            lastNanos = gone;
            took("IN ALL");
            String finished = finish.get().output();
            took("rest of finish");

            assertThat(node.logLines("LogLoader")).noneMatch(line -> line.contains("ERROR"));
            assertThat(plan).contains("assuming replication factor 1");
            assertThat(finished).contains("were read: " + Formats.count(partitions), "no retention was saved");
            assertThat(cluster.admin().describeUserScramCredentials().users().get())
                    .containsExactly("ada");
        }
    }

    private void took(String step) {
        long now = System.nanoTime();
        System.out.printf(Locale.ROOT, "time %6.1f s  %s%n", (now - lastNanos) / 1e9, step);
        lastNanos = now;
    }

    private static void configure(Broker node, Path secondDisk) throws IOException {
        node.writeProperties();
        String voter = Utils.loadProps(node.propertiesFile().toString()).getProperty("controller.quorum.voters");
        // Room for a thousand of these tiny indexes. Each keeps a file open.
        node.configure("remote.log.index.file.cache.total.size.bytes", "8000");
        node.configure("log.dirs", node.data() + "," + secondDisk);
        node.configure("controller.quorum.bootstrap.servers", voter.replace("1@", ""));
        node.unset("controller.quorum.voters");
        // The intervals that tests shorten get their defaults back.
        node.unset(
                "remote.log.manager.task.interval.ms",
                "log.retention.check.interval.ms",
                "rlmm.config.cluster.state.poll.ms");
    }

    private static TopicIdPartition partition(int index) {
        int topic = index / PARTITIONS_PER_TOPIC;
        return new TopicIdPartition(new Uuid(1, topic), index % PARTITIONS_PER_TOPIC, "topic-" + topic);
    }

    /** Uploads one segment of two records for each partition. */
    static void upload(TestCluster cluster, List<TopicIdPartition> partitions) throws Exception {
        Path empty = Files.createFile(cluster.directory().resolve("empty"));
        Path index = Files.write(
                cluster.directory().resolve("index"),
                ByteBuffer.allocate(8).putInt(1).array());
        Path snapshot = cluster.directory().resolve("snapshot");
        ProducerStateManager.writeSnapshot(snapshot.toFile(), Map.of(), false);
        try (var storage = new FileSystemRemoteStorageManager()) {
            storage.configure(Map.of(FileSystemRemoteStorageManager.DIRECTORY, cluster.remoteTier()));
            for (TopicIdPartition partition : partitions) {
                var record = new SimpleRecord(
                        LONG_AGO_MS, Utils.utf8(partition.topicPartition().toString()));
                byte[] content = Utils.toArray(MemoryRecords.withRecords(START, Compression.NONE, EPOCH, record, record)
                        .buffer());
                Path log = Files.write(cluster.directory().resolve("log"), content);
                storage.copyLogSegmentData(
                        new RemoteLogSegmentMetadata(
                                RemoteLogSegmentId.generateNew(partition),
                                START,
                                START + 1,
                                LONG_AGO_MS,
                                1,
                                LONG_AGO_MS,
                                content.length,
                                Map.of(EPOCH, START)),
                        new LogSegmentData(log, index, empty, Optional.empty(), snapshot, ByteBuffer.allocate(0)));
            }
        }
    }

    private static String firstRecord(TestCluster cluster, CompletableFuture<?> finish) {
        Map<String, Object> settings =
                Map.of("bootstrap.servers", cluster.bootstrapServers(), "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition("topic-0", 0)));
            var first = Awaitility.await("the first record")
                    .atMost(Duration.ofMinutes(10))
                    .failFast(finish::isCompletedExceptionally)
                    .until(() -> consumer.poll(Duration.ofSeconds(1)), records -> !records.isEmpty())
                    .iterator()
                    .next();
            return first.value() + " at " + first.offset();
        }
    }
}
