package dev.shelfmark.compat.plugin;

import static org.apache.kafka.common.utils.Utils.toList;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.harness.Faults;
import dev.shelfmark.compat.harness.FaultyStore;
import dev.shelfmark.store.StoreListener;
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
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The plugin while its store is down, is slow, or loses responses. */
@DisplayName("Outages: every wait is bounded, no answer is falsely empty, and no report is lost")
public abstract class OutageContract extends PluginContract {

    /** A ready plugin, and the faults of its store. */
    private record Disturbed(CatalogueRemoteLogMetadataManager manager, Faults faults, String cluster) {}

    private Disturbed disturbed(Map<String, String> settings) {
        String cluster = newCluster();
        FaultyStore faulty = openFaulty(StoreListener.NONE);
        CatalogueRemoteLogMetadataManager manager = start((retention, listener) -> faulty.store(), cluster, settings);
        awaitReady(manager);
        return new Disturbed(manager, faulty.faults(), cluster);
    }

    @Test
    @DisplayName("A leader answers from memory for the configured time, then throws a retriable error")
    void leaderAnswersForABoundedTime() throws Exception {
        Duration limit = Duration.ofSeconds(10);
        Disturbed broker = disturbed(Map.of(
                "cache.outage.max.staleness.ms",
                Long.toString(limit.toMillis()),
                "cache.leader.max.staleness.ms",
                "100"));
        TopicIdPartition led = Uploads.newPartition();
        broker.manager().onPartitionLeadershipChanges(Set.of(led), Set.of());
        Uploads.copy(broker.manager(), Uploads.started(led, 0, 9));
        // The list loads the partition; the reads before it may go to the store.
        Map<String, Object> right = readAll(broker.manager(), led);
        long since = System.nanoTime();
        broker.faults().refuse();
        assertThat(readAll(broker.manager(), led)).isEqualTo(right);
        Awaitility.await()
                .atMost(limit.plus(SLACK))
                .until(() -> throwsRetriable(() -> broker.manager().remoteLogSegmentMetadata(led, 0, 5)));
        assertThat(Duration.ofNanos(System.nanoTime() - since)).isGreaterThan(limit.dividedBy(2));
        assertReadsRetriable(broker.manager(), led, "");
        broker.faults().heal();
        awaitRecovery(() -> assertThat(readAll(broker.manager(), led)).isEqualTo(right));
    }

    private static void awaitRecovery(ThrowingRunnable check) {
        Awaitility.await().atMost(SLACK.multipliedBy(2)).ignoreExceptions().untilAsserted(check);
    }

    @Test
    @DisplayName("Retention gets no answer from memory, since it would move the log start without deleting")
    void retentionWaitsForTheStore() throws Exception {
        Disturbed broker = disturbed(Map.of("cache.leader.max.staleness.ms", "100"));
        TopicIdPartition led = Uploads.newPartition();
        broker.manager().onPartitionLeadershipChanges(Set.of(led), Set.of());
        Uploads.copy(broker.manager(), Uploads.started(led, 0, 9));
        Callable<Object> list = () -> toList(broker.manager().listRemoteLogSegments(led));
        Object right = list.call();
        broker.faults().refuse();
        Awaitility.await().atMost(SLACK).until(() -> throwsRetriable(() -> onRetentionThread(list)));
        assertThat(list.call()).isEqualTo(right);
        broker.faults().heal();
        awaitRecovery(() -> assertThat(onRetentionThread(list)).isEqualTo(right));
    }

    /** The plugin knows Kafka's threads by their names. */
    private static Object onRetentionThread(Callable<Object> call) throws Exception {
        Thread thread = Thread.currentThread();
        String name = thread.getName();
        thread.setName("kafka-rlm-expiration-thread-pool-0");
        try {
            return call.call();
        } finally {
            thread.setName(name);
        }
    }

    private static boolean throwsRetriable(Callable<Object> read) throws Exception {
        try {
            read.call();
            return false;
        } catch (RetriableException e) {
            return true;
        }
    }

