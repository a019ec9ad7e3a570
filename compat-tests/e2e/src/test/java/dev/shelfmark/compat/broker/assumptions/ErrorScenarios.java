package dev.shelfmark.compat.broker.assumptions;

import static dev.shelfmark.compat.broker.SingleBroker.stays;
import static dev.shelfmark.compat.versions.NotTested.prepare;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TierOffsets;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.Call.Kind;
import dev.shelfmark.compat.versions.DoesNotApply;
import dev.shelfmark.store.SegmentRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Future;
import org.apache.kafka.common.Uuid;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Kafka retries a call that has failed, and does nothing meanwhile that an empty answer would make it do. A real outage
 * would not show that, because the plugin then says that it is not ready, and most of Kafka's tasks never call. Where Kafka
 * makes several calls in a row, only one of them fails, because the next failure would stop a Kafka that has ignored the first.
 */
abstract class ErrorScenarios extends KafkaScenarios {
    private static final int ATTEMPTS = 3;

    /** Where giving up would lose all tiered records, we wait for more attempts than a limit is likely to allow. */
    private static final int MANY_ATTEMPTS = 21;

    ErrorScenarios(ClusterUnderTest shared) {
        super(shared);
    }

    @Test
    void aNewLeaderWaitsForTheList() {
        TieredTopic topic = inThreeEpochs("unlisted");
        // Without the partition's list, retention never asks for an epoch's, so all those calls are the copy task's.
        calls(topic).refuse(Kind.LIST);
        calls(topic).refuse(Kind.LIST_EPOCH, epochFrom(0, topic));

        elect(2, topic);

        Runnable startStays = () -> assertThat(topic.offsets(0).start())
                .as("the log start offset of a new leader that could not list the first epoch's segments")
                .isZero();
        awaitRetries(MANY_ATTEMPTS, topic, 2, Kind.LIST_EPOCH, startStays);
        awaitRetries(topic, 2, Kind.LIST, startStays);
        calls(topic).release(Kind.LIST_EPOCH);
        uploadMore(topic);
        startStays.run();
    }

    /** Retention lists the epochs to add up their sizes, and again to select segments. The first limit is {@link #RETENTION}. */
    @ParameterizedTest
    @CsvSource({"retention.ms, 7776000000, 0", "retention.ms, 1, 200", "retention.bytes, 4096, 200"})
    void retentionWaitsForEachEpoch(String limit, String value, long startOfEpoch) {
        TieredTopic topic = inThreeEpochs("skipped-" + value);
        calls(topic).refuse(Kind.LIST_EPOCH, epochFrom(startOfEpoch, topic));

        topic.configure(limit, value);

        awaitRetries(
                2 * ATTEMPTS,
                topic,
                1,
                Kind.LIST_EPOCH,
                () -> assertThat(topic.offsets(0).start())
                        .as(
                                "the log start offset while retention cannot list the leader epoch that begins at offset %d",
                                startOfEpoch)
                        .isLessThanOrEqualTo(startOfEpoch + FIRST_RECENT_RECORD));
    }

    /** Since 4.3.2 retention asks too, but only on a broker that has never had an answer. */
    @Test
    void aNewReplicaWaitsForTheHighestOffset() {
        TieredTopic topic = inBothTiers("unknown-end", 1);
        calls(topic).refuse(Kind.HIGHEST_OFFSET);
        addReplicaOnBroker2(topic);

        assertBroker2WaitsForTheHighestOffset(topic);
    }

    /** Kafka asks for one epoch after the other, from the newest to the first that has an answer. */
    @Test
    void replicasWaitForTheHighestOffsetOfEachEpoch() {
        TieredTopic topic = inThreeEpochs(keptOnDisk("unknown-epoch", 1, 2));
        calls(topic).refuse(Kind.HIGHEST_OFFSET, epochFrom(THIRD_EPOCH, topic));

        assertBroker2WaitsForTheHighestOffset(topic);
    }

