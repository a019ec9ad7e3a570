package dev.shelfmark.compat.broker.assumptions;

import static dev.shelfmark.compat.versions.NotTested.prepare;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.stores.Consumers;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** What Kafka and its clients make of a lookup that returns a later segment than the one that was asked for. */
abstract class GapScenarios extends KafkaScenarios {

    GapScenarios(ClusterUnderTest shared) {
        super(shared);
    }

    @Test
    void servesTheNextSegmentFromItsBeginning() {
        TieredTopic topic = inThreeEpochs("gapped");
        List<SegmentRecord> lost = List.of(segmentAt(SECOND_EPOCH, topic), segmentAt(THIRD_EPOCH + 60, topic));
        setState(SegmentState.DELETE_SEGMENT_STARTED, lost, topic);
        setState(SegmentState.DELETE_SEGMENT_FINISHED, lost, topic);
        uploadMore(topic);
        List<Long> intact = LongStream.range(0, topic.offsets(0).end())
                .filter(offset ->
                        lost.stream().noneMatch(row -> row.startOffset() <= offset && offset <= row.endOffset()))
                .boxed()
                .toList();

        try (Consumers consumers = new Consumers(topic, shared.kafka(), 2)) {
            consumers.assertReceive(kind -> intact);
        }
    }

    /** This is why the commands still protect the groups before a lost first segment. */
    @Test
    void servesPastALostFirstSegmentOnlyUntilAnElection() {
        TieredTopic topic = tiered("headless", 1, 2);
        SegmentRecord first = segmentAt(0, topic);
        setState(SegmentState.DELETE_SEGMENT_STARTED, List.of(first), topic);
        setState(SegmentState.DELETE_SEGMENT_FINISHED, List.of(first), topic);
        uploadMore(topic);
        List<Long> intact = LongStream.range(
                        first.endOffset() + 1, topic.offsets(0).end())
                .boxed()
                .toList();
        try (Consumers consumers = new Consumers(topic, shared.kafka(), 2)) {
            consumers.assertReceive(kind -> intact);
        }

        elect(2, topic);

        topic.await(0, "begun at the second segment", offsets -> offsets.start() == first.endOffset() + 1);
    }

    /** Kafka 3.9 searches for aborted transactions with lookups, until one finds nothing. */
    @Test
    void readsCommittedRecordsOfALogWithoutGaps() {
        TieredTopic topic = shared.create(TopicSpec.named("ungapped", 1));
        try (Ledger ledger = new Ledger(topic, 0)) {
            prepare("write a transaction", () -> ledger.commit(200).write(200));
            shared.awaitTiered(topic);

            assertThat(ledger.verifyCommitted().records()).isEqualTo(400);
        }
        assertThat(broker(1).logLines("of ungapped-0, so a consumer's read continues"))
                .isEmpty();
    }
}