    @Test
    @DisplayName("A follower does not answer from memory: it throws a retriable error in bounded time")
    void followerThrows() throws Exception {
        Disturbed broker = disturbed(Map.of());
        TopicIdPartition followed = Uploads.newPartition();
        broker.manager().onPartitionLeadershipChanges(Set.of(), Set.of(followed));
        Uploads.copy(broker.manager(), Uploads.started(followed, 0, 9));
        readAll(broker.manager(), followed);
        for (Runnable fault : List.<Runnable>of(broker.faults()::refuse, broker.faults()::blackHole)) {
            fault.run();
            for (Map.Entry<String, Callable<Object>> read :
                    everyRead(broker.manager(), followed).entrySet()) {
                long start = System.nanoTime();
                assertThatThrownBy(read.getValue()::call).as(read.getKey()).isInstanceOf(RetriableException.class);
                assertWithinCallLimit(start, 2, read.getKey());
            }
        }
    }

    @Test
    @DisplayName("When the store hangs, every future fails by its deadline and callbacks do not block")
    void storeHangs() throws Exception {
        Disturbed broker = disturbed(Map.of("write.timeout.ms", "1000", "close.timeout.ms", "500"));
        broker.faults().blackHole();
        long start = System.nanoTime();
        List<CompletableFuture<Void>> reports = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            reports.add(broker.manager().addRemoteLogSegmentMetadata(Uploads.started(Uploads.newPartition(), 0, 9)));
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
        broker.manager().onPartitionLeadershipChanges(many, Set.of());
        broker.manager().onPartitionLeadershipChanges(Set.of(), many);
        broker.manager().onStopPartitions(many);
        assertThat(broker.manager().isReady(many.iterator().next())).isIn(true, false);
        assertThat(Duration.ofNanos(System.nanoTime() - start)).as("callbacks").isLessThan(SLACK);
        start = System.nanoTime();
        broker.manager().close();
        assertWithinCallLimit(start, 1, "close");
    }

    @Test
    @DisplayName("close completes or fails the future of every pending report")
    void closeWithReportsUnderWay() throws Exception {
        Disturbed broker = disturbed(Map.of("close.timeout.ms", "200"));
        broker.faults().delay(Duration.ofMillis(50));
        TopicIdPartition partition = Uploads.newPartition();
        List<CompletableFuture<Void>> reports = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            reports.add(broker.manager()
                    .addRemoteLogSegmentMetadata(
                            Uploads.started(i % 2 == 0 ? partition : Uploads.newPartition(), i, i)));
        }
        broker.manager().close();
        for (CompletableFuture<Void> report : reports) {
            assertThat(report.handle((done, failure) -> true).get(5, TimeUnit.SECONDS))
                    .isTrue();
        }
    }

    @Test
    @DisplayName("After a lost response, the report is confirmed or retried, and never applied twice")
    void lostAnswers() throws Exception {
        Disturbed broker = disturbed(Map.of());
        TopicIdPartition partition = Uploads.newPartition();
        Set<RemoteLogSegmentMetadata> expected = new HashSet<>();
        for (int i = 0; i < 12; i++) {
            RemoteLogSegmentMetadata segment = Uploads.started(partition, i * 10L, i * 10L + 9);
            if (i % 2 == 0) {
                broker.faults().swallowAnswer(1 + i / 4);
            } else {
                broker.faults().cutBeforeRequest(1 + i / 4);
            }
            expected.add(Uploads.copy(broker.manager(), segment));
            broker.faults().heal();
        }
        CatalogueRemoteLogMetadataManager other = broker(broker.cluster(), 2, Map.of());
        assertThat(Set.copyOf(toList(other.listRemoteLogSegments(partition)))).isEqualTo(expected);
        assertThat(other.highestOffsetForEpoch(partition, 0)).contains(119L);
    }

    @Test
    @DisplayName("A report that timed out fails and can be repeated")
    void repeatedAfterFailure() throws Exception {
        Disturbed broker = disturbed(Map.of("write.timeout.ms", "300"));
        TopicIdPartition partition = Uploads.newPartition();
        RemoteLogSegmentMetadata segment = Uploads.started(partition, 0, 9);
        Uploads.done(broker.manager().addRemoteLogSegmentMetadata(segment));
        broker.faults().refuse();
        var finished = Uploads.update(segment, RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
        assertThatThrownBy(() -> Uploads.done(broker.manager().updateRemoteLogSegmentMetadata(finished)))
                .hasCauseInstanceOf(RemoteStorageException.class);
        broker.faults().heal();
        awaitRecovery(() -> Uploads.done(broker.manager().updateRemoteLogSegmentMetadata(finished)));
        assertThat(broker.manager().highestOffsetForEpoch(partition, 0)).contains(9L);
    }
}
