package dev.shelfmark.compat.broker.copies;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.migration.MigrationBrokerTest;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two clusters have the same id and the same broker id, as with a container image's defaults or a copy, and one database. */
@Tag("long-commands")
final class SharedDatabaseBrokerTest {
    private static final int RECORDS = 300;

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"postgres", "dynamodb"})
    void noCommandForTheSecondClusterHarmsEither(String backEnd) {
        SkippedBackEnds.abortIfNamed(backEnd);
        try (CatalogueServer catalogue = start(backEnd);
                TestCluster production = TestCluster.builder().start();
                TestCluster second =
                        TestCluster.builder().clusterId(production.clusterId()).start();
                Ledger ofProduction = tier(production);
                Ledger ofSecond = tier(second)) {
            Map<String, String> withPlugin = migrate(production, catalogue);

            assertRefused(second);
            restart(second, withPlugin);
            assertRefused(second);

            restart(second, TestCluster.KAFKAS_CATALOGUE);
            assertThat(ofSecond.verify().records()).isEqualTo(RECORDS);
            assertThat(ofProduction.verify().records()).isEqualTo(RECORDS);
        }
    }

    /** Somebody rolls the copy back, to get it off production's database. */
    @ParameterizedTest
    @ValueSource(strings = {"postgres", "dynamodb"})
    void aCopyOfTheDisksCannotSwitchTheOriginalOff(String backEnd) throws IOException {
        SkippedBackEnds.abortIfNamed(backEnd);
        try (CatalogueServer catalogue = start(backEnd);
                TestCluster production = TestCluster.builder().start();
                TestCluster copy =
                        TestCluster.builder().clusterId(production.clusterId()).start()) {
            TieredTopic topic = production.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                tierMore(topic, ledger);
                Map<String, String> withPlugin = migrate(production, catalogue);
                Path snapshot = takeSnapshot(production);
                tierMore(topic, ledger);
                // The broker publishes its counter of changes at the latest when it stops.
                production.restart(production.broker(1));
                Broker broker = copy.broker(1);
                broker.configure("log.dirs", snapshot.toString());

                restart(copy, withPlugin);
                TwoBrokers.eventually(
                        "the copy to pause",
                        () -> assertThat(run(production, "state").output())
                                .containsIgnoringWhitespaces(
                                        "has committed changes that this process has no record of"));
                String before = stateOf(production);
                assertRefused(copy);
                assertThat(run(copy, "rollback --yes --absent 1").exits(1).output())
                        .containsIgnoringWhitespaces("the process " + broker.pid() + "@")
                        .containsIgnoringWhitespaces("clones.md#clone-a-cluster");

                restart(copy, TestCluster.KAFKAS_CATALOGUE);
                assertRefused(copy);

                assertThat(stateOf(production)).isEqualTo(before);
                tierMore(topic, ledger);
                assertThat(ledger.verify().records()).isEqualTo(3 * RECORDS);
            }
        }
    }

    private static CatalogueServer start(String backEnd) {
        return backEnd.equals("postgres") ? JdbcCatalogue.start() : DynamoDbCatalogue.start();
    }

    /** Returns the brokers' settings with the plugin. */
    private Map<String, String> migrate(TestCluster cluster, CatalogueServer catalogue) {
        FileTrees.writeProperties(directory.resolve(ShelfmarkCommand.CONFIG), catalogue.ownerSettings());
        Map<String, String> withPlugin = MigrationBrokerTest.withPlugin(catalogue, TestCluster.KAFKAS_CATALOGUE);
        run(cluster, "migrate --import-only").exits(0);
        restart(cluster, withPlugin);
        run(cluster, "migrate --yes --deadline 5m").exits(0);
        return withPlugin;
    }

    private Path takeSnapshot(TestCluster cluster) throws IOException {
        Path snapshot = directory.resolve("snapshot");
        Broker broker = cluster.broker(1);
        broker.stop();
        FileTrees.copy(broker.data(), snapshot);
        broker.start();
        cluster.awaitUp(broker);
        return snapshot;
    }

    private String stateOf(TestCluster cluster) {
        return run(cluster, "state --output csv --columns state,revision")
                .exits(0)
                .output()
                .lines()
                .filter(line -> line.matches("[a-z_]+,[0-9]+"))
                .findFirst()
                .orElseThrow();
    }

    private static void tierMore(TieredTopic topic, Ledger ledger) {
        ledger.write(RECORDS);
        topic.awaitTiered(0);
    }

    private static Ledger tier(TestCluster cluster) {
        TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
        Ledger ledger = new Ledger(topic, 0);
        tierMore(topic, ledger);
        return ledger;
    }

    private static void restart(TestCluster cluster, Map<String, String> settings) {
        cluster.broker(1).useCatalogue(settings);
        cluster.restart(cluster.broker(1));
    }

    private void assertRefused(TestCluster second) {
        String retire = "repair --yes --retire orders --age 0s --bucket " + second.remoteTier();
        for (String command : new String[] {"migrate --dry-run", "migrate --yes", "rollback --yes", "init", retire}) {
            assertThat(run(second, command).exits(1).output())
                    .as(command)
                    .containsIgnoringWhitespaces("Two clusters may share this id");
        }
    }

    private ShelfmarkCommand.Result run(TestCluster cluster, String command) {
        String line = command + " --config " + directory.resolve(ShelfmarkCommand.CONFIG) + " --bootstrap-server "
                + cluster.bootstrapServers();
        return ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" ", -1));
    }
}
