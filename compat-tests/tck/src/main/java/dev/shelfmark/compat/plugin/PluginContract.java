package dev.shelfmark.compat.plugin;

import static org.apache.kafka.common.utils.Utils.toList;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.store.CountingListener;
import dev.shelfmark.compat.store.StoreContract;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** The base of the plugin's contracts. It starts plugins on the shared database and closes them after each test. */
public abstract class PluginContract extends StoreContract {

    /**
     * Makes every answer come from the store. Without the second setting, a leader would answer from memory whenever the
     * store needs more than half a second, as it can on a busy machine.
     */
    static final Map<String, String> NO_STALENESS =
            Map.of("cache.leader.max.staleness.ms", "0", "cache.outage.max.staleness.ms", "0");

    /** A partition without segments. Each test has its own. */
    TopicIdPartition orders;

    private final String threadName = Thread.currentThread().getName();

    @BeforeEach
    final void choosePartition() {
        orders = anotherPartition();
    }

    /**
     * The plugin's own threads get every list unchanged, and may wait long. A thread with an unknown name may wait only half a
     * second for the store, which a busy machine exceeds.
     */
    @BeforeEach
    final void callAsAThreadOfThePlugin() {
        Thread.currentThread().setName("shelfmark-test-" + threadName);
    }

    @AfterEach
    final void restoreThreadName() {
        Thread.currentThread().setName(threadName);
    }

    /** Makes a call under the name of one of Kafka's threads, by which the plugin tells its callers apart. */
    static <T> T onThread(String name, Callable<T> call) throws Exception {
        FutureTask<T> task = new FutureTask<>(call);
        new Thread(task, name).start();
        return task.get(1, TimeUnit.MINUTES);
    }

    final CatalogueRemoteLogMetadataManager broker(int brokerId) {
        return broker(brokerId, Map.of());
    }

    /** Starts a plugin and waits until it is ready. */
    final CatalogueRemoteLogMetadataManager broker(int brokerId, Map<String, ?> settings) {
        return awaitReady(start(harness()::open, brokerId, settings));
    }

    /** Configures a plugin of the test's cluster as a broker does, without waiting for it. */
    final CatalogueRemoteLogMetadataManager start(
            HarnessStoreProvider.Opener opener, int brokerId, Map<String, ?> more) {
        Map<String, Object> settings = new HashMap<>(HarnessStoreProvider.settings(opener));
        settings.put("cluster.id", cluster);
        settings.put("broker.id", brokerId);
        settings.put("node.id", brokerId);
        settings.put("log.dir", "/nowhere");
        settings.put("cluster.state.poll.ms", "100");
        settings.putAll(more);
        CatalogueRemoteLogMetadataManager manager = closeLater(new CatalogueRemoteLogMetadataManager());
        manager.configure(settings);
        return manager;
    }

    static CatalogueRemoteLogMetadataManager awaitReady(CatalogueRemoteLogMetadataManager manager) {
        Awaitility.await("the plugin is ready")
                .atMost(SLACK)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> manager.isReady(anotherPartition()));
        return manager;
    }

    /** Starts a ready plugin whose requests are counted. It polls the cluster's state only once a minute. */
    final CatalogueRemoteLogMetadataManager counted(CountingListener counted, Map<String, ?> settings) {
        Map<String, Object> rare = new LinkedHashMap<>(settings);
        rare.put("cluster.state.poll.ms", "60000");
        // The first purge comes at a random moment of its interval.
        rare.put("purge.interval.ms", Long.toString(Duration.ofDays(365).toMillis()));
        return awaitReady(start((retention, listener) -> harness().open(retention, counted.alsoTo(listener)), 1, rare));
    }

    static TopicIdPartition anotherPartition() {
        return new TopicIdPartition(Uuid.randomUuid(), 0, "orders");
    }

    static RemoteLogSegmentMetadata started(TopicIdPartition partition, long start, long end) {
        RemoteLogSegmentId id = RemoteLogSegmentId.generateNew(partition);
        return new RemoteLogSegmentMetadata(
                id, start, end, 1_700_000_000_000L + end, 1, 1_700_000_001_000L, 1_024, Map.of(0, start), false);
    }

    static RemoteLogSegmentMetadataUpdate update(RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) {
        return new RemoteLogSegmentMetadataUpdate(
                segment.remoteLogSegmentId(), 1_700_000_002_000L, Optional.empty(), state, 2);
    }

    /** Reports the start and the finish of an upload, and returns the finished segment. */
    static RemoteLogSegmentMetadata copy(RemoteLogMetadataManager manager, RemoteLogSegmentMetadata started)
            throws Exception {
        RemoteLogSegmentMetadataUpdate finished = update(started, RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
        done(manager.addRemoteLogSegmentMetadata(started));
        done(manager.updateRemoteLogSegmentMetadata(finished));
        return started.createWithUpdates(finished);
    }

    static void done(CompletableFuture<Void> future) throws Exception {
        future.get(1, TimeUnit.MINUTES);
    }

    /** Makes every read and returns the answers by name. */
    static Map<String, Object> readAll(RemoteLogMetadataManager manager, TopicIdPartition partition) throws Exception {
        return answers(everyRead(manager, partition));
    }

    static void assertReadsRetriable(RemoteLogMetadataManager manager, TopicIdPartition partition, String inMessage) {
        everyRead(manager, partition)
                .forEach((name, read) -> assertThatThrownBy(read::call)
                        .as(name)
                        .isInstanceOf(RetriableException.class)
                        .hasMessageContaining(inMessage));
    }

    /** Every kind of read that a broker makes, by name. */
    static Map<String, Callable<Object>> everyRead(RemoteLogMetadataManager manager, TopicIdPartition partition) {
        Map<String, Callable<Object>> reads = new LinkedHashMap<>();
        reads.put("lookup", () -> manager.remoteLogSegmentMetadata(partition, 0, 5));
        reads.put("highest offset", () -> manager.highestOffsetForEpoch(partition, 0));
        reads.put("list", () -> toList(manager.listRemoteLogSegments(partition)));
        reads.put("list of an epoch", () -> toList(manager.listRemoteLogSegments(partition, 0)));
        reads.put("size", () -> manager.remoteLogSize(partition, 0));
        reads.put("next with transaction index", () -> manager.nextSegmentWithTxnIndex(partition, 0, 5));
        return reads;
    }
}
