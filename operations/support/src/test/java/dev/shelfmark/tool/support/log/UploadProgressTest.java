package dev.shelfmark.tool.support.log;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.log.UploadProgress.Cause;
import dev.shelfmark.tool.support.log.UploadProgress.FirstWaiting;
import dev.shelfmark.tool.support.log.UploadProgress.Stall;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Offsets 0 to 20 are tiered, one in each segment, and the log ends at 71. */
final class UploadProgressTest {

    private static final Instant NOW = Instant.parse("2026-05-03T10:00:00Z");
    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
    private static final long GIB = 1L << 30;
    private static final long DAY = 24 * 60;

    private final MemoryBrokers brokers = new MemoryBrokers("c", 1);
    private final List<SegmentRecord> rows = new ArrayList<>();
    private TopicInfo topic = MemoryBrokers.tiered("orders");

    UploadProgressTest() {
        for (int offset = 0; offset <= 20; offset++) {
            row(offset, COPY_SEGMENT_FINISHED, 30 * DAY);
        }
    }

    @Test
    void anUploadThatHangsIsBlamedOnItsBrokerOnlyWhileThatLeads() {
        row(21, COPY_SEGMENT_STARTED, 11);

        Stall hangs = stall(log(2, 100)).orElseThrow();
        assertThat(hangs.detail()).endsWith("is hanging on broker 2, or its copy task has died");
        assertThat(hangs.advice()).contains("restart the broker or move the leader", "OutOfMemoryError");
        assertThat(stall(null).map(Stall::cause)).contains(Cause.HANGS);
        assertThat(stall(log(3, 100)).orElseThrow().detail()).endsWith("broker 3 has not started an upload");

        row(21, COPY_SEGMENT_STARTED, 0);
        assertThat(stall(log(2, 100))).as("tried again after a restart").isEmpty();
    }

    @Test
    void neitherAYoungUploadNorAReplacedOneIsStalled() {
        row(20, COPY_SEGMENT_STARTED, 500);
        assertThat(stall(log(2, 100))).isEmpty();
        row(21, COPY_SEGMENT_STARTED, 9);
        assertThat(stall(log(2, 9 * GIB))).isEmpty();
    }

    @Test
    void futureTimestampDoesNotHideAStall() {
        rows.set(0, rows.get(0).toBuilder().maxTimestampMs(ago(-74 * 365 * DAY)).build());
        assertThat(isDue(log(2, 3 * GIB))).isTrue();

        row(21, DELETE_SEGMENT_FINISHED, 11);
        row(21, DELETE_SEGMENT_FINISHED, 0);
        assertThat(stall(null).map(Stall::cause)).contains(Cause.FAILS);

        topic = MemoryBrokers.tiered("orders", "remote.log.copy.disable=true");
        assertThat(stall(log(2, 3 * GIB))).as("copying is disabled").isEmpty();
    }

    @Test
    void aBacklogWithoutAnAttemptIsNoStallHoweverOldItsRecordsAre() {
        assertThat(stall(log(2, 30 * GIB))).isEmpty();
    }

    @Test
    void aSegmentIsClosedIfTheActiveSegmentCannotHoldTheWaitingRecords() {
        assertThat(lastDue(log(2, GIB), null)).isEqualTo(-1);
        assertThat(lastDue(log(2, GIB + 1), null)).isEqualTo(21);
        assertThat(lastDue(log(2, 5 * GIB), null))
                .as("four fifths of 50 records")
                .isEqualTo(61);
        topic = MemoryBrokers.tiered("orders", "remote.log.copy.disable=true");
        assertThat(lastDue(log(2, 5 * GIB), null)).isEqualTo(-1);
    }

    @Test
    void aSegmentIsClosedByTimeOnlyOnceWeHaveSeenItsRecordsGetNewer() {
        // These records could all be in one batch of a mirror, which closes no segment.
        brokers.timestamps.put(PARTITION, new TreeSet<>(Set.of(ago(20 * DAY), ago(8 * DAY))));
        PartitionLog before = new PartitionLog(
                PARTITION, topic, 2, 0, 21, 71, 71, OptionalLong.of(5_000), OptionalLong.of(ago(8 * DAY)));
        FirstWaiting first = progress(before).firstWaiting(null);
        assertThat(lastDue(before, first)).isEqualTo(-1);

        assertThat(lastDue(log(2, 5_000), progress(log(2, 5_000)).firstWaiting(first)))
                .isEqualTo(21);

        topic = MemoryBrokers.tiered("orders", "segment.ms=60000");
        assertThat(lastDue(log(2, 5_000), progress(log(2, 5_000)).firstWaiting(first)))
                .as("a new segment.ms takes effect with the next record")
                .isEqualTo(-1);
    }

