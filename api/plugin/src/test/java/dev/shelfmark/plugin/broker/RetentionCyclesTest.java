package dev.shelfmark.plugin.broker;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_STARTED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs a model of Kafka's retention over ten segments of one record each, of which six fit the limit. */
@ParameterizedClass
@EnumSource(RetentionCyclesTest.Kafka.class)
final class RetentionCyclesTest {

    enum Kafka {
        /** Adds up the lists of the epochs, with the segments that are being deleted. */
        V3_9,

        /** Adds up the list of the partition, once that has had the same sum as those of the epochs. */
        V4_3
    }

    private static final TopicIdPartition ORDERS = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");
    private static final int BYTES = 100;

    private final Kafka kafka;
    private final RetentionCycles cycles;
    private final List<RemoteLogSegmentMetadata> rows = new ArrayList<>();
    private final List<RemoteLogSegmentMetadata> deleted = new ArrayList<>();
    private final Set<RemoteLogSegmentId> ofLostLineage = new HashSet<>();
    private final AtomicLong nowNanos = new AtomicLong();
    private String threadName = "";
    private long logStart;
    private long tooOldBelow;
    private long localBytes;
    private long limit = 6 * BYTES;
    private long sizeMetric;
    private boolean allAreValid;
    private int deletionsUntilFailure = Integer.MAX_VALUE;
    private Runnable afterFirstList = () -> {};

    RetentionCyclesTest(Kafka kafka) {
        this.kafka = kafka;
        this.cycles = new RetentionCycles(kafka == Kafka.V3_9, nowNanos::get);
    }

    @BeforeEach
    void lead() {
        threadName = Thread.currentThread().getName();
        Thread.currentThread().setName("kafka-rlm-expiration-thread-pool-0");
        cycles.onBecomeLeader(Set.of(ORDERS));
        cycles.onHighestOffsetAnswered(ORDERS, 9);
        for (int offset = 0; offset < 10; offset++) {
            add(offset, COPY_SEGMENT_FINISHED);
        }
    }

    @AfterEach
    void restoreTheName() {
        Thread.currentThread().setName(threadName);
    }

    @Test
    void aFirstCycleExpiresOnlyByTimeAndShowsTrueSizes() {
        tooOldBelow = 1;

        assertThat(run(1)).isEqualTo(1);
        assertThat(sizeMetric).isEqualTo(10 * BYTES);
        assertThat(deleted)
                .extracting(RemoteLogSegmentMetadata::segmentSizeInBytes)
                .containsExactly(BYTES);
        assertThat(run(1)).isEqualTo(4);
    }

    @Test
    void resurrectedRowsAreRemovedWithoutDeletingExtraRecords() {
        assertThat(run(2)).isEqualTo(4);
        rows.addAll(deleted);

        assertThat(run(4)).isEqualTo(4);
        assertThat(rows).hasSize(6);
    }

    @Test
    void rowsResurrectedDuringACycleDeleteNoExtraRecords() {
        run(2);
        add(10, COPY_SEGMENT_FINISHED);
        afterFirstList = () -> rows.addAll(deleted);

        assertThat(run(1)).isEqualTo(5);
    }

    @Test
    void rowsResurrectedInAnEmptiedPartitionDeleteNoExtraRecords() {
        tooOldBelow = 10;
        run(2);
        rows.addAll(deleted);
        add(10, COPY_SEGMENT_FINISHED);

        assertThat(run(4)).isEqualTo(10);
    }

    @Test
    void aNewLeaderFinishesItsPredecessorsBatch() {
        limit = 10 * BYTES;
        run(2);
        cycles.onResignation(Set.of(ORDERS));
        limit = 6 * BYTES;
        logStart = 4;
        cycles.onBecomeLeader(Set.of(ORDERS));

        assertThat(run(3)).isEqualTo(4);
        assertThat(rows).hasSize(6);
    }

    @Test
    void aSegmentInsideADeletedSegmentDeletesNoExtraRecords() {
        replaceTheFirstSegmentByAnOuterOne(COPY_SEGMENT_FINISHED);
        limit = 8 * BYTES;

        assertThat(run(5)).isEqualTo(3);
        assertThat(rows).hasSize(7);
    }

