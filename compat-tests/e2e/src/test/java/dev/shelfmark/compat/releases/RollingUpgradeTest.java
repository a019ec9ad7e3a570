package dev.shelfmark.compat.releases;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerHeartbeat.Mode;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.RepairLock;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
@Tag("long-plugin")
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
        restart(1, old, catalogue);
        restart(2, old, catalogue);
        startLoad();
        awaitOldBrokers(administration, 2);

        restart(2, THIS_BUILD, catalogue);
        awaitOldBrokers(administration, 1);
        // A downgrade, which is allowed as long as the schema's version is the same.
        restart(2, old, catalogue);
        awaitOldBrokers(administration, 2);
        restart(2, THIS_BUILD, catalogue);
        awaitOldBrokers(administration, 1);

        // The schema's version stays the same, so both commands may run at any time, and an old broker may return.
        shelfmark("upgrade-schema").exits(0);
        restart(1, old, catalogue);
        awaitUploads();
        goBack(catalogue);
        awaitUploads();
        restart(1, THIS_BUILD, catalogue);
        awaitOldBrokers(administration, 0);
        shelfmark("upgrade-schema").exits(0);
        awaitUploads();
        assertThat(administration.schema().pending()).isEmpty();

        stopLoad();
        RemoteLogMetadataManager added = ready(start(THIS_BUILD, catalogue, 3));
        SOON.ignoreExceptionsInstanceOf(RetriableException.class)
                .untilAsserted(() -> assertThat(added.listRemoteLogSegments(orders))
                        .toIterable()
                        .hasSize(uploads.get())
                        .allMatch(segment -> segment.state() == COPY_SEGMENT_FINISHED));
        assertThat(administration.coordination(CLUSTER).orElseThrow().brokers())
                .allSatisfy(broker ->
                        assertThat(broker.status().quarantine().partitions()).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdbc", "dynamodb"})
    void bothBuildsFollowTheRepairLockOfThisBuildsCommand(String store) throws Exception {
        URLClassLoader release = closeLater(PreviousRelease.load(store));
        CatalogueServer catalogue = releasedCatalogue(store);
        StoreAdministration administration = closeLater(catalogue.administration());
        RemoteLogMetadataManager old = ready(start(() -> PreviousRelease.plugin(release), catalogue, 1));
        RemoteLogMetadataManager upgraded = ready(start(THIS_BUILD, catalogue, 2));
        PartitionKey key = KafkaMapping.key(CLUSTER, orders);
        QuarantinedPartition locked = new QuarantinedPartition(key, "orders", Quarantine.underRepair(Long.MAX_VALUE));

        assertThat(administration.putRepairLock(CLUSTER, new RepairLock(1, List.of(locked))))
                .isTrue();

        awaitRefused(old, orders, "repair");
        awaitRefused(upgraded, orders, "repair");
        SOON.untilAsserted(() -> assertThat(
                        administration.coordination(CLUSTER).orElseThrow().brokers())
                .map(broker -> broker.status().quarantine().acknowledgedLock())
                .containsExactly(1L, 1L));
    }

    @Test
    void aNewDatabaseHasTheSameTablesAndPrivilegesAsOneOfThePreviousRelease() throws Exception {
        JdbcCatalogue catalogue = closeLater(JdbcCatalogue.start());
        catalogue.createDatabase("previous");
        PreviousRelease.upgradeSchema(catalogue.ownerSettings("previous"), scratch);
        // Only the views differ, and the changelog says how to remove what they leave behind.
        goBack(catalogue);
        catalogue
                .server()
                .execute(
                        JdbcCatalogue.DATABASE,
                        "drop view shelfmark.quarantined_partition; drop function shelfmark.refuse_quarantined");

        assertThat(dump(catalogue, JdbcCatalogue.DATABASE, "--schema-only"))
                .contains("CREATE TABLE shelfmark.segment (", "GRANT SELECT ON TABLE shelfmark.cluster TO broker;")
                .containsExactlyElementsOf(dump(catalogue, "previous", "--schema-only"));
    }

    /** For example, someone restores a catalogue into a new database before all brokers have been upgraded. */
    @Test
    void thePreviousReleaseWorksWithANewDatabase() throws Exception {
        URLClassLoader release = closeLater(PreviousRelease.load("jdbc"));
        JdbcCatalogue catalogue = closeLater(JdbcCatalogue.start());
        catalogue.register(CLUSTER);
        restart(1, () -> PreviousRelease.plugin(release), catalogue);
        restart(2, THIS_BUILD, catalogue);
        startLoad();
        awaitUploads();

        goBack(catalogue);
        catalogue.migrate(catalogue.ownerSettings());

        awaitUploads();
        stopLoad();
    }

    /** Returns to the previous release's views as the guide says. */
    private void goBack(CatalogueServer catalogue) throws IOException {
        PreviousRelease.upgradeSchema(catalogue.ownerSettings(), scratch);
    }

    private List<String> dump(JdbcCatalogue catalogue, String database, String... options) throws IOException {
        assumeTrue(
                System.getenv("CI") != null
                        || Files.exists(catalogue.server().programs().resolve("pg_dump")),
                "left out: needs an installed PostgreSQL with pg_dump");
        return Dumps.pgDump(catalogue, database, scratch.resolve("dump.sql"), options);
    }

    /** Broker 1 runs the previous release, and broker 2 has been upgraded. */
    @Test
    void aMigrationThatWasBegunWithThePreviousReleaseIsFinishedByBothBuilds() throws Exception {
        URLClassLoader release = closeLater(PreviousRelease.load("jdbc"));
        CatalogueServer catalogue = releasedCatalogue("jdbc");
        StoreAdministration administration = closeLater(catalogue.administration());
        put(administration, ClusterState.IMPORTING, CatalogueCondition.ORDINARY);
        moreSettings = Map.of("remote.log.metadata.common.client.bootstrap.servers", "localhost:1");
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
                .extracting(BrokerHeartbeat::mode, BrokerHeartbeat::acknowledgedRevision)
                .containsExactly(tuple(Mode.CATALOGUE, ready), tuple(Mode.CATALOGUE, ready)));
        startLoad();
        awaitUploads();
        stopLoad();
    }

    /** Writes the next revision of the cluster's record, and returns it. */
    private static long put(StoreAdministration administration, ClusterState state, CatalogueCondition condition) {
        long revision = administration.cluster(CLUSTER).orElseThrow().revision() + 1;
        assertThat(administration.putCluster(
                        new ClusterRecord(CLUSTER, state, revision, Instant.EPOCH, "test", "", condition)))
                .isTrue();
        return revision;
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
