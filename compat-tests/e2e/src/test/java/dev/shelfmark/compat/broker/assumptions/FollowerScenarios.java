package dev.shelfmark.compat.broker.assumptions;

import static dev.shelfmark.compat.versions.NotTested.prepare;
import static dev.shelfmark.compat.versions.Reasons.explained;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.remote.StoragePoint;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** What a follower makes of the highest tiered offset when its broker starts. */
abstract class FollowerScenarios extends KafkaScenarios {

    /** Each partition's first poll races with its first fetch, so a few partitions could pass by luck. */
    private static final List<Integer> PARTITIONS =
            IntStream.range(0, 24).boxed().toList();

    /** Where the unclean election cuts the log, which is inside its second segment. */
    private static final int CUT = 70;

    private static final int ABANDONED = 160;

    /** Enough to fill segments, but all at offsets that the abandoned segments have too. */
    private static final int NEW = 120;

    FollowerScenarios(ClusterUnderTest shared) {
        super(shared);
    }

    /**
     * The old leader returns after an unclean election, and follows while the new records cannot be uploaded. It must
     * still have them when it leads again.
     */
    @Test
    void truncatesSoonAfterItsStart() {
        TieredTopic topic = shared.create(keptOnDisk("truncated", 1, 2).partitions(PARTITIONS.size()));
        List<Ledger> ledgers =
                PARTITIONS.stream().map(number -> new Ledger(topic, number)).toList();
        try {
            ledgers.forEach(ledger -> write(ledger, CUT));
            stop(broker(2));
            ledgers.forEach(ledger -> write(ledger, ABANDONED));
            prepare("tier the records that will be abandoned", () -> awaitUploadsBeyond(CUT + NEW, topic));

            stop(broker(1));
            List.of(1, 2).forEach(id -> broker(id).storage().of(topic.name()).failAt(StoragePoint.BEFORE_COPY));
            prepare("hold an unclean election", () -> electBroker2Uncleanly(topic));
            ledgers.forEach(ledger -> ledger.lost(CUT));
            shared.withAllBrokers();
            prepare("let broker 1 catch up", () -> PARTITIONS.forEach(n -> topic.awaitInSync(n, Set.of(1, 2))));
            ledgers.forEach(ledger -> write(ledger, NEW));
            prepare("end the local retention", () -> topic.configure("local.retention.bytes", "1"));

            explained("a follower that has restarted never drops its tiered segments", () -> awaitFirstDrop(topic));
            assertThat(PARTITIONS)
                    .filteredOn(number -> firstOffsetOfBroker1(topic.partition(number)) > CUT)
                    .as("the partitions whose restarted follower has deleted records that are not tiered")
                    .isEmpty();

            prepare("elect broker 1", () -> PARTITIONS.forEach(number -> topic.electPreferred(number, 1)));
            broker(1).storage().of(topic.name()).release(StoragePoint.BEFORE_COPY);
            prepare("tier the new records", () -> PARTITIONS.forEach(topic::awaitTiered));
            ledgers.forEach(Ledger::verify);
        } finally {
            ledgers.forEach(Ledger::close);
        }
    }

    private static void awaitUploadsBeyond(long offset, TieredTopic topic) {
        PARTITIONS.forEach(number -> topic.await(number, "uploaded", now -> now.latestTiered() >= offset - 1));
    }

    private void electBroker2Uncleanly(TieredTopic topic) {
        broker(2).start();
        shared.cluster().awaitUp(broker(2));
        Set<TopicPartition> all =
                Set.copyOf(PARTITIONS.stream().map(topic::partition).toList());
        Kafka.answer(
                shared.cluster().admin().electLeaders(ElectionType.UNCLEAN, all).all(), "an unclean election");
        PARTITIONS.forEach(number -> topic.awaitLeader(number, leader -> leader.id() == 2));
    }

    /** The first segment lies before the cut. Kafka drops it together with all others that it takes for tiered. */
    private void awaitFirstDrop(TieredTopic topic) {
        Awaitility.await("broker 1 to drop the first segment of each partition")
                .atMost(Duration.ofSeconds(90))
                .until(() -> PARTITIONS.stream().allMatch(number -> firstOffsetOfBroker1(topic.partition(number)) > 0));
    }

    private long firstOffsetOfBroker1(TopicPartition partition) {
        return broker(1).baseOffsets(partition).get(0);
    }
}
