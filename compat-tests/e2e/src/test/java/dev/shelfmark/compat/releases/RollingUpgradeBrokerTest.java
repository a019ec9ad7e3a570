package dev.shelfmark.compat.releases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.Traffic;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real brokers go from the previous release to this build and back, as docs/guides/lifecycle.md says, while clients write and read. */
@Tag("long-plugin")
@Timeout(1200)
final class RollingUpgradeBrokerTest {

    private static final String CLASS_PATH = "remote.log.metadata.manager.class.path";

    @Test
    void noRecordIsLostAndTieringContinuesAfterEachStep(@TempDir Path scratch) throws Exception {
        SkippedBackEnds.abortIfNamed("postgres");
        String clusterId = Uuid.randomUuid().toString();
        try (CatalogueServer catalogue = PreviousRelease.catalogue("jdbc", clusterId, scratch);
                TestCluster cluster = TestCluster.builder()
                        .brokers(2)
                        .clusterId(clusterId)
                        .catalogue(catalogue.brokerProperties())
                        .brokerConfig(Map.of(CLASS_PATH, PreviousRelease.pluginDirectory("jdbc") + "/*"))
                        .start()) {
            ShelfmarkCommand shelfmark =
                    ShelfmarkCommand.in(scratch, catalogue.ownerSettings(), cluster.bootstrapServers());
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1, 2));
            try (Traffic traffic = new Traffic(topic, true)) {
                awaitMoreTiered(topic);
                restartEachBroker(topic, traffic, catalogue.pluginDirectory());
                shelfmark.ask("upgrade-schema").exits(0);
                awaitMoreTiered(topic);

                // The way back is open, because the schema's version is the same.
                restartEachBroker(topic, traffic, PreviousRelease.pluginDirectory("jdbc"));

                traffic.stop().verify();
                assertThat(traffic.readings()).isPositive();
                shelfmark.ask("check").exits(0);
            }
            assertThat(cluster.brokers()).flatMap(Broker::quarantineWarnings).isEmpty();
        }
    }

    private static void restartEachBroker(TieredTopic topic, Traffic traffic, Path plugin) {
        for (Broker broker : topic.cluster().brokers()) {
            broker.configure(CLASS_PATH, plugin + "/*");
            topic.cluster().restart(broker);
            topic.awaitInSync(0, Set.of(1, 2));
            awaitMoreTiered(topic);
            traffic.check();
        }
    }

    private static void awaitMoreTiered(TieredTopic topic) {
        long before = topic.await(0, "led", any -> true).localStart();
        topic.await(0, "tiered further", now -> now.localStart() > before + 100);
    }
}
