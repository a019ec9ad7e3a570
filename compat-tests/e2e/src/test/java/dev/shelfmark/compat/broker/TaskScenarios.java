package dev.shelfmark.compat.broker;

import static dev.shelfmark.compat.broker.SingleBroker.stays;
import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static dev.shelfmark.compat.versions.NotTested.prepare;
import static dev.shelfmark.compat.versions.NotTested.prepared;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Call.Kind;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.compat.versions.DoesNotApply;
import dev.shelfmark.compat.versions.NotTested;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.Safeguard;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** In which order Kafka's tasks call the plugin, and what they make of its lists. */
abstract class TaskScenarios extends KafkaScenarios {
    private static final Duration RETENTION = Duration.ofDays(90);

    TaskScenarios(ClusterUnderTest shared) {
        super(shared);
    }

    @Test
    void listsThePartitionBeforeItsEpochs() {
        TieredTopic topic = tiered("cycles", 1, 2);
        elect(2, topic);
        write(topic, RECORDS);
        shared.awaitTiered(topic);
        // The copy task has started by now, so only retention lists epochs from here on.
        int earlierCalls = calls(topic).all().size();
        Runnable isInOrder =
                () -> assertThat(stepsBeforeEachEpochsList(calls(topic).all(), earlierCalls))
                        .as("the last step of retention's thread before it lists an epoch")
                        .containsExactly(Kind.END_OF_LIST);
        eventually("a cycle that has nothing to delete", isInOrder::run);

        prepare("make segments expire", () -> {
            topic.configure("retention.bytes", Integer.toString(5 * TopicSpec.SEGMENT_BYTES));
            topic.await(0, "shortened", now -> now.start() > RECORDS);
            topic.configure("retention.ms", "1");
            topic.await(0, "empty", now -> now.start() == now.end());
        });

        isInOrder.run();
    }

    /** The plugin takes {@code isReady} for the beginning of another task. */
    private static Set<Kind> stepsBeforeEachEpochsList(List<Call> calls, int from) {
        Map<String, Kind> lastSteps = new HashMap<>();
        List<Kind> found = new ArrayList<>();
        for (int i = 0; i < calls.size(); i++) {
            Call call = calls.get(i);
            String thread = call.process() + " " + call.thread();
            if (Set.of(Kind.IS_READY, Kind.LIST, Kind.END_OF_LIST).contains(call.kind())) {
                lastSteps.put(thread, call.kind());
            } else if (call.kind() == Kind.LIST_EPOCH && i >= from) {
                found.add(lastSteps.getOrDefault(thread, Kind.IS_READY));
            }
        }
        return Set.copyOf(found);
    }

    @Test
    void keepsTheStartForSegmentsBelowIt() {
        TieredTopic topic = tiered("cut", 1);

        deleteRecordsBefore(200, topic);

        assertStartsAtOnceTheSegmentsAreGone(200, topic, 200);
    }

    /** The segments have expired too, so a Kafka that looked at their age would move the log start offset. */
    @Test
    void keepsTheStartForSegmentsInDeletion() {
        DoesNotApply.before("4.0", shared.kafka(), "expires a segment that is being deleted like any other");
        TieredTopic topic = shared.create(TopicSpec.named("begun", 1));
        long old = System.currentTimeMillis() - RETENTION.plusDays(10).toMillis();
        try (Ledger ledger = new Ledger(topic, 0)) {
            prepare("write records", () -> ledger.write(RECORDS / 2, old).write(RECORDS / 2));
        }
        shared.awaitTiered(topic);
        List<SegmentRecord> expired = liveRows(topic).stream()
                .filter(row -> row.maxTimestampMs() == old)
                .toList();
        broker(1).storage().failAt(StoragePoint.BEFORE_DELETE);
        setState(SegmentState.DELETE_SEGMENT_STARTED, expired, topic);
        awaitAnotherAttemptToDelete(topic);

        topic.configure("retention.ms", Long.toString(RETENTION.toMillis()));
        awaitAnotherAttemptToDelete(topic);
        broker(1).storage().release(StoragePoint.BEFORE_DELETE);

        assertStartsAtOnceTheSegmentsAreGone(
                0, topic, expired.get(expired.size() - 1).endOffset() + 1);
    }

    private void awaitAnotherAttemptToDelete(TieredTopic topic) {
        int before = calls(topic).of(Kind.DELETE_SEGMENT_STARTED).size();
        eventually(
                "Kafka to try to finish a deletion that has begun",
                () -> assertThat(calls(topic).of(Kind.DELETE_SEGMENT_STARTED)).hasSizeGreaterThan(before + 1));
    }

    private void assertStartsAtOnceTheSegmentsAreGone(long start, TieredTopic topic, long goneBefore) {
        eventually(
                "the segments before offset " + goneBefore + " to be deleted",
                () -> assertThat(liveRows(topic)).noneMatch(row -> row.endOffset() < goneBefore));
        assertThat(topic.offsets(0).start())
                .as("the log start offset after Kafka has deleted the segments before offset %d", goneBefore)
                .isEqualTo(start);
    }

    @Test
    void deletesNoMoreThanTheLimitRequires() {
        // This shows that the cluster can tier at all.
        tiered("unlimited", 1);

        relyingOnTheSafeguards(() ->
                RetentionBySizeBrokerTest.assertRetentionIsExact(shared.catalogue(), shared.cluster(), shared.kafka()));
    }

