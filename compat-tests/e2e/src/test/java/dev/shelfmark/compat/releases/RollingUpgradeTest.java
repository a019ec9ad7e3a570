package dev.shelfmark.compat.releases;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerHeartbeat.Mode;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The plugins of the previous release and of this build share a catalogue under load, and then it is upgraded. */
@Tag("long")
class RollingUpgradeTest {

    private static final String CLUSTER = "rolling";
    private static final ConditionFactory SOON = await().atMost(Duration.ofMinutes(1));
    private static final Callable<RemoteLogMetadataManager> THIS_BUILD = CatalogueRemoteLogMetadataManager::new;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final TopicIdPartition orders = partition("orders");
    private final Path scratch;

    /** The brokers that take part in the load. */
    private final Map<Integer, RemoteLogMetadataManager> working = new TreeMap<>();

    /** Held for each step of the load, so that a broker stops between two. */
    private final Lock step = new ReentrantLock(true);

    private final AtomicInteger uploads = new AtomicInteger();
    private Map<String, String> moreSettings = Map.of();
    private CompletableFuture<Void> load = new CompletableFuture<>();

    RollingUpgradeTest(@TempDir Path scratch) {
        this.scratch = scratch;
    }

    @AfterEach
    void closeAll() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdbc", "dynamodb"})
    void bothBuildsShareTheCatalogueDuringARollingRestart(String store) throws Exception {
        URLClassLoader release = closeLater(PreviousRelease.load(store));
        Callable<RemoteLogMetadataManager> old = () -> PreviousRelease.plugin(release);
        CatalogueServer catalogue = releasedCatalogue(store);
        StoreAdministration administration = closeLater(catalogue.administration());
        RemoteLogMetadataManager first = restart(1, old, catalogue);
        TopicIdPartition writtenByOld = uploadTo(restart(2, old, catalogue));
        startLoad();
        awaitOldBrokers(administration, 2);

        restart(2, THIS_BUILD, catalogue);
        awaitOldBrokers(administration, 1);
        // A downgrade, which is allowed until the schema is upgraded.
        restart(2, old, catalogue);
        awaitOldBrokers(administration, 2);
        RemoteLogMetadataManager second = restart(2, THIS_BUILD, catalogue);
        awaitOldBrokers(administration, 1);

        TopicIdPartition foundByOld = uploadTo(first);
        loseHead(catalogue, foundByOld);
        awaitRefused(first, foundByOld, "rolled back");

        // The old release has left a version, and no rows to replay. It follows the new leader's quarantine.
        loseHead(catalogue, writtenByOld);
        second.onPartitionLeadershipChanges(Set.of(writtenByOld), Set.of());
        awaitRefused(second, writtenByOld, "has lost commits");
        awaitRefused(first, writtenByOld, "rolled back");

        if (catalogue instanceof JdbcCatalogue) {
            assertThat(shelfmark("upgrade-schema").exits(1).output())
                    .contains("still run release 0.2: broker 1 of cluster " + CLUSTER + ".");
            assertThat(administration.schema().current()).isEqualTo(2);
        }

        awaitRefused(restart(1, THIS_BUILD, catalogue), foundByOld, "has lost commits");
        awaitOldBrokers(administration, 0);
        shelfmark("upgrade-schema").exits(0);
        awaitUploads();
        assertThat(administration.schema().pending()).isEmpty();
        assertThat(betweenSteps(() -> stampsOfEachBroker(catalogue)))
                .doesNotHaveDuplicates()
                .doesNotContain(CommitId.NO_STAMP);

        stopLoad();
        RemoteLogMetadataManager added = ready(start(THIS_BUILD, catalogue, 3));
        SOON.ignoreExceptionsInstanceOf(RetriableException.class)
                .untilAsserted(() -> assertThat(added.listRemoteLogSegments(orders))
                        .toIterable()
                        .hasSize(uploads.get())
                        .allMatch(segment -> segment.state() == COPY_SEGMENT_FINISHED));
        awaitRefused(second, writtenByOld, "has lost commits");
    }

