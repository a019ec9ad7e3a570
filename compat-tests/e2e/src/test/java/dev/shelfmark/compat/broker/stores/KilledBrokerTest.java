package dev.shelfmark.compat.broker.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The smoke test for each store: a broker tiers, is killed, and serves every record again. */
class KilledBrokerTest {

    @Test
    void tieredDataSurvivesAKillOnPostgres() {
        SkippedBackEnds.abortIfNamed("postgres");
        tiersIsKilledAndServesAgain(JdbcCatalogue::start);
    }

    @Test
    @Tag("dynamodb")
    void tieredDataSurvivesAKillOnDynamoDb() {
        SkippedBackEnds.abortIfNamed("dynamodb");
        tiersIsKilledAndServesAgain(DynamoDbCatalogue::start);
    }

    private static void tiersIsKilledAndServesAgain(Supplier<CatalogueServer> store) {
        try (SingleBroker single = new SingleBroker(store, Map.of())) {
            single.catalogue().register(single.cluster().clusterId());
            single.run(() -> {
                TieredTopic topic = single.cluster().create(TopicSpec.named("survives", 1));
                try (Ledger ledger = new Ledger(topic, 0)) {
                    ledger.write(400);
                    assertThat(topic.awaitTiered(0).hasRemoteOnly()).isTrue();

                    single.broker().kill();
                    single.broker().start();
                    single.cluster().awaitUp(single.broker());

                    assertThat(ledger.verify().records()).isEqualTo(400);
                    ledger.write(200);
                    assertThat(topic.awaitTiered(0).start()).isZero();
                    assertThat(ledger.verify().records()).isEqualTo(600);
                }
            });
        }
    }
}
