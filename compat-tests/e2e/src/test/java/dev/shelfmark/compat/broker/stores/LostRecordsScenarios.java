package dev.shelfmark.compat.broker.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.plugin.cluster.ClusterLease;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The catalogue has lost a partition, for example by a truncated table or an incomplete restore. */
abstract class LostRecordsScenarios {

    /**
     * If the answer is "nothing is tiered", Kafka permanently moves the log start to the first local offset. Both journals
     * are lost too, so nobody can replay.
     */
    @Test
    void theLogStartStaysWhereItIsAfterARestartAndAnElection(TwoBrokers brokers) throws IOException {
        TieredTopic topic = brokers.create(TopicSpec.named("loses-records", 1, 2));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(600);
            assertThat(topic.awaitTiered(0).hasRemoteOnly()).isTrue();
            Set<String> objects = topic.remoteSegments(0);
            List<Broker> replicas = brokers.cluster().brokers();
            for (Broker replica : replicas) {
                replica.stop();
                Files.delete(replica.journal());
            }

            brokers.loseSummary(topic);

            replicas.forEach(Broker::start);
            replicas.forEach(brokers.cluster()::awaitUp);
            topic.awaitInSync(0, Set.of(1, 2));
            for (int next : List.of(1, 2)) {
                topic.lead(0, next, List.of(next, 3 - next));
                SingleBroker.stays("the log start under broker " + next, () -> {
                    assertThat(topic.offsets(0).start()).isZero();
                    assertThat(topic.remoteSegments(0)).isEqualTo(objects);
                });
            }

            repairWhileAnotherTopicTiers(brokers, topic);
            assertThat(ledger.verify().records()).isEqualTo(600);
            ledger.write(300);
            assertThat(topic.awaitTiered(0).start()).isZero();
            assertThat(topic.remoteSegments(0)).containsAll(objects).hasSizeGreaterThan(objects.size());
        }
    }

    private static void repairWhileAnotherTopicTiers(TwoBrokers brokers, TieredTopic quarantined) {
        TieredTopic other = brokers.create(TopicSpec.named("keeps-tiering", 2, 1));
        try (Ledger ledger = new Ledger(other, 0)) {
            ledger.write(300);
            other.awaitTiered(0);
            assertThat(brokers.shelfmark("check", quarantined).exits(1).output())
                    .contains("1 x QUARANTINED");
            List<String> pauses = brokers.broker(2).warningsOf(ClusterLease.class.getName());

            ledger.write(300);
            long unlocked = brokers.coordination().repairLock().revision();
            assertThat(brokers.shelfmark("repair --yes", quarantined).exits(0).output())
                    .contains("verified 1 partition");
            assertThat(List.of(1, 2))
                    .as("the repair locks that the brokers have acknowledged")
                    .map(id -> brokers.coordination().statusOf(id).quarantine().acknowledgedLock())
                    .allMatch(revision -> revision > unlocked);

            other.awaitTiered(0);
            assertThat(ledger.verify().records()).isEqualTo(600);
            assertThat(brokers.broker(2).warningsOf(ClusterLease.class.getName()))
                    .isEqualTo(pauses);
            brokers.shelfmark("check", quarantined).exits(0);
        }
    }

    /** A leader that is told that nothing is tiered uploads its segments again, and retention counts both copies. */
    @Test
    void lostHighestOffsetsDeleteNoRecords(TwoBrokers brokers) {
        TieredTopic topic =
                brokers.create(TopicSpec.named("loses-highest-offsets", 1, 2).with("local.retention.bytes", "-2"));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(600);
        }
        long activeSegment = Collections.max(brokers.broker(1).baseOffsets(topic.partition(0)));
        topic.await(0, "tiered", now -> now.latestTiered() + 1 == activeSegment);
        Set<String> objects = topic.remoteSegments(0);
        topic.configure("retention.bytes", Integer.toString(objects.size() * TopicSpec.SEGMENT_BYTES * 3 / 2));

        brokers.loseHighestOffset(topic);
        topic.lead(0, 2, List.of(2, 1));

        SingleBroker.stays(
                "the log start", () -> assertThat(topic.offsets(0).start()).isZero());
        topic.delete();
    }
}
