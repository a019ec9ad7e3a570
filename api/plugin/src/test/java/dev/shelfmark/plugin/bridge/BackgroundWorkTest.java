package dev.shelfmark.plugin.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.DirectReads;
import dev.shelfmark.Plugins;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.store.memory.InMemoryAdministration;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.management.JMException;
import javax.management.ObjectName;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A broker's polls and purges continue after any failure. */
@Tag("integration")
class BackgroundWorkTest {
    private static final Duration SOON = Duration.ofSeconds(10);

    private final String cluster = "cluster-" + UUID.randomUUID();
    private final SwitchableProvider.Server server = SwitchableProvider.server(cluster);

    @AutoClose
    private final CatalogueRemoteLogMetadataManager broker =
            Plugins.probing(() -> TopicProbe.Result.STARTABLE, new DirectReads() {
                @Override
                public StateDirectory stateDirectory(Path path, Path logDirectory) {
                    return new HangingDirectory(
                            PluginEnvironment.SYSTEM.stateDirectory(path, logDirectory),
                            () -> diskAnswers,
                            name -> beforeRead.accept(name));
                }
            });

    private volatile CompletableFuture<Boolean> diskAnswers = CompletableFuture.completedFuture(true);

    private volatile Consumer<String> beforeRead = name -> {};

    /** A directory whose writes wait until the disk answers, and whose reads a test can hold up. */
    private record HangingDirectory(
            StateDirectory disk, Supplier<CompletableFuture<Boolean>> answers, Consumer<String> beforeRead)
            implements StateDirectory {
        @Override
        public Path path() {
            return disk.path();
        }

        @Override
        public Optional<List<String>> read(String name) throws IOException {
            beforeRead.accept(name);
            return disk.read(name);
        }

        @Override
        public void write(String name, List<String> lines) throws IOException {
            answers.get().join();
            disk.write(name, lines);
        }

        @Override
        public void append(String name, List<String> lines) throws IOException {
            answers.get().join();
            disk.append(name, lines);
        }
    }

    private final TopicIdPartition partition = new TopicIdPartition(Uuid.randomUuid(), new TopicPartition("orders", 0));

    private void start(String... more) {
        server.database.putCluster(new ClusterRecord(cluster, ClusterState.IMPORTING, 1, Instant.EPOCH, "test", ""));
        assertThat(server.database.putCluster(
                        new ClusterRecord(cluster, ClusterState.READY, 2, Instant.EPOCH, "test", "")))
                .isTrue();
        Map<String, Object> settings = new HashMap<>(Map.of(
                "store",
                "switchable",
                "switchable.server",
                cluster,
                "cluster.id",
                cluster,
                "broker.id",
                1,
                "log.dir",
                "/nowhere",
                "cluster.state.poll.ms",
                "100"));
        for (int i = 0; i < more.length; i += 2) {
            settings.put(more[i], more[i + 1]);
        }
        broker.configure(settings);
    }

    private void awaitReady() {
        Awaitility.await().atMost(SOON).until(() -> broker.isReady(partition));
    }

    /** Kafka does not ask again after it has heard that nothing is tiered. */
    @Test
    void retentionRunsForAPartitionThatThisLeaderStartedToTier() throws Exception {
        start();
        awaitReady();
        broker.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        assertThat(broker.highestOffsetForEpoch(partition, 0)).isEmpty();
        RemoteLogSegmentId id = RemoteLogSegmentId.generateNew(partition);
        assertThat(broker.addRemoteLogSegmentMetadata(
                        new RemoteLogSegmentMetadata(id, 0, 9, 1, 1, 1, 100, Map.of(0, 0L))))
                .succeedsWithin(SOON);

        FutureTask<Boolean> list =
                new FutureTask<>(() -> broker.listRemoteLogSegments(partition).hasNext());
        new Thread(list, "kafka-rlm-expiration-thread-pool-0").start();
        assertThat(list).succeedsWithin(SOON).isEqualTo(true);
    }

