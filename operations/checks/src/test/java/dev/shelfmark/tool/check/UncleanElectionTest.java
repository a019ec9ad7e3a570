package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.TopicIdPartition;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Offsets up to 499 are tiered in epoch 2, and a replica with 250 records wins an unclean election. */
final class UncleanElectionTest extends TieredCluster {
    private final SegmentRecord cut;
    private final SegmentRecord abandoned;

    UncleanElectionTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        whole(segment(0, 199));
        cut = whole(segment(200, 299));
        abandoned = row(at(Shell.NOW.minusSeconds(60), upload(segment(300, 499))));
        shell.brokers.epochEnds.put(2, 250L);
        localStart(200);
        latestTiered(249);
        shell.logEnd(TOPIC, 7, 250);
    }

    private void tierTheNewRecords() {
        whole(SegmentRecord.builder(UUID.randomUUID(), 250, 599, LeaderEpochs.of(3, 250))
                .state(SegmentState.COPY_SEGMENT_FINISHED)
                .sizeInBytes(4711)
                .eventTimestampMs(Shell.NOW.toEpochMilli())
                .build());
        shell.logEnd(TOPIC, 7, 700);
        latestTiered(599);
    }

    @Test
    void theSegmentIsShownAsAbandonedHoweverFarTheLogHasGrown() {
        assertOutsideLog("loss", "repair --retire orders");
        assertThat(check("").out()).contains("unclean election", "leader epoch 2 before offset 250");

        shell.logEnd(TOPIC, 7, 700);
        assertOutsideLog("warning", "repair --retire orders");

        tierTheNewRecords();
        assertOutsideLog("warning", "repair --retire orders");
    }

    @Test
    void theAdvisedCommandsRemoveOnlyTheAbandonedSegment() {
        repair(" --yes --retire orders").exits(0);
        tierTheNewRecords();

        assertOutsideLog("warning", "clean --include OUTSIDE_LOG");

        clean("").exits(0);
        clean(" --yes").exits(0);
        assertThat(object(orders, abandoned, "log")).exists();
        clean(" --include OUTSIDE_LOG").exits(0);
        clean(" --yes").exits(0);

        assertThat(object(orders, abandoned, "log")).doesNotExist();
        assertThat(state(cut)).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
        check("").exits(0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLostRowIsRestoredWithoutGivingUpTheCutSegment(boolean isRecovery) {
        repair(" --yes --retire orders").exits(0);
        clean(" --include OUTSIDE_LOG").exits(0);
        clean(" --yes").exits(0);
        SegmentRecord first = rows().get(0);
        row(in(SegmentState.COPY_SEGMENT_STARTED, first));
        if (isRecovery) {
            brokerRefuses();
        }

        repair(" --yes").exits(0);

        assertThat(List.of(state(first), state(cut))).containsOnly(SegmentState.COPY_SEGMENT_FINISHED);
    }

    @Test
    void manyPartitionsWithSupersededSegmentsCostNoMoreRequestsThanOne() {
        shell.logEnd(TOPIC, 7, 700);
        assertThat(kinds()).containsExactly("OUTSIDE_LOG");
        int forOne = shell.brokers.epochRequests;
        for (int number = 0; number < 7; number++) {
            AuditFixture other = AuditFixture.of(shell.store(), TOPIC, number);
            other.put(upload(other, segment(0, 299)), upload(other, segment(300, 499)));
            shell.localStart(other.key().topicId(), TOPIC, number, 200);
            shell.logEnd(TOPIC, number, 700);
        }
        shell.brokers.epochRequests = 0;

        assertThat(kinds()).hasSize(8).containsOnly("OUTSIDE_LOG");
        assertThat(shell.brokers.epochRequests).isEqualTo(forOne);
    }

    @Test
    void nothingIsDeletedIfTheLeaderDoesNotSayWhereTheEpochHasEnded() {
        tierTheNewRecords();
        shell.brokers.onEpochEnds = () -> {
            throw CommandException.kafka("no answer from the leader", null);
        };

        assertThat(check("").exits(4).err()).contains("no answer from the leader");
        clean("").exits(4);
    }

    @Test
    void noRowIsRetiredIfTheLeaderDoesNotSayWhereTheEpochHasEnded() {
        shell.brokers.onEpochEnds = () -> {
            throw CommandException.kafka("no answer from the leader", null);
        };

        assertThat(repair(" --yes --retire orders").exits(4).err()).contains("no answer from the leader");

        assertThat(state(cut)).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
    }

    @Test
    void theOldLeaderMayLeadAgainWithoutForgettingItsLastTieredOffset() {
        latestTiered(499);

        repair(" --yes --retire orders");

        assertThat(state(cut)).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
        assertThat(state(abandoned)).isEqualTo(SegmentState.DELETE_SEGMENT_FINISHED);
    }

    @Test
    void theSegmentIsStillShownIfTheLogGrowsPastItDuringTheCheck() {
        latestTiered(-1);
        shell.brokers.onEpochEnds = () -> shell.logEnd(TOPIC, 7, 700);

        assertOutsideLog("warning", "repair --retire orders");
    }

    @Test
    void theNewLeaderMayBeElectedJustAfterTheRepairHasFoundNone() {
        shell.brokers.onLeaderLookup = () -> shell.brokers.leader = null;
        shell.brokers.onTieredOffsets = () -> shell.brokers.leader = 1;

        repair(" --yes --retire orders").exits(1);

        assertThat(state(cut)).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
    }

    @RepeatedTest(value = 20, name = "before question {currentRepetition} about the log")
    void theElectionMayHappenWhileALostSegmentIsGivenUp(RepetitionInfo moment) {
        row(segment(500, 599));
        latestTiered(599);
        shell.logEnd(TOPIC, 7, 700);
        shell.brokers.epochEnds.clear();
        AtomicInteger questions = new AtomicInteger();
        shell.brokers.onLogRanges = () -> {
            if (questions.incrementAndGet() == moment.getCurrentRepetition()) {
                shell.brokers.epochEnds.put(2, 250L);
                latestTiered(249);
                shell.logEnd(TOPIC, 7, 250);
            }
        };

        repair(" --yes --retire orders");

        assertThat(state(cut)).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
        assertThat(questions).as("the moments that this test must try").hasValueLessThan(moment.getTotalRepetitions());
    }

    @Test
    void explainNamesTheElectionAndLeavesTheSegmentOutOfTheSize() {
        tierTheNewRecords();
        TopicIdPartition id =
                new TopicIdPartition(KafkaMapping.uuid(orders.key().topicId()), 7, TOPIC);
        shell.brokers.logs.put(
                id,
                new PartitionLog(
                        id.topicPartition(),
                        MemoryBrokers.tiered(TOPIC),
                        1,
                        0,
                        200,
                        700,
                        700,
                        OptionalLong.of(1),
                        OptionalLong.of(-1)));

        assertThat(shell.runConfigured("explain orders" + BROKERS).out())
                .containsIgnoringWhitespaces("in 3 segments", "the segment is abandoned, because an unclean election");
    }

    private void assertOutsideLog(String severity, String command) {
        assertThat(check(" --columns kind,severity,command").out().lines().skip(1))
                .containsExactly("OUTSIDE_LOG," + severity + ",shelfmark " + command);
    }
}
