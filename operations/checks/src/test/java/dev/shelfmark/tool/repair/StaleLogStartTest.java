package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.log.Actor;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** After a power loss the leader's log starts at 0 again, although retention has deleted its first segments. */
final class StaleLogStartTest extends TieredCluster {
    private static final int SEGMENT_BYTES = segment(0, 9).sizeInBytes();
    private static final int LOCAL_BYTES = 1_000;

    StaleLogStartTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered(ClusterState.RECOVERING);
        localStart(30);
        retain("retention.ms=-1");
    }

    private void retain(String setting) {
        TopicInfo topic = MemoryBrokers.tiered(TOPIC, setting);
        TopicIdPartition id =
                new TopicIdPartition(KafkaMapping.uuid(orders.key().topicId()), 7, TOPIC);
        shell.brokers.topics.put(id.topicId(), topic);
        shell.brokers.logs.put(
                id,
                new PartitionLog(
                        id.topicPartition(),
                        topic,
                        1,
                        0,
                        30,
                        40,
                        40,
                        OptionalLong.of(LOCAL_BYTES),
                        OptionalLong.of(-1)));
    }

    /** Gives a segment a finished row, and returns it with its versions. */
    private SegmentRecord finish(SegmentRecord segment) {
        row(segment);
        return segment.toBuilder().finishedVersion(orders.summary().version()).build();
    }

    private void delete(SegmentRecord segment) {
        row(at(Shell.NOW, in(DELETE_SEGMENT_FINISHED, segment)));
    }

    private static SegmentRecord aged(int days, SegmentRecord segment) {
        Instant written = Shell.NOW.minus(Duration.ofDays(days));
        return at(
                written,
                segment.toBuilder().maxTimestampMs(written.toEpochMilli()).build());
    }

    private void assertLost(String offsets) {
        assertThat(check("").out()).contains("GAP", "offsets " + offsets);
        assertRepairStaysPaused();
    }

    private void assertRepairStaysPaused() {
        assertThat(repair(" --yes --retire orders").exits(1).err()).contains(LOSE);
        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
    }

    private void assertNothingLost() {
        assertThat(kinds()).containsExactly("CLUSTER_PAUSED");
        repair(" --yes").exits(0);
        check("").exits(0);
        assertThat(shell.runConfigured("explain orders --output json" + BROKERS).values("next"))
                .as("the only advice is about a deletion that is due")
                .filteredOn(next -> !next.isEmpty())
                .allMatch(next -> next.contains("RLMExpirationTask"));
    }

    @Test
    void segmentsDeletedByABrokerAreNoLoss() {
        SegmentRecord second = finish(segment(10, 19));
        whole(segment(20, 29));
        // The record of the first segment's deletion is purged already.
        delete(second);

        assertNothingLost();
    }

    @Test
    void aLeaderThatKeepsItsStaleStartHoldsUpNoRecoveryRepairOrCleaning() {
        SegmentRecord first = finish(segment(0, 19));
        whole(segment(20, 29));
        delete(first);
        latestTiered(29);
        shell.brokers.firstOffsetInASegment = 20;

        repair(" --yes").exits(0);
        assertThat(state()).isEqualTo(ClusterState.READY);
        assertThat(check("").exits(0).err()).containsIgnoringWhitespaces("starts with expired offsets in orders-7");

        List<SegmentRecord> before = rows();
        withoutPausing(() -> repair(" --yes")).exits(0);
        clean("").exits(0);
        assertThat(rows()).isEqualTo(before);
    }

    @Test
    void lossRightAfterADeletedSegmentIsReported() {
        SegmentRecord first = finish(segment(0, 9));
        whole(segment(20, 29));
        delete(first);

        assertLost("10 to 19");
    }

    @Test
    void failedUploadAndRetiredRowProveNoExpiry() {
        SegmentRecord failed = row(in(COPY_SEGMENT_STARTED, segment(0, 9)));
        SegmentRecord retired = finish(segment(10, 19));
        whole(segment(20, 29));
        delete(failed);
        delete(retired.toBuilder().brokerId(Actor.REPAIR).build());

        assertLost("0 to 19");
    }

    /** A stored deletion that a repair has begun may have gone by the log start offset of a cloned cluster. */
    @Test
    void aDeletionThatARepairHasBegunProvesNoExpiry() {
        SegmentRecord marked = finish(upload(segment(0, 19)));
        whole(segment(20, 29));
        row(in(DELETE_SEGMENT_STARTED, marked.toBuilder().brokerId(Actor.REPAIR).build()));

        assertLost("0 to 19");
    }

    @Test
    void aGapsAdviceDependsOnWhetherTheBucketWasSearched() {
        whole(segment(20, 29));

        assertThat(shell.runConfigured("check" + BROKERS).err()).containsIgnoringWhitespaces("with --bucket to look");
        assertThat(check("").err()).containsIgnoringWhitespaces("found no usable segment for these offsets");
    }

    @Test
    void segmentTruncatedByAnUncleanElectionProvesNoExpiry() {
        SegmentRecord cutOff = finish(segment(0, 24));
        whole(SegmentRecord.builder(UUID.randomUUID(), 20, 29, LeaderEpochs.of(3, 20))
                .state(COPY_SEGMENT_FINISHED)
                .sizeInBytes(SEGMENT_BYTES)
                .build());
        delete(cutOff);
        shell.brokers.epochEnds.put(2, 20L);

        assertLost("0 to 19");
    }

    @Test
    void segmentDeletedByDisablingTieringProvesNoExpiry() {
        delete(finish(segment(0, 19)));
        whole(segment(20, 29));

        assertLost("0 to 19");
    }

    @Test
    void rowsWhoseDeletionIsLostAreLeftToRetentionByTime() {
        SegmentRecord expired = row(aged(9, segment(0, 9)));
        row(aged(8, segment(10, 19)));
        whole(aged(1, segment(20, 29)));
        retain("retention.ms=" + Duration.ofDays(7).toMillis());

        assertNothingLost();
        assertThat(state(expired)).isEqualTo(COPY_SEGMENT_FINISHED);
    }

    @Test
    void retentionByTimeStopsAtTheFirstSegmentThatIsTooYoung() {
        row(aged(6, segment(0, 9)));
        row(aged(8, segment(10, 19)));
        whole(aged(1, segment(20, 29)));
        retain("retention.ms=" + Duration.ofDays(7).toMillis());

        assertThat(kinds()).containsExactly("CLUSTER_PAUSED", "MISSING_OBJECT");
        assertRepairStaysPaused();
    }

    @Test
    void retentionBySizeExplainsOffsetsBeyondTheLimit() {
        row(segment(0, 9));
        row(segment(10, 19));
        whole(segment(20, 29));
        retain("retention.bytes=" + (SEGMENT_BYTES + LOCAL_BYTES));

        assertNothingLost();
    }

    @Test
    void retentionBySizeExplainsOffsetsWithoutRows() {
        upload(segment(20, 29));
        retain("retention.bytes=" + (SEGMENT_BYTES + LOCAL_BYTES));

        repair(" --yes").exits(0);
    }

    @Test
    void overlappingSegmentsCountOnce() {
        whole(segment(20, 29));
        whole(segment(20, 29));
        whole(segment(30, 39));
        retain("retention.bytes=" + (SEGMENT_BYTES + LOCAL_BYTES + 1));

        assertLost("0 to 19");
    }

    @Test
    void aGapAfterAReadableSegmentIsNeverAnExpiry() {
        whole(aged(9, segment(0, 9)));
        row(aged(9, segment(10, 19)));
        whole(aged(9, segment(20, 29)));
        retain("retention.ms=1");
        assertThat(kinds()).containsExactly("CLUSTER_PAUSED", "MISSING_OBJECT");

        retain("retention.bytes=1");
        assertThat(kinds()).containsExactly("CLUSTER_PAUSED", "MISSING_OBJECT");
        assertRepairStaysPaused();
    }
}
