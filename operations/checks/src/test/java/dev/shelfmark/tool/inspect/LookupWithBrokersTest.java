package dev.shelfmark.tool.inspect;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code segments --offset} and {@code --timestamp}, where epoch 0 has tiered the offsets 0 to 415. */
final class LookupWithBrokersTest {

    private final Shell shell;
    private final AuditFixture orders;
    private final SegmentRecord first = segment(0, 0, 207, 9);
    private final SegmentRecord straddling = segment(0, 208, 311, 7);
    private final SegmentRecord last = segment(0, 312, 415, 5);

    LookupWithBrokersTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        shell.registered();
        orders = AuditFixture.of(shell.store(), "orders", 0).put(first, straddling, last);
    }

    private static SegmentRecord segment(int epoch, long start, long end, int hoursAgo) {
        return AuditFixture.segment(
                COPY_SEGMENT_FINISHED, start, end, Map.of(epoch, start), Duration.ofHours(hoursAgo));
    }

    private TopicIdPartition log(AuditFixture of, long start, long localStart, long end) {
        TopicIdPartition id =
                new TopicIdPartition(Uuid.fromString(TextualId.of(of.key().topicId())), 0, of.topic());
        shell.brokers.putLog(
                id,
                new PartitionLog(
                        id.topicPartition(),
                        MemoryBrokers.tiered(of.topic()),
                        1,
                        start,
                        localStart,
                        end,
                        end,
                        OptionalLong.of(1),
                        OptionalLong.of(Shell.NOW.toEpochMilli())));
        shell.localStart(of.key().topicId(), of.topic(), 0, localStart);
        shell.logStart(of.topic(), 0, start, 0);
        return id;
    }

    private Result lookUp(String options) {
        String brokers = options.contains("--bootstrap-server") ? "" : " --bootstrap-server b:1";
        return shell.runConfigured(
                "segments --topic orders --output csv --columns answer,segmentId,why " + options + brokers);
    }

    private static String selected(SegmentRecord segment) {
        return "true," + TextualId.of(segment.segmentId());
    }

    @Test
    void whatTheLeaderHasAbandonedIsNotSelectedBeforeItsFirstUpload() {
        log(orders, 0, 208, 213);
        shell.brokers.epochEnds.put(0, 213L);

        assertThat(lookUp("--offset 212").exits(0).out()).contains(selected(straddling));
        for (String options :
                new String[] {"--offset 213", "--offset 350", "--offset 350 --epoch 0", "--timestamp 8h"}) {
            assertThat(lookUp(options).exits(1).out())
                    .as(options)
                    .contains("false,", "abandoned by an unclean election");
        }
        assertThat(lookUp("--offset 350").err()).contains("in orders-0, the log ends before offset 213");
    }

    @Test
    void theLeaderDecidesAfterASecondElectionHasReturnedToTheEarlierLog() {
        orders.put(segment(1, 213, 360, 3));
        log(orders, 0, 416, 500);
        shell.brokers.epochEnds.putAll(Map.of(0, 416L, 1, 416L));

        assertThat(lookUp("--offset 350").exits(0).out())
                .contains(selected(last))
                .containsOnlyOnce("true,");
        assertThat(lookUp("--timestamp 6h").exits(0).out()).contains(selected(last));
    }

    @Test
    void aRecordThatIsNotTieredYetIsFoundOnTheBrokers() {
        log(orders, 0, 416, 500);
        log(AuditFixture.of(shell.store(), "young", 0), 0, 0, 10);

        assertThat(lookUp("--offset 450").exits(1).err())
                .contains("in orders-0, the record is only on the brokers' disks");
        assertThat(lookUp("--timestamp 1h").exits(1).err()).contains("only on the brokers' disks");
        assertThat(shell.runConfigured("segments --topic young --offset 5 --bootstrap-server b:1")
                        .exits(1)
                        .err())
                .contains("in young-0, the record is only on the brokers' disks");
        assertThat(lookUp("--offset 450 --bootstrap-server none").exits(1).err())
                .contains("add --bootstrap-server");
    }

    @Test
    void aLeaderThatHasNotToldItsNewestTimestampMayHaveTheRecord() {
        TopicIdPartition id = log(orders, 0, 416, 500);
        shell.brokers.logs.computeIfPresent(
                id,
                (same, log) -> new PartitionLog(
                        log.partition(), log.topic(), 1, 0, 416, 500, 500, log.bytes(), OptionalLong.empty()));

        assertThat(lookUp("--timestamp 1h").exits(1).err())
                .contains("in orders-0, it is unknown whether the brokers' disks have such a record");
    }

    @Test
    void recordsBeforeTheLogStartAndThoseOfADeletedTopicAreNotReadable() {
        assertThat(lookUp("--offset 5").exits(1).out()).contains("the topic has been deleted");

        log(orders, 250, 416, 500);

        assertThat(lookUp("--offset 249").exits(1).out()).contains("the log starts at offset 250");
        assertThat(lookUp("--offset 250").exits(0).out()).contains(selected(straddling));
        shell.brokers.offsetsByTimestamp.put(Long.MAX_VALUE, 250L);
        assertThat(lookUp("--timestamp 10h").exits(0).out()).contains(selected(straddling));
    }

    /** After such a segment, Kafka searches on in its local log, or finds nothing. */
    @ParameterizedTest
    @ValueSource(longs = {416, -1})
    void aSegmentWhoseRecentRecordsAreAllBelowTheLogStartIsNotSelected(long leadersAnswer) {
        log(orders, 250, 416, 500);
        shell.brokers.offsetsByTimestamp.put(Long.MAX_VALUE, leadersAnswer);

        assertThat(lookUp("--timestamp 10h").exits(0).out())
                .contains(selected(last), "lie below the log start offset 250")
                .containsOnlyOnce("true,");
    }

    @Test
    void theLeadersAreAskedForTheEpochsOfAllPartitionsAtOnce() {
        log(orders, 0, 416, 500);
        for (int topic = 0; topic < 20; topic++) {
            log(AuditFixture.of(shell.store(), "more-" + topic, 0).put(segment(0, 0, 207, 9)), 0, 208, 300);
        }

        Result found = shell.runConfigured("segments --timestamp 10h --output json --bootstrap-server b:1");

        assertThat(found.exits(0).values("answer")).hasSize(21).containsOnly("true");
        assertThat(shell.brokers.epochRequests).isOne();
    }

    /** A new leader does so for as long as its partition has fewer than {@code min.insync.replicas}. */
    @Test
    void aLeaderThatWithholdsOnlyItsEndOffsetStillDecides() {
        shell.brokers.unanswered.put(log(orders, 0, 416, 500).topicPartition(), OffsetKind.END);

        assertThat(lookUp("--offset 5").exits(0).out()).contains(selected(first));
        assertThat(lookUp("--timestamp 6h").exits(0).out()).contains(selected(last));
    }

    @Test
    void withoutAnAnswerOfTheLeaderTheOperatorCanGoByTheCatalogue() {
        shell.brokers.hang(log(orders, 0, 416, 500).topicPartition());

        assertThat(lookUp("--offset 5").exits(4).err()).contains("add --bootstrap-server none");
        assertThat(lookUp("--offset 5 --bootstrap-server none").exits(0).out()).contains(selected(first));
    }
}
