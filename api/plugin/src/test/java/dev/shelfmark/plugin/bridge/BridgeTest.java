package dev.shelfmark.plugin.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.DirectReads;
import dev.shelfmark.Plugins;
import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.bridge.SwitchableProvider.Server;
import dev.shelfmark.plugin.broker.ControllerMetrics;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerHeartbeat.Mode;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import dev.shelfmark.store.memory.InMemoryAdministration;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One broker while its cluster's record moves: what it answers, what it writes where, and what it acknowledges. */
@Timeout(60)
final class BridgeTest {

    private static final Duration SOON = Duration.ofSeconds(15);

    private final String cluster = Uuid.randomUuid().toString();
    private final Server server = SwitchableProvider.server(cluster);
    private final TopicBasedRemoteLogMetadataManager.Topic topic = TopicBasedRemoteLogMetadataManager.of(cluster);
    private final TopicIdPartition partition = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");
    private volatile TopicProbe.Result probed = TopicProbe.Result.STARTABLE;
    private volatile long freeHeapBytes = Long.MAX_VALUE;
    private final AtomicInteger probes = new AtomicInteger();
    private final FakeController controller = new FakeController();
    private final CatalogueRemoteLogMetadataManager broker = Plugins.probing(this::probe, new DirectReads() {
        @Override
        public long freeHeapBytes() {
            return freeHeapBytes;
        }

        @Override
        public Ticker ticker() {
            return controller::nanoTime;
        }

        @Override
        public ControllerMetrics controllerMetrics(int brokerId) {
            return controller.metrics();
        }

        @Override
        public ScheduledExecutorService scheduler(int brokerId, String purpose) {
            return purpose.equals("controller-contact")
                    ? controller.samplingThread()
                    : super.scheduler(brokerId, purpose);
        }
    });
    private ServerSocket listener;
    private long revision;

    @BeforeEach
    void listen() throws IOException {
        listener = new ServerSocket(0);
    }

    @AfterEach
    void close() throws IOException {
        topic.sleep.countDown();
        topic.acknowledgement.countDown();
        server.sleep.countDown();
        broker.close();
        listener.close();
    }

    private TopicProbe.Result probe() {
        probes.incrementAndGet();
        return probed;
    }

    private Map<String, Object> settings(String... more) {
        Map<String, Object> settings = new HashMap<>(Map.of(
                "store", "switchable",
                "switchable.server", cluster,
                "cluster.id", cluster,
                "broker.id", 1,
                "log.dir", "/nowhere",
                "cluster.state.poll.ms", "100",
                "migration.lease.ms", "2000",
                "remote.log.metadata.topic.num.partitions", "3"));
        settings.put("remote.log.metadata.common.client.bootstrap.servers", "localhost:" + listener.getLocalPort());
        for (int i = 0; i < more.length; i += 2) {
            settings.put(more[i], more[i + 1]);
        }
        return settings;
    }

    private void start(ClusterState state, String... more) {
        move(state);
        broker.configure(settings(more));
        broker.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        awaitAcknowledged();
    }

    private void move(ClusterState state) {
        if (revision == 0 && state == ClusterState.READY) {
            move(ClusterState.IMPORTING);
        }
        assertThat(server.database.putCluster(new ClusterRecord(cluster, state, ++revision, Instant.EPOCH, "test", "")))
                .isTrue();
    }

    private void put(ClusterState state, CatalogueCondition condition) {
        assertThat(server.database.putCluster(
                        new ClusterRecord(cluster, state, ++revision, Instant.EPOCH, "test", "", condition)))
                .isTrue();
    }

    private void prepareRollback() {
        put(ClusterState.READY, CatalogueCondition.PREPARING_ROLLBACK);
    }

    private Optional<BrokerHeartbeat> beat() {
        return server.database.heartbeats(cluster).stream().findFirst();
    }

    private void awaitAcknowledged() {
        soon(() -> assertThat(beat().map(BrokerHeartbeat::acknowledgedRevision)).contains(revision));
    }

    private void moveAndAwait(ClusterState state) {
        move(state);
        awaitAcknowledged();
    }

    private static void soon(org.awaitility.core.ThrowingRunnable assertion) {
        Awaitility.await().atMost(SOON).pollInterval(Duration.ofMillis(5)).untilAsserted(assertion);
    }

    /** Repeats a read that has given up on a poll, because a busy machine exceeds the 300 ms that a read waits for one. */
    private static <T> T patiently(Callable<T> read) {
        return Awaitility.await()
                .atMost(SOON)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .ignoreExceptionsMatching(failure -> failure instanceof ReplicaNotAvailableException
                        && failure.toString().matches(".*(no answer within|has not answered).*"))
                .until(read, unused -> true);
    }

    private RemoteLogSegmentMetadata started(long start) {
        return started(start, start + 9);
    }

    private RemoteLogSegmentMetadata started(long start, long end) {
        return new RemoteLogSegmentMetadata(
                new RemoteLogSegmentId(partition, Uuid.randomUuid()),
                start,
                end,
                1,
                1,
                1,
                1_024,
                Optional.empty(),
                RemoteLogSegmentState.COPY_SEGMENT_STARTED,
                Map.of(0, start),
                false);
    }

    private static RemoteLogSegmentMetadataUpdate finished(RemoteLogSegmentMetadata segment) {
        return new RemoteLogSegmentMetadataUpdate(
                segment.remoteLogSegmentId(), 2, Optional.empty(), RemoteLogSegmentState.COPY_SEGMENT_FINISHED, 1);
    }

    private static void done(CompletableFuture<Void> future) throws Exception {
        future.get(SOON.toSeconds(), TimeUnit.SECONDS);
    }

    private Optional<RemoteLogSegmentState> inTopic(RemoteLogSegmentMetadata segment) {
        return Optional.ofNullable(
                        topic.segments.get(segment.remoteLogSegmentId().id()))
                .map(RemoteLogSegmentMetadata::state);
    }

    private Optional<SegmentState> inCatalogue(RemoteLogSegmentMetadata segment) {
        List<SegmentRecord> found = new ArrayList<>();
        try (InMemoryCatalogueStore store =
                new InMemoryCatalogueStore(server.database, Retention.NONE, StoreListener.NONE)) {
            store.read(
                    KafkaMapping.key(cluster, partition),
                    new Selection.ById(Set.of(
                            KafkaMapping.uuid(segment.remoteLogSegmentId().id()))),
                    found::add);
        }
        return found.stream().map(SegmentRecord::state).findFirst();
    }

    /** Brings a segment into the catalogue, as an import or another broker does. */
    private void intoTheCatalogue(RemoteLogSegmentMetadata segment) {
        intoTheCatalogue(List.of(KafkaMapping.event(segment)));
    }

    private void intoTheCatalogue(List<MetadataEvent> events) {
        try (InMemoryCatalogueStore store =
                new InMemoryCatalogueStore(server.database, Retention.NONE, StoreListener.NONE)) {
            new SegmentCatalogue(store, CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run)
                    .writer()
                    .write(KafkaMapping.key(cluster, partition), partition.topic(), events, Deadline.in(SOON));
        }
    }

    private List<Uuid> listed() throws Exception {
        List<Uuid> ids = new ArrayList<>();
        broker.listRemoteLogSegments(partition)
                .forEachRemaining(
                        segment -> ids.add(segment.remoteLogSegmentId().id()));
        return ids;
    }