    @Test
    void anInnerSegmentThatStartsWithTheOuterOneDeletesNoExtraRecords() {
        RemoteLogSegmentMetadata inner = rows.get(0);
        replaceTheFirstSegmentByAnOuterOne(COPY_SEGMENT_FINISHED);
        rows.add(rows.size() - 1, inner);
        logStart = 1;
        limit = 9 * BYTES;

        assertThat(run(5)).isEqualTo(1);
    }

    @Test
    void aSegmentBelowTheLogStartThatAnOuterSegmentHidesDeletesNoExtraRecords() {
        replaceTheFirstSegmentByAnOuterOne(COPY_SEGMENT_FINISHED);
        logStart = 2;
        limit = 9 * BYTES;

        assertThat(run(5)).isEqualTo(2);
    }

    @Test
    void anUnfinishedUploadDoesNotHideThatASegmentLiesWithinAFinishedOne() {
        replaceTheFirstSegmentByAnOuterOne(COPY_SEGMENT_FINISHED);
        RemoteLogSegmentMetadata unfinished = new RemoteLogSegmentMetadata(
                RemoteLogSegmentId.generateNew(ORDERS), 1, 3, 0, 1, 0, BYTES, Map.of(0, 1L));
        rows.add(rows.size() - 1, unfinished);
        logStart = 2;
        limit = 9 * BYTES;

        assertThat(run(5)).isEqualTo(2);
    }

    @Test
    void anInnerSegmentOfALostLineageDoesNotMakeKafkaCountLostLineages() {
        replaceTheFirstSegmentByAnOuterOne(COPY_SEGMENT_FINISHED);
        RemoteLogSegmentMetadata lost = new RemoteLogSegmentMetadata(
                RemoteLogSegmentId.generateNew(ORDERS),
                1,
                1,
                0,
                1,
                0,
                BYTES,
                Optional.empty(),
                COPY_SEGMENT_FINISHED,
                Map.of(1, 1L));
        rows.add(rows.size() - 1, lost);
        ofLostLineage.add(lost.remoteLogSegmentId());

        run(2);

        assertThat(allAreValid).isFalse();
    }

    @Test
    void theOnlyFinishedCopyCountsAlthoughAnUnfinishedUploadSurroundsIt() {
        replaceTheFirstSegmentByAnOuterOne(COPY_SEGMENT_STARTED);
        limit = 8 * BYTES;

        assertThat(run(2)).isEqualTo(3);
    }

    /** The outer segment holds the offsets 0 to 2, and has the size of any other. */
    private void replaceTheFirstSegmentByAnOuterOne(RemoteLogSegmentState state) {
        RemoteLogSegmentMetadata outer = new RemoteLogSegmentMetadata(
                RemoteLogSegmentId.generateNew(ORDERS), 0, 2, 0, 1, 0, BYTES, Optional.empty(), state, Map.of(0, 0L));
        rows.set(0, outer);
        // The model reverses the rows again, so it lists them in order, as the catalogue does.
        Collections.reverse(rows);
    }

    @Test
    void failedDeletionsDeleteNoExtraRecords() {
        deletionsUntilFailure = 1;
        assertThat(run(5)).isEqualTo(4);

        deletionsUntilFailure = Integer.MAX_VALUE;
        assertThat(run(3)).isEqualTo(4);
        assertThat(rows).hasSize(6);
    }

    @Test
    void aFirstCycleThatCannotReadIsRepeated() {
        logStart = 4;
        cycles.begin(ORDERS, rows.iterator()).forEachRemaining(segment -> {});
        cycles.onReadFailure();

        assertThat(run(3)).isEqualTo(4);
    }

    @Test
    void uploadsRepeatedAttemptsAndRepeatedElectionsDelayNoCycle() {
        run(2);
        for (int offset = 10; offset < 15; offset++) {
            add(offset, COPY_SEGMENT_STARTED);
            assertThat(run(1)).isEqualTo(offset - 6);
            rows.remove(rows.size() - 1);
            add(offset, COPY_SEGMENT_FINISHED);
            cycles.onBecomeLeader(Set.of(ORDERS));
            assertThat(run(1)).isEqualTo(offset - 5);
        }
    }

    @Test
    void aFirstCycleDoesNotMakeKafkaCountALostLineage() {
        ofLostLineage.add(add(7, COPY_SEGMENT_FINISHED).remoteLogSegmentId());
        localBytes = limit + 1;
        run(1);
        localBytes = 0;

        assertThat(run(1)).isEqualTo(4);
    }

