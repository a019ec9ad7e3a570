package dev.shelfmark.compat.broker.assumptions;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static dev.shelfmark.compat.versions.NotTested.prepare;
import static dev.shelfmark.compat.versions.NotTested.prepared;
import static dev.shelfmark.compat.versions.Reasons.explained;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TierOffsets;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.Call.Kind;
import dev.shelfmark.compat.broker.retention.RetentionBySizeBrokerTest;
import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.plugin.broker.LocalLogs.LogStart;
import dev.shelfmark.plugin.broker.LogDirectories;
import dev.shelfmark.plugin.broker.LogMetricsReader;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** The plugin's own code reads the files and metrics of real brokers. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class FileScenarios extends KafkaScenarios {
    /** Less than the minute after which Kafka writes its checkpoints in any case. */
    private static final Duration AT_ONCE = Duration.ofSeconds(15);

    FileScenarios(ClusterUnderTest shared) {
        super(shared);
    }

    @Test
    void keepsTheFormats() throws IOException {
        TieredTopic topic = tiered("formats", 1, 2);
        elect(2, topic);
        elect(1, topic);
        write(topic, RECORDS);
        shared.awaitTiered(topic);
        List<SegmentRecord> rows = liveRows(topic);
        int lastEpoch = rows.get(rows.size() - 1).leaderEpochs().lastEpoch();
        // With offsets and epochs that are not 0, it shows if two columns change places.
        deleteRecordsBefore(200, tiered("formats-cut", 1));
        stop(broker(1));

        long firstLocalOffset = broker(1).baseOffsets(topic.partition(0)).get(0);
        LogStart start = logs().logStart(topic.name(), keyOf(topic));
        prepare("find the first segment", () -> assertThat(start.localOffset()).isEqualTo(firstLocalOffset));
        assertThat(start.epoch())
                .as("the first epoch in leader-epoch-checkpoint")
                .isZero();
        assertThat(logs().lastRemoteOffset(topic.name(), keyOf(topic)))
                .as("the last offset that is only tiered, with its epoch from leader-epoch-checkpoint")
                .isEqualTo(new EpochOffset(lastEpoch, firstLocalOffset - 1));
        assertThat(logs().countTieredLogs())
                .as("the number of tiered logs, according to log-start-offset-checkpoint")
                .isEqualTo(2);
        PartitionKey namesake = new PartitionKey(shared.cluster().clusterId(), UUID.randomUUID(), 0);
        assertThatIOException()
                .as("partition.metadata must tell a log from that of another topic with the same name")
                .isThrownBy(() -> logs().logStart(topic.name(), namesake))
                .withMessageContaining("its folder is not in");
    }

    /** The usual waits for tiering rely on these names themselves, so this test does without them. */
    @Test
    @Order(1)
    void namesFoldersAndSegments() throws IOException {
        TieredTopic topic = shared.create(TopicSpec.named("named", 1));
        write(topic, RECORDS);
        Path folder = broker(1).data().resolve("named-0");

        assertThat(logs().folders(topic.name(), keyOf(topic)))
                .as(
                        "the partition's folders among %s",
                        FileTrees.names(broker(1).data()))
                .hasSize(1);
        prepare("tier a topic", () -> topic.await(0, "tiered", TierOffsets::hasRemoteOnly));
        eventually(
                "the first segment file to be named after the first local offset",
                () -> assertThat(FileTrees.names(folder).stream().filter(name -> name.endsWith(".log")))
                        .startsWith(String.format(
                                Locale.ROOT, "%020d.log", topic.offsets(0).localStart())));
    }

    @Test
    @Order(2)
    void removesOldEpochsAtOnce() {
        TieredTopic topic = inThreeEpochs("epochs");
        assertThat(prepared("read Kafka's files", () -> startOfTheFirstEpoch(topic)))
                .as("the start of the first epoch after only the local copies were deleted")
                .isZero();

        for (long start : List.of(100L, SECOND_EPOCH + 10)) {
            deleteRecordsBefore(start, topic);
            assertTheEpochsFollow(topic);
        }

        prepare("make segments expire", () -> {
            topic.configure("retention.bytes", Integer.toString(3 * TopicSpec.SEGMENT_BYTES));
            topic.await(0, "shortened", now -> now.start() > THIRD_EPOCH);
        });
        assertTheEpochsFollow(topic);
    }

    private void assertTheEpochsFollow(TieredTopic topic) {
        Awaitility.await("the first epoch in leader-epoch-checkpoint to start at the log start offset")
                .atMost(AT_ONCE)
                .untilAsserted(() -> assertThat(startOfTheFirstEpoch(topic))
                        .isEqualTo(topic.offsets(0).start()));
    }

    /** Outside the broker there are no metrics, so the plugin's code takes the offset from the epochs. */
    private long startOfTheFirstEpoch(TieredTopic topic) throws IOException {
        return logs().logStart(topic.name(), keyOf(topic)).offset();
    }

    @Test
    void namesTheEpochOfATieredStart() {
        TieredTopic topic = inThreeEpochs("with-epoch");
        int secondEpoch = epochFrom(SECOND_EPOCH, topic);
        assertThat(epochOfTheStart(topic)).as("the leader epoch of offset 0").contains(0);

        deleteRecordsBefore(SECOND_EPOCH + 10, topic);

        assertThat(epochOfTheStart(topic))
                .as("the leader epoch of the log start offset after a deletion")
                .contains(secondEpoch);
    }

    @Test
    void tellsWhereAllEpochsEndInOneRequest() {
        TieredTopic topic = inThreeEpochs("epoch-ends");
        KafkaConnection connection = new KafkaConnection(shared.cluster().bootstrapServers(), new Properties());

        try (Brokers brokers = new KafkaBrokers(connection, notice -> {})) {
            LeaderLog log = LeaderLog.ask(brokers, topic.partition(0)).orFail("read the leader epochs");

            assertThat(log.epochEnds())
                    .as("the end of each leader epoch")
                    .containsExactly(
                            Map.entry(0, 200L),
                            Map.entry(epochFrom(SECOND_EPOCH, topic), 400L),
                            Map.entry(log.epochEnds().lastKey(), 600L));
        }
    }

    /** After a kill, the broker recovers its epochs from the records on its disk. */
    @Test
    void namesNoEpochForAStartThatItCannotServe() {
        TieredTopic topic = tiered("without-epoch", 1);
        prepare("make a broker lose its leader epochs", () -> {
            broker(1).kill();
            Files.delete(broker(1).data().resolve("without-epoch-0/leader-epoch-checkpoint"));
            shared.withAllBrokers();
            assertThat(topic.awaitTiered(0).start()).as("the log start offset").isZero();
        });

        assertThat(epochOfTheStart(topic))
                .as("the leader epoch of a log start offset that lies before the leader's epochs")
                .isEmpty();
        try (Ledger ledger = new Ledger(topic, 0)) {
            assertThatThrownBy(ledger::verify, "a fetch from an offset without a leader epoch")
                    .isInstanceOf(OffsetOutOfRangeException.class);
        }
    }

    private static Optional<Integer> epochOfTheStart(TieredTopic topic) {
        var earliest = topic.cluster().admin().listOffsets(Map.of(topic.partition(0), OffsetSpec.earliest()));
        return Kafka.answer(earliest.partitionResult(topic.partition(0)), "asking for the log start offset")
                .leaderEpoch();
    }

    /** The broker gets a new first log directory, and so a new journal, which takes a watermark from the second. */
    @Test
    void namesEachLogDirectory() throws IOException {
        Broker broker = broker(1);
        TieredTopic topic = tiered("second", 1);
        stop(broker);
        long lastRemoteOffset = prepared(
                "read Kafka's files",
                () -> logs().lastRemoteOffset(topic.name(), keyOf(topic)).offset());
        Path first = formattedLike(broker.data());
        broker.configure("log.dirs", first + "," + broker.data());
        broker.configure("metadata.log.dir", broker.data().toString());
        try {
            shared.withAllBrokers();
            awaitCall(topic, 1, Kind.LIST);

            explained(
                    "the plugin has not found a log in the broker's second log directory, which an MBean should name",
                    () -> eventually(
                            "a watermark in the new journal",
                            () -> assertThat(first.resolve("shelfmark-journal"))
                                    .content()
                                    .containsPattern(
                                            "WATERMARK " + topic.id() + " 0 \\d+ 0 0:" + lastRemoteOffset + " ")));
        } finally {
            broker.configure("log.dirs", broker.data().toString());
            stop(broker);
        }
        LogDirectories elsewhere = new LogDirectories(first.resolveSibling("elsewhere"), broker.id());
        for (Path directory : List.of(first, broker.data())) {
            assertThat(elsewhere.containing(directory.resolve("state")))
                    .withFailMessage("a log directory has no file recovery-point-offset-checkpoint")
                    .isPresent();
        }
    }

    @Test
    @Order(3)
    void showsEachLogInMBeans() {
        TieredTopic topic = tiered("measured", 1);
        // Now the log starts neither at 0 nor with its local segments, of which there are several.
        topic.configure("local.retention.bytes", "-2");
        deleteRecordsBefore(200, topic);
        write(topic, RECORDS);
        awaitCall(topic, 1, Kind.METRICS);

        eventually("the MBeans kafka.log:type=Log to describe the log", () -> {
            List<Call> readings = calls(topic).of(Kind.METRICS);
            assertThat(readings.get(readings.size() - 1).detail())
                    .isEqualTo(LogMetricsReader.describe(
                            200,
                            2 * RECORDS,
                            broker(1).baseOffsets(topic.partition(0)).size(),
                            RetentionBySizeBrokerTest.localBytes(topic)));
        });
    }

    @Test
    void marksAbandonedFolders() {
        TieredTopic deleted = markedTopic("deleted");
        TieredTopic stray = markedTopic("stray");

        Ending.TOPIC_DELETED.bringAbout(deleted);
        assertIsAbandoned(deleted);

        stop(broker(1));
        Ending.TOPIC_DELETED.bringAbout(stray);
        shared.withAllBrokers();
        assertIsAbandoned(stray);
    }

    /** Puts a file into the partition's folder, by which we find that folder under any name. */
    private TieredTopic markedTopic(String name) {
        TieredTopic topic = shared.create(TopicSpec.named(name, 1));
        write(topic, 10);
        prepare(
                "find a partition's folder",
                () -> Files.createFile(broker(1).data().resolve(name + "-0").resolve("mark-of-" + name)));
        return topic;
    }

    /** A folder that has gone altogether can mislead nobody. */
    private void assertIsAbandoned(TieredTopic topic) {
        Path data = broker(1).data();
        eventually(
                "the folder of the deleted topic '" + topic.name() + "' to end in -stray or -delete",
                () -> assertThat(FileTrees.names(data).stream()
                                .filter(name -> Files.exists(data.resolve(name).resolve("mark-of-" + topic.name()))))
                        .filteredOn(name -> !name.matches(topic.name() + "-0\\.[^.-]+-(stray|delete)"))
                        .as("its folders with other names")
                        .isEmpty());
    }

    private LogDirectories logs() {
        return new LogDirectories(broker(1).data(), 1);
    }
}