    @ParameterizedTest
    @CsvSource({"READY", "IMPORTING"})
    void withoutItsControllerABrokerReadsAndFinishesButBeginsNothing(ClusterState state) throws Exception {
        start(state, "migration.lease.ms", "60000");
        soon(() -> assertThat(listed()).isEmpty());
        RemoteLogSegmentMetadata begun = started(0);
        done(broker.addRemoteLogSegmentMetadata(begun));
        controller.sendRecords();
        controller.fallSilent();

        assertThatThrownBy(() -> done(broker.addRemoteLogSegmentMetadata(started(10))))
                .isInstanceOf(ReplicaNotAvailableException.class);
        done(broker.updateRemoteLogSegmentMetadata(finished(begun)));
        assertThat(patiently(() -> broker.remoteLogSegmentMetadata(partition, 0, 5)))
                .isPresent();
        assertThat(patiently(() -> broker.listRemoteLogSegments(partition, 0))).hasNext();
        assertThatThrownBy(() -> onRetentionThread(this::listed))
                .hasMessageContaining("has lost touch with its controller");

        controller.sendRecords();
        done(broker.addRemoteLogSegmentMetadata(started(10)));
        assertThat(aSecondCycleMayExpire()).isTrue();

        // Kafka never repeats the deletion of a topic.
        controller.fallSilent();
        onMetadataThread(() -> assertThat(patiently(this::listed)).hasSize(2));
    }

    @Test
    void withoutItsControllerASlowCycleSelectsNoSegments() {
        start(ClusterState.READY);
        controller.sendRecords();
        Callable<?> slowCycle = () -> {
            patiently(this::listed);
            controller.fallSilent();
            return broker.listRemoteLogSegments(partition, 0);
        };

        assertThatThrownBy(() -> onRetentionThread(slowCycle))
                .hasMessageContaining("has lost touch with its controller");
    }

    @Test
    void aWaitForTheControllerCountsAsAFailedCall() {
        start(ClusterState.READY);
        controller.sendRecords();
        controller.fallSilent();

        assertThatThrownBy(() -> done(broker.addRemoteLogSegmentMetadata(started(0))))
                .hasMessageContaining("has lost touch with its controller");

        assertThat(Plugins.metrics(broker)).containsEntry("call-failures-total[add]", 1.0);
    }

    @Test
    void theHeartbeatSaysThatTheControllersAnswersAreHidden() {
        start(ClusterState.READY);
        controller.sendRecords();

        soon(() -> assertThat(beat().map(beat -> beat.safeguardsOff().get(Safeguard.CONTROLLER_CONTACT)))
                .hasValueSatisfying(note -> assertThat(note).contains("metric.reporters")));
    }

    private static <T> T onRetentionThread(Callable<T> cycle) throws Exception {
        return onThread("kafka-rlm-expiration-thread-pool-0", cycle);
    }

    private static <T> T onThread(String name, Callable<T> call) throws Exception {
        FutureTask<T> task = new FutureTask<>(call);
        new Thread(task, name).start();
        return task.get(45, TimeUnit.SECONDS);
    }

    @Test
    void withoutTheProtectionOfRetentionNothingWaitsForTheController() throws Exception {
        start(ClusterState.READY, "retention.protection.enable", "false");
        controller.sendRecords();
        controller.fallSilent();

        done(broker.addRemoteLogSegmentMetadata(started(0)));
        assertThat(aSecondCycleMayExpire()).isTrue();
    }

    /** Kafka asks for the highest offset once, and from then on knows it from its own uploads. */
    @ParameterizedTest
    @CsvSource({"READY, true", "IMPORTING, true", "IMPORTING, false"})
    void retentionCountsOnceKafkaKnowsTheHighestOffset(ClusterState state, boolean newPartition, @TempDir Path logs)
            throws Exception {
        // Retention waits only for segments that are still on disk.
        Files.createFile(Files.createDirectory(logs.resolve("orders-0")).resolve("leader-epoch-checkpoint"));
        RemoteLogSegmentMetadata segment = started(0);
        start(state, "log.dir", logs.toString());
        soon(() -> assertThat(broker.highestOffsetForEpoch(partition, 0)).isEmpty());
        done(broker.addRemoteLogSegmentMetadata(segment));
        done(broker.updateRemoteLogSegmentMetadata(finished(segment)));
        if (!newPartition) {
            leadAnew();
            soon(() -> assertThat(broker.highestOffsetForEpoch(partition, 0)).contains(9L));
        }
        if (state != ClusterState.READY) {
            moveAndAwait(ClusterState.DRAINING_TO_READY);
            intoTheCatalogue(List.of(KafkaMapping.event(segment), KafkaMapping.event(finished(segment))));
            moveAndAwait(ClusterState.READY);
        }
        assertThat(aSecondCycleMayExpire()).isTrue();

        broker.onStopPartitions(Set.of(partition));
        leadAnew();
        assertThat(aSecondCycleMayExpire()).isFalse();
    }

    private void leadAnew() {
        broker.onPartitionLeadershipChanges(Set.of(), Set.of(partition));
        broker.onPartitionLeadershipChanges(Set.of(partition), Set.of());
    }

    private boolean aSecondCycleMayExpire() throws Exception {
        return !epochInASecondCycle().isEmpty();
    }

    private List<String> epochInASecondCycle() throws Exception {
        return onRetentionThread(() -> {
            listedSegments();
            listedSegments();
            return offsetsInEpoch();
        });
    }

    /** Returns the list of epoch 0 that the calling thread gets, with entries such as "10-19". */
    private List<String> offsetsInEpoch() {
        List<String> offsets = new ArrayList<>();
        patiently(() -> broker.listRemoteLogSegments(partition, 0))
                .forEachRemaining(segment -> offsets.add(segment.startOffset() + "-" + segment.endOffset()));
        return offsets;
    }

    /** Gives the partition a log whose only epoch starts at an offset, and returns the value for log.dir. */
    private static String logFrom(long offset, Path logs) throws IOException {
        Path log = Files.createDirectory(logs.resolve("orders-0"));
        Files.write(log.resolve("leader-epoch-checkpoint"), List.of("0", "1", "0 " + offset));
        return logs.toString();
    }

    /** Uploads segments of ten offsets to an empty partition, as Kafka's copy task does. */
    private void uploadFrom(long... starts) throws Exception {
        soon(() -> assertThat(broker.highestOffsetForEpoch(partition, 0)).isEmpty());
        for (long start : starts) {
            RemoteLogSegmentMetadata segment = started(start);
            done(broker.addRemoteLogSegmentMetadata(segment));
            done(broker.updateRemoteLogSegmentMetadata(finished(segment)));
        }
    }

