package dev.shelfmark.compat.broker.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** After a rollback, a partition loses its only replica, whereas the metadata topic survives. */
@Tag("long-commands")
final class BridgedEarlierLogBrokerTest {

    @Test
    void thePluginKeepsTheEarlierLogAndHasToStay(@TempDir Path directory) {
        try (CatalogueServer catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .catalogue(MigrationBrokerTest.withPlugin(catalogue, TestCluster.KAFKAS_CATALOGUE))
                        .start()) {
            ShelfmarkCommand shelfmark =
                    ShelfmarkCommand.in(directory, catalogue.ownerSettings(), cluster.bootstrapServers());
            shelfmark.run("init", "--metadata-topic-partitions=3").exits(0);
            shelfmark.run("rollback", "--yes", "--deadline=2m").exits(0);
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            tier(topic, 300);
            Set<String> earlier = topic.remoteSegments(0);

            Broker broker = cluster.broker(1);
            broker.stop();
            FileTrees.delete(broker.data().resolve(topic.partition(0).toString()));
            broker.start();
            cluster.awaitUp(broker);
            tier(topic, 100);

            SingleBroker.stays(
                    "the earlier log", () -> assertThat(topic.remoteSegments(0)).containsAll(earlier));
            assertThat(shelfmark.run("check", "--quick").exits(1).output()).contains(earlier.size() + " x EARLIER_LOG");
            assertThat(shelfmark
                            .run("rollback", "--yes", "--deadline=2m")
                            .exits(1)
                            .output())
                    .contains("would at once delete the earlier log of orders-0");

            shelfmark.run("migrate", "--yes", "--deadline=2m").exits(0);
            assertThat(shelfmark.run("check", "--quick").exits(1).output())
                    .contains("command: shelfmark restore topic --topic orders");
            assertThat(topic.remoteSegments(0)).containsAll(earlier);
        }
    }

    private static void tier(TieredTopic topic, int records) {
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(records);
        }
        topic.awaitTiered(0);
    }
}