    @Test
    void anOpenTransactionIsTheOnlyCauseNamedUnlessWholeSegmentsLieBeforeIt() {
        assertThat(progress(new PartitionLog(
                                PARTITION, topic, 2, 0, 21, 25, 71, OptionalLong.of(3 * GIB), OptionalLong.of(ago(60))))
                        .stallSince(NOW)
                        .advice())
                .isEqualTo(
                        "The producer has to commit or abort the transaction. If the transaction is hanging, you can find it with 'kafka-transactions.sh find-hanging'.");
        assertThat(progress(new PartitionLog(
                                PARTITION, topic, 2, 0, 21, 70, 71, OptionalLong.of(3 * GIB), OptionalLong.of(ago(60))))
                        .stallSince(NOW)
                        .cause())
                .isEqualTo(UploadProgress.Cause.NOT_STARTED);
    }

    @Test
    void aDelayedUploadIsDueAfterItsDelay() {
        topic = MemoryBrokers.tiered("orders", "remote.copy.lag.ms=3600000");
        PartitionLog log =
                new PartitionLog(PARTITION, topic, 2, 0, 21, 25, 71, OptionalLong.of(3 * GIB), OptionalLong.of(ago(0)));
        brokers.offsetsByTimestamp.putAll(Map.of(ago(90), 21L, ago(59), 30L, ago(0), 70L));
        assertThat(isDue(log)).as("the first segment is still young").isFalse();

        brokers.offsetsByTimestamp.put(ago(59), 40L);
        assertThat(isDue(log)).as("its records may be smaller than the others").isFalse();

        brokers.offsetsByTimestamp.put(ago(59), 60L);
        assertThat(isDue(log)).isTrue();
    }

    @Test
    void recordsOfUnknownAgeAreDueOnlyWithoutADelay() {
        OptionalLong size = OptionalLong.of(3 * GIB);
        assertThat(isDue(new PartitionLog(PARTITION, topic, 2, 0, 21, 71, 71, size, OptionalLong.empty())))
                .isTrue();

        topic = MemoryBrokers.tiered("orders", "remote.copy.lag.ms=3600000");
        assertThat(isDue(new PartitionLog(PARTITION, topic, 2, 0, 21, 71, 71, size, OptionalLong.empty())))
                .isFalse();
    }

    @Test
    void anUploadThatIsDelayedBySizeIsDueBeyondThatSize() {
        topic = MemoryBrokers.tiered(
                "orders", "remote.copy.lag.ms=-1", "remote.copy.lag.bytes=" + 5 * GIB, "local.retention.ms=-1");
        assertThat(isDue(log(2, 6 * GIB))).isFalse();
        assertThat(isDue(log(2, 7 * GIB))).isTrue();
    }

    @Test
    void afterAnUncleanElectionAnUploadBelowTheHighestOffsetCanHang() {
        rows.add(SegmentRecord.builder(UUID.randomUUID(), 10, 12, LeaderEpochs.of(1, 10))
                .state(COPY_SEGMENT_STARTED)
                .brokerId(2)
                .eventTimestampMs(ago(11))
                .version(rows.size())
                .build());
        assertThat(stall(null).map(Stall::cause)).contains(Cause.HANGS);
    }

    @Test
    void afterAnUncleanElectionRecordsBelowTheHighestOffsetCanWait() {
        assertThat(isDue(new PartitionLog(
                        PARTITION, topic, 2, 0, 10, 15, 15, OptionalLong.of(3 * GIB), OptionalLong.of(ago(60)))))
                .isTrue();
        assertThat(isDue(new PartitionLog(
                        PARTITION, topic, 2, 0, 10, 15, 15, OptionalLong.of(100), OptionalLong.of(ago(60)))))
                .isFalse();
    }

    private void row(long offset, SegmentState state, long minutesAgo) {
        rows.add(SegmentRecord.builder(
                        UUID.randomUUID(), offset, offset, LeaderEpochs.of(new TreeMap<>(Map.of(0, offset))))
                .state(state)
                .brokerId(2)
                .eventTimestampMs(ago(minutesAgo))
                .maxTimestampMs(ago(minutesAgo))
                .version(rows.size())
                .build());
    }

    private static long ago(long minutes) {
        return NOW.minusSeconds(60 * minutes).toEpochMilli();
    }

    private PartitionLog log(int leader, long bytes) {
        return new PartitionLog(
                PARTITION,
                topic,
                leader,
                0,
                21,
                71,
                71,
                bytes < 0 ? OptionalLong.empty() : OptionalLong.of(bytes),
                OptionalLong.of(ago(60)));
    }

    private Optional<Stall> stall(@Nullable PartitionLog log) {
        return progress(log).stall(NOW, UploadProgress.DEFAULT_STALLED_AFTER);
    }

    private boolean isDue(PartitionLog log) {
        return lastDue(log, null) >= 0;
    }

    private long lastDue(PartitionLog log, @Nullable FirstWaiting first) {
        return progress(log)
                .lastDueOffset(
                        NOW,
                        first,
                        timestampMs -> brokers.firstRecordSince(PARTITION, timestampMs)
                                .orFail("look up")
                                .offset());
    }

    private UploadProgress progress(@Nullable PartitionLog log) {
        PartitionSummary summary =
                new PartitionSummary(1, "orders", 21, 0, PartitionDeletion.NONE, new TreeMap<>(Map.of(0, 20L)));
        return new UploadProgress(summary, rows, log);
    }
}
