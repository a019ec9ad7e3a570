package dev.shelfmark.soak.differential;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs fixed seeds of {@code bin/soak --differential}, on both stores and on the oldest and the newest Kafka. */
@Tag("long")
final class DifferentialTest {

    @ParameterizedTest(name = "seed {0} on Kafka {1} with {2}")
    @CsvSource({"4, 3.9.2, dynamodb", "2, newest, postgres", "7, newest, dynamodb"})
    void noHistoryEndsWorseThanWithKafkasManager(long seed, String version, String store) {
        SkippedBackEnds.abortIfNamed(store);
        KafkaDistribution kafka =
                version.equals("newest") ? KafkaDistribution.locate() : KafkaDistribution.release(version);
        try (CatalogueServer catalogue = store.equals("postgres") ? JdbcCatalogue.start() : DynamoDbCatalogue.start()) {
            assertThat(new Differential(kafka, catalogue, catalogue.pluginDirectory()).findDifferences(seed))
                    .isEmpty();
        }
    }
}
