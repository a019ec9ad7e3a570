package dev.shelfmark.compat.broker.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.IdleLog;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.KafkaScenarios;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.store.SegmentRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A migration and a rollback stop at what would cost records, and pass what only looks the same. */
@Tag("long-commands")
@Timeout(900)
final class StoppedSwitchoverBrokerTest {
    private static final int RECORDS = 300;

    @Test
    void eachStopHasAWayOn() {
        SkippedBackEnds.abortIfNamed("postgres");
        try (CatalogueServer catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder().start()) {
            ShelfmarkCommand shelfmark = ShelfmarkCommand.in(
                    cluster.directory().resolve("owner"), catalogue.ownerSettings(), cluster.bootstrapServers());
            TieredTopic orders = tier(cluster, "orders");
            stopAtASecondCluster(cluster, shelfmark);
            cluster.broker(1).useCatalogue(MigrationBrokerTest.withPlugin(catalogue, TestCluster.KAFKAS_CATALOGUE));
            cluster.restart(cluster.broker(1));
            tier(cluster, "deleted").delete();
            shelfmark
                    .run("migrate", "--yes", "--deadline", "2m", "--accept-unknown-topics", "foreign")
                    .exits(0);

            IdleLog log = new IdleLog(catalogue, orders);
            stopAtExpiredRows(log, shelfmark);
            stopAtHiddenOffsets(log, shelfmark);

            cluster.broker(1).useCatalogue(TestCluster.KAFKAS_CATALOGUE);
            cluster.restart(cluster.broker(1));
            orders.await(0, "known as tiered", now -> now.latestTiered() >= 0);
            SingleBroker.stays("the log start offset", () -> log.assertStartsAt(3));
        }
    }

    private static void stopAtASecondCluster(TestCluster cluster, ShelfmarkCommand shelfmark) {
        try (TestCluster second = TestCluster.builder()
                .brokerConfig(
                        "rlmm.config.remote.log.metadata.common.client.bootstrap.servers", cluster.bootstrapServers())
                .start()) {
            TieredTopic foreign = tier(second, "foreign");

            assertThat(shelfmark.run("migrate", "--yes").exits(1).output())
                    .contains("do not show to this login: foreign.", "--accept-unknown-topics foreign");

            long tiered = foreign.offsets(0).latestTiered();
            KafkaScenarios.write(foreign, RECORDS);
            foreign.await(0, "tiered further", now -> now.latestTiered() > tiered);
        }
    }

    /** Rows that the bucket keeps from being deleted are to Kafka what revived rows are. */
    private static void stopAtExpiredRows(IdleLog log, ShelfmarkCommand shelfmark) {
        log.topic.leader(0).storage().failAt(StoragePoint.BEFORE_DELETE);
        log.deleteRecordsBefore(3);
        log.limitToSegmentsFrom(3);

        assertThat(shelfmark
                        .run("rollback", "--yes", "--deadline", "2s")
                        .exits(1)
                        .output())
                .containsPattern("have not deleted \\d expired segments .* of orders-0");

        log.topic.leader(0).storage().release(StoragePoint.BEFORE_DELETE);
        shelfmark.run("rollback", "--prepare-only").exits(0);
    }

    private static void stopAtHiddenOffsets(IdleLog log, ShelfmarkCommand shelfmark) {
        SegmentRecord hidden = log.segments.get(4);
        log.addFinished(log.upload(hidden.startOffset(), hidden.startOffset() + 4, 1));
        String problem =
                "would not find offsets " + (hidden.startOffset() + 5) + " to " + hidden.endOffset() + " of orders-0";

        assertThat(shelfmark.run("rollback", "--yes").exits(1).output()).contains(problem);

        assertThat(shelfmark
                        .run("rollback", "--yes", "--deadline", "2m", "--accept-data-loss")
                        .exits(0)
                        .output())
                .contains(problem, "is bridged");
    }

    private static TieredTopic tier(TestCluster cluster, String name) {
        TieredTopic topic = cluster.create(TopicSpec.named(name, 1));
        KafkaScenarios.write(topic, RECORDS);
        topic.awaitTiered(0);
        return topic;
    }
}