    /** Kafka stops partitions on its metadata thread, which must go on, as must the metrics and the shutdown. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aJournalThatHangsAtTheStartPausesOnlyTieredStorage(boolean recovers, @TempDir Path state) {
        CompletableFuture<Boolean> isReading = new CompletableFuture<>();
        CompletableFuture<Boolean> journalAnswers = new CompletableFuture<>();
        beforeRead = name -> {
            if (name.equals("shelfmark-journal")) {
                isReading.complete(true);
                journalAnswers.join();
            }
        };
        try {
            start("broker.id", "7272", "state.directory", state.toString());
            assertThat(isReading).succeedsWithin(SOON);

            assertEnds(() -> {
                broker.onPartitionLeadershipChanges(Set.of(partition), Set.of());
                broker.onStopPartitions(Set.of(partition));
                assertThat(broker.isReady(partition)).isFalse();
            });
            assertEnds(() -> Awaitility.await()
                    .atMost(SOON)
                    .ignoreExceptions()
                    .until(() -> ManagementFactory.getPlatformMBeanServer()
                                    .getAttribute(
                                            new ObjectName("dev.shelfmark:type=catalogue,broker=7272"),
                                            "journal-entries")
                            != null));
            if (recovers) {
                journalAnswers.complete(true);
                awaitReady();
            }
            assertEnds(broker::close);
        } finally {
            journalAnswers.complete(true);
        }
    }

    private static void assertEnds(Runnable call) {
        assertThat(CompletableFuture.runAsync(call, task -> new Thread(task).start()))
                .succeedsWithin(SOON.multipliedBy(2));
    }

    /** Such as the first use of a class of a damaged jar, or an OutOfMemoryError. */
    @Test
    void pollingContinuesAfterAnError() {
        AtomicInteger polls = new AtomicInteger();
        server.beforePoll = () -> {
            if (polls.incrementAndGet() == 1) {
                throw new NoClassDefFoundError("once");
            }
        };

        start();

        awaitReady();
    }

    @Test
    void purgingContinuesAfterAnError() {
        AtomicInteger purges = new AtomicInteger();
        server.beforePurge = () -> {
            if (purges.incrementAndGet() == 1) {
                throw new NoClassDefFoundError("once");
            }
        };

        start("purge.interval.ms", "1000");

        Awaitility.await().atMost(SOON).until(() -> purges.get() > 1);
    }

    /** An error whose message cannot be built, as when memory has run out. */
    static final class UnprintableError extends Error {
        private static final long serialVersionUID = 1;

        @Override
        public String getMessage() {
            throw new UnprintableError();
        }
    }

    @Test
    void purgingContinuesAfterAnUnprintableError() {
        AtomicInteger purges = new AtomicInteger();
        server.beforePurge = () -> {
            if (purges.incrementAndGet() == 1) {
                throw new UnprintableError();
            }
        };

        start("purge.interval.ms", "1000");

        Awaitility.await().atMost(SOON).until(() -> purges.get() > 1);
    }

    @Test
    void pollingContinuesAfterAnUnprintableError() {
        AtomicInteger polls = new AtomicInteger();
        server.beforePoll = () -> {
            if (polls.incrementAndGet() == 1) {
                throw new UnprintableError();
            }
        };

        start();

        awaitReady();
    }

    private static boolean beans() throws Exception {
        return !ManagementFactory.getPlatformMBeanServer()
                .queryNames(new ObjectName("dev.shelfmark:type=catalogue,broker=7171,*"), null)
                .isEmpty();
    }

    @Test
    void mBeansAreUnregisteredEvenIfClosingTheStoreFails() throws Exception {
        start("broker.id", "7171");
        Awaitility.await().atMost(SOON).until(BackgroundWorkTest::beans);
        server.beforeClose = () -> {
            throw new IllegalStateException("cannot be closed");
        };

        try {
            broker.close();
        } catch (IllegalStateException e) {
            assertThat(e).hasMessage("cannot be closed");
        }

        assertThat(beans()).isFalse();
    }

    /** The gate stays open from one poll to the next, also when nothing may be answered from memory in an outage. */
    @ParameterizedTest
    @ValueSource(ints = {0, 300})
    void thePluginStaysReadyBetweenPolls(int pollTakesMs) {
        start("cache.outage.max.staleness.ms", "0");
        awaitReady();
        AtomicInteger polls = new AtomicInteger();
        server.beforePoll = () -> {
            polls.incrementAndGet();
            LockSupport.parkNanos(Duration.ofMillis(pollTakesMs).toNanos());
        };

        Awaitility.await()
                .pollInterval(Duration.ofMillis(1))
                .failFast("the gate closed", () -> !broker.isReady(partition))
                .until(() -> polls.get() > 10);
    }

