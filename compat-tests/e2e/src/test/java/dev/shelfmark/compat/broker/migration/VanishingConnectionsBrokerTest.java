package dev.shelfmark.compat.broker.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.FaultProxy;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterState;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The command's connections to PostgreSQL vanish without a reset while uploads are paused, as they may behind a NAT. The
 * configured timeouts are an hour long, so only the deadline can end a wait.
 */
@Tag("long-commands")
final class VanishingConnectionsBrokerTest {
    private static final String LOCKS_THE_STATE = "for share";

    /** A command, and the statements after which its connections vanish. */
    private record Moment(String command, ClusterState goal, List<String> statements) {}

    private static final List<Moment> MOMENTS = List.of(
            new Moment("migrate", ClusterState.READY, List.of("draining_to_ready", LOCKS_THE_STATE)),
            new Moment("rollback", ClusterState.BRIDGED, List.of("draining_to_bridged", LOCKS_THE_STATE)),
            new Moment("migrate", ClusterState.READY, List.of("draining_to_ready")),
            new Moment("rollback", ClusterState.BRIDGED, List.of("draining_to_bridged", "broker_heartbeat")));

    @Test
    void uploadsResumeWithoutAnOperator(@TempDir Path directory) {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                StoreAdministration administration = catalogue.administration();
                FaultProxy proxy =
                        new FaultProxy("localhost", catalogue.server().port());
                TestCluster cluster = TestCluster.builder().start()) {
            Map<String, String> settings = new HashMap<>(catalogue.ownerSettings());
            // The proxy needs the text of every statement.
            settings.put(
                    "jdbc.url",
                    "jdbc:postgresql://" + proxy.host() + ":" + proxy.port() + "/" + JdbcCatalogue.DATABASE
                            + "?prepareThreshold=0");
            settings.put("jdbc.socket.timeout.ms", "3600000");
            settings.put("jdbc.pool.wait.timeout.ms", "5000");
            ShelfmarkCommand shelfmark = ShelfmarkCommand.in(directory, settings, cluster.bootstrapServers());
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(300);
                topic.awaitTiered(0);
                shelfmark.run("migrate", "--import-only").exits(0);
                cluster.broker(1).useCatalogue(MigrationBrokerTest.withPlugin(catalogue, TestCluster.KAFKAS_CATALOGUE));
                cluster.restart(cluster.broker(1));

                for (Moment moment : MOMENTS) {
                    proxy.vanishAfter(moment.statements().toArray(String[]::new));
                    ShelfmarkCommand.Result first = shelfmark.run(moment.command(), "--yes", "--deadline", "40s");

                    assertThat(proxy.hasVanished()).as(first.output()).isTrue();
                    ClusterState state = administration
                            .cluster(cluster.clusterId())
                            .orElseThrow()
                            .state();
                    assertThat(state.draining()).as(first.output()).isFalse();
                    if (state != moment.goal()) {
                        assertThat(first.exits(3).output()).contains("back in its earlier state", "no answer within");
                        shelfmark.run(moment.command(), "--yes").exits(0);
                    }
                }
                ledger.write(300);
                topic.awaitTiered(0);
                assertThat(ledger.verify().records()).isEqualTo(600);
            }
        }
    }
}