    /** Offsets 0 to 39 have expired, but a copy of 10 to 19 is left. */
    @ParameterizedTest
    @CsvSource({"READY, true, 40-49", "IMPORTING, true, 40-49", "READY, false, 10-19 40-49"})
    void theCopyTaskSeesAStrandedCopyOnlyWithoutTheProtection(
            ClusterState state, String isProtected, String shown, @TempDir Path logs) throws Exception {
        start(state, "log.dir", logFrom(40, logs), "retention.protection.enable", isProtected);
        uploadFrom(10, 40);

        assertThat(onThread("kafka-rlm-copy-thread-pool-0", this::offsetsInEpoch))
                .containsExactly(shown.split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource({"READY", "IMPORTING"})
    void retentionSeesTheLatestUploadOnceItIsAcknowledged(ClusterState state, @TempDir Path logs) throws Exception {
        start(state, "log.dir", logFrom(0, logs));
        uploadFrom(0, 10);

        assertThat(epochInASecondCycle()).containsExactly("0-9", "10-19");
    }

    @Test
    void retentionSeesASegmentThatACopyHasReplacedInTheTopic(@TempDir Path logs) throws Exception {
        start(ClusterState.IMPORTING, "log.dir", logFrom(0, logs));
        uploadFrom(0, 10, 20);
        RemoteLogSegmentMetadata copy = started(10, 14);
        RemoteLogSegmentMetadataUpdate finishedLater = new RemoteLogSegmentMetadataUpdate(
                copy.remoteLogSegmentId(), 3, Optional.empty(), RemoteLogSegmentState.COPY_SEGMENT_FINISHED, 2);
        topic.segments.put(copy.remoteLogSegmentId().id(), copy.createWithUpdates(finishedLater));

        assertThat(offsetsInEpoch()).as("outside a cycle").containsExactly("0-9", "10-14", "20-29");
        assertThat(epochInASecondCycle()).containsExactly("0-9", "10-19", "20-29");
    }

    @Test
    void retentionGetsTheSegmentsOfTheTopicByOffset() throws Exception {
        start(ClusterState.IMPORTING);
        uploadFrom(0, 10, 20, 30, 40, 50, 60, 70, 80, 90);

        assertThat(onRetentionThread(this::listedSegments))
                .extracting(RemoteLogSegmentMetadata::startOffset)
                .hasSize(10)
                .isSorted();
    }

    @Test
    void readsAndWritesFollowTheState() throws Exception {
        start(ClusterState.IMPORTING);
        RemoteLogSegmentMetadata first = started(0);
        done(broker.addRemoteLogSegmentMetadata(first));
        assertThat(inTopic(first)).contains(RemoteLogSegmentState.COPY_SEGMENT_STARTED);
        assertThat(inCatalogue(first)).isEmpty();
        assertThat(broker.isReady(partition)).isTrue();
        intoTheCatalogue(first);

        moveAndAwait(ClusterState.DRAINING_TO_READY);
        CompletableFuture<Void> waiting = broker.updateRemoteLogSegmentMetadata(finished(first));
        assertThat(patiently(this::listed))
                .containsExactly(first.remoteLogSegmentId().id());
        assertThat(broker.isReady(partition)).isTrue();
        assertThat(waiting).isNotDone();

        moveAndAwait(ClusterState.READY);
        done(waiting);
        assertThat(inTopic(first)).contains(RemoteLogSegmentState.COPY_SEGMENT_STARTED);
        assertThat(inCatalogue(first)).contains(SegmentState.COPY_SEGMENT_FINISHED);
        assertThat(broker.remoteLogSegmentMetadata(partition, 0, 5)).isPresent();
        soon(() -> assertThat(topic.managers)
                .hasSize(1)
                .allSatisfy(manager -> assertThat(manager.closed).isTrue()));
    }

    @Test
    void aWriteThatSleptThroughTheCutoverIsCarriedOver() throws Exception {
        start(ClusterState.IMPORTING);
        RemoteLogSegmentMetadata segment = started(0);
        done(broker.addRemoteLogSegmentMetadata(segment));
        intoTheCatalogue(segment);
        topic.sleep = new CountDownLatch(1);
        int before = topic.asleep.get();
        CompletableFuture<Void> late = broker.updateRemoteLogSegmentMetadata(finished(segment));
        soon(() -> assertThat(topic.asleep.get()).isGreaterThan(before));

        // Nobody waited for this broker: it looked dead, and its lease was over.
        move(ClusterState.DRAINING_TO_READY);
        move(ClusterState.READY);
        soon(() -> assertThat(topic.managers)
                .allSatisfy(manager -> assertThat(manager.closed).isTrue()));
        assertThat(late).isNotDone();
        topic.sleep.countDown();

        done(late);
        assertThat(inTopic(segment)).contains(RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
        assertThat(inCatalogue(segment)).contains(SegmentState.COPY_SEGMENT_FINISHED);
        assertThat(Plugins.metrics(broker)).containsEntry("bridge-writes-carried-over-total", 1.0);
        awaitAcknowledged();
    }

    /** Under the long lease this takes an operator who wrongly declares the broker absent. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aWriteToTheCatalogueThatSleptThroughARollbackIsCarriedOver(boolean shortLease) throws Exception {
        start(ClusterState.READY);
        if (shortLease) {
            prepareRollback();
            awaitAcknowledged();
        }
        server.sleep = new CountDownLatch(1);
        RemoteLogSegmentMetadata segment = started(0);
        CompletableFuture<Void> late = broker.addRemoteLogSegmentMetadata(segment);
        soon(() -> assertThat(server.asleep).isTrue());
        move(ClusterState.DRAINING_TO_BRIDGED);
        move(ClusterState.BRIDGED);
        soon(() -> assertThat(topic.managers).isNotEmpty());
        assertThat(late).isNotDone();
        server.sleep.countDown();

        done(late);
        assertThat(inCatalogue(segment)).contains(SegmentState.COPY_SEGMENT_STARTED);
        assertThat(inTopic(segment)).contains(RemoteLogSegmentState.COPY_SEGMENT_STARTED);
    }

    @Test
    void aDrainIsAcknowledgedOnlyWhenNoEarlierWriteIsUnderWay() throws Exception {
        start(ClusterState.IMPORTING);
        topic.acknowledgement = new CountDownLatch(1);
        RemoteLogSegmentMetadata segment = started(0);
        CompletableFuture<Void> write = broker.addRemoteLogSegmentMetadata(segment);
        soon(() -> assertThat(inTopic(segment)).isPresent());
        move(ClusterState.DRAINING_TO_READY);
        soon(() -> assertThat(beat().map(BrokerHeartbeat::waitingFor)).contains("1 write that is under way"));
        assertThat(beat().map(BrokerHeartbeat::acknowledgedRevision)).contains(revision - 1);
        topic.acknowledgement.countDown();
        awaitAcknowledged();
        // It is in the topic, which is still the source of truth; only the end of the cutover shows whether it
        // stays there.
        assertThat(write).isNotDone();
        moveAndAwait(ClusterState.IMPORTING);
        done(write);
        assertThat(inCatalogue(segment)).isEmpty();
    }

    @Test
    void aRollbackIsNotAcknowledgedUntilLostUploadsAreReplayed() throws Exception {
        start(ClusterState.READY);
        RemoteLogSegmentMetadata segment = started(0);
        done(broker.addRemoteLogSegmentMetadata(segment));
        done(broker.updateRemoteLogSegmentMetadata(finished(segment)));
        server.database.loseSummary(KafkaMapping.key(cluster, partition));

        move(ClusterState.DRAINING_TO_BRIDGED);

        soon(() -> assertThat(beat().orElseThrow().waitingFor()).contains("replay", "orders-0"));
        assertThat(beat().orElseThrow().acknowledgedRevision()).isEqualTo(revision - 1);
        moveAndAwait(ClusterState.READY);
        soon(() -> assertThat(broker.isReady(partition)).isTrue());
        moveAndAwait(ClusterState.DRAINING_TO_BRIDGED);
    }

    @Test
    void aRestartedBrokerWithoutPartitionsStillReportsLostUploads(@TempDir Path logs) throws Exception {
        start(ClusterState.READY, "log.dir", logs.toString());
        RemoteLogSegmentMetadata segment = started(0);
        done(broker.addRemoteLogSegmentMetadata(segment));
        done(broker.updateRemoteLogSegmentMetadata(finished(segment)));
        broker.close();
        server.database.loseSummary(KafkaMapping.key(cluster, partition));
        move(ClusterState.DRAINING_TO_BRIDGED);

        try (CatalogueRemoteLogMetadataManager restarted = Plugins.probing(() -> probed)) {
            restarted.configure(settings("log.dir", logs.toString()));

            soon(() -> assertThat(beat().orElseThrow().waitingFor()).contains("replay"));
            assertThat(beat().orElseThrow().acknowledgedRevision()).isLessThan(revision);
        }
    }

    @Test
    void whileDrainingEachReadPollsFirst() throws Exception {
        start(ClusterState.IMPORTING, "cluster.state.poll.ms", "60000");
        soon(() -> assertThat(broker.isReady(partition)).isTrue());
        move(ClusterState.DRAINING_TO_READY);
        soon(() -> assertThat(beat().map(BrokerHeartbeat::acknowledgedRevision)).contains(revision));
        RemoteLogSegmentMetadata byAnother = started(0);
        for (int round = 0; round < 20; round++) {
            assertThat(patiently(this::listed)).isEmpty();
        }
        intoTheCatalogue(byAnother);
        move(ClusterState.READY);
        assertThat(patiently(() -> broker.remoteLogSize(partition, 0))).isEqualTo(byAnother.segmentSizeInBytes());
    }

    @Test
    void writesFailPastTheirBoundAndSayWhatToDo() {
        start(ClusterState.IMPORTING, "write.timeout.ms", "250");
        moveAndAwait(ClusterState.DRAINING_TO_READY);
        CompletableFuture<Void> write = broker.addRemoteLogSegmentMetadata(started(0));
        assertThatThrownBy(() -> done(write))
                .hasMessageContaining("DRAINING_TO_READY")
                .hasMessageContaining("shelfmark state");
    }

    @Test
    void nothingIsAnsweredOrWrittenPastTheLease() throws Exception {
        start(ClusterState.IMPORTING);
        RemoteLogSegmentMetadata segment = started(0);
        done(broker.addRemoteLogSegmentMetadata(segment));
        server.down = true;
        soon(() -> assertThat(broker.isReady(partition)).isFalse());
        assertThatThrownBy(this::listed).isInstanceOf(ReplicaNotAvailableException.class);
        CompletableFuture<Void> write = broker.updateRemoteLogSegmentMetadata(finished(segment));
        assertThatThrownBy(this::listed).isInstanceOf(ReplicaNotAvailableException.class);
        assertThat(write).isNotDone();
        assertThat(inTopic(segment)).contains(RemoteLogSegmentState.COPY_SEGMENT_STARTED);
        server.down = false;
        done(write);
        assertThat(inTopic(segment)).contains(RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
        assertThat(patiently(this::listed)).hasSize(1);
    }

    /** Replication waits for these reads: a fetcher asks for one partition after the other. */
    @Test
    @Execution(CONCURRENT)
    void aSilentStoreIsWaitedForOnceAndNotForEachRead() {
        start(ClusterState.IMPORTING);
        CountDownLatch silence = new CountDownLatch(1);
        server.beforePoll = () -> {
            try {
                silence.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        };
        soon(() -> assertThat(broker.isReady(partition)).isFalse());
        // One that began before, and the one that times out.
        for (int i = 0; i < 1_000; i++) {
            assertThatThrownBy(this::listed).isInstanceOf(ReplicaNotAvailableException.class);
        }
        silence.countDown();
        soon(() -> assertThat(broker.isReady(partition)).isTrue());
    }

    @Test
    @Execution(CONCURRENT)
    void aTopicsDeletionFailsSoonOnTheMetadataThreadUntilTheStoreIsBack() throws Exception {
        start(ClusterState.IMPORTING);
        RemoteLogSegmentMetadata segment = started(0);
        done(broker.addRemoteLogSegmentMetadata(segment));
        server.down = true;
        soon(() -> assertThat(broker.isReady(partition)).isFalse());
        server.beforePoll = BridgeTest::slowPoll;
        onMetadataThread(() -> {
            assertThatThrownBy(() -> update(reaches(segment, RemoteLogSegmentState.DELETE_SEGMENT_STARTED))
                            .get(30, TimeUnit.SECONDS))
                    .isInstanceOf(ExecutionException.class);
            CompletableFuture<Void> deletion = update(reaches(segment, RemoteLogSegmentState.DELETE_SEGMENT_STARTED));
            assertThat(deletion).as("failed at once").isCompletedExceptionally();
            server.down = false;
            for (long end = System.nanoTime() + SOON.toNanos();
                    deletion.isCompletedExceptionally() && System.nanoTime() < end; ) {
                deletion = update(reaches(segment, RemoteLogSegmentState.DELETE_SEGMENT_STARTED));
            }
            done(deletion);
        });
    }

    @Test
    void aRefusedDeletionDoesNotKeepTheNextFromBeingTried() throws Exception {
        start(ClusterState.READY);
        RemoteLogSegmentMetadata segment = started(0);
        done(broker.addRemoteLogSegmentMetadata(segment));
        server.beforePoll = BridgeTest::slowPoll;
        onMetadataThread(() -> {
            assertThatThrownBy(() -> done(update(reaches(segment, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED))))
                    .hasMessageContaining("segment");
            done(update(reaches(segment, RemoteLogSegmentState.DELETE_SEGMENT_STARTED)));
        });
    }

    /** Only the calling thread tells the reason, and the bridge writes on its own. */
    @Test
    void theHistorySaysWhyASegmentWasDeleted() throws Exception {
        start(ClusterState.READY);
        RemoteLogSegmentMetadata segment = started(0);
        done(broker.addRemoteLogSegmentMetadata(segment));
        onMetadataThread(() -> done(update(new RemoteLogSegmentMetadataUpdate(
                segment.remoteLogSegmentId(), 1, Optional.empty(), RemoteLogSegmentState.DELETE_SEGMENT_STARTED, 1))));

        CatalogueListing listing = new InMemoryCatalogueStore(server.database, Retention.NONE, StoreListener.NONE);
        assertThat(listing.history(KafkaMapping.key(cluster, partition)))
                .last()
                .extracting("change.reason")
                .isEqualTo(StateChangeReason.TOPIC_DELETION);
    }

    @Test
    void aLargeDeletionSetsTheMarkUnderTheShortLeaseToo() throws Exception {
        start(ClusterState.READY);
        prepareRollback();
        awaitAcknowledged();
        CatalogueStore store = storeWithALargePartition();

        onMetadataThread(() -> reportAll(listedSegments(), RemoteLogSegmentState.DELETE_SEGMENT_STARTED));

        assertThat(store.listing().summary(KafkaMapping.key(cluster, partition)).deletion())
                .isEqualTo(PartitionDeletion.ALL_SEGMENTS_IN_DELETION);
    }

    /** Kafka reports all segments of a partition at once, which are more than may be in flight. */
    @ParameterizedTest
    @CsvSource({"IMPORTING, false", "READY, false", "READY, true", "BRIDGED, false"})
    void aLargeDeletionCompletesInEachStateThatAllowsWrites(ClusterState state, boolean preparingRollback)
            throws Exception {
        List<RemoteLogSegmentMetadata> segments = startWithManySegments(state);
        if (preparingRollback) {
            prepareRollback();
            awaitAcknowledged();
        }

        onMetadataThread(() -> {
            reportAll(listedSegments(), RemoteLogSegmentState.DELETE_SEGMENT_STARTED);
            reportAll(segments, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED);
        });

        assertDeletedFromTheSourceOf(state, segments);
    }

    /** Either half of the deletion may meet the pause, and the command may then finish or give up. */
    @ParameterizedTest
    @CsvSource({
        "IMPORTING, DRAINING_TO_READY, READY, DELETE_SEGMENT_STARTED",
        "IMPORTING, DRAINING_TO_READY, READY, DELETE_SEGMENT_FINISHED",
        "IMPORTING, DRAINING_TO_READY, IMPORTING, DELETE_SEGMENT_STARTED",
        "IMPORTING, DRAINING_TO_READY, IMPORTING, DELETE_SEGMENT_FINISHED",
        "READY, DRAINING_TO_BRIDGED, BRIDGED, DELETE_SEGMENT_STARTED",
        "READY, DRAINING_TO_BRIDGED, BRIDGED, DELETE_SEGMENT_FINISHED",
        "READY, DRAINING_TO_BRIDGED, READY, DELETE_SEGMENT_STARTED",
        "READY, DRAINING_TO_BRIDGED, READY, DELETE_SEGMENT_FINISHED"
    })
    void aLargeDeletionWaitsForTheEndOfAPause(
            ClusterState before, ClusterState pause, ClusterState after, RemoteLogSegmentState pausedAt)
            throws Exception {
        List<RemoteLogSegmentMetadata> segments = startWithManySegments(before);
        boolean hasBegun = pausedAt == RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
        if (hasBegun) {
            // The first half is in both places, as after the import or the export.
            for (RemoteLogSegmentMetadata segment : segments) {
                var update = reaches(segment, RemoteLogSegmentState.DELETE_SEGMENT_STARTED);
                intoTheCatalogue(List.of(KafkaMapping.event(update)));
                topic.segments.put(segment.remoteLogSegmentId().id(), segment.createWithUpdates(update));
            }
        }
        moveAndAwait(pause);

        onMetadataThread(() -> {
            CompletableFuture<Void> waiting = report(hasBegun ? segments : listedSegments(), pausedAt);
            assertThat(waiting).isNotDone();
            move(after);
            done(waiting);
            if (!hasBegun) {
                reportAll(segments, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED);
            }
        });

        assertDeletedFromTheSourceOf(after, segments);
    }

    @Test
    @Execution(CONCURRENT)
    void aDeletionThatIsRepeatedAfterARollbackKeepsTheLimitOfTheMetadataThread() throws Exception {
        start(ClusterState.READY);
        RemoteLogSegmentMetadata segment = started(0);
        intoTheCatalogue(segment);
        server.sleep = new CountDownLatch(1);
        topic.acknowledgement = new CountDownLatch(1);

        onMetadataThread(() -> {
            CompletableFuture<Void> late = update(reaches(segment, RemoteLogSegmentState.DELETE_SEGMENT_STARTED));
            soon(() -> assertThat(server.asleep).isTrue());
            move(ClusterState.DRAINING_TO_BRIDGED);
            move(ClusterState.BRIDGED);
            soon(() -> assertThat(topic.managers).isNotEmpty());
            server.sleep.countDown();

            assertThatThrownBy(() -> done(late)).hasMessageContaining("within 5000 ms during a migration");
        });
    }

    /** Starts the broker with a partition that needs three commits, and that both the topic and the catalogue have. */
    private List<RemoteLogSegmentMetadata> startWithManySegments(ClusterState state) {
        int perCommit =
                new InMemoryCatalogueStore(server.database, Retention.NONE, StoreListener.NONE).maxSegmentsPerCommit();
        List<RemoteLogSegmentMetadata> segments = IntStream.rangeClosed(0, 2 * perCommit)
                .mapToObj(i -> started(10L * i))
                .toList();
        start(state);
        soon(() -> assertThat(broker.isReady(partition)).isTrue());
        for (RemoteLogSegmentMetadata segment : segments) {
            intoTheCatalogue(segment);
            topic.segments.put(segment.remoteLogSegmentId().id(), segment);
        }
        return segments;
    }

    private void assertDeletedFromTheSourceOf(ClusterState state, List<RemoteLogSegmentMetadata> segments)
            throws Exception {
        if (state == ClusterState.READY) {
            assertThat(patiently(this::listed)).isEmpty();
        } else {
            assertThat(segments)
                    .map(this::inTopic)
                    .containsOnly(Optional.of(RemoteLogSegmentState.DELETE_SEGMENT_FINISHED));
        }
    }

    /** Begins more uploads than one commit can delete. */
    private CatalogueStore storeWithALargePartition() throws Exception {
        CatalogueStore store = new InMemoryCatalogueStore(server.database, Retention.NONE, StoreListener.NONE);
        done(CompletableFuture.allOf(IntStream.rangeClosed(0, store.maxSegmentsPerCommit())
                .mapToObj(i -> broker.addRemoteLogSegmentMetadata(started(10L * i)))
                .toArray(CompletableFuture<?>[]::new)));
        return store;
    }

    private List<RemoteLogSegmentMetadata> listedSegments() throws Exception {
        List<RemoteLogSegmentMetadata> segments = new ArrayList<>();
        patiently(() -> broker.listRemoteLogSegments(partition)).forEachRemaining(segments::add);
        return segments;
    }

    private void reportAll(List<RemoteLogSegmentMetadata> segments, RemoteLogSegmentState state) throws Exception {
        done(report(segments, state));
    }

    private CompletableFuture<Void> report(List<RemoteLogSegmentMetadata> segments, RemoteLogSegmentState state) {
        return CompletableFuture.allOf(segments.stream()
                .map(segment -> update(reaches(segment, state)))
                .toArray(CompletableFuture<?>[]::new));
    }

    private static RemoteLogSegmentMetadataUpdate reaches(
            RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) {
        return new RemoteLogSegmentMetadataUpdate(segment.remoteLogSegmentId(), 1, Optional.empty(), state, 1);
    }

    private static void slowPoll() {
        LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
    }

    private static void onMetadataThread(org.awaitility.core.ThrowingRunnable calls) throws Exception {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        Thread metadata = new Thread(
                () -> {
                    Throwable failure = catchThrowable(calls::run);
                    if (failure == null) {
                        ended.complete(null);
                    } else {
                        ended.completeExceptionally(failure);
                    }
                },
                "kafka-1-metadata-loader-event-handler");
        metadata.setDaemon(true);
        metadata.start();
        ended.get(45, TimeUnit.SECONDS);
    }

    private CompletableFuture<Void> update(RemoteLogSegmentMetadataUpdate update) {
        return broker.updateRemoteLogSegmentMetadata(update);
    }

    @Test
    void afterARollbackANewManagerReadsTheTopic() throws Exception {
        start(ClusterState.READY);
        assertThat(topic.managers).isEmpty();
        RemoteLogSegmentMetadata segment = started(0);
        done(broker.addRemoteLogSegmentMetadata(segment));
        assertThat(inTopic(segment)).isEmpty();
        moveAndAwait(ClusterState.DRAINING_TO_BRIDGED);
        CompletableFuture<Void> waiting = broker.updateRemoteLogSegmentMetadata(finished(segment));
        assertThat(patiently(this::listed)).hasSize(1);
        topic.segments.put(segment.remoteLogSegmentId().id(), segment);
        moveAndAwait(ClusterState.BRIDGED);
        done(waiting);
        assertThat(inTopic(segment)).contains(RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
        assertThat(inCatalogue(segment)).contains(SegmentState.COPY_SEGMENT_STARTED);
        assertThat(topic.managers).hasSize(1);
        assertThat(topic.managers.get(0).assigned).containsExactly(partition);
        broker.onStopPartitions(Set.of(partition));
        assertThat(topic.managers.get(0).assigned).isEmpty();
    }

    /** Such as one that was stopped for minutes: what was exported meanwhile may be ahead of what its manager has read. */
    @ParameterizedTest
    @EnumSource(names = {"IMPORTING", "DRAINING_TO_READY", "BRIDGED"})
    void aManagerFromBeforeAMissedCutoverIsReplaced(ClusterState after) {
        start(ClusterState.IMPORTING);
        server.down = true;
        move(ClusterState.DRAINING_TO_READY);
        move(ClusterState.READY);
        move(ClusterState.DRAINING_TO_BRIDGED);
        move(ClusterState.BRIDGED);
        if (after != ClusterState.BRIDGED) {
            move(ClusterState.IMPORTING);
        }
        if (after == ClusterState.DRAINING_TO_READY) {
            move(ClusterState.DRAINING_TO_READY);
        }
        server.down = false;

        onlyTheLastIsOpen(2);
    }

    @Test
    void aManagerStaysWhenACutoverWasGivenUp() {
        start(ClusterState.IMPORTING);
        moveAndAwait(ClusterState.DRAINING_TO_READY);
        moveAndAwait(ClusterState.IMPORTING);

        onlyTheLastIsOpen(1);
    }

    @Test
    void whileABackupIsRestoredNothingIsAnswered() {
        start(ClusterState.IMPORTING);
        moveAndAwait(ClusterState.RECOVERING);
        assertThat(broker.isReady(partition)).isFalse();
        assertThatThrownBy(this::listed)
                .isInstanceOf(ReplicaNotAvailableException.class)
                .hasMessageContaining("recovered");
    }

    @ParameterizedTest
    @CsvSource({"BRIDGED,READY", "READY,IMPORTING", "READY,DRAINING_TO_READY", "RECOVERING,IMPORTING"})
    void aRevisionThatFallsPausesTheBrokerUntilItIsAccepted(
            ClusterState seen, ClusterState backup, @TempDir Path disk) {
        move(backup);
        Optional<ClusterRecord> old = server.database.clusters().stream().findFirst();
        try (CatalogueRemoteLogMetadataManager earlier = Plugins.probing(() -> probed)) {
            earlier.configure(settings("log.dir", disk.toString()));
            moveAndAwait(seen);
        }
        server.restored = old;

        broker.configure(settings("log.dir", disk.toString()));
        broker.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        soon(() -> assertThatThrownBy(this::listed).hasMessageContaining("has seen revision " + revision));

        // Later changes of the record raise its revision again, which repairs nothing.
        server.restored = Optional.empty();
        soon(() -> assertThatThrownBy(this::listed)
                .hasMessageContaining("broker 1 reports: the database has gone back to an earlier state"));

        server.restored = old;
        InMemoryAdministration owner = new InMemoryAdministration(server.database);
        String refused = owner.coordination(cluster).orElseThrow().catalogueId();
        owner.replaceCatalogueId(cluster, Optional.of(refused), "accepted", Set.of(refused));
        soon(() -> assertThat(broker.isReady(partition)).isTrue());
        broker.close();
    }

    @Test
    void aFailoverThatLosesTheDrainingLeavesTheBrokerOnTheTopic() throws Exception {
        start(ClusterState.IMPORTING);
        ClusterRecord importing = server.database.clusters().get(0);
        moveAndAwait(ClusterState.DRAINING_TO_READY);
        RemoteLogSegmentMetadata segment = started(0);
        CompletableFuture<Void> waiting = broker.addRemoteLogSegmentMetadata(segment);

        server.database.setBack(importing);
        revision = importing.revision();

        done(waiting);
        assertThat(inTopic(segment)).isPresent();
        assertThat(topic.managers)
                .as("the topic may have its cutover marker, and only a new manager refuses to answer then")
                .map(manager -> manager.closed)
                .containsExactly(true, false);

        moveAndAwait(ClusterState.DRAINING_TO_READY);
        intoTheCatalogue(segment);
        moveAndAwait(ClusterState.READY);
        assertThat(patiently(this::listed))
                .containsExactly(segment.remoteLogSegmentId().id());
    }

    /** Writes Kafka's files of a log whose offsets 0 to 99 are in the remote tier only. */
    private void tieredLog(Path logs) throws IOException {
        Path log = Files.createDirectory(logs.resolve("orders-0"));
        Files.createFile(log.resolve("00000000000000000100.log"));
        Files.writeString(log.resolve("partition.metadata"), "version: 0\ntopic_id: " + partition.topicId());
        Files.writeString(logs.resolve("log-start-offset-checkpoint"), "0\n1\norders 0 0\n");
    }

    @Test
    void aClusterThatWasRegisteredAsNewOverTieredLogsIsRefusedUntilItIsImported(@TempDir Path logs, @TempDir Path state)
            throws IOException {
        tieredLog(logs);
        put(ClusterState.READY, CatalogueCondition.REGISTERED_AS_NEW);
        broker.configure(settings("log.dir", logs.toString(), "state.directory", state.toString()));
        broker.onPartitionLeadershipChanges(Set.of(partition), Set.of());

        soon(() -> assertThatThrownBy(this::listed)
                .hasMessageContainingAll("never imported", "1 logs", "shelfmark migrate"));
        assertThat(broker.addRemoteLogSegmentMetadata(started(100))).isCompletedExceptionally();

        moveAndAwait(ClusterState.IMPORTING);
        soon(() -> assertThat(broker.isReady(partition)).isTrue());
    }

    @Test
    void aNewClusterWaitsForAsLongAsKafkasFilesHaveAnUnknownFormat(@TempDir Path logs, @TempDir Path state)
            throws IOException {
        Path file = Files.writeString(logs.resolve("log-start-offset-checkpoint"), "1\n0\n");
        put(ClusterState.READY, CatalogueCondition.REGISTERED_AS_NEW);
        broker.configure(settings("log.dir", logs.toString(), "state.directory", state.toString()));
        broker.onPartitionLeadershipChanges(Set.of(partition), Set.of());

        soon(() -> assertThatThrownBy(this::listed)
                .hasMessageContaining(file + " has an unknown format")
                .hasMessageEndingWith("bin/test-kafka: docs/design/kafka-assumptions.md#test-your-kafka"));

        Files.writeString(file, "0\n0\n");
        soon(() -> assertThat(broker.isReady(partition)).isTrue());
    }

    @Test
    void aBrokerThatHasUsedTheTopicRefusesADatabaseInWhichTheClusterIsNew(@TempDir Path logs) {
        start(ClusterState.IMPORTING, "log.dir", logs.toString());

        server.restored = Optional.of(new ClusterRecord(
                cluster, ClusterState.READY, 1, Instant.EPOCH, "init", "", CatalogueCondition.REGISTERED_AS_NEW));

        soon(() -> assertThatThrownBy(this::listed).hasMessageContaining("was using Kafka's metadata topic"));
    }

    @Test
    void aBrokerThatRegistersJustAfterTheClusterWasPausedStaysPaused(@TempDir Path logs) {
        put(ClusterState.READY, CatalogueCondition.REGISTERED_AS_NEW);
        // The first read of the record is outdated by the time that the broker has registered.
        server.restored = server.database.clusters().stream().findFirst();
        move(ClusterState.RECOVERING);
        AtomicInteger reads = new AtomicInteger();
        server.beforePoll = () -> server.restored = server.restored.filter(stale -> reads.incrementAndGet() == 1);
        List<ClusterState> acknowledged = new CopyOnWriteArrayList<>();
        server.beforeHeartbeat = () -> beat().map(BrokerHeartbeat::acknowledged).ifPresent(acknowledged::add);

        broker.configure(settings("log.dir", logs.toString()));

        awaitAcknowledged();
        assertThat(acknowledged).doesNotContain(ClusterState.READY);
    }

    @Test
    void aBrokerOfANewClusterThatHasTieredAndLostItsCheckpointOpens(@TempDir Path logs) throws IOException {
        put(ClusterState.READY, CatalogueCondition.REGISTERED_AS_NEW);
        try (CatalogueRemoteLogMetadataManager earlier = Plugins.probing(() -> probed)) {
            earlier.configure(settings("log.dir", logs.toString()));
            soon(() -> assertThat(earlier.isReady(partition)).isTrue());
        }
        tieredLog(logs);
        Files.delete(logs.resolve("shelfmark-catalogue-checkpoint"));

        broker.configure(settings("log.dir", logs.toString()));

        soon(() -> assertThat(broker.isReady(partition)).isTrue());
    }

    @Test
    @Execution(CONCURRENT)
    void afterTheCutoverAWriteCostsNoPollAndAnOutageOutlastsTheShortLease() throws Exception {
        start(ClusterState.IMPORTING, "cluster.state.poll.ms", "60000", "cache.leader.max.staleness.ms", "0");
        assertThat(beat().orElseThrow())
                .returns(Mode.BRIDGE, BrokerHeartbeat::mode)
                .returns(Duration.ofSeconds(2), BrokerHeartbeat::lease);
        moveAndAwait(ClusterState.DRAINING_TO_READY);
        moveAndAwait(ClusterState.READY);
        BrokerHeartbeat settled = beat().orElseThrow();
        assertThat(settled)
                .returns(Mode.CATALOGUE, BrokerHeartbeat::mode)
                .returns(Duration.ofMinutes(6), BrokerHeartbeat::lease);
        AtomicInteger polls = new AtomicInteger();
        server.beforePoll = polls::incrementAndGet;

        for (int i = 0; i < 20; i++) {
            RemoteLogSegmentMetadata segment = started(10L * i);
            done(broker.addRemoteLogSegmentMetadata(segment));
            done(broker.updateRemoteLogSegmentMetadata(finished(segment)));
        }
        assertThat(patiently(this::listed)).hasSize(20);
        server.down = true;

        Awaitility.await().during(Duration.ofMillis(2_500)).atMost(SOON).until(() -> broker.isReady(partition));
        assertThat(polls)
                .as("at most the poll that Kafka's own manager asked for when it started")
                .hasValueLessThan(2);
        assertThat(beat()).contains(settled);
    }

    @Test
    void aReadyClusterNeedsNoneOfKafkasSettingsAndARollbackReportsThem() throws Exception {
        start(
                ClusterState.READY,
                "remote.log.metadata.common.client.bootstrap.servers",
                "",
                "remote.log.metadata.topic.num.partitions",
                "0");
        done(broker.addRemoteLogSegmentMetadata(started(0)));
        assertThat(beat().map(BrokerHeartbeat::topicManager)).contains(TopicManagerStatus.NOT_REPORTED);

        prepareRollback();

        awaitReport(TopicManagerStatus.START_FAILED);
        done(broker.addRemoteLogSegmentMetadata(started(10)));
        assertThat(topic.managers).isEmpty();
    }

    @Test
    void theShortLeaseIsAcknowledgedOnlyWhenNoWriteOfTheLongOneIsUnderWay() throws Exception {
        start(ClusterState.READY);
        server.sleep = new CountDownLatch(1);
        CompletableFuture<Void> frozen = broker.addRemoteLogSegmentMetadata(started(0));
        soon(() -> assertThat(server.asleep).isTrue());

        prepareRollback();

        soon(() -> assertThat(beat().map(BrokerHeartbeat::waitingFor)).contains("1 write that is under way"));
        assertThat(beat().map(BrokerHeartbeat::acknowledgedRevision)).contains(revision - 1);
        server.sleep.countDown();
        done(frozen);
        awaitAcknowledged();
    }

    @Test
    void aRollbackShortensTheLeaseAndOneThatStopsShortRestoresIt() throws Exception {
        start(ClusterState.READY);
        prepareRollback();
        awaitAcknowledged();
        assertThat(beat().map(BrokerHeartbeat::mode)).contains(Mode.BRIDGE);
        assertThat(patiently(this::listed)).isEmpty();

        server.down = true;
        soon(() -> assertThat(broker.isReady(partition)).isFalse());
        assertThatThrownBy(this::listed).isInstanceOf(ReplicaNotAvailableException.class);
        server.down = false;

        moveAndAwait(ClusterState.READY);
        assertThat(beat().orElseThrow())
                .returns(Mode.CATALOGUE, BrokerHeartbeat::mode)
                .returns(Duration.ofMillis(300_100), BrokerHeartbeat::lease);
    }

    @Test
    void aBrokerReportsThatItsFollowedSegmentsWouldNotFitIntoTheHeap() {
        start(ClusterState.READY);
        broker.onPartitionLeadershipChanges(Set.of(), Set.of(partition));
        intoTheCatalogue(started(0));
        freeHeapBytes = 2 * HeapEstimate.BYTES_PER_SEGMENT;
        prepareRollback();
        awaitReport(TopicManagerStatus.STARTABLE);

        intoTheCatalogue(started(10));
        prepareRollback();

        awaitReport(TopicManagerStatus.NOT_ENOUGH_HEAP);
    }

    @Test
    void anUnknownClusterIsNotAnswered() {
        broker.configure(settings());
        soon(() -> assertThatThrownBy(this::listed)
                .isInstanceOf(ReplicaNotAvailableException.class)
                .hasMessageContaining("shelfmark migrate"));
        assertThat(beat().map(BrokerHeartbeat::acknowledgedRevision).orElse(0L)).isZero();
    }

    @Test
    void kafkasManagerIsCreatedWhenTheListenerIsUp() throws Exception {
        int port = listener.getLocalPort();
        listener.close();
        move(ClusterState.IMPORTING);
        broker.configure(settings("remote.log.metadata.common.client.bootstrap.servers", "localhost:" + port));
        broker.onPartitionLeadershipChanges(Set.of(), Set.of(partition));
        soon(() -> assertThat(beat().map(BrokerHeartbeat::waitingFor)).contains("Kafka's own manager to be started"));
        assertThat(topic.managers).isEmpty();
        listener = new ServerSocket(port);
        awaitAcknowledged();
        assertThat(topic.managers.get(0).assigned).containsExactly(partition);
    }

    @Test
    @Execution(CONCURRENT)
    void aManagerThatWouldStopTheBrokerIsReportedAndNotStarted() {
        start(ClusterState.READY);
        prepareRollback();
        awaitReport(TopicManagerStatus.STARTABLE);

        probed = new TopicProbe.Result(TopicManagerStatus.WRONG_PARTITION_COUNT, "5, not 50");
        moveAndAwait(ClusterState.DRAINING_TO_BRIDGED);
        assertThat(beat().map(BrokerHeartbeat::topicManager))
                .as("the report of an earlier revision")
                .isNotEqualTo(Optional.of(TopicManagerStatus.STARTABLE));
        awaitReport(TopicManagerStatus.WRONG_PARTITION_COUNT);

        probed = new TopicProbe.Result(TopicManagerStatus.LOGIN_FAILED, "wrong password");
        move(ClusterState.BRIDGED);
        awaitReport(TopicManagerStatus.LOGIN_FAILED);
        assertThat(topic.managers).isEmpty();

        probed = TopicProbe.Result.STARTABLE;
        awaitReport(TopicManagerStatus.RUNNING);
    }

    private void awaitReport(TopicManagerStatus status) {
        soon(() -> assertThat(beat().map(BrokerHeartbeat::topicManager)).contains(status));
    }

    @Test
    void kafkasManagerIsTriedAgainAfterAnError() {
        AtomicInteger tries = new AtomicInteger();
        topic.beforeConfigure = () -> {
            if (tries.incrementAndGet() == 1) {
                throw new NoClassDefFoundError("once");
            }
        };

        start(ClusterState.IMPORTING);

        soon(() -> assertThat(broker.isReady(partition)).isTrue());
    }

    @Test
    void kafkasManagerIsTriedAgainAfterAFailureThatCannotBeLogged() {
        AtomicInteger tries = new AtomicInteger();
        topic.beforeConfigure = () -> {
            if (tries.incrementAndGet() == 1) {
                throw new BackgroundWorkTest.UnprintableError();
            }
        };

        start(ClusterState.IMPORTING);

        soon(() -> assertThat(broker.isReady(partition)).isTrue());
    }

    /** Whatever a driver throws: what was seen of the cluster is seen. */
    @Test
    void aHeartbeatThatFailsUnexpectedlyTakesNoAnswersAway() {
        server.beforeHeartbeat = () -> {
            throw new IllegalStateException("not a failure that the store knows");
        };
        move(ClusterState.READY);
        broker.configure(settings());

        soon(() -> assertThat(broker.isReady(partition)).isTrue());
        Awaitility.await().during(Duration.ofSeconds(1)).atMost(SOON).until(() -> broker.isReady(partition));
    }

    /** Kafka tells of a partition once: a manager that did not take it in would never be ready for it. */
    @Test
    void aManagerThatFailsInALeadershipCallbackIsReplaced() {
        start(ClusterState.IMPORTING);
        topic.beforeLeadership = failingOnce();
        TopicIdPartition another = new TopicIdPartition(Uuid.randomUuid(), 1, "orders");

        broker.onPartitionLeadershipChanges(Set.of(another), Set.of());

        soon(() -> assertThat(broker.isReady(another)).isTrue());
        onlyTheLastIsOpen(2);
    }

    @Test
    void aLeadershipCallbackThrowsNothingEvenIfTheFailureCannotBeLogged() {
        start(ClusterState.IMPORTING);
        topic.beforeLeadership = () -> {
            topic.beforeLeadership = () -> {};
            throw new BackgroundWorkTest.UnprintableError();
        };

        Throwable told = catchThrowable(() -> broker.onPartitionLeadershipChanges(Set.of(partition), Set.of()));

        // An assertion on the failure itself would ask for its message, which throws.
        assertThat(told == null).isTrue();
        onlyTheLastIsOpen(2);
    }

    @Test
    void settingsThatKafkasManagerRejectsAreReportedAndTheBrokerStarts() {
        move(ClusterState.IMPORTING);
        broker.configure(settings("remote.log.metadata.topic.num.partitions", "0"));

        awaitReport(TopicManagerStatus.START_FAILED);
        assertThat(topic.managers).isEmpty();
        assertThatThrownBy(this::listed).isInstanceOf(ReplicaNotAvailableException.class);
    }

    private static Runnable failingOnce() {
        AtomicInteger times = new AtomicInteger();
        return () -> {
            if (times.incrementAndGet() == 1) {
                throw new NoClassDefFoundError("once");
            }
        };
    }

    /** Each has a consumer, a producer and their threads. */
    private void onlyTheLastIsOpen(int made) {
        soon(() -> {
            assertThat(topic.managers).hasSize(made);
            assertThat(topic.managers.subList(0, made - 1))
                    .allSatisfy(manager -> assertThat(manager.closed).isTrue());
            assertThat(topic.managers.get(made - 1).closed).isFalse();
            assertThat(broker.isReady(partition)).isTrue();
        });
    }

    @Test
    void aManagerThatFailsWhenItIsConfiguredIsClosed() {
        topic.beforeConfigure = failingOnce();
        start(ClusterState.IMPORTING);
        onlyTheLastIsOpen(2);
    }

    @Test
    void aManagerThatFailsWhenItGetsItsPartitionsIsClosed() {
        topic.beforeLeadership = failingOnce();
        start(ClusterState.IMPORTING);
        onlyTheLastIsOpen(2);
    }

    @Test
    void aManagerThatFailsInOnBrokerReadyIsClosed() {
        topic.beforeReady = failingOnce();
        start(ClusterState.IMPORTING);
        onlyTheLastIsOpen(2);
    }

    /** Such as a method that another version's manager does not have. */
    @Test
    void anErrorOfTheTopicsManagerFailsItsReportAndHoldsUpNothing() throws Exception {
        start(ClusterState.IMPORTING);
        soon(() -> assertThat(broker.isReady(partition)).isTrue());
        topic.beforeWrite = failingOnce();

        assertThatThrownBy(() -> done(broker.addRemoteLogSegmentMetadata(started(0))))
                .hasMessageContaining("once");
        done(broker.addRemoteLogSegmentMetadata(started(10)));
        moveAndAwait(ClusterState.DRAINING_TO_READY);
    }

    /** A new thread takes its class loader from the thread that creates it. */
    private static final class ThreadThatCannotCreateThreads extends Thread {
        ThreadThatCannotCreateThreads(Runnable task) {
            super(task);
        }

        @Override
        public ClassLoader getContextClassLoader() {
            throw new OutOfMemoryError("unable to create native thread");
        }
    }

    /** An error would end the task of Kafka's that reports, permanently. */
    @Test
    void aReportForWhichNoThreadCanBeMadeFailsAndIsNotThrown() throws Exception {
        start(ClusterState.IMPORTING);
        List<CompletableFuture<Void>> futures = new CopyOnWriteArrayList<>();
        Thread reporter =
                new ThreadThatCannotCreateThreads(() -> futures.add(broker.addRemoteLogSegmentMetadata(started(0))));
        reporter.setUncaughtExceptionHandler((thread, thrown) -> {});
        reporter.start();
        reporter.join(SOON.toMillis());

        assertThat(futures).hasSize(1);
        assertThatThrownBy(() -> done(futures.get(0))).hasMessageContaining("unable to create native thread");
        done(broker.addRemoteLogSegmentMetadata(started(10)));
    }

    @Test
    void aShutdownWaitsForReportsUnderWayAndTakesNoMore() throws Exception {
        start(ClusterState.IMPORTING);
        soon(() -> assertThat(broker.isReady(partition)).isTrue());
        topic.acknowledgement = new CountDownLatch(1);
        RemoteLogSegmentMetadata segment = started(0);
        CompletableFuture<Void> report = broker.addRemoteLogSegmentMetadata(segment);
        soon(() -> assertThat(inTopic(segment)).isPresent());
        Thread stopping = new Thread(broker::close);
        stopping.start();
        soon(() -> assertThat(stopping.getState()).isEqualTo(Thread.State.TIMED_WAITING));
        assertThatThrownBy(() -> done(broker.addRemoteLogSegmentMetadata(started(10))))
                .hasMessageContaining("closed");

        topic.acknowledgement.countDown();
        done(report);
        stopping.join(SOON.toMillis());
    }

    @Test
    void aReadThatWaitsForAPollFailsWhenTheBrokerStops() throws Exception {
        start(ClusterState.DRAINING_TO_READY);
        CountDownLatch looking = new CountDownLatch(1);
        CountDownLatch never = new CountDownLatch(1);
        server.beforePoll = () -> {
            looking.countDown();
            try {
                assertThat(never.await(30, TimeUnit.SECONDS)).isTrue();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        };
        assertThat(looking.await(SOON.toSeconds(), TimeUnit.SECONDS)).isTrue();
        List<Throwable> told = new CopyOnWriteArrayList<>();
        Thread reader = new Thread(() -> told.add(catchThrowable(() -> broker.listRemoteLogSegments(partition))));
        reader.start();
        // On a busy machine, the brief wait may be over before we look.
        soon(() -> assertThat(reader.getState()).isIn(Thread.State.TIMED_WAITING, Thread.State.TERMINATED));

        broker.close();
        reader.join(TimeUnit.SECONDS.toMillis(5));

        assertThat(told).singleElement().isInstanceOf(ReplicaNotAvailableException.class);
    }

    /** A manager that is ending the process waits for the broker's shutdown, which closes this plugin. */
    @Test
    @Execution(CONCURRENT)
    void aManagerThatNeverClosesDoesNotKeepTheBrokerFromStopping() {
        start(ClusterState.IMPORTING);
        soon(() -> assertThat(broker.isReady(partition)).isTrue());
        CompletableFuture<Void> shutdown = new CompletableFuture<>();
        topic.beforeClose = shutdown::join;

        try {
            assertThat(CompletableFuture.runAsync(broker::close, task -> new Thread(task).start()))
                    .succeedsWithin(SOON.multipliedBy(2));
            assertThat(topic.managers).singleElement().matches(manager -> !manager.closed);
        } finally {
            shutdown.complete(null);
        }
    }
}
