package dev.shelfmark.compat.broker.assumptions;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.SecondCopiesScenario;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.stores.ReadingScenarios;
import java.io.IOException;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** The plugin and the guides work on a release of Kafka. These scenarios belong to no single assumption. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class EverydayScenarios extends KafkaScenarios {
    EverydayScenarios(ClusterUnderTest shared) {
        super(shared);
    }

    /** This comes first, because the trail's logger must exist before the plugin has had anything to log. */
    @Test
    @Order(1)
    void theTrailIsAsDocumented() throws IOException {
        new TrailWalk(shared.withAllBrokers(), shared.kafka()).run();
    }

    @Test
    void recordsAreReadBackAfterAKill() throws IOException {
        TieredTopic topic = shared.create(TopicSpec.named("history", 1));
        try (Ledger ledger = new Ledger(topic, 0)) {
            tierMore(topic, ledger);
            broker(1).kill();
            shared.withAllBrokers();
            ledger.verify();
            tierMore(topic, ledger);
            ledger.commit(60).abort(70).write(200);
        }
        ReadingScenarios.assertReadsAsAConsumer(topic, topic.awaitTiered(0).latestTiered());
    }

    private static void tierMore(TieredTopic topic, Ledger ledger) {
        int before = topic.remoteSegments(0).size();
        ledger.write(400);
        topic.awaitTiered(0);
        assertThat(topic.remoteSegments(0)).hasSizeGreaterThan(before);
        ledger.verify();
    }

    @Test
    void secondCopiesCostNoRecords() {
        SecondCopiesScenario.run(shared.catalogue(), shared.create(TopicSpec.named("uploaded-twice", 1)));
    }

    /** Before 4.3.2, a restarted leader never asks for the highest tiered offset while copying is disabled. */
    @Test
    void segmentsExpireWhileCopyingIsDisabled() {
        TieredTopic topic = inBothTiers("expiring", 1);
        topic.configure("remote.log.copy.disable", "true");
        restartWithoutTheDatabase(broker(1));
        int segments = topic.remoteSegments(0).size();

        deleteRecordsBefore(200, topic);
        eventually(
                "the segments below the log start to be deleted",
                () -> assertThat(topic.remoteSegments(0)).hasSizeBetween(segments / 2, segments - 1));

        topic.configure("retention.ms", "1");
        eventually(
                "all segments to expire",
                () -> assertThat(topic.remoteSegments(0)).isEmpty());
    }
}