    @Test
    void withoutTheHighestOffsetSegmentsExpireByTimeAndByLogStartButNotBySize() {
        cycles.onStopPartitions(Set.of(ORDERS));
        cycles.onBecomeLeader(Set.of(ORDERS));
        assertThat(run(5)).isZero();

        tooOldBelow = 1;
        assertThat(run(1)).isEqualTo(1);
        logStart = 2;
        nowNanos.addAndGet(Duration.ofMinutes(11).toNanos());
        assertThat(run(5)).isEqualTo(2);
        assertThat(rows).hasSize(8);

        cycles.onHighestOffsetAnswered(ORDERS, 9);
        assertThat(run(2)).isEqualTo(4);
    }

    @Test
    void withoutTheHighestOffsetTheExcessOfTheLocalLogExpiresOnlyOnce() {
        cycles.onStopPartitions(Set.of(ORDERS));
        cycles.onBecomeLeader(Set.of(ORDERS));
        localBytes = 10 * BYTES;
        assertThat(run(5)).isEqualTo(4);

        // Kafka has deleted the expired local segments, and a producer has added one.
        localBytes = 7 * BYTES;
        nowNanos.addAndGet(Duration.ofMinutes(11).toNanos());
        assertThat(run(5)).isEqualTo(5);
    }

