package dev.shelfmark;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.plugin.bridge.SwitchableProvider;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The plugin, with its real threads, releases a broker's thread from a read that the database never answers. */
final class SilentDatabaseTest {

    private static final Duration HANG_LIMIT = Duration.ofSeconds(30);

    private final String cluster = Uuid.randomUuid().toString();
    private final SwitchableProvider.Server server = SwitchableProvider.server(cluster);
    private final TopicIdPartition partition = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");

    @AutoClose
    private final CatalogueRemoteLogMetadataManager broker = new CatalogueRemoteLogMetadataManager();

    @Test
    void aReplicaFetcherGetsAnErrorWhileItsReadStillHangs() {
        startAsFollower();
        CompletableFuture<Void> answer = new CompletableFuture<>();
        server.beforeRead = answer::join;
        try {
            FutureTask<?> lookup = new FutureTask<>(() -> broker.remoteLogSegmentMetadata(partition, 0, 5));
            new Thread(lookup, "ReplicaFetcherThread-0-2").start();

            // On a busy machine, the caller can give up before a reader has even started.
            assertThat(lookup)
                    .failsWithin(HANG_LIMIT)
                    .withThrowableOfType(ExecutionException.class)
                    .withMessageMatching(".*(the database has not answered|no thread was free).*");
        } finally {
            answer.complete(null);
        }
    }

    private void startAsFollower() {
        server.database.putCluster(new ClusterRecord(
                cluster, ClusterState.READY, 1, Instant.EPOCH, "test", "", CatalogueCondition.ORDINARY));
        broker.configure(Map.of(
                "store",
                "switchable",
                "switchable.server",
                cluster,
                "cluster.id",
                cluster,
                "broker.id",
                1,
                "log.dir",
                "/nowhere"));
        broker.onPartitionLeadershipChanges(Set.of(), Set.of(partition));
        Awaitility.await()
                .atMost(HANG_LIMIT)
                .ignoreExceptions()
                .until(() -> broker.remoteLogSegmentMetadata(partition, 0, 5).isEmpty());
    }
}
