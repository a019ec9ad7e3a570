package dev.shelfmark.compat.broker.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.StalledJoins;
import dev.shelfmark.compat.broker.TierOffsets;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.remote.StoragePoint;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

/**
 * A new replica starts from the remote tier.
 */
abstract class NewReplicaScenarios {

    private static final String FROM_LAST_TIERED = "follower.fetch.last.tiered.offset.enable";

    private static void fromLastTiered(TwoBrokers brokers, OpType change) {
        ConfigResource everyBroker = new ConfigResource(ConfigResource.Type.BROKER, "");
        Kafka.answer(
                brokers.cluster()
                        .admin()
                        .incrementalAlterConfigs(Map.of(
                                everyBroker,
                                List.of(new AlterConfigOp(new ConfigEntry(FROM_LAST_TIERED, "true"), change))))
                        .all(),
                change + " " + FROM_LAST_TIERED);
    }

    @Test
    void waitsAsTheLeaderIfARestartOfTheOldLeaderHasEndedItsStalledJoin(TwoBrokers brokers) {
        TieredTopic topic = brokers.create(TopicSpec.named("stalled-join", 1));
        StalledJoins joins = new StalledJoins(brokers.broker(2));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(300);
            topic.configure("local.retention.ms", "1000");
            topic.await(0, "tiered although it is idle", now -> now.localStart() == now.end());
            joins.reassign(topic, 1, 2);
            brokers.cluster().restart(brokers.broker(1));
            topic.awaitInSync(0, Set.of(1, 2));
            joins.correctAccess(topic);

            topic.lead(0, 2, List.of(2, 1));

            TwoBrokers.eventually(
                    "the warning",
                    () -> assertThat(check(brokers)).contains("late leader of 1 partition (stalled-join-0)"));
            topic.moveTo(0, List.of(1));
            assertThat(ledger.verify().records()).isEqualTo(300);
            TwoBrokers.eventually("its end", () -> assertThat(check(brokers)).doesNotContain(topic.name()));
        }
    }

    private static String check(TwoBrokers brokers) {
        return brokers.command()
                .run("check", "--no-probe", "--only", "SAFEGUARD_OFF", "--output", "csv")
                .output();
    }

    /** With KIP-1023, the replica must look up a segment that another broker has just finished. */
    @Test
    void startsAfterTheLastTieredSegment(TwoBrokers brokers) {
        // Tiered segments stay on the leader's disk for a while. Without KIP-1023, a replica would copy them.
        TieredTopic topic = brokers.create(TopicSpec.named("joins-late", 1)
                .with("local.retention.bytes", Integer.toString(4 * TopicSpec.SEGMENT_BYTES)));
        Broker leader = brokers.broker(1);
        fromLastTiered(brokers, OpType.SET);
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(800);
            topic.await(
                    0,
                    "tiered, with some of it on the leader's disk",
                    now -> now.localStart() > 0
                            && now.localStart() < now.latestTiered()
                            && leader.baseOffsets(topic.partition(0)).contains(now.latestTiered() + 1));
            leader.storage().pauseAt(StoragePoint.AFTER_COPY);
            ledger.write(100);
            TwoBrokers.eventually(
                    "the leader to be copying",
                    () -> assertThat(leader.storage().reached(StoragePoint.AFTER_COPY))
                            .isTrue());
            TierOffsets copying = topic.offsets(0);
            leader.storage().release(StoragePoint.AFTER_COPY);
            TierOffsets finished = topic.await(0, "finished", now -> now.latestTiered() > copying.latestTiered());

            topic.moveTo(0, List.of(1, 2));
            brokers.assertAllReplicasAreWhole(topic);

            long start = brokers.broker(2).baseOffsets(topic.partition(0)).get(0);
            assertThat(start)
                    .as("the new replica's first local offset; the leader's offsets were %s", finished)
                    .isBetween(finished.latestTiered() + 1, topic.offsets(0).latestTiered() + 1);
            assertThat(ledger.verify().records()).isEqualTo(900);

            topic.lead(0, 2, List.of(2, 1));
            assertThat(topic.offsets(0).start()).isZero();
            assertThat(ledger.verify().records()).isEqualTo(900);
            ledger.write(300);
            topic.await(0, "tiered by the new leader", now -> now.latestTiered() > finished.end());
            assertThat(ledger.verify().records()).isEqualTo(1200);
            topic.awaitInSync(0, Set.of(1, 2));
            brokers.assertCatalogueMatchesRemoteTier(topic);
        } finally {
            leader.storage().release(StoragePoint.AFTER_COPY);
            fromLastTiered(brokers, OpType.DELETE);
        }
    }
}