    private void assertBroker2WaitsForTheHighestOffset(TieredTopic topic) {
        long firstUntiered = topic.offsets(0).latestTiered() + 1;
        calls(topic).refuse(Kind.COPY_SEGMENT_STARTED);
        write(topic, 200);
        topic.configure("local.retention.bytes", "1");
        Runnable waits = () -> {
            assertThat(broker(2).baseOffsets(topic.partition(0)).get(0))
                    .as("the first offset on the disk of a broker that cannot learn the highest tiered offset")
                    .isLessThanOrEqualTo(firstUntiered);
            assertThat(refusals(topic, 2, Kind.COPY_SEGMENT_STARTED))
                    .as("the uploads of a new leader that cannot learn the highest tiered offset")
                    .isZero();
        };
        awaitRetries(topic, 2, Kind.HIGHEST_OFFSET, waits);

        // Retention asks only after it has listed the partition, so at first all attempts are the copy task's.
        calls(topic).refuse(Kind.LIST);
        elect(2, topic);
        awaitRetries(topic, 2, Kind.HIGHEST_OFFSET, waits);
        calls(topic).release(Kind.LIST);
        awaitRetries(2 * ATTEMPTS, topic, 2, Kind.HIGHEST_OFFSET, waits);
    }

    @Test
    void aConsumerWaitsForEachEpoch() {
        TieredTopic topic = shared.create(TopicSpec.named("read-on", 1, 2));
        try (Ledger ledger = new Ledger(topic, 0)) {
            writeThreeEpochs(topic, ledger);
            shared.awaitTiered(topic);
            calls(topic).refuse(Kind.LOOKUP, epochFrom(SECOND_EPOCH, topic));

            assertWaitsAndSucceeds(topic, 1, Kind.LOOKUP, inBackground(ledger::verify));
        }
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
        TieredTopic topic = inThreeEpochs("searched");
        calls(topic).refuse(Kind.LIST);
        calls(topic).refuse(Kind.LIST_EPOCH, epochFrom(0, topic));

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

    /** Kafka must not take "not ready" for "nothing is tiered" either. */
    @Test
    void everybodyWaitsUntilThePartitionIsReady() {
        TieredTopic topic = shared.create(TopicSpec.named("unready", 1));
        try (Ledger ledger = new Ledger(topic, 0)) {
            write(ledger, RECORDS);
            shared.awaitTiered(topic);
            List<Kind> reads = List.of(Kind.IS_READY, Kind.LOOKUP, Kind.LIST, Kind.LIST_EPOCH, Kind.HIGHEST_OFFSET);
            reads.forEach(calls(topic)::refuse);

            Map<String, Future<?>> requests = Map.of(
                    "adding a replica", inBackground(() -> topic.moveTo(0, List.of(1, 2))),
                    "reading tiered records", inBackground(ledger::verify),
                    "searching by time", inBackground(() -> firstOffsetByTime(topic)));

            awaitCall(topic, 2, Kind.ANNOUNCE);
            stays(
                    "Kafka to wait until the plugin is ready",
                    () -> requests.forEach((what, request) -> assertThat(request.isDone())
                            .withFailMessage("%s has ended without the plugin's answer", what)
                            .isFalse()));
            reads.forEach(calls(topic)::release);
            requests.forEach((what, request) -> Kafka.answer(request, "after the plugin had become ready, " + what));
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"COPY_SEGMENT_STARTED", "COPY_SEGMENT_FINISHED"})
    void anUploadCountsOnlyOnceItIsRecorded(Kind write) {
        TieredTopic topic = tiered("unrecorded-" + write, 1);
        long next = topic.offsets(0).localStart();
        int segments = topic.remoteSegments(0).size();
        calls(topic).refuse(write, next);

        write(topic, 200);

        awaitRetries(
                topic,
                1,
                write,
                () -> assertThat(topic.offsets(0))
                        .as("the offsets while %s fails for the segment at offset %d", write.words, next)
                        .isEqualTo(new TierOffsets(0, next, next - 1, RECORDS + 200)));
        if (write == Kind.COPY_SEGMENT_FINISHED) {
            // If only the database's answer was lost, the segment is finished, and followers rely on it.
            assertThat(topic.remoteSegments(0))
                    .withFailMessage(
                            "Kafka has deleted an upload's objects although the plugin may have recorded its end")
                    .hasSizeGreaterThanOrEqualTo(segments + ATTEMPTS);
        }
    }

    /** Retention has one path for the epoch in which the log starts, and takes another for earlier epochs afterwards. */
    @Test
    void objectsAreDeletedOnlyOnceThatIsRecorded() {
        TieredTopic topic = inThreeEpochs("undeleted");
        List<SegmentRecord> refused = List.of(segmentAt(SECOND_EPOCH + 60, topic), segmentAt(100, topic));
        refused.forEach(segment -> calls(topic).refuse(Kind.DELETE_SEGMENT_STARTED, segment.segmentId()));

        deleteRecordsBefore(THIRD_EPOCH - 10, topic);

        for (SegmentRecord segment : refused) {
            awaitRetries(topic, 1, Kind.DELETE_SEGMENT_STARTED, () -> assertHasItsObjects(segment, topic));
            calls(topic).release(Kind.DELETE_SEGMENT_STARTED, segment.segmentId());
        }
    }

    @Test
    void aDeletionIsRepeatedUntilItsEndIsRecorded() {
        TieredTopic topic = tiered("unended", 1);
        calls(topic).refuse(Kind.DELETE_SEGMENT_FINISHED, segmentAt(100, topic).segmentId());

        deleteRecordsBefore(200, topic);

        awaitRetries(topic, 1, Kind.DELETE_SEGMENT_FINISHED, () -> {});
    }

    /** Kafka never repeats this deletion, so a finished row without objects would be there when tiering is turned on again. */
    @Test
    void aPartitionIsDeletedOnlyOnceThatIsRecorded() {
        TieredTopic topic = tiered("half-ended", 1);
        SegmentRecord segment = segmentAt(200, topic);
        calls(topic).refuse(Kind.DELETE_SEGMENT_STARTED, segment.segmentId());

        Ending.TIERING_TURNED_OFF.bringAbout(topic);

        awaitCall(topic, 1, Kind.STOP);
        assertHasItsObjects(segment, topic);
    }

    private static void assertHasItsObjects(SegmentRecord segment, TieredTopic topic) {
        UUID id = segment.segmentId();
        assertThat(topic.remoteSegments(0))
                .withFailMessage(
                        "Kafka has deleted a segment's objects although the plugin could not record that deletion")
                .contains(new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()).toString());
    }

