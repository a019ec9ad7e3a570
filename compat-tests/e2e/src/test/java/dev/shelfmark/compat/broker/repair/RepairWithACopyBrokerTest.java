package dev.shelfmark.compat.broker.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.KafkaVersionsBrokerTest;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.store.SegmentRecord;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Somebody repairs a copy of production's disks, but the command's settings still name production's database. */
@Tag("long-commands")
@Timeout(900)
final class RepairWithACopyBrokerTest {

    private static final int RECORDS = 300;

    static Stream<KafkaDistribution> kafkas() {
        return KafkaVersionsBrokerTest.namedOr("3.9.2,4.4.0");
    }

    @ParameterizedTest
    @MethodSource("kafkas")
    void theUploadsOfAWorkingCopyStayOutOfTheCatalogue(KafkaDistribution kafka) throws IOException {
        withTwoClusters(kafka, site -> {
            RecoveryBrokerTest.copy(site.catalogue.server(), JdbcCatalogue.DATABASE, "staging");
            TieredTopic copied = site.startCopy("staging");
            try (Ledger ofCopy = new Ledger(copied, 0)) {
                ofCopy.write(RECORDS);
            }
            copied.awaitTiered(0);
            deleteRecords(copied);
            List<SegmentRecord> rows = site.rows();

            assertThat(site.repair(site.copy, "").exits(1).output())
                    .containsIgnoringWhitespaces("use another catalogue", "locks are released");
            site.ledger.verify();

            site.pause();
            assertThat(site.repair(site.copy, " --trust-bucket").exits(1).output())
                    .containsIgnoringWhitespaces("use another catalogue", "remains paused");
            assertThat(site.rows()).isEqualTo(rows);
        });
    }

    @Test
    void theLogStartOffsetOfAPausedCopyEndsNoRow() throws IOException {
        withTwoClusters(KafkaDistribution.locate(), site -> {
            TieredTopic copied = site.startCopy(JdbcCatalogue.DATABASE);
            site.tierMore();
            deleteRecords(copied);
            List<SegmentRecord> rows = site.rows();

            site.pause();
            assertThat(site.repair(site.copy, "").exits(1).output())
                    .containsIgnoringWhitespaces("belong together", "add --trust-bucket");
            assertThat(site.repair(site.copy, " --trust-bucket").exits(1).output())
                    .containsIgnoringWhitespaces("the segment has expired", "No row was changed");
            assertThat(site.rows()).isEqualTo(rows);
        });
    }

    private static void deleteRecords(TieredTopic topic) {
        var before = Map.of(topic.partition(0), RecordsToDelete.beforeOffset(RECORDS - 20));
        Kafka.answer(topic.cluster().admin().deleteRecords(before).all(), "deleting records");
    }

    private interface Mistake {
        void make(Site site) throws IOException;
    }

    /** After the mistake, production repairs its catalogue, restarts, tiers more, and must read all its records. */
    private static void withTwoClusters(KafkaDistribution kafka, Mistake mistake) throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster production = TestCluster.builder()
                        .kafka(kafka)
                        .catalogue(catalogue.brokerProperties())
                        .startAsNew(catalogue);
                TestCluster copy = TestCluster.builder()
                        .kafka(kafka)
                        .clusterId(production.clusterId())
                        .start()) {
            TieredTopic topic = production.create(kafka.suiting(TopicSpec.named("orders", 1)));
            try (Ledger ledger = new Ledger(topic, 0)) {
                Site site = new Site(catalogue, production, copy, topic, ledger);
                site.tierMore();
                production.broker(1).stop();

                mistake.make(site);

                copy.broker(1).kill();
                site.repair(production, "").exits(0);
                production.restart(production.broker(1));
                site.tierMore();
                assertThat(topic.offsets(0).start()).isZero();
                assertThat(ledger.verify().records()).isEqualTo(ledger.size());
            }
        }
    }

    private record Site(
            JdbcCatalogue catalogue, TestCluster production, TestCluster copy, TieredTopic topic, Ledger ledger) {

        /** Copies the disk and the bucket while production is stopped, and starts both clusters. */
        TieredTopic startCopy(String database) throws IOException {
            Broker broker = copy.broker(1);
            broker.kill();
            FileTrees.delete(broker.data());
            FileTrees.copy(production.broker(1).data(), broker.data());
            FileTrees.delete(copy.remoteTier());
            FileTrees.copy(production.remoteTier(), copy.remoteTier());
            production.broker(1).start();
            production.awaitUp(production.broker(1));
            ledger.verify();

            broker.useCatalogue(catalogue.brokerProperties());
            catalogue.brokerSettings(database).forEach((key, value) -> broker.configure("rlmm.config." + key, value));
            broker.start();
            copy.awaitUp(broker);
            return new TieredTopic(copy, topic.name(), topic.id());
        }

        void tierMore() {
            ledger.write(RECORDS);
            topic.awaitTiered(0);
        }

        List<SegmentRecord> rows() {
            return catalogue.records(production.clusterId(), topic.id(), 0);
        }

        void pause() {
            RecoveryBrokerTest.pause(catalogue, production);
        }

        ShelfmarkCommand.Result repair(TestCluster brokersAndBucket, String options) {
            return RecoveryBrokerTest.runAsOwner(catalogue, brokersAndBucket, "repair --yes" + options);
        }
    }
}
