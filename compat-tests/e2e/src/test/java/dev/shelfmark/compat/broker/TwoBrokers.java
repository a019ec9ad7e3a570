package dev.shelfmark.compat.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.CoordinationState;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/**
 * Two brokers, a controller and a catalogue that tests share. Each test uses its own topics and restarts any broker
 * that it kills.
 */
public final class TwoBrokers implements AutoCloseable {

    private static final Duration SETTLED = Duration.ofSeconds(60);

    private final CatalogueServer catalogue;
    private final TestCluster cluster;

    private TwoBrokers(CatalogueServer catalogue, TestCluster cluster) {
        this.catalogue = catalogue;
        this.cluster = cluster;
    }

    public static TwoBrokers start(Supplier<CatalogueServer> store) {
        CatalogueServer catalogue = store.get();
        try {
            TestCluster.Builder builder = TestCluster.builder().brokers(2).catalogue(catalogue.brokerProperties());
            TestCluster cluster = builder.startAsNew(catalogue);

            return new TwoBrokers(catalogue, cluster);
        } catch (RuntimeException e) {
            catalogue.close();
            throw e;
        }
    }

    public TestCluster cluster() {
        return cluster;
    }

    public CatalogueServer catalogue() {
        return catalogue;
    }

    public Broker broker(int id) {
        return cluster.broker(id);
    }

    public TieredTopic create(TopicSpec spec) {
        return cluster.create(spec);
    }

    /** Removes the partition's summary from the catalogue, by hand. */
    public void loseSummary(TieredTopic topic) {
        catalogue.loseSummary(
                KafkaMapping.key(cluster.clusterId(), new TopicIdPartition(topic.id(), topic.partition(0))));
    }

    /** Removes the highest offset of the partition's first epoch from the catalogue, by hand. */
    public void loseHighestOffset(TieredTopic topic) {
        catalogue.loseHighestOffset(
                KafkaMapping.key(cluster.clusterId(), new TopicIdPartition(topic.id(), topic.partition(0))), 0);
    }

    /** Returns the packaged command, with the owner's login. */
    public CoordinationState coordination() {
        try (StoreAdministration administration = catalogue.administration()) {
            return administration.coordination(cluster.clusterId()).orElseThrow();
        }
    }

    public ShelfmarkCommand command() {
        return ShelfmarkCommand.in(
                cluster.directory().resolve("tool"), catalogue.ownerSettings(), cluster.bootstrapServers());
    }

    /** Runs a command for one topic, with the owner's login, the brokers and the bucket. */
    public ShelfmarkCommand.Result shelfmark(String command, TieredTopic topic) {
        Path tool = command().directory();
        String line = command + " --topic " + topic.name() + " --config " + tool.resolve(ShelfmarkCommand.CONFIG)
                + " --bootstrap-server " + cluster.bootstrapServers() + " --bucket "
                + cluster.remoteTier().toAbsolutePath() + " --aiven-custom-metadata REMOTE_SIZE,OBJECT_KEY";
        return ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" ", -1));
    }

    /** Every record that the catalogue has of a partition, those of deleted segments included. */
    public List<SegmentRecord> records(TieredTopic topic) {
        return catalogue.records(cluster.clusterId(), topic.id(), 0);
    }

    public Set<String> ids(TieredTopic topic, SegmentState state) {
        return records(topic).stream()
                .filter(record -> record.state() == state)
                .map(record -> TextualId.of(record.segmentId()))
                .collect(Collectors.toSet());
    }

    /** Asserts that each object has a record, and each readable segment an object. */
    public void assertCatalogueMatchesRemoteTier(TieredTopic topic) {
        Set<String> live = records(topic).stream()
                .filter(record -> record.state().live())
                .map(record -> TextualId.of(record.segmentId()))
                .collect(Collectors.toSet());
        assertThat(live).as("objects of %s that the catalogue knows", topic).containsAll(topic.remoteSegments(0));
        assertThat(topic.remoteSegments(0))
                .as("objects of %s", topic)
                .containsAll(ids(topic, SegmentState.COPY_SEGMENT_FINISHED));
    }

    /** Asserts that no replica of a topic is reported as late or unexamined for longer than a join takes. */
    public void assertAllReplicasAreWhole(TieredTopic topic) {
        String line = "replicas --topic " + topic.name() + " --bootstrap-server " + cluster.bootstrapServers();
        ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" ", -1)).exits(0);
    }

    /** Waits until a partition has no objects and only records of deleted segments. */
    public void awaitAllDeleted(TieredTopic topic) {
        eventually("every remote segment of " + topic + " to be deleted", () -> {
            assertThat(topic.remoteSegments(0)).isEmpty();
            assertThat(records(topic))
                    .isNotEmpty()
                    .allSatisfy(record -> assertThat(record.state()).isEqualTo(SegmentState.DELETE_SEGMENT_FINISHED));
        });
    }

    public static void eventually(String what, ThrowingRunnable assertion) {
        Awaitility.await(what)
                .atMost(SETTLED)
                .pollInterval(Duration.ofMillis(200))
                .untilAsserted(assertion);
    }

    @Override
    public void close() {
        cluster.close();
        catalogue.close();
    }
}