    private void assertWaitsAndSucceeds(TieredTopic topic, int broker, Kind refused, Future<?> work) {
        awaitRetries(topic, broker, refused, () -> {
            if (work.isDone()) {
                Kafka.answer(work, "after an error in " + refused.words + ", the client's request");
                throw new AssertionError(
                        "Kafka has answered a client or started a replica although " + refused.words + " fails");
            }
        });
        calls(topic).release(refused);
        Kafka.answer(work, "after an error in " + refused.words + ", the client's request");
    }

    private void awaitRetries(TieredTopic topic, int broker, Kind kind, Runnable meanwhile) {
        awaitRetries(ATTEMPTS, topic, broker, kind, meanwhile);
    }

    /** Waits until a broker has made more attempts. The assertion must hold during that time, and after it. */
    private void awaitRetries(int attempts, TieredTopic topic, int broker, Kind kind, Runnable meanwhile) {
        long before = refusals(topic, broker, kind);
        Awaitility.await("Kafka to repeat " + kind.words + " after an error")
                .atMost(Duration.ofSeconds(60L + attempts))
                .pollInterval(Duration.ofMillis(200))
                .until(() -> {
                    boolean hasRetried = refusals(topic, broker, kind) >= before + attempts;
                    meanwhile.run();
                    assertSkipsNoEpoch(topic);
                    return hasRetried;
                });
    }

    /** Whether a skipped epoch does harm depends on the segments, so we also look for the step itself. */
    private void assertSkipsNoEpoch(TieredTopic topic) {
        Map<String, Call> lastCalls = new HashMap<>();
        for (Call call : calls(topic).all()) {
            Call last = lastCalls.put(call.caller(), call);
            if (last != null && last.wasRefused() && last.kind() == call.kind() && goesOn(last, call)) {
                throw new AssertionError("after an error in " + last + ", Kafka has gone on from epoch "
                        + last.subject() + " to epoch " + call.subject() + ", as if the answer had been empty");
            }
        }
    }

    private static boolean goesOn(Call from, Call to) {
        return switch (from.kind()) {
            case LIST_EPOCH -> Integer.parseInt(to.subject()) > Integer.parseInt(from.subject());
            case HIGHEST_OFFSET -> Integer.parseInt(to.subject()) < Integer.parseInt(from.subject());
            default -> false;
        };
    }

    private long refusals(TieredTopic topic, int broker, Kind kind) {
        return calls(topic).of(broker(broker), kind).stream()
                .filter(Call::wasRefused)
                .count();
    }
}