    /** Otherwise the database would reject the placeholder as a login for as long as the broker runs. */
    @Test
    void anUnresolvedConfigProviderPlaceholderIsRefusedByName() {
        assertThatThrownBy(() -> start("switchable.server", "${file:/run/secrets/shelfmark:password}"))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("rlmm.config.switchable.server")
                .hasMessageContaining("config.providers.file.class")
                .hasMessageNotContaining("/run/secrets");
    }

    /** Such as a class that a damaged jar lacks. */
    @Test
    void aRepeatedPollErrorIsLoggedOnce() {
        AtomicInteger polls = new AtomicInteger();
        server.beforePoll = () -> {
            polls.incrementAndGet();
            throw new NoClassDefFoundError("always");
        };
        String log = logWhile(() -> {
            start();
            Awaitility.await().atMost(SOON).until(() -> polls.get() > 5);
        });

        assertThat(log.lines().filter(line -> line.contains("failed unexpectedly")))
                .hasSize(1);
    }

    /** The pool's message has a different duration each time, and is sometimes the driver's message. */
    @Test
    void anOutageAtStartupIsLoggedOnceEvenIfItsDurationsDiffer() {
        AtomicInteger polls = new AtomicInteger();
        server.beforePoll = () -> {
            int poll = polls.incrementAndGet();
            throw new StoreException.Unavailable(
                    poll % 3 == 0
                            ? "Connection attempt timed out"
                            : "not available, request timed out after " + (5_000 + poll) + "ms",
                    null);
        };
        String log = logWhile(() -> {
            start();
            Awaitility.await().atMost(SOON).until(() -> polls.get() > 5);
        });

        assertThat(log.lines().filter(line -> line.contains("timed out after"))).hasSize(1);
        assertThat(log.lines().filter(line -> line.contains("attempt timed out")))
                .hasSize(1);
    }

