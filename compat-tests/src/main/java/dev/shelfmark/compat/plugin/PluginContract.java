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
import java.util.concurrent.Callable;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** The base of the plugin's contracts. It starts plugins on the shared database and closes them after each test. */
public abstract class PluginContract extends StoreContract {

    private final String threadName = Thread.currentThread().getName();

    /** The plugin lets an unknown thread wait only half a second for the store, which a busy machine exceeds. */
    @BeforeEach
    final void callAsKafkasCopyThread() {
        Thread.currentThread().setName("kafka-rlm-copy-" + threadName);
    }

    @AfterEach
    final void restoreThreadName() {
        Thread.currentThread().setName(threadName);
    }

    /** Starts a plugin and waits until it is ready. */
    protected final CatalogueRemoteLogMetadataManager broker(String clusterId, int brokerId, Map<String, ?> settings) {
        CatalogueRemoteLogMetadataManager manager = start(harness()::open, clusterId, brokerId, settings);
        awaitReady(manager);
        return manager;
    }

    protected final CatalogueRemoteLogMetadataManager broker(String clusterId) {
        return broker(clusterId, 1, Map.of());
    }

    /** Starts the plugin of broker 1, without waiting for it. */
    protected final CatalogueRemoteLogMetadataManager start(
            HarnessStoreProvider.Opener opener, String clusterId, Map<String, ?> settings) {
        return start(opener, clusterId, 1, settings);
    }

    /** Configures a plugin as a broker does, without waiting for it. */
    protected final CatalogueRemoteLogMetadataManager start(
            HarnessStoreProvider.Opener opener, String clusterId, int brokerId, Map<String, ?> more) {
        Map<String, Object> settings = new HashMap<>(HarnessStoreProvider.settings(opener));
        settings.put("cluster.id", clusterId);
        settings.put("broker.id", brokerId);
        settings.put("node.id", brokerId);
        settings.put("log.dir", "/nowhere");
        settings.put("cluster.state.poll.ms", "100");
        settings.putAll(more);
        CatalogueRemoteLogMetadataManager manager = closeLater(new CatalogueRemoteLogMetadataManager());
        manager.configure(settings);
        return manager;
    }

    static void awaitReady(CatalogueRemoteLogMetadataManager manager) {
        TopicIdPartition any = new TopicIdPartition(Uuid.ONE_UUID, 0, "any");
        Awaitility.await("the plugin is ready")
                .atMost(SLACK)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> manager.isReady(any));
    }

    /** Starts a ready plugin whose requests are counted. It polls the cluster's state only once a minute. */
    protected final CatalogueRemoteLogMetadataManager counted(
            CountingListener counted, String clusterId, Map<String, ?> settings) {
        Map<String, Object> rare = new LinkedHashMap<>(settings);
        rare.put("cluster.state.poll.ms", "60000");
        CatalogueRemoteLogMetadataManager manager =
                start((retention, listener) -> harness().open(retention, counted.alsoTo(listener)), clusterId, rare);
        awaitReady(manager);
        return manager;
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
    protected static Map<String, Callable<Object>> everyRead(
            RemoteLogMetadataManager manager, TopicIdPartition partition) {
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
