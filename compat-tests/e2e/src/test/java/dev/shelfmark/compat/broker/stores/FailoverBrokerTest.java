package dev.shelfmark.compat.broker.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.PostgresStandby;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A partition's only replica dies with the primary, and nothing but its journal knows the last uploads. */
@Tag("integration")
final class FailoverBrokerTest {

    @Test
    void aKilledBrokerStartsWithTheUrlOfAStandbyThatLacksItsLastUploads() {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                PostgresStandby standby = new PostgresStandby(catalogue.server());
                TestCluster cluster = TestCluster.builder()
                        .catalogue(catalogue.brokerProperties())
                        .startAsNew(catalogue)) {
            Broker broker = cluster.broker(1);
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(300);
                long replicated = topic.awaitTiered(0).localStart();
                String position = standby.primaryPosition();
                TwoBrokers.eventually(
                        "the standby",
                        () -> assertThat(standby.hasReplayed(position)).isTrue());
                standby.stopReplication();
                ledger.write(300);
                assertThat(topic.awaitTiered(0).localStart()).isGreaterThan(replicated);
                Set<String> objects = topic.remoteSegments(0);

                String url = standby.promoteAtOwnAddress().url(JdbcCatalogue.DATABASE);
                broker.kill();
                broker.configure("rlmm.config.jdbc.url", url);
                broker.start();
                cluster.awaitUp(broker);

                assertThat(ledger.verify().records()).isEqualTo(600);
                ledger.write(300);
                assertThat(topic.awaitTiered(0).start()).isZero();
                assertThat(topic.remoteSegments(0)).containsAll(objects);
                assertThat(ledger.verify().records()).isEqualTo(900);
                assertThat(broker.logLines("has replayed its journal")).hasSize(1);
            }
        }
    }
}