    private static String logWhile(Runnable what) {
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            what.run();
        } finally {
            System.setErr(before);
        }
        return log.toString(StandardCharsets.UTF_8);
    }

    /** Otherwise the metrics would show more failures than calls. */
    @Test
    void aFailedCallAlsoCountsAsACall() {
        server.down = true;
        start();

        assertThatThrownBy(() -> broker.remoteLogSegmentMetadata(partition, 0, 0))
                .isInstanceOf(ReplicaNotAvailableException.class);
        assertThatThrownBy(() -> broker.listRemoteLogSegments(partition))
                .isInstanceOf(ReplicaNotAvailableException.class);

        Awaitility.await().atMost(SOON).ignoreExceptions().untilAsserted(() -> {
            for (String call : List.of("lookup", "list")) {
                assertThat(attribute("call-failures-total", call)).as(call).isEqualTo(1.0);
                assertThat(attribute("calls-total", call)).as(call).isEqualTo(1.0);
            }
        });
    }

    private static double attribute(String name, String call) throws JMException {
        Object value = ManagementFactory.getPlatformMBeanServer()
                .getAttribute(new ObjectName("dev.shelfmark:type=catalogue,broker=1,operation=" + call), name);
        return ((Number) value).doubleValue();
    }

    @Test
    void heartbeatsAndRefusalsUseTheStoresClock() {
        server.clockOffset = Duration.ofHours(1);
        Instant storeTime = Instant.now().plus(server.clockOffset);
        start();
        StoreAdministration administration = new InMemoryAdministration(server.database);
        Awaitility.await()
                .atMost(SOON)
                .until(() -> !administration.heartbeats(cluster).isEmpty());
        assertThat(administration.heartbeats(cluster).get(0).at()).isAfter(storeTime);

        String known = administration.coordination(cluster).orElseThrow().catalogueId();
        administration.replaceCatalogueId(cluster, Optional.of(known), "another", Set.of());

        Optional<ProcessRefusal> notice = Awaitility.await()
                .atMost(SOON)
                .until(
                        () -> administration
                                .coordination(cluster)
                                .orElseThrow()
                                .broker(1)
                                .registration()
                                .refusedBecause(),
                        Optional::isPresent);
        assertThat(notice.orElseThrow().at()).isAfter(storeTime);
    }

    /** Outside a migration a closed broker writes no heartbeat, and so counts as silent. */
    @Test
    void aPausedBrokerOfAMigratingClusterGivesTheReasonInItsHeartbeat() {
        start();
        Awaitility.await()
                .atMost(SOON)
                .until(() -> server.database.heartbeats(cluster).stream()
                        .anyMatch(beat -> beat.acknowledgedRevision() == 2));

        server.restored = Optional.of(new ClusterRecord(cluster, ClusterState.IMPORTING, 1, Instant.EPOCH, "test", ""));

        Awaitility.await()
                .atMost(SOON)
                .untilAsserted(() -> assertThat(server.database.heartbeats(cluster))
                        .singleElement()
                        .satisfies(beat -> {
                            assertThat(beat.acknowledgedRevision()).isZero();
                            assertThat(beat.waitingFor()).contains("the database has gone back to an earlier state");
                        }));
    }

    /** Heartbeats are otherwise a minute apart. */
    @Test
    void aSafeguardIsInTheHeartbeatForAsLongAsItIsOff(@TempDir Path directory) throws IOException {
        Path obstacle = Files.createDirectories(directory.resolve("shelfmark-catalogue-checkpoint.tmp/in the way"));
        start("state.directory", directory.toString());

        Awaitility.await()
                .atMost(SOON)
                .until(() -> reasonsFor(Safeguard.CHECKPOINT).contains(directory.toString()));

        Files.delete(obstacle);

        Awaitility.await()
                .atMost(SOON)
                .until(() -> reasonsFor(Safeguard.CHECKPOINT).isEmpty());
    }

    @Test
    void aDiskThatHangsStopsNeitherThePollsNorTheHeartbeat(@TempDir Path directory) {
        diskAnswers = new CompletableFuture<>();
        try {
            start("state.directory", directory.toString());

            Awaitility.await()
                    .atMost(SOON.multipliedBy(3))
                    .until(() -> reasonsFor(Safeguard.CHECKPOINT).contains("a write has taken more than"));
            awaitReady();
        } finally {
            diskAnswers.complete(true);
        }

        Awaitility.await()
                .atMost(SOON)
                .until(() -> reasonsFor(Safeguard.CHECKPOINT).isEmpty());
        assertThat(directory.resolve("shelfmark-catalogue-checkpoint")).exists();
    }

    @Test
    void theHeartbeatNamesAnUnknownThreadThatRunsRetention() {
        start();
        awaitReady();
        broker.onPartitionLeadershipChanges(Set.of(partition), Set.of());

        FutureTask<Boolean> list =
                new FutureTask<>(() -> broker.listRemoteLogSegments(partition).hasNext());
        new Thread(list, "renamed-expiration-0").start();

        assertThat(list).succeedsWithin(SOON);
        Awaitility.await()
                .atMost(SOON)
                .until(() -> reasonsFor(Safeguard.THREAD_NAMES).contains("renamed-expiration-0"));
    }

    @Test
    void theHeartbeatHasTheSafeguardsThatTheStoreFindsOff() {
        server.safeguardsOff = Map.of(Safeguard.DURABLE_COMMITS, "it is off");
        start();

        Awaitility.await()
                .atMost(SOON)
                .until(() -> reasonsFor(Safeguard.DURABLE_COMMITS).equals("it is off"));
    }

    private String reasonsFor(Safeguard safeguard) {
        return server.database.heartbeats(cluster).stream()
                .map(beat -> beat.safeguardsOff().getOrDefault(safeguard, ""))
                .collect(Collectors.joining());
    }

    @Test
    void aBrokerSendsAHeartbeatAsSoonAsItOpens() {
        start("cluster.state.poll.ms", "30000");

        Awaitility.await()
                .atMost(SOON)
                .until(() -> !server.database.heartbeats(cluster).isEmpty());
    }
}
