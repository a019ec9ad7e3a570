package dev.shelfmark.compat.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code restore topic} is killed while its records are on the leader but not yet visible, and is run again at once. */
@Tag("long-commands")
@Timeout(600)
class KilledTopicRestoreBrokerTest {

    @Test
    void recordsAboveTheHighWatermarkAreNotWrittenAgain() {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .brokers(2)
                        .catalogue(catalogue.brokerProperties())
                        // Each fetch of the follower takes this long, and the high watermark needs two of them.
                        .brokerConfig("replica.fetch.wait.max.ms", "12000")
                        .brokerConfig("replica.fetch.min.bytes", "1000000")
                        .brokerConfig("replica.lag.time.max.ms", "120000")
                        .startAsNew(catalogue)) {
            TieredTopic orders = cluster.create(TopicSpec.named("orders", 1));
            TieredTopic copy =
                    cluster.create(new TopicSpec("copy", List.of(List.of(1, 2)), Map.of("retention.ms", "-1")));
            try (Ledger ledger = new Ledger(orders, 0)) {
                ledger.commit(3).abort(3).write(300);
            }
            orders.awaitTiered(0);
            // These records lie within the first segment, whose objects therefore stay.
            var bothTransactions = Map.of(orders.partition(0), RecordsToDelete.beforeOffset(8));
            Kafka.answer(cluster.admin().deleteRecords(bothTransactions).all(), "deleting records");
            ShelfmarkCommand command = ShelfmarkCommand.in(
                    cluster.directory().resolve("tool"), catalogue.ownerSettings(), cluster.bootstrapServers());
            String plugin = "--broker-config=" + cluster.broker(1).propertiesFile();

            ShelfmarkCommand.Run first =
                    command.start("restore", "topic", "--topic=orders", "--to=copy", plugin, "--yes");
            try {
                Awaitility.await("the leader to append")
                        .atMost(Duration.ofMinutes(2))
                        .until(() -> hasProducer(copy));
            } finally {
                first.kill();
            }
            assertThat(copy.offsets(0).end()).as("the high watermark").isZero();
            ShelfmarkCommand.inProcess(
                            Clock.systemUTC(),
                            "restore",
                            "topic",
                            "--topic=orders",
                            "--to=copy",
                            plugin,
                            "--yes",
                            "--bootstrap-server=" + cluster.bootstrapServers(),
                            "--config=" + command.directory().resolve(ShelfmarkCommand.CONFIG))
                    .exits(0);

            assertThat(copy.offsets(0).end()).isEqualTo(3);
        }
    }

    private static boolean hasProducer(TieredTopic topic) {
        var producers = topic.cluster().admin().describeProducers(List.of(topic.partition(0)));
        return !Kafka.answer(producers.partitionResult(topic.partition(0)), "describing producers")
                .activeProducers()
                .isEmpty();
    }
}
