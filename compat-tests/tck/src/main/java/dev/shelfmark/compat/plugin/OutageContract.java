package dev.shelfmark.compat.plugin;

import static org.apache.kafka.common.utils.Utils.toList;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.harness.Faults;
import dev.shelfmark.compat.harness.FaultyStore;
import dev.shelfmark.store.CatalogueStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The plugin while its store is down, is slow, or loses responses. */
@DisplayName("Outages: every wait is bounded, no answer is falsely empty, and no report is lost")
public abstract class OutageContract extends PluginContract {

    private CatalogueStore store;
    private Faults faults;

    @BeforeEach
    final void connectThroughFaults() {
        FaultyStore faulty = openFaulty();
        store = faulty.store();
        faults = faulty.faults();
    }

    /** Starts a ready plugin whose store is subject to {@link #faults}. */
    private CatalogueRemoteLogMetadataManager disturbed(Map<String, String> settings) {
        return awaitReady(start((retention, listener) -> store, 1, settings));
    }

    @Test
    @DisplayName("A leader answers from memory for the configured time, then throws a retriable error")
    void leaderAnswersForABoundedTime() throws Exception {
        Duration limit = Duration.ofSeconds(10);
        CatalogueRemoteLogMetadataManager manager = disturbed(Map.of(
                "cache.outage.max.staleness.ms",
                Long.toString(limit.toMillis()),
                "cache.leader.max.staleness.ms",
                "100"));
        manager.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        copy(manager, started(orders, 0, 9));
        // The list loads the partition; the reads before it may go to the store.
        Map<String, Object> right = readAll(manager, orders);
        long since = System.nanoTime();
        faults.refuse();
        assertThat(readAll(manager, orders)).isEqualTo(right);
        Awaitility.await()
                .pollInSameThread()
                .atMost(limit.plus(SLACK))
                .untilAsserted(() -> assertThatThrownBy(() -> manager.remoteLogSegmentMetadata(orders, 0, 5))
                        .isInstanceOf(RetriableException.class));
        assertThat(Duration.ofNanos(System.nanoTime() - since)).isGreaterThan(limit.dividedBy(2));
        assertReadsRetriable(manager, orders, "");
        assertThatThrownBy(() -> onThread("remote-log-reader-0", () -> manager.remoteLogSegmentMetadata(orders, 0, 5)))
                .as("a consumer, who would be served beyond that time if nobody had set it")
                .hasCauseInstanceOf(RetriableException.class);
        faults.heal();
        awaitRecovery(() -> assertThat(readAll(manager, orders)).isEqualTo(right));
    }

    @Test
    @DisplayName("A leader goes on answering from memory when a follower stops or rejoins")
    void leadershipIsAnnouncedAgain() throws Exception {
        CatalogueRemoteLogMetadataManager manager = disturbed(Map.of());
        manager.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        copy(manager, started(orders, 0, 9));
        Map<String, Object> right = readAll(manager, orders);
        faults.refuse();

        // Kafka announces the partition again with every change of its in-sync replicas.
        manager.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        assertThat(readAll(manager, orders)).isEqualTo(right);

        manager.onPartitionLeadershipChanges(Set.of(), Set.of(orders));
        manager.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        assertReadsRetriable(manager, orders, "");
    }

    private static void awaitRecovery(ThrowingRunnable check) {
        Awaitility.await().atMost(SLACK.multipliedBy(2)).ignoreExceptions().untilAsserted(check);
    }

    @Test
    @DisplayName("Retention gets no answer from memory, since it would move the log start without deleting")
    void retentionWaitsForTheStore() throws Exception {
        CatalogueRemoteLogMetadataManager manager = disturbed(Map.of("cache.leader.max.staleness.ms", "100"));
        manager.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        copy(manager, started(orders, 0, 9));
        Callable<Object> list = () -> toList(manager.listRemoteLogSegments(orders));
        Callable<Object> retention = () -> onThread("kafka-rlm-expiration-thread-pool-0", list);
        Object right = list.call();
        faults.refuse();
        Awaitility.await()
                .atMost(SLACK)
                .untilAsserted(() -> assertThatThrownBy(retention::call).hasCauseInstanceOf(RetriableException.class));
        assertThatThrownBy(() -> onThread("pool-7-thread-1", list))
                .as("a thread that may be retention's under another name")
                .hasCauseInstanceOf(RetriableException.class);
        assertThat(list.call()).isEqualTo(right);
        faults.heal();
        awaitRecovery(() -> assertThat(retention.call()).isEqualTo(right));
    }

