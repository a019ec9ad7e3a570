package dev.shelfmark.compat.broker;

import static dev.shelfmark.compat.versions.NotTested.prepare;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Call.Kind;
import dev.shelfmark.compat.versions.DoesNotApply;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Kafka retries a call that has failed, and does nothing meanwhile that an empty answer would make it do. A real outage
 * would not show that, because the plugin then says that it is not ready, and most of Kafka's tasks never call.
 */
abstract class ErrorScenarios extends KafkaScenarios {
    private static final int ATTEMPTS = 3;

    ErrorScenarios(ClusterUnderTest shared) {
        super(shared);
    }

    @Test
    void aNewLeaderWaitsForTheList() {
        TieredTopic topic = tiered("unlisted", 1);
        addReplicaOnBroker2(topic);
        // Without the partition's list, retention never asks for an epoch's, so all those calls are the copy task's.
        calls(topic).refuse(Kind.LIST);
        calls(topic).refuse(Kind.LIST_EPOCH);

        elect(2, topic);

        Runnable startStays = () -> assertThat(topic.offsets(0).start())
                .as("the log start offset while a new leader cannot list the segments")
                .isZero();
        awaitRetries(topic, 2, Kind.LIST_EPOCH, startStays);
        awaitRetries(topic, 2, Kind.LIST, startStays);
    }

    @Test
    void replicasWaitForTheHighestOffset() {
        TieredTopic topic = inBothTiers("unknown-end", 1, 2);
        calls(topic).refuse(Kind.HIGHEST_OFFSET);
        awaitRetries(topic, 2, Kind.HIGHEST_OFFSET, () -> {});
        // Since 4.3.2 retention may ask too, but only after it has listed the partition.
        calls(topic).refuse(Kind.LIST);

        elect(2, topic);

        awaitRetries(
                topic,
                2,
                Kind.HIGHEST_OFFSET,
                () -> assertThat(calls(topic).of(broker(2), Kind.COPY_SEGMENT_STARTED))
                        .as("the uploads of a new leader that cannot learn the highest tiered offset")
                        .isEmpty());
    }

    @ParameterizedTest
    @EnumSource(names = {"LOOKUP", "NEXT_WITH_TXN_INDEX"})
    void aConsumerWaitsForItsSegment(Kind lookup) {
        if (lookup == Kind.NEXT_WITH_TXN_INDEX) {
            DoesNotApply.before("4.0", shared.kafka(), "does not look up transaction indexes");
        }
        TieredTopic topic = shared.create(TopicSpec.named("read-" + lookup, 1));
        try (Ledger ledger = new Ledger(topic, 0)) {
            // Only a later segment's index says that the first records were aborted.
            prepare("write a transaction", () -> ledger.abort(200).write(200));
            shared.awaitTiered(topic);
            calls(topic).refuse(lookup);

            assertWaitsAndSucceeds(topic, 1, lookup, inBackground(ledger::verifyCommitted));
        }
    }

    @Test
    void aSearchByTimeWaitsForTheList() {
        TieredTopic topic = tiered("searched", 1);
        calls(topic).refuse(Kind.LIST);
        calls(topic).refuse(Kind.LIST_EPOCH);

        assertWaitsAndSucceeds(
                topic,
                1,
                Kind.LIST_EPOCH,
                inBackground(() -> assertThat(firstOffsetByTime(topic))
                        .as("the offset of the oldest record, searched while the segments could not be listed")
                        .isZero()));
    }

    @Test
    void aNewReplicaWaitsForItsSegment() {
        TieredTopic topic = tiered("replicated", 1);
        calls(topic).refuse(Kind.LOOKUP);

        assertWaitsAndSucceeds(topic, 2, Kind.LOOKUP, inBackground(() -> topic.moveTo(0, List.of(1, 2))));
    }

    @ParameterizedTest
    @EnumSource(names = {"COPY_SEGMENT_STARTED", "COPY_SEGMENT_FINISHED"})
    void anUploadCountsOnlyOnceItIsRecorded(Kind write) {
        TieredTopic topic = shared.create(TopicSpec.named("unrecorded-" + write, 1));
        calls(topic).refuse(write);

        write(topic, 200);

        awaitCall(topic, 1, write);
        awaitRetries(
                topic,
                1,
                write,
                () -> assertThat(topic.offsets(0))
                        .as("the offsets while %s cannot be recorded", write)
                        .isEqualTo(new TierOffsets(0, 0, -1, 200)));
    }

    @Test
    void objectsAreDeletedOnlyOnceThatIsRecorded() {
        TieredTopic topic = tiered("undeleted", 1);
        Set<String> objects = topic.remoteSegments(0);
        calls(topic).refuse(Kind.DELETE_SEGMENT_STARTED);

        deleteRecordsBefore(200, topic);

        awaitCall(topic, 1, Kind.DELETE_SEGMENT_STARTED);
        awaitRetries(
                topic,
                1,
                Kind.DELETE_SEGMENT_STARTED,
                () -> assertThat(topic.remoteSegments(0))
                        .as("the objects while their deletion cannot be recorded")
                        .isEqualTo(objects));
    }

    private void assertWaitsAndSucceeds(TieredTopic topic, int broker, Kind refused, Future<?> work) {
        awaitRetries(topic, broker, refused, () -> {
            if (work.isDone()) {
                Kafka.answer(work, "the client's request while " + refused + " fails");
                throw new AssertionError("the client's request has succeeded although " + refused + " fails");
            }
        });
        calls(topic).release(refused);
        Kafka.answer(work, "the client's request after " + refused + " has failed");
    }

    /** Waits until a broker has made several more attempts. The assertion must hold during that time, and after it. */
    private void awaitRetries(TieredTopic topic, int broker, Kind kind, Runnable meanwhile) {
        long before = refusals(topic, broker, kind);
        Awaitility.await("Kafka to try " + kind + " again after an error")
                .atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(200))
                .until(() -> {
                    boolean hasRetried = refusals(topic, broker, kind) >= before + ATTEMPTS;
                    meanwhile.run();
                    return hasRetried;
                });
    }

    private long refusals(TieredTopic topic, int broker, Kind kind) {
        return calls(topic).of(broker(broker), kind).stream()
                .filter(call -> call.detail().equals(Call.REFUSED))
                .count();
    }

    private static Future<?> inBackground(Runnable work) {
        return CompletableFuture.runAsync(work, task -> new Thread(task).start());
    }
}
