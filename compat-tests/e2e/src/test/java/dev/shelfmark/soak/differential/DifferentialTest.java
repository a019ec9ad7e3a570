package dev.shelfmark.soak.differential;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** Runs fixed seeds of {@code bin/soak --differential}, on both stores and on the oldest and the newest Kafka. */
@Tag("long-plugin")
@Order(1) // It takes longest, and would otherwise run on its own at the end.
final class DifferentialTest {

    /** {@link FixedSeedsTest} checks that these seeds contain the sequences that matter most. */
    static final List<Run> RUNS = List.of(
            new Run(15, "3.9.2", "dynamodb"), new Run(22, "newest", "postgres"), new Run(14, "newest", "postgres"));

    record Run(long seed, String kafka, String store) {}

    @ParameterizedTest
    @FieldSource("RUNS")
    void noHistoryEndsWorseThanWithKafkasManager(Run run) {
        SkippedBackEnds.abortIfNamed(run.store());
        KafkaDistribution kafka =
                run.kafka().equals("newest") ? KafkaDistribution.locate() : KafkaDistribution.release(run.kafka());
        try (CatalogueServer catalogue =
                run.store().equals("postgres") ? JdbcCatalogue.start() : DynamoDbCatalogue.start()) {
            assertThat(new Differential(kafka, catalogue, catalogue.pluginDirectory()).findDifferences(run.seed()))
                    .isEmpty();
        }
    }
}