    /** Broker 1 is in bridge mode with the previous release. Broker 2 was upgraded, and has kept that setting. */
    @Test
    void aMigrationThatWasBegunWithThePreviousReleaseIsFinishedByBothBuilds() throws Exception {
        URLClassLoader release = closeLater(PreviousRelease.load("jdbc"));
        CatalogueServer catalogue = releasedCatalogue("jdbc");
        StoreAdministration administration = closeLater(catalogue.administration());
        put(administration, ClusterState.IMPORTING, CatalogueCondition.ORDINARY);
        moreSettings = Map.of(
                "migration.mode", "bridge", "remote.log.metadata.common.client.bootstrap.servers", "localhost:1");
        RemoteLogMetadataManager old = start(() -> PreviousRelease.plugin(release), catalogue, 1);
        RemoteLogMetadataManager upgraded = start(THIS_BUILD, catalogue, 2);
        awaitRefused(upgraded, orders, "metadata topic is the source of truth");

        // This is all that the command of either release asks of the brokers before it cuts over.
        long draining = put(administration, ClusterState.DRAINING_TO_READY, CatalogueCondition.ORDINARY);
        SOON.untilAsserted(() -> assertThat(administration.heartbeats(CLUSTER))
                .extracting(BrokerHeartbeat::mode, BrokerHeartbeat::acknowledgedRevision)
                .containsExactly(tuple(Mode.BRIDGE, draining), tuple(Mode.BRIDGE, draining)));

        long ready = put(administration, ClusterState.READY, CatalogueCondition.ORDINARY);
        working.putAll(Map.of(1, ready(old), 2, ready(upgraded)));
        SOON.untilAsserted(() -> assertThat(administration.heartbeats(CLUSTER))
                .as("the previous release's rollback drains only if every broker reports bridge mode")
                .extracting(BrokerHeartbeat::mode, BrokerHeartbeat::acknowledgedRevision)
                .containsExactly(tuple(Mode.BRIDGE, ready), tuple(Mode.CATALOGUE, ready)));
        startLoad();
        awaitUploads();
        stopLoad();

        put(administration, ClusterState.READY, CatalogueCondition.PREPARING_ROLLBACK);
        awaitRefused(old, orders, "preparing_rollback");
    }

    /** Writes the next revision of the cluster's record, and returns it. */
    private static long put(StoreAdministration administration, ClusterState state, CatalogueCondition condition) {
        long revision = administration.cluster(CLUSTER).orElseThrow().revision() + 1;
        assertThat(administration.putCluster(
                        new ClusterRecord(CLUSTER, state, revision, Instant.EPOCH, "test", "", condition)))
                .isTrue();
        return revision;
    }

    /** Returns the partition's stamp now, and after an upload of each broker. */
    private List<Long> stampsOfEachBroker(CatalogueServer catalogue) throws Exception {
        PartitionKey key = KafkaMapping.key(CLUSTER, orders);
        List<Long> stamps =
                new ArrayList<>(List.of(catalogue.head(key).lastCommit().stamp()));
        for (int i = 0; i < working.size(); i++) {
            assertThat(uploadAndRead()).isTrue();
            stamps.add(catalogue.head(key).lastCommit().stamp());
        }
        return stamps;
    }

    /** Stops a broker if it runs, and starts it with a build. The other one works on. */
    private RemoteLogMetadataManager restart(
            int id, Callable<RemoteLogMetadataManager> build, CatalogueServer catalogue) throws Exception {
        RemoteLogMetadataManager before = betweenSteps(() -> working.remove(id));
        if (before != null) {
            before.close();
        }
        RemoteLogMetadataManager broker = ready(start(build, catalogue, id));
        betweenSteps(() -> working.put(id, broker));
        return broker;
    }

    private <T> T betweenSteps(Callable<T> change) throws Exception {
        step.lock();
        try {
            return change.call();
        } finally {
            step.unlock();
        }
    }

    private void startLoad() {
        load = CompletableFuture.runAsync(
                () -> {
                    try {
                        while (betweenSteps(this::uploadAndRead)) {
                            Thread.sleep(10);
                        }
                    } catch (Exception e) {
                        throw new IllegalStateException("the load has failed", e);
                    }
                },
                task -> new Thread(task, "kafka-rlm-copy-thread-pool-0").start());
        closeLater(this::stopLoad);
    }

