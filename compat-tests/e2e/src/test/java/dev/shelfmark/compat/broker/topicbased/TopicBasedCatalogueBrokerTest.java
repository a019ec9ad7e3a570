package dev.shelfmark.compat.broker.topicbased;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TierOffsets;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the broker kit itself, with Kafka's own manager. */
@Tag("long-kafka")
class TopicBasedCatalogueBrokerTest {

    @Test
    void tiersSurvivesAKillAndServesItsHistory() {
        try (TestCluster cluster = TestCluster.builder().start()) {
            TieredTopic topic = cluster.create(TopicSpec.named("history", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(1000);
                TierOffsets tiered = topic.awaitTiered(0);
                assertThat(tiered.start()).isZero();
                assertThat(tiered.hasRemoteOnly()).isTrue();
                assertThat(topic.remoteSegments(0)).hasSizeGreaterThan(5);

                Broker broker = cluster.broker(1);
                broker.kill();
                broker.start();
                cluster.awaitUp(broker);

                assertThat(topic.offsets(0).start()).isZero();
                assertThat(ledger.verify().records()).isEqualTo(1000);
            }
        }
    }
}
