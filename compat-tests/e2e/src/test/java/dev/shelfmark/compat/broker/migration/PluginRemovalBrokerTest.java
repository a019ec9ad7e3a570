package dev.shelfmark.compat.broker.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.IdleLog;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.SecondCopiesScenario;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.KafkaScenarios;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.repair.RecoveryBrokerTest;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.io.IOException;
import java.nio.file.Files;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Second copies count again once the plugin is gone. Of two equal topics, only one gets the limit that is advised. */
@Tag("long-commands")
final class PluginRemovalBrokerTest {

    private static final Pattern ADVICE =
            Pattern.compile("records of raised were uploaded twice.*? retention.bytes by (\\d+)");

    @ParameterizedTest
    @ValueSource(strings = {"3.9.2", "4.4.0"})
    void theLimitThatARollbackAdvisesKeepsTheRecords(String version) throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        KafkaDistribution kafka = KafkaDistribution.release(version);
        try (CatalogueServer catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .kafka(kafka)
                        .catalogue(MigrationBrokerTest.withPlugin(catalogue, TestCluster.KAFKAS_CATALOGUE))
                        .start()) {
            Files.createDirectories(cluster.remoteTier());
            RecoveryBrokerTest.runAsOwner(catalogue, cluster, "init --metadata-topic-partitions 3")
                    .exits(0);
            IdleLog raised = fillWithCopies(catalogue, cluster.create(kafka.suiting(TopicSpec.named("raised", 1))));
            IdleLog ignored = fillWithCopies(catalogue, cluster.create(kafka.suiting(TopicSpec.named("ignored", 1))));

            String output = RecoveryBrokerTest.runAsOwner(catalogue, cluster, "rollback --yes --deadline 2m")
                    .exits(0)
                    .output();
            raised.topic.configure("retention.bytes", Long.toString(raised.bytesFrom(0) + advisedBytes(output)));
            SingleBroker.stays("the records, while the plugin is there", () -> ignored.assertStartsAt(0));

            cluster.broker(1).useCatalogue(TestCluster.KAFKAS_CATALOGUE);
            cluster.restart(cluster.broker(1));

            ignored.topic.await(0, "shortened", now -> now.start() > 0);
            raised.topic.awaitTiered(0);
            SingleBroker.stays("the records, without the plugin", () -> raised.assertStartsAt(0));
        }
    }

    private static IdleLog fillWithCopies(CatalogueServer catalogue, TieredTopic topic) {
        KafkaScenarios.write(topic, SecondCopiesScenario.RECORDS);
        topic.awaitTiered(0);
        IdleLog log = new IdleLog(catalogue, topic);
        new SecondCopiesScenario(log).copies().forEach(log::addFinished);
        log.limitToSegmentsFrom(0);
        return log;
    }

    private static long advisedBytes(String output) {
        Matcher advice = ADVICE.matcher(output.replaceAll("\\s+", " "));
        assertThat(advice.find()).as("advice in %s", output).isTrue();
        return Long.parseLong(advice.group(1));
    }
}
