package dev.shelfmark.compat.broker.assumptions;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static dev.shelfmark.compat.versions.NotTested.prepare;
import static dev.shelfmark.compat.versions.Reasons.explained;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.migration.MigrationBrokerTest;
import dev.shelfmark.compat.broker.topicbased.GoldenTopics;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.tool.migrate.importer.EventDecoder;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What we assume about Kafka's own manager, on the releases of {@link KafkaVersionsBrokerTest}. Each test has a broker to
 * itself, because it leaves the metadata topic in a state that the others cannot use.
 */
@Tag("long-kafka")
@Timeout(900)
@ParameterizedClass(name = "{0}")
@MethodSource("dev.shelfmark.compat.broker.assumptions.KafkaVersionsBrokerTest#kafkas")
@Execution(ExecutionMode.CONCURRENT)
final class OwnManagerBrokerTest {
    private static final int RECORDS = 200;

    /** Enough that a change in how they are spread over the metadata topic shows. */
    private static final int PARTITIONS = 8;

    private static final String READING_THREAD = "RLMMConsumerTask";

    /** Outlasts a timeout of a minute, after which a manager might call itself ready or start to read again. */
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final KafkaDistribution kafka;

    OwnManagerBrokerTest(KafkaDistribution kafka) {
        this.kafka = kafka;
    }

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    @Test
    void stopsAtTheCutoverMarker() {
        try (ClusterUnderTest own = ClusterUnderTest.withKafkasManager(kafka, "cutover-marker")) {
            TieredTopic topic = own.create(TopicSpec.named("outdated", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                KafkaScenarios.write(ledger, RECORDS);
                own.awaitTiered(topic);
                Set<String> objects = topic.remoteSegments(0);
                Broker broker = own.cluster().broker(1);
                prepare(
                        "find the thread that reads the metadata topic",
                        () -> assertThat(broker.threadNames())
                                .withFailMessage("no thread is called " + READING_THREAD)
                                .anyMatch(name -> name.contains(READING_THREAD)));
                prepare("write the cutover marker", () -> {
                    try (Brokers brokers = connect(own.cluster())) {
                        CutoverMarker.put(
                                brokers, brokers.metadataTopic().describe().orElseThrow(), () -> {});
                    }
                });
                assertStopsReading(broker);
                KafkaScenarios.stop(broker);
                int earlierRefusals = refusals(broker);
                own.withAllBrokers();
                KafkaScenarios.write(ledger, RECORDS);

                Awaitility.await("Kafka's own manager to meet the cutover marker")
                        .atMost(Duration.ofMinutes(2))
                        .until(() -> refusals(broker) > earlierRefusals || readsTieredRecords(ledger));

                assertStopsReading(broker);
                int reports = GoldenTopics.records(own.cluster()).size();
                // A new partition makes the manager reconsider what it has to read.
                KafkaScenarios.write(own.create(TopicSpec.named("later", 1)), RECORDS);
                Awaitility.await("the broker to leave its tiered records alone after the cutover marker")
                        .during(PATIENCE)
                        .atMost(PATIENCE.multipliedBy(2))
                        .pollInterval(Duration.ofSeconds(2))
                        .untilAsserted(() -> {
                            assertThat(topic.offsets(0).start())
                                    .as("the log start offset")
                                    .isZero();
                            assertThat(topic.remoteSegments(0))
                                    .withFailMessage("the broker has uploaded or deleted segments")
                                    .isEqualTo(objects);
                        });
                assertThat(GoldenTopics.records(own.cluster()))
                        .withFailMessage(
                                "Kafka's own manager has become ready after the cutover marker, and has written to its topic")
                        .hasSize(reports);
                explained(
                        "after the cutover marker, Kafka's own manager does not keep consumers of tiered records waiting",
                        () -> assertThat(ledger.attempt(0, Duration.ofSeconds(10)))
                                .isZero());
                assertStopsReading(broker);
            }
        }
    }

    /** No wait can show that a thread will never get past the marker, but the thread's end does. */
    private static void assertStopsReading(Broker broker) {
        Awaitility.await("Kafka's own manager to stop reading its topic at the cutover marker")
                .atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofSeconds(2))
                .untilAsserted(() -> assertThat(broker.threadNames())
                        .withFailMessage("its thread %s is still running, so it may skip the marker", READING_THREAD)
                        .noneMatch(name -> name.contains(READING_THREAD)));
    }