    @Test
    @DisplayName("A follower does not answer from memory: it throws a retriable error in bounded time")
    void followerThrows() throws Exception {
        CatalogueRemoteLogMetadataManager manager = disturbed(Map.of());
        manager.onPartitionLeadershipChanges(Set.of(), Set.of(orders));
        copy(manager, started(orders, 0, 9));
        readAll(manager, orders);
        for (Runnable fault : List.<Runnable>of(faults::refuse, faults::blackHole)) {
            fault.run();
            for (Map.Entry<String, Callable<Object>> read :
                    everyRead(manager, orders).entrySet()) {
                long start = System.nanoTime();
                assertThatThrownBy(read.getValue()::call).as(read.getKey()).isInstanceOf(RetriableException.class);
                assertWithinCallLimit(start, 2, read.getKey());
            }
        }
    }

    @Test
    @DisplayName("When the store hangs, every future fails by its deadline and callbacks do not block")
    void storeHangs() throws Exception {
        CatalogueRemoteLogMetadataManager manager =
                disturbed(Map.of("write.timeout.ms", "1000", "close.timeout.ms", "500"));
        faults.blackHole();
        long start = System.nanoTime();
        List<CompletableFuture<Void>> reports = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            reports.add(manager.addRemoteLogSegmentMetadata(started(anotherPartition(), 0, 9)));
        }
        assertThat(Duration.ofNanos(System.nanoTime() - start)).as("reporting").isLessThan(SLACK);
        for (CompletableFuture<Void> report : reports) {
            assertThatThrownBy(() -> report.get(SLACK.plusSeconds(1).toMillis(), TimeUnit.MILLISECONDS))
                    .hasCauseInstanceOf(RemoteStorageException.class);
        }
        Set<TopicIdPartition> many = new HashSet<>();
        for (int i = 0; i < 5_000; i++) {
            many.add(new TopicIdPartition(Uuid.randomUuid(), i, "t"));
        }
        start = System.nanoTime();
        manager.onPartitionLeadershipChanges(many, Set.of());
        manager.onPartitionLeadershipChanges(Set.of(), many);
        manager.onStopPartitions(many);
        assertThat(manager.isReady(many.iterator().next())).isIn(true, false);
        assertThat(Duration.ofNanos(System.nanoTime() - start)).as("callbacks").isLessThan(SLACK);
        start = System.nanoTime();
        manager.close();
        assertWithinCallLimit(start, 1, "close");
    }

    @Test
    @DisplayName("close completes or fails the future of every pending report")
    void closeWithPendingReports() throws Exception {
        CatalogueRemoteLogMetadataManager manager = disturbed(Map.of("close.timeout.ms", "200"));
        faults.delay(Duration.ofMillis(50));
        List<CompletableFuture<Void>> reports = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            reports.add(manager.addRemoteLogSegmentMetadata(started(i % 2 == 0 ? orders : anotherPartition(), i, i)));
        }
        manager.close();
        for (CompletableFuture<Void> report : reports) {
            assertThat(report.handle((done, failure) -> true).get(5, TimeUnit.SECONDS))
                    .isTrue();
        }
    }

    @Test
    @DisplayName("After a lost response, the report is confirmed or retried, and never applied twice")
    void lostResponses() throws Exception {
        CatalogueRemoteLogMetadataManager manager = disturbed(Map.of());
        Set<RemoteLogSegmentMetadata> expected = new HashSet<>();
        for (int i = 0; i < 12; i++) {
            RemoteLogSegmentMetadata segment = started(orders, i * 10L, i * 10L + 9);
            if (i % 2 == 0) {
                faults.swallowAnswer(1 + i / 4);
            } else {
                faults.cutBeforeRequest(1 + i / 4);
            }
            expected.add(copy(manager, segment));
            faults.heal();
        }
        CatalogueRemoteLogMetadataManager other = broker(2);
        assertThat(Set.copyOf(toList(other.listRemoteLogSegments(orders)))).isEqualTo(expected);
        assertThat(other.highestOffsetForEpoch(orders, 0)).contains(119L);
    }

    @Test
    @DisplayName("A report that timed out fails and can be repeated")
    void repeatedAfterFailure() throws Exception {
        CatalogueRemoteLogMetadataManager manager = disturbed(Map.of("write.timeout.ms", "300"));
        RemoteLogSegmentMetadata segment = started(orders, 0, 9);
        // On a busy machine, even a healthy store can need longer than this limit.
        awaitRecovery(() -> done(manager.addRemoteLogSegmentMetadata(segment)));
        faults.refuse();
        var finished = update(segment, RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
        assertThatThrownBy(() -> done(manager.updateRemoteLogSegmentMetadata(finished)))
                .hasCauseInstanceOf(RemoteStorageException.class);
        faults.heal();
        awaitRecovery(() -> done(manager.updateRemoteLogSegmentMetadata(finished)));
        assertThat(manager.highestOffsetForEpoch(orders, 0)).contains(9L);
    }
}
