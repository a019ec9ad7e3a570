package dev.shelfmark.compat.broker.assumptions;

import static dev.shelfmark.compat.versions.NotTested.prepare;
import static dev.shelfmark.compat.versions.NotTested.prepared;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.retention.RetentionBySizeBrokerTest;
import dev.shelfmark.compat.broker.stores.Consumers;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.compat.versions.NotTested;
import dev.shelfmark.compat.versions.TestKafka;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.awaitility.core.ThrowingRunnable;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of the Kafka whose assumptions are being tested, with a catalogue. Both start on first use. If they cannot,
 * every use throws {@link NotTested} at once. The logs outlast the cluster.
 */
public final class ClusterUnderTest implements AutoCloseable {
    private final KafkaDistribution kafka;
    private final Path logs;
    private final Function<ClusterUnderTest, TestCluster> starter;
    private @Nullable JdbcCatalogue catalogue;
    private @Nullable TestCluster cluster;
    private @Nullable NotTested obstacle;
    private boolean hasTiered;

    public ClusterUnderTest(KafkaDistribution kafka, String name, Function<ClusterUnderTest, TestCluster> starter) {
        String ofTheBuild = "target/kafka-logs/" + kafka.directory().getFileName();
        this.kafka = kafka;
        this.logs = Path.of(System.getProperty(TestKafka.LOGS_PROPERTY, ofTheBuild), name)
                .toAbsolutePath();
        this.starter = starter;
    }

    /** One broker that keeps its metadata in Kafka's topic. */
    static ClusterUnderTest withKafkasManager(KafkaDistribution kafka, String name) {
        return new ClusterUnderTest(
                kafka, name, unused -> TestCluster.builder().kafka(kafka).start());
    }

    /** Two brokers with the plugin, whose calls are recorded. */
    static ClusterUnderTest withThePlugin(KafkaDistribution kafka) {
        return new ClusterUnderTest(kafka, "plugin", ClusterUnderTest::startWithThePlugin);
    }

    private TestCluster startWithThePlugin() {
        String classPath = catalogue().pluginDirectory() + "/*" + File.pathSeparator
                + Checkout.classPathOf(Call.class, Kafka.class);
        return TestCluster.builder()
                .kafka(kafka)
                .brokers(2)
                .catalogue(catalogue().brokerProperties())
                .brokerConfig("remote.log.metadata.manager.class.name", RecordingManager.class.getName())
                .brokerConfig("remote.log.metadata.manager.class.path", classPath)
                .jvmOption("-D" + RecordingManager.DIRECTORY_PROPERTY + "=" + logs)
                .brokerConfig(RetentionBySizeBrokerTest.SHORT_WRITE_TIMEOUT)
                .brokerConfig(Consumers.ONE_COORDINATOR)
                // So that the tests can find the folder of a deleted log.
                .brokerConfig("log.segment.delete.delay.ms", "3600000")
                .startAfter(this::registerAsImported);
    }

    /** In a cluster that is registered as new, one file in an unknown format would pause tiered storage for all tests. */
    private void registerAsImported(String clusterId) {
        try (StoreAdministration administration = catalogue().administration()) {
            if (!administration.putCluster(
                    new ClusterRecord(clusterId, ClusterState.READY, 1, Instant.now(), "test", ""))) {
                throw new IllegalStateException("cluster " + clusterId + " is already registered");
            }
        }
    }

    public KafkaDistribution kafka() {
        return kafka;
    }

    public JdbcCatalogue catalogue() {
        if (catalogue == null) {
            catalogue = prepared("start PostgreSQL", JdbcCatalogue::start);
        }
        return catalogue;
    }

    public TestCluster cluster() {
        if (cluster == null) {
            throwIfBlocked();
            try {
                cluster = prepared("start a cluster", () -> {
                    FileTrees.delete(logs);
                    Files.createDirectories(logs);
                    return starter.apply(this);
                });
            } catch (NotTested e) {
                obstacle = e;
                throw e;
            }
        }
        return cluster;
    }

    /** Returns the cluster after starting the brokers that an earlier test has stopped. */
    public TestCluster withAllBrokers() {
        List<Broker> stopped =
                cluster().brokers().stream().filter(broker -> !broker.alive()).toList();
        prepare("restart a broker", () -> {
            stopped.forEach(Broker::start);
            stopped.forEach(cluster()::awaitUp);
        });
        return cluster();
    }

    public TieredTopic create(TopicSpec spec) {
        return prepared("create a topic", () -> withAllBrokers().create(kafka.suiting(spec)));
    }

    /** Waits until all but the active segment is in the remote tier only. */
    void awaitTiered(TieredTopic topic) {
        awaitTiering(() -> topic.awaitTiered(0));
    }

    /** Waits until all but the active segment is in the remote tier. */
    void awaitUploads(TieredTopic topic) {
        awaitTiering(() -> topic.await(
                0,
                "uploaded",
                now -> topic.leader(0).baseOffsets(topic.partition(0)).stream()
                        .max(Long::compare)
                        .equals(Optional.of(now.latestTiered() + 1))));
    }

    /** If tiering has never worked, no later test waits for it again. */
    private void awaitTiering(ThrowingRunnable wait) {
        throwIfBlocked();
        try {
            prepare("tier a topic", wait);
            hasTiered = true;
        } catch (NotTested e) {
            obstacle = hasTiered ? null : e;
            throw e;
        }
    }

    private void throwIfBlocked() {
        if (obstacle != null) {
            throw new NotTested(String.valueOf(obstacle.getMessage()), obstacle);
        }
    }

    CallLog calls(String topic) {
        return new CallLog(logs, topic);
    }

    List<Call> callsAboutAllTopics() {
        return CallLog.ofAllTopics(logs);
    }

    /**
     * Ends all faults and deletes all topics. After a failure a broker may be stuck, which would hide the results of the
     * other tests, so the next test then gets new processes.
     */
    void reset(boolean hasFailed) {
        TestCluster started = cluster;
        if (started == null) {
            return;
        }
        CallLog.releaseAll(logs);
        started.brokers().forEach(broker -> broker.storage().release(StoragePoint.BEFORE_DELETE));
        List<Broker> running = started.brokers().stream().filter(Broker::alive).toList();
        try {
            if (!running.isEmpty()) {
                prepare("delete its topics", () -> deleteTopics(started.admin()));
            }
        } finally {
            if (hasFailed && obstacle == null) {
                running.forEach(Broker::kill);
            }
        }
    }

    /** A broker that lags behind may still list a topic that the previous test has deleted. */
    private static void deleteTopics(Admin admin) {
        for (String topic : Kafka.answer(admin.listTopics().names(), "listing the topics")) {
            KafkaFuture<Void> deletion = admin.deleteTopics(Set.of(topic)).all();
            Kafka.answer(Kafka.unlessRepeated(deletion, UnknownTopicOrPartitionException.class), "deleting " + topic);
        }
    }

    /** Copies a node's log to where it outlasts the cluster. */
    void keepLog(Broker node) {
        Path copy = logs.resolve(node.log().getName(node.log().getNameCount() - 2) + ".log");
        try {
            Files.copy(node.log(), copy, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot copy the log of " + node + " to " + copy, e);
        }
    }

    @Override
    public void close() {
        JdbcCatalogue database = catalogue;
        TestCluster started = cluster;
        try (database;
                started) {
            if (started != null) {
                started.nodes().forEach(this::keepLog);
            }
        }
    }

    @Override
    public String toString() {
        return kafka.toString();
    }
}