    /** The guides quote this line. */
    private static int refusals(Broker broker) {
        return broker.logLines("unknown frame version 83").size();
    }

    private static boolean readsTieredRecords(Ledger ledger) {
        return ledger.attempt(0, Duration.ofSeconds(1)) > 0;
    }

    /** The plugin creates Kafka's own manager twice: for the time before the cutover, and after the rollback. */
    @Test
    void worksInsideThePlugin() {
        try (ClusterUnderTest own = ClusterUnderTest.withKafkasManager(kafka, "migration")) {
            TieredTopic topic = own.create(TopicSpec.named("migrated", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                KafkaScenarios.write(ledger, RECORDS);
                own.awaitTiered(topic);
                ShelfmarkCommand shelfmark = command(own);
                prepare(
                        "import the metadata topic",
                        () -> shelfmark.run("migrate", "--import-only").exits(0));
                Broker broker = own.cluster().broker(1);
                broker.useCatalogue(MigrationBrokerTest.withPlugin(own.catalogue(), TestCluster.KAFKAS_CATALOGUE));
                KafkaScenarios.stop(broker);
                own.withAllBrokers();

                tierMore(topic, ledger, "through Kafka's own manager inside the plugin");
                shelfmark.run("migrate", "--yes", "--deadline", "2m").exits(0);
                prepare("tier into the catalogue", () -> tierMore(topic, ledger, "after the cutover"));
                shelfmark.run("rollback", "--yes", "--deadline", "2m").exits(0);
                tierMore(topic, ledger, "after the rollback");
            }
        }
    }

    private static void tierMore(TieredTopic topic, Ledger ledger, String how) {
        int before = ledger.size();
        ledger.write(RECORDS);
        explained(
                "the broker uploads no segments " + how + "; the broker's log should say why",
                () -> topic.await(0, "tiered", now -> now.localStart() > before));
        explained("a consumer cannot read all tiered records " + how, ledger::verify);
    }

    @Test
    void keepsTheFormatOfItsTopic() {
        try (ClusterUnderTest own = ClusterUnderTest.withKafkasManager(kafka, "metadata-topic")) {
            TieredTopic kept = own.create(TopicSpec.named("kept", 1).partitions(PARTITIONS));
            for (int partition = PARTITIONS - 1; partition >= 0; partition--) {
                try (Ledger ledger = new Ledger(kept, partition)) {
                    KafkaScenarios.write(ledger, RECORDS);
                }
            }
            own.awaitTiered(kept);
            TieredTopic gone = own.create(TopicSpec.named("gone", 1));
            KafkaScenarios.write(gone, RECORDS);
            own.awaitTiered(gone);
            KafkaScenarios.Ending.TOPIC_DELETED.bringAbout(gone);
            prepare(
                    "delete a topic",
                    () -> eventually(
                            "its objects to go",
                            () -> assertThat(gone.remoteSegments(0)).isEmpty()));

            List<RemoteLogMetadata> events = readWithoutLoss(own.cluster());

            List<RemoteLogSegmentMetadata> uploads = ofType(RemoteLogSegmentMetadata.class, events)
                    .filter(upload -> upload.topicIdPartition().topicPartition().equals(kept.partition(0)))
                    .toList();
            explained(
                    "the uploads that the command reads from " + MetadataTopic.NAME
                            + " differ from what the broker has uploaded, so a field may have changed its place or meaning",
                    () -> assertThat(uploads)
                            .hasSameSizeAs(kept.remoteSegments(0))
                            .allSatisfy(upload -> assertIsAsUploaded(upload, kept)));
            explained(
                    "the states that the command reads from " + MetadataTopic.NAME
                            + " are not those that the segments have gone through",
                    () -> {
                        assertThat(statesOf(kept, events)).containsExactly(RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
                        eventually(
                                "the updates of a deleted topic",
                                () -> assertThat(statesOf(gone, readWithoutLoss(own.cluster())))
                                        .containsExactly(
                                                RemoteLogSegmentState.COPY_SEGMENT_FINISHED,
                                                RemoteLogSegmentState.DELETE_SEGMENT_STARTED,
                                                RemoteLogSegmentState.DELETE_SEGMENT_FINISHED));
                    });
        }
    }

    /** Reads the topic with the command's classes, which must write each record back as it was, and to where it was. */
    private static List<RemoteLogMetadata> readWithoutLoss(TestCluster cluster) {
        try (Brokers brokers = connect(cluster)) {
            MetadataTopic topic = brokers.metadataTopic()
                    .describe()
                    .orElseThrow(() -> new AssertionError("there is no topic " + MetadataTopic.NAME));
            assertThat(topic.settings().cleanupPolicy())
                    .as("the cleanup.policy of %s", MetadataTopic.NAME)
                    .isEqualTo("delete");
            return GoldenTopics.records(cluster).stream()
                    .map(record -> decode(record, topic))
                    .toList();
        }
    }

    private static RemoteLogMetadata decode(MetadataRecord record, MetadataTopic topic) {
        RemoteLogMetadata event = new EventDecoder(unreadable -> false)
                .decode(record, reason -> {})
                .orElseThrow(() -> new AssertionError(MetadataTopic.NAME + " has a record that is no change"))
                .metadata();
        assertThat(new RemoteLogMetadataSerde().serialize(event))
                .withFailMessage(
                        "a record of %s changes when the command reads it and writes it back, so it has a field or a version that the command does not know",
                        MetadataTopic.NAME)
                .isEqualTo(record.value());
        assertThat(record.partition())
                .as("the partition of %s that has the records of %s", MetadataTopic.NAME, event.topicIdPartition())
                .isEqualTo(topic.partitionOf(event.topicIdPartition()));
        return event;
    }

    /** The manifest has the values that the broker gave to the remote storage, so it shows if two fields change places. */
    private static void assertIsAsUploaded(RemoteLogSegmentMetadata upload, TieredTopic topic) {
        String manifest = String.format(
                Locale.ROOT,
                "%s-%s/0/%020d-%s.rsm-manifest",
                topic.name(),
                topic.id(),
                upload.startOffset(),
                upload.remoteLogSegmentId().id());
        assertThat(topic.cluster().remoteTier().resolve(manifest))
                .content()
                .contains(
                        "\"originalFileSize\":" + upload.segmentSizeInBytes() + ",",
                        "\"endOffset\":" + upload.endOffset() + ",",
                        "\"maxTimestampMs\":" + upload.maxTimestampMs() + ",",
                        "\"brokerId\":" + upload.brokerId() + ",",
                        "\"eventTimestampMs\":" + upload.eventTimestampMs() + ",",
                        "\"segmentLeaderEpochs\":{\"0\":"
                                + upload.segmentLeaderEpochs().get(0) + "}");
    }

    private static Stream<RemoteLogSegmentState> statesOf(TieredTopic topic, List<RemoteLogMetadata> events) {
        return ofType(RemoteLogSegmentMetadataUpdate.class, events)
                .filter(update -> update.topicIdPartition().topicId().equals(topic.id()))
                .map(RemoteLogSegmentMetadataUpdate::state)
                .distinct();
    }

    private static <T> Stream<T> ofType(Class<T> type, List<RemoteLogMetadata> events) {
        return events.stream().filter(type::isInstance).map(type::cast);
    }

    private static ShelfmarkCommand command(ClusterUnderTest own) {
        return ShelfmarkCommand.in(
                own.cluster().directory().resolve("tool"),
                own.catalogue().ownerSettings(),
                own.cluster().bootstrapServers());
    }

    private static Brokers connect(TestCluster cluster) {
        return new KafkaBrokers(new KafkaConnection(cluster.bootstrapServers(), new Properties()), notice -> {});
    }
}
