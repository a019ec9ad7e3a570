package dev.shelfmark.compat.broker.assumptions;

import static dev.shelfmark.compat.broker.SingleBroker.stays;
import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static dev.shelfmark.compat.versions.NotTested.prepare;
import static dev.shelfmark.compat.versions.NotTested.prepared;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.TierOffsets;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.Call.Kind;
import dev.shelfmark.compat.broker.retention.RetentionBySizeBrokerTest;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.compat.versions.DoesNotApply;
import dev.shelfmark.compat.versions.NotTested;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.Safeguard;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** In which order Kafka's tasks call the plugin, and what they make of its lists. */
abstract class TaskScenarios extends KafkaScenarios {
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
        Runnable isInOrder = () -> {
            Set<Kind> steps = stepsBeforeEachEpochsList(calls(topic).all(), earlierCalls);
            assertThat(steps)
                    .withFailMessage("retention has listed no leader epoch")
                    .isNotEmpty();
            assertThat(steps)
                    .withFailMessage("a thread has listed a leader epoch without listing the whole partition first")
                    .doesNotContain(Kind.IS_READY);
            assertThat(steps)
                    .withFailMessage(
                            "retention has listed a leader epoch before it had read the partition's list to its end")
                    .doesNotContain(Kind.LIST);
        };
        eventually("a cycle of retention in the usual order", isInOrder::run);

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
            String thread = call.caller();
            if (Set.of(Kind.IS_READY, Kind.LIST, Kind.END_OF_LIST).contains(call.kind())) {
                lastSteps.put(thread, call.kind());
            } else if (call.kind() == Kind.LIST_EPOCH && i >= from) {
                found.add(lastSteps.getOrDefault(thread, Kind.IS_READY));
            }
        }
        return Set.copyOf(found);
    }

    /**
     * The log comes to start with a segment, then just after a whole epoch, and then several segments into the next epoch.
     * Retention has one path for the segments of the log's first epoch, and another for those of earlier epochs.
     */
    @Test
    void keepsTheStartForSegmentsBelowIt() {
        TieredTopic topic = inThreeEpochs("cut");
        addFailedUploads(SegmentState.COPY_SEGMENT_STARTED, topic);

        for (long start : List.of(FIRST_RECENT_RECORD, SECOND_EPOCH + 10, THIRD_EPOCH + 70)) {
            assertKeepsTheNewStart(start, topic);
        }

        // Without a copy task, retention is the only task that could look for the log's start.
        disableCopying(topic);
        assertKeepsTheNewStart(THIRD_EPOCH + 130, topic);
    }

    private void assertKeepsTheNewStart(long start, TieredTopic topic) {
        deleteRecordsBefore(start, topic);
        assertStartsAtOnceTheyAreGone(start, topic, "below the log start offset", row -> row.endOffset() < start);
    }

    /**
     * Each of these segments exceeds both limits, and its deletion fails at first. One is of an epoch before the log although
     * its offsets reach far into the log, as after an unclean election. That one must neither count nor go.
     */
    @Test
    void keepsTheStartForLeftovers() {
        TieredTopic topic = inThreeEpochs("leftovers");
        long start = THIRD_EPOCH + 70;
        int limit = 100 * TopicSpec.SEGMENT_BYTES;
        List<SegmentRecord.Builder> leftovers = List.of(
                copyOf(segmentAt(0, topic)),
                copyOf(segmentAt(THIRD_EPOCH + 59, topic)),
                SegmentRecord.builder(UUID.randomUUID(), 150, RECORDS - 50, LeaderEpochs.of(epochFrom(0, topic), 150)));
        broker(1).storage().failAt(StoragePoint.BEFORE_DELETE);
        deleteRecordsBefore(start, topic);
        awaitAnotherAttemptToDelete(topic);

        leftovers.forEach(row -> add(
                SegmentState.COPY_SEGMENT_FINISHED,
                row.maxTimestampMs(longAgo()).sizeInBytes(limit),
                topic));
        topic.configure("retention.ms", Long.toString(RETENTION.toMillis()));
        topic.configure("retention.bytes", Integer.toString(limit));
        awaitAnotherAttemptToDelete(topic);
        broker(1).storage().release(StoragePoint.BEFORE_DELETE);

        relyingOnTheSafeguards(() -> {
            assertStartsAtOnceTheyAreGone(
                    start, topic, "that were left from before the log's start", row -> row.endOffset() < start);
            assertThat(liveRows(topic).stream().filter(row -> row.sizeInBytes() == limit))
                    .as("the abandoned segments that are left")
                    .hasSize(1);
        });
    }

    /**
     * Kafka writes the new log's first epoch to its file before retention runs, and deletes only the segments that it is
     * shown. The broker loses only this partition's folder, because the other scenarios share it.
     */
    @Test
    void keepsTheEarlierLogOfAnEmptiedLeader() {
        TieredTopic topic = tiered("emptied", 2);
        List<SegmentRecord> earlier = liveRows(topic);
        stop(broker(2));
        FileTrees.delete(broker(2).data().resolve(topic.partition(0).toString()));
        shared.withAllBrokers();
        prepare("start a log again", () -> topic.await(0, "empty", now -> now.end() == 0));

        write(topic, RECORDS / 2);
        shared.awaitTiered(topic);
        relyingOnTheSafeguards(() -> {
            stays(
                    "the earlier log to stay",
                    () -> assertThat(liveRows(topic)).as("the live segments").containsAll(earlier));

            long start = RECORDS / 4;
            assertKeepsTheNewStart(start, topic);
            assertThat(liveRows(topic))
                    .as("the segments that the new log's start has not passed")
                    .containsAll(earlier.stream()
                            .filter(row -> row.endOffset() >= start)
                            .toList());
        });
    }

    /**
     * The segments lie before and between live ones. They exceed both limits, so a Kafka that looked at their age or their size
     * would move the log start offset.
     */
    @Test
    void keepsTheStartForSegmentsInDeletion() {
        DoesNotApply.before("4.0", shared.kafka(), "expires a segment that is being deleted like any other");
        TieredTopic topic = inThreeEpochs("begun");
        List<SegmentRecord> rows = liveRows(topic);
        List<SegmentRecord> expired =
                rows.stream().filter(row -> row.maxTimestampMs() <= longAgo()).toList();
        long keptBytes = rows.stream()
                .filter(row -> !expired.contains(row))
                .mapToLong(SegmentRecord::sizeInBytes)
                .sum();
        broker(1).storage().failAt(StoragePoint.BEFORE_DELETE);
        setState(SegmentState.DELETE_SEGMENT_STARTED, expired, topic);
        awaitAnotherAttemptToDelete(topic);

        topic.configure("retention.ms", Long.toString(RETENTION.toMillis()));
        topic.configure("retention.bytes", Long.toString(keptBytes + 2 * TopicSpec.SEGMENT_BYTES));
        awaitAnotherAttemptToDelete(topic);
        broker(1).storage().release(StoragePoint.BEFORE_DELETE);

        assertStartsAtOnceTheyAreGone(
                0, topic, "whose deletion had begun", row -> row.state() == SegmentState.DELETE_SEGMENT_STARTED);
    }

    private void awaitAnotherAttemptToDelete(TieredTopic topic) {
        int before = calls(topic).of(Kind.DELETE_SEGMENT_STARTED).size();
        eventually(
                "Kafka to try to finish a deletion that has begun",
                () -> assertThat(calls(topic).of(Kind.DELETE_SEGMENT_STARTED).size() - before)
                        .as("its attempts")
                        .isGreaterThan(1));
    }

    private void assertStartsAtOnceTheyAreGone(
            long start, TieredTopic topic, String which, Predicate<SegmentRecord> goes) {
        eventually(
                "Kafka to delete the segments " + which,
                () -> assertThat(liveRows(topic).stream().filter(goes).count())
                        .as("the segments that are left")
                        .isZero());
        // The cycle may move the offset after its last deletion, or leave that to the next cycle.
        int cycles = calls(topic).of(Kind.LIST).size();
        prepare(
                "let retention run on",
                () -> eventually(
                        "two more cycles",
                        () -> assertThat(calls(topic).of(Kind.LIST).size() - cycles)
                                .isGreaterThan(1)));
        assertThat(topic.offsets(0).start())
                .as("the log start offset after Kafka has deleted the segments %s", which)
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

    /** From offset 300 on, the first epoch has no segments left, so Kafka has to go on to the second. */
    @ParameterizedTest
    @CsvSource({"COPY_SEGMENT_FINISHED, 300", "COPY_SEGMENT_STARTED, 100", "DELETE_SEGMENT_STARTED, 100"})
    void startsTheLogAtTheFirstListedSegment(SegmentState state, long offset) {
        TieredTopic topic = inThreeEpochs("headless-" + state);
        stopRetentionAt(Kind.LIST, topic);
        SegmentRecord first = segmentAt(offset, topic);
        removeRowsUpTo(first.startOffset(), topic);
        add(state, copyOf(first), topic);

        assertThat(startOnceBroker2Copies(topic))
                .as("the log start offset of a new leader whose first listed segment is in the state %s", state)
                .isEqualTo(first.startOffset());
    }

    /** The plugin hides the rest of the segments from the copy task, but Kafka still learns the highest tiered offset. */
    @Test
    void keepsItsStartAfterAnInterruptedDeletion() {
        TieredTopic topic = inThreeEpochs(keptOnDisk("interrupted", 1, 2));
        stopRetentionAt(Kind.LIST, topic);
        removeRowsUpTo(300, topic);
        setState(SegmentState.DELETE_SEGMENT_STARTED, liveRows(topic), topic);

        assertThat(startOnceBroker2Copies(topic))
                .as("the log start offset of a new leader that has all records on disk, and finds no tiered segment")
                .isZero();
    }

    private void removeRowsUpTo(long offset, TieredTopic topic) {
        List<SegmentRecord> rows = liveRows(topic).stream()
                .filter(row -> row.startOffset() <= offset)
                .toList();
        setState(SegmentState.DELETE_SEGMENT_STARTED, rows, topic);
        setState(SegmentState.DELETE_SEGMENT_FINISHED, rows, topic);
    }

    private long startOnceBroker2Copies(TieredTopic topic) {
        assertThat(calls(topic).of(Kind.LIST))
                .withFailMessage(
                        "the copy task has listed the whole partition, but the plugin protects only its lists of epochs")
                .noneMatch(call -> call.threadKind() == BrokerThread.COPY);
        elect(2, topic);
        uploadMore(topic);
        // A second run of the copy task shows if Kafka looks for the start again, now that a segment is finished.
        uploadMore(topic);
        return topic.offsets(0).start();
    }

    /** The plugin hides what is left from an earlier time of tiering, but only from the copy task. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keepsItsStartIfNothingIsListed(boolean hasLeftover) {
        TieredTopic topic = shared.create(keptOnDisk("late-" + hasLeftover, 1).with("remote.storage.enable", "false"));
        write(topic, RECORDS);
        deleteRecordsBefore(100, topic);
        if (hasLeftover) {
            // Retention would otherwise finish the deletion.
            calls(topic).refuse(Kind.DELETE_SEGMENT_STARTED);
            var leftover = SegmentRecord.builder(UUID.randomUUID(), 300, 350, LeaderEpochs.of(0, 300));
            add(SegmentState.DELETE_SEGMENT_STARTED, leftover.maxTimestampMs(System.currentTimeMillis()), topic);
        }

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
        TieredTopic topic = inThreeEpochs("ordered-" + ending);
        stopRetentionAt(Kind.LIST_EPOCH, topic);
        addFailedUploads(SegmentState.COPY_SEGMENT_STARTED, topic);
        addFailedUploads(SegmentState.DELETE_SEGMENT_STARTED, topic);
        uploadMore(topic);

        ending.bringAbout(topic);
        awaitNoSegments(topic);

        String deleter = calls(topic).of(Kind.DELETE_SEGMENT_STARTED).get(0).thread();
        Optional<String> listed = calls(topic).of(Kind.END_OF_LIST).stream()
                .filter(call -> call.thread().equals(deleter))
                .map(Call::detail)
                .reduce((earlier, later) -> later);
        for (Kind update : List.of(Kind.DELETE_SEGMENT_STARTED, Kind.DELETE_SEGMENT_FINISHED)) {
            assertThat(calls(topic).of(update).stream().map(Call::detail).collect(Collectors.joining(" ")))
                    .withFailMessage(
                            "when it deleted a partition, Kafka did not send %s for each segment in the order of the plugin's list",
                            update.words)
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
                    "Kafka to send " + update.words + " for all segments before it waits for an answer",
                    () -> assertThat(calls(topic).of(update).size())
                            .as("the reports")
                            .isEqualTo(segments));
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
