package dev.shelfmark.compat.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.repair.RecoveryBrokerTest;
import dev.shelfmark.compat.broker.restore.LostCluster.Step;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.tool.support.console.Json;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Once applications use a restored cluster, {@code restore finish} leaves their records and offsets alone. */
@Tag("long-commands")
@Timeout(900)
class RestoreOnceBrokerTest {
    private static final String WAY_OUT = "state set CLUSTER recovering --yes --note recovery";
    private static final int SAVED_RECORDS = 2;
    private static final int SAVED_OFFSET = 17;
    private static final int LATER_OFFSET = 50;

    @Test
    void finishPreparesAClusterOnlyOnce() throws Exception {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = LostCluster.builder(catalogue).startAfter(catalogue::register)) {
            Drill drill = new Drill(cluster, catalogue);
            drill.loseEverything();
            drill.takeTheWayOutByMistake();
            drill.restoreUpToTheLastStep();
            RecoveryBrokerTest.copy(catalogue.server(), JdbcCatalogue.DATABASE, "unfinished");
            drill.finishAndLetClientsIn();
            drill.previewWhileReady();
            RecoveryBrokerTest.copy(catalogue.server(), "unfinished", JdbcCatalogue.DATABASE);
            drill.recoverTheDatabaseThatHasGoneBack();
        }
    }

    private static final class Drill {
        private final TestCluster cluster;
        private final JdbcCatalogue catalogue;
        private final LostCluster lost;
        private final TieredTopic orders;
        private final TieredTopic schemas;

        Drill(TestCluster cluster, JdbcCatalogue catalogue) throws IOException {
            this.cluster = cluster;
            this.catalogue = catalogue;
            lost = new LostCluster(cluster, catalogue);
            orders = cluster.create(TopicSpec.named("orders", 1));
            schemas =
                    cluster.create(new TopicSpec("_schemas", List.of(List.of(1)), Map.of("cleanup.policy", "compact")));
        }

        void loseEverything() {
            write(orders, 200);
            write(schemas, SAVED_RECORDS);
            orders.awaitTiered(0);
            commit("kept", SAVED_OFFSET);
            commit("deleted", SAVED_OFFSET);
            lost.run(Step.BACKUP, "--save-records=_schemas").exits(0);
            lost.loseDisks();
            catalogue.server().dropDatabase(JdbcCatalogue.DATABASE);
            catalogue.createDatabase(JdbcCatalogue.DATABASE);
            lost.run(Step.SCHEMA).exits(0);
        }

        void takeTheWayOutByMistake() throws IOException {
            lost.repair();
            lost.run(Step.WRITE, "--wait=1s").exits(0);
            String abandoned = plannedClusterId();
            run(WAY_OUT.replace("CLUSTER", abandoned)).exits(0);
            lost.run(Step.FINISH).exits(1);

            run("state delete " + abandoned + " --yes").exits(0);
            FileTrees.delete(lost.restored());
        }

        void restoreUpToTheLastStep() throws Exception {
            lost.repair();
            lost.run(Step.WRITE, "--wait=1s").exits(0);
            lost.copyDirectories();
            lost.startNodes();
            cluster.awaitUp(cluster.broker(1));

            for (String command : List.of("check", "repair --yes")) {
                assertThat(run(command).exits(1).output()).containsIgnoringWhitespaces("'shelfmark restore finish'");
            }
        }

        void finishAndLetClientsIn() {
            lost.run(Step.FINISH).exits(0);
            assertThat(offsets("deleted").values())
                    .map(OffsetAndMetadata::offset)
                    .containsExactly((long) SAVED_OFFSET);

            write(schemas, 1);
            commit("kept", LATER_OFFSET);
            Kafka.answer(
                    cluster.admin().deleteConsumerGroups(List.of("deleted")).all(), "deleting a group");
        }

        void previewWhileReady() {
            lost.run(Step.FINISH).exits(0);
            assertTheClientsWorkIsIntact();
        }

        void recoverTheDatabaseThatHasGoneBack() throws IOException {
            TwoBrokers.eventually(
                    "the broker's refusal",
                    () -> assertThat(run("state").output()).containsIgnoringWhitespaces("has gone back to an earlier"));
            assertThat(lost.run(Step.FINISH).exits(1).output()).containsIgnoringWhitespaces("refuse the catalogue");
            assertTheClientsWorkIsIntact();

            assertThat(run("repair --yes").exits(1).output()).containsIgnoringWhitespaces(WAY_OUT);
            run(WAY_OUT.replace("CLUSTER", plannedClusterId())).exits(0);

            // The cluster is now paused like any other.
            assertThat(lost.run(Step.FINISH).exits(1).output()).containsIgnoringWhitespaces("is recovering");
            assertTheClientsWorkIsIntact();

            assertThat(run("repair --yes").exits(1).output()).containsIgnoringWhitespaces("'shelfmark state delete'");
            lost.run(Step.DELETE).exits(0);
            run("repair --yes").exits(0);
            lost.run(Step.RETENTION).exits(0);
            assertTheClientsWorkIsIntact();
        }

        private void assertTheClientsWorkIsIntact() {
            assertThat(schemas.offset(0, OffsetSpec.latest())).isEqualTo(SAVED_RECORDS + 1);
            assertThat(offsets("kept").values()).map(OffsetAndMetadata::offset).containsExactly((long) LATER_OFFSET);
            assertThat(offsets("deleted")).isEmpty();
        }

        private String plannedClusterId() throws IOException {
            return Json.MAPPER
                    .readTree(lost.restored().resolve("plan.json").toFile())
                    .required("clusterId")
                    .asText();
        }

        private ShelfmarkCommand.Result run(String command) {
            return RecoveryBrokerTest.runAsOwner(catalogue, cluster, command);
        }

        private static void write(TieredTopic topic, int records) {
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(records);
            }
        }

        private void commit(String group, long offset) {
            var offsets = Map.of(orders.partition(0), new OffsetAndMetadata(offset));
            Kafka.answer(
                    cluster.admin().alterConsumerGroupOffsets(group, offsets).all(), "committing for " + group);
        }

        private Map<TopicPartition, OffsetAndMetadata> offsets(String group) {
            return Kafka.answer(
                    cluster.admin().listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata(),
                    "the offsets of " + group);
        }
    }
}