    /** The brokers take turns to upload a segment, and all must find it at once. Returns false if there are none. */
    private boolean uploadAndRead() throws Exception {
        List<RemoteLogMetadataManager> brokers = List.copyOf(working.values());
        if (brokers.isEmpty()) {
            return false;
        }
        int number = uploads.get();
        UpgradeTest.upload(brokers.get(number % brokers.size()), orders, number, COPY_SEGMENT_FINISHED);
        for (RemoteLogMetadataManager broker : brokers) {
            assertThat(broker.remoteLogSegmentMetadata(orders, number, 100L * number))
                    .isPresent();
        }
        uploads.incrementAndGet();
        return true;
    }

    private void awaitUploads() {
        int before = uploads.get();
        SOON.until(() -> load.isDone() || uploads.get() >= before + 4);
        assertThat(load).isNotDone();
    }

    private void stopLoad() throws Exception {
        betweenSteps(() -> working.keySet().removeIf(id -> true));
        load.get(1, TimeUnit.MINUTES);
    }

    private CatalogueServer releasedCatalogue(String store) throws Exception {
        CatalogueServer catalogue = closeLater(PreviousRelease.catalogue(store, CLUSTER, scratch));
        ShelfmarkCommand unused = ShelfmarkCommand.in(scratch, catalogue.ownerSettings(), "");
        return catalogue;
    }

    /** Returns a new partition, in which this broker has begun an upload. */
    private static TopicIdPartition uploadTo(RemoteLogMetadataManager broker) throws Exception {
        TopicIdPartition partition = partition("lost");
        broker.onPartitionLeadershipChanges(Set.of(), Set.of(partition));
        UpgradeTest.upload(broker, partition, 0);
        return partition;
    }

    private static void loseHead(CatalogueServer catalogue, TopicIdPartition partition) {
        catalogue.loseHead(KafkaMapping.key(CLUSTER, partition));
    }

    private RemoteLogMetadataManager start(Callable<RemoteLogMetadataManager> build, CatalogueServer catalogue, int id)
            throws Exception {
        Path logs = Files.createDirectories(scratch.resolve("broker-" + id));
        Map<String, Object> settings = new HashMap<>(catalogue.brokerSettings());
        settings.putAll(Map.of("cluster.id", CLUSTER, "broker.id", id, "log.dir", logs.toString()));
        settings.put("cluster.state.poll.ms", "300");
        settings.putAll(moreSettings);
        RemoteLogMetadataManager broker = closeLater(build.call());
        // As Kafka does for a plugin with a class path of its own.
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(broker.getClass().getClassLoader());
        try {
            broker.configure(settings);
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
        return broker;
    }

    private RemoteLogMetadataManager ready(RemoteLogMetadataManager broker) {
        SOON.until(() -> broker.isReady(orders));
        return broker;
    }

    private static void awaitRefused(RemoteLogMetadataManager broker, TopicIdPartition partition, String inMessage) {
        SOON.untilAsserted(() -> assertThatThrownBy(() -> broker.remoteLogSegmentMetadata(partition, 0, 0))
                .isInstanceOf(RetriableException.class)
                .hasMessageContaining(inMessage));
    }

    /** Waits until both brokers have a heartbeat, and this many are of the previous release, and the load goes on. */
    private void awaitOldBrokers(StoreAdministration administration, int old) {
        SOON.untilAsserted(() -> assertThat(administration.heartbeats(CLUSTER))
                .hasSize(2)
                .map(BrokerHeartbeat::version)
                .filteredOn(PreviousRelease.VERSION::equals)
                .hasSize(old));
        awaitUploads();
    }

    private ShelfmarkCommand.Result shelfmark(String command) {
        return ShelfmarkCommand.inProcess(
                Clock.systemUTC(),
                command,
                "--config",
                scratch.resolve(ShelfmarkCommand.CONFIG).toString());
    }

    private static TopicIdPartition partition(String topic) {
        return new TopicIdPartition(Uuid.randomUuid(), 0, topic);
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        opened.push(resource);
        return resource;
    }
}
