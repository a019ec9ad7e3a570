package dev.shelfmark.compat.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two clusters have the same id and the same broker id, as with a container image's defaults, and one database. */
@Tag("long-commands")
final class SharedDatabaseBrokerTest {
    private static final int RECORDS = 300;

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"postgres", "dynamodb"})
    void noCommandForTheSecondClusterHarmsEither(String backEnd) {
        SkippedBackEnds.abortIfNamed(backEnd);
        try (CatalogueServer catalogue =
                        backEnd.equals("postgres") ? JdbcCatalogue.start() : DynamoDbCatalogue.start();
                TestCluster production = TestCluster.builder().start();
                TestCluster second =
                        TestCluster.builder().clusterId(production.clusterId()).start();
                Ledger ofProduction = tier(production);
                Ledger ofSecond = tier(second)) {
            FileTrees.writeProperties(directory.resolve(ShelfmarkCommand.CONFIG), catalogue.ownerSettings());
            Map<String, String> withPlugin = MigrationBrokerTest.withPlugin(catalogue, TestCluster.KAFKAS_CATALOGUE);
            run(production, "migrate --import-only").exits(0);
            restart(production, withPlugin);
            run(production, "migrate --yes --deadline 5m").exits(0);

            assertRefused(second);
            restart(second, withPlugin);
            assertRefused(second);

            restart(second, TestCluster.KAFKAS_CATALOGUE);
            assertThat(ofSecond.verify().records()).isEqualTo(RECORDS);
            assertThat(ofProduction.verify().records()).isEqualTo(RECORDS);
        }
    }

    private static Ledger tier(TestCluster cluster) {
        TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
        Ledger ledger = new Ledger(topic, 0);
        ledger.write(RECORDS);
        topic.awaitTiered(0);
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