    /** Before 4.3.2, a new leader counts segments that are in both tiers twice until it begins to copy (KAFKA-20732). */
    @Test
    void countsNothingTwice() {
        TieredTopic topic = inBothTiers("both", 1);
        int bytes = topic.remoteSegments(0).size() * TopicSpec.SEGMENT_BYTES;
        ThrowingRunnable isWhole = () -> assertThat(topic.offsets(0).start())
                .as("the start of a log that exceeds its limit only if its segments count twice")
                .isZero();
        topic.configure("retention.bytes", Integer.toString(bytes * 3 / 2));
        stays("the log to stay whole", isWhole);

        topic.configure("remote.log.copy.disable", "true");
        restartWithoutTheDatabase(broker(1));
        awaitCall(topic, 1, Kind.LIST_EPOCH);

        relyingOnTheSafeguards(() -> {
            stays("the log to stay whole after a restart", isWhole);
            topic.configure("remote.log.copy.disable", "false");
            stays("the log to stay whole when copying begins", isWhole);
            topic.configure("retention.bytes", Integer.toString(bytes * 4 / 5));
            topic.await(0, "shortened", now -> now.start() > 0);
            stays(
                    "the log to keep four fifths",
                    () -> assertThat(topic.offsets(0).start())
                            .as("the log start offset")
                            .isLessThan(RECORDS / 3));
        });
    }

    /** If the plugin says that it cannot protect retention, the fault lies with an assumption about threads or files. */
    private void relyingOnTheSafeguards(Runnable scenario) {
        try {
            scenario.run();
        } catch (RuntimeException | AssertionError failure) {
            try (StoreAdministration administration = shared.catalogue().administration()) {
                Optional<String> off = administration
                        .heartbeats(shared.cluster().clusterId())
                        .stream()
                        .flatMap(heartbeat -> Stream.of(Safeguard.THREAD_NAMES, Safeguard.RETENTION)
                                .map(heartbeat.safeguardsOff()::get))
                        .filter(Objects::nonNull)
                        .findFirst();
                if (off.isPresent()) {
                    throw new NotTested("the test needs a safeguard that is off: " + off.get(), failure);
                }
            }
            throw failure;
        }
    }

    @Test
    void startsTheLogAtTheFirstListedSegment() {
        TieredTopic topic = tiered("headless", 1);
        addReplicaOnBroker2(topic);
        List<SegmentRecord> rows = liveRows(topic);
        setState(SegmentState.DELETE_SEGMENT_STARTED, rows.subList(0, 3), topic);
        setState(SegmentState.DELETE_SEGMENT_FINISHED, rows.subList(0, 3), topic);

        elect(2, topic);
        write(topic, 100);
        awaitCall(topic, 2, Kind.COPY_SEGMENT_STARTED);

        assertThat(topic.offsets(0).start())
                .as("the log start offset after a new leader has begun to copy")
                .isEqualTo(rows.get(3).startOffset());
        assertThat(calls(topic).of(Kind.LIST))
                .as("the lists of the whole partition, which the plugin does not shorten for the copy task")
                .noneMatch(call -> call.threadKind() == BrokerThread.COPY);
    }

    @Test
    void keepsItsStartIfNothingIsListed() {
        TieredTopic topic = shared.create(keptOnDisk("late", 1).with("remote.storage.enable", "false"));
        write(topic, RECORDS);
        deleteRecordsBefore(100, topic);

        topic.configure("remote.storage.enable", "true");

        TierOffsets offsets = prepared(
                "tier a topic", () -> topic.await(0, "uploaded", now -> now.latestTiered() >= 0 || now.start() != 100));
        assertThat(offsets.start())
                .as("the log start offset after tiering was turned on")
                .isEqualTo(100);
    }

    @ParameterizedTest
    @EnumSource
    void deletesInTheOrderOfTheList(Ending ending) {
        TieredTopic topic = tiered("ordered-" + ending, 1);

        ending.bringAbout(topic);
        prepare(
                "make Kafka delete a partition",
                () -> eventually(
                        "all segments to go", () -> assertThat(liveRows(topic)).isEmpty()));

        String deleter = calls(topic).of(Kind.DELETE_SEGMENT_STARTED).get(0).thread();
        Optional<String> listed = calls(topic).of(Kind.END_OF_LIST).stream()
                .filter(call -> call.thread().equals(deleter))
                .map(Call::detail)
                .reduce((earlier, later) -> later);
        for (Kind update : List.of(Kind.DELETE_SEGMENT_STARTED, Kind.DELETE_SEGMENT_FINISHED)) {
            assertThat(calls(topic).of(update).stream().map(Call::detail).collect(Collectors.joining(" ")))
                    .as("the order of the updates to %s, compared with that of the list", update)
                    .isEqualTo(listed.orElse("no list"));
        }
    }

    @ParameterizedTest
    @EnumSource
    void reportsAllSegmentsBeforeItWaits(Ending ending) {
        TieredTopic topic = tiered("gathered-" + ending, 1);
        int segments = liveRows(topic).size();
        List<Kind> updates = List.of(Kind.DELETE_SEGMENT_STARTED, Kind.DELETE_SEGMENT_FINISHED);
        updates.forEach(calls(topic)::hold);

        ending.bringAbout(topic);

        for (Kind update : updates) {
            eventually(
                    "Kafka to report all segments as " + update + " while none of these updates is complete",
                    () -> assertThat(calls(topic).of(update).size()).isEqualTo(segments));
            assertThat(calls(topic).of(Kind.STOP))
                    .as("the calls of onStopPartitions before the deletion has ended")
                    .isEmpty();
            calls(topic).release(update);
        }
        eventually(
                "Kafka to stop the partition",
                () -> assertThat(calls(topic).of(Kind.STOP)).isNotEmpty());
    }
}