    @Test
    void aPausedCycleDoesNotVouchForTheSegmentsThatItHasListed() {
        cycles.onStopPartitions(Set.of(ORDERS));
        cycles.onBecomeLeader(Set.of(ORDERS));
        localBytes = 10 * BYTES;
        deletionsUntilFailure = 0;
        assertThat(run(3)).isEqualTo(4);

        cycles.onHighestOffsetAnswered(ORDERS, 9);
        localBytes = 0;

        assertThat(run(3)).isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource({"9, 4", "8, 0"})
    void aFormerFollowerCountsOnlyIfItsLastPollWasCurrent(long polled, long expectedLogStart) {
        electAfterAPoll(polled);

        assertThat(run(5)).isEqualTo(expectedLogStart);
    }

    @Test
    void aLateUploadOfTheOldLeaderIsNotCountedTwice() {
        electAfterAPoll(9);
        run(1);
        add(10, COPY_SEGMENT_FINISHED);
        assertThat(run(5)).isZero();

        cycles.onUpload(ORDERS);
        assertThat(run(1)).isEqualTo(5);
    }

    /** The poll ends only after the election. */
    private void electAfterAPoll(long polled) {
        cycles.onResignation(Set.of(ORDERS));
        cycles.onBecomeLeader(Set.of(ORDERS));
        Thread.currentThread().setName("kafka-rlm-follower-thread-pool-0");
        cycles.onHighestOffsetAnswered(ORDERS, polled);
        Thread.currentThread().setName("kafka-rlm-expiration-thread-pool-0");
    }

    @Test
    void rowsLeftByAnInterruptedDeletionDoNotCount() {
        limit = 10 * BYTES;
        add(7, DELETE_SEGMENT_STARTED);
        add(8, DELETE_SEGMENT_STARTED);

        assertThat(run(5)).isZero();
    }

    @Test
    void laterVersionsFinishAnInterruptedDeletionWithoutMovingTheLogStart() {
        rows.clear();
        add(8, DELETE_SEGMENT_STARTED);
        localBytes = limit + BYTES;

        // Kafka 3.9 expires such a row like any other, with its own manager too.
        assertThat(run(1)).isEqualTo(kafka == Kafka.V3_9 ? 9 : 0);
        assertThat(rows).isEmpty();
    }

    @Test
    void aThreadWithAnUnknownNameIsProtectedAndReported() {
        run(1);
        assertThat(cycles.unknownThreadNote()).isEmpty();
        Thread.currentThread().setName("pool-7-thread-1");
        deletionsUntilFailure = 0;

        assertThat(run(5)).isEqualTo(4);
        assertThat(cycles.unknownThreadNote()).get().asString().contains("pool-7-thread-1");
    }

    private RemoteLogSegmentMetadata add(long offset, RemoteLogSegmentState state) {
        RemoteLogSegmentMetadata segment = new RemoteLogSegmentMetadata(
                RemoteLogSegmentId.generateNew(ORDERS),
                offset,
                offset,
                0,
                1,
                0,
                BYTES,
                Optional.empty(),
                state,
                Map.of(0, offset));
        rows.add(segment);
        return segment;
    }

    /** Runs cycles, and returns the log start offset. */
    private long run(int count) {
        for (int i = 0; i < count; i++) {
            try {
                delete(select(excessBytes()));
            } catch (ReplicaNotAvailableException nextCycleTriesAgain) {
                // The plugin's own refusal has ended this cycle.
            }
            cycles.end();
        }
        return logStart;
    }

    private long excessBytes() {
        // Kafka's own manager lists a partition in any order.
        List<RemoteLogSegmentMetadata> shuffled = new ArrayList<>(rows);
        Collections.reverse(shuffled);
        List<RemoteLogSegmentMetadata> all = toList(cycles.begin(ORDERS, shuffled.iterator()));
        afterFirstList.run();
        if (kafka == Kafka.V3_9) {
            sizeMetric = bytes(all.stream(), RemoteLogSegmentState.values());
            return localBytes + validBytes(COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED) - limit;
        }
        sizeMetric = bytes(all.stream(), COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED);
        long tiered = bytes(all.stream(), COPY_SEGMENT_FINISHED);
        if (localBytes + tiered > limit && !allAreValid) {
            long valid = validBytes(COPY_SEGMENT_FINISHED);
            allAreValid = valid == tiered;
            tiered = valid;
        }
        return localBytes + tiered - limit;
    }

    private long validBytes(RemoteLogSegmentState... states) {
        return bytes(ofEpoch().stream().filter(this::isValid), states);
    }

    private boolean isValid(RemoteLogSegmentMetadata segment) {
        return !ofLostLineage.contains(segment.remoteLogSegmentId());
    }

    private List<RemoteLogSegmentMetadata> select(long excessBytes) {
        List<RemoteLogSegmentMetadata> selected = new ArrayList<>();
        long excess = excessBytes;
        for (RemoteLogSegmentMetadata segment :
                ofEpoch().stream().filter(this::isValid).toList()) {
            boolean isOnlyFinished = kafka == Kafka.V4_3 && segment.state() == DELETE_SEGMENT_STARTED;
            if (!isOnlyFinished && segment.endOffset() >= logStart) {
                excess -= segment.segmentSizeInBytes();
                if (excess < 0 && segment.endOffset() >= tooOldBelow) {
                    break;
                }
                logStart = segment.endOffset() + 1;
            }
            selected.add(segment);
        }
        return selected;
    }

    private void delete(List<RemoteLogSegmentMetadata> segments) {
        for (RemoteLogSegmentMetadata segment : segments) {
            report(segment, DELETE_SEGMENT_STARTED);
            if (deletionsUntilFailure-- <= 0) {
                return;
            }
            RemoteLogSegmentMetadata row = rows.stream()
                    .filter(each -> each.remoteLogSegmentId().equals(segment.remoteLogSegmentId()))
                    .findAny()
                    .orElseThrow();
            assertThat(segment.segmentSizeInBytes())
                    .as("what the storage plugin is told")
                    .isEqualTo(BYTES);
            rows.remove(row);
            deleted.add(row);
            report(segment, DELETE_SEGMENT_FINISHED);
        }
    }

    private void report(RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) {
        RemoteLogSegmentMetadataUpdate update =
                new RemoteLogSegmentMetadataUpdate(segment.remoteLogSegmentId(), 0, Optional.empty(), state, 1);
        cycles.trackUpdate(update, CompletableFuture.completedFuture(null)).join();
    }

    private List<RemoteLogSegmentMetadata> ofEpoch() {
        return toList(cycles.ofEpoch(
                0,
                rows.stream()
                        .sorted(Comparator.comparingLong(RemoteLogSegmentMetadata::startOffset))
                        .iterator()));
    }

    private static long bytes(Stream<RemoteLogSegmentMetadata> segments, RemoteLogSegmentState... states) {
        return segments.filter(segment -> List.of(states).contains(segment.state()))
                .mapToLong(RemoteLogSegmentMetadata::segmentSizeInBytes)
                .sum();
    }

    private static List<RemoteLogSegmentMetadata> toList(Iterator<RemoteLogSegmentMetadata> segments) {
        List<RemoteLogSegmentMetadata> all = new ArrayList<>();
        segments.forEachRemaining(all::add);
        return all;
    }
}
