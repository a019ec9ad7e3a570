package dev.shelfmark.compat.broker.topicbased;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TierOffsets;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.remote.StoragePoint;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Shows a retention bug with Kafka's own manager. If this fails, Kafka has fixed it: update docs/design/reliability.md. */
@Tag("long-kafka")
class KafkaRetentionBrokerTest {

    /** More than half of what the test writes. */
    private static final String RETENTION_BYTES = "40000";

    /**
     * Retention moves the log start offset before it deletes segments. Segments that it could not delete count again in
     * the next pass, which moves the log start further.
     */
    @Test
    void eachPassMovesTheLogStartWhileDeletionsFail() {
        try (TestCluster cluster = TestCluster.builder().start()) {
            TieredTopic topic = cluster.create(TopicSpec.named("kept", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(600);
                assertThat(topic.awaitTiered(0).start()).isZero();

                cluster.broker(1).storage().failAt(StoragePoint.BEFORE_DELETE);
                topic.configure("retention.bytes", RETENTION_BYTES);

                Awaitility.await("nothing but the active segment to be left").until(() -> {
                    TierOffsets now = topic.offsets(0);
                    return now.start() == now.localStart();
                });
            }
        }
    }
}
