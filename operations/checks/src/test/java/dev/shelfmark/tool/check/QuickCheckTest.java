package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A quick check reports urgent problems exactly as a full one does. The partition has a hundred segments of a hundred offsets
 * each, and the last twenty are still on the leader's disk.
 */
final class QuickCheckTest {

    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
    private static final long SEGMENT_BYTES = 64 << 20;

    private final Path directory;
    private final Shell shell;
    private final AuditFixture orders;

    QuickCheckTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        shell = new Shell(directory);
        shell.registered();
        orders = AuditFixture.of(shell.store(), "orders", 0);
        shell.topic(orders.key().topicId(), "orders", -1);
        log(0, 8_000);
    }

    /** An old record waits in the active segment, which is no reason for an upload. */
    private void log(long start, long localStart) {
        long bytes = (10_000 - localStart) / 100 * SEGMENT_BYTES + 1_000;
        long waitingMs = Shell.NOW.minus(Duration.ofDays(1)).toEpochMilli();
        TopicInfo settings = MemoryBrokers.tiered("orders", "segment.bytes=" + SEGMENT_BYTES);
        shell.localStart(orders.key().topicId(), "orders", 0, localStart);
        shell.brokers.logRanges.put(PARTITION, new LogRange(start, 1, 10_200));
        shell.brokers.latestTiered.put(PARTITION, 9_999L);
        shell.brokers.timestamps.put(PARTITION, new TreeSet<>(List.of(waitingMs)));
        shell.brokers.logs.put(
                new TopicIdPartition(KafkaMapping.uuid(orders.key().topicId()), PARTITION),
                new PartitionLog(
                        PARTITION,
                        settings,
                        1,
                        start,
                        localStart,
                        10_200,
                        10_200,
                        bytes < 0 ? OptionalLong.empty() : OptionalLong.of(bytes),
                        OptionalLong.of(waitingMs)));
    }

    private void tier(long first, long last) {
        LongStream.rangeClosed(first, last).forEach(i -> orders.put(AuditFixture.finished(1, i * 100, i * 100 + 99)));
    }

    private static SegmentRecord segment(SegmentState state, long start, Duration ago) {
        return AuditFixture.segment(state, start, start + 99, Map.of(1, start), ago);
    }

    private Result check(String... more) {
        return shell.runConfigured(List.of("check", "--output", "csv", "--bootstrap-server", "here:1"), more);
    }

    private Result bothFind(FindingCause cause) {
        Result quick = check("--quick").exits(1);
        assertThat(quick.out()).isEqualTo(check("--no-probe").exits(1).out());
        assertThat(quick.out().lines()).anyMatch(line -> line.startsWith(cause.kind() + ","));
        return quick;
    }

    @Test
    void aHealthyPartitionIsReadOnlyAtItsEnds() {
        tier(0, 99);

        assertThat(check().exits(0).err()).contains("no findings: 1 partition, 100 segments");
        assertThat(check("--quick").exits(0).err())
                .contains("no findings: 1 partition, 29 segments", "in the middle of a partition");
        assertThat(shell.runConfigured("check --quick").exits(0).err()).contains("1 partition, 8 segments");
    }

    @Test
    void aLogThatIsAllOnTheLeadersDiskIsReadOnlyAtItsEndsUntilSegmentsSeemToWait() {
        tier(0, 99);
        log(0, 0);
        shell.brokers.logs.replaceAll((partition, log) ->
                new PartitionLog(PARTITION, log.topic(), 1, 0, 0, 10_050, 10_050, log.bytes(), log.newestMs()));
        assertThat(check("--quick").exits(0).err()).contains("no findings: 1 partition, 9 segments");

        shell.brokers.logs.replaceAll((partition, log) -> new PartitionLog(
                PARTITION, log.topic(), 1, 0, 0, 10_500, 10_500, OptionalLong.of(105 * SEGMENT_BYTES), log.newestMs()));

        assertThat(check("--quick").exits(0).err())
                .contains("1 partition, 100 segments", "closed segments are waiting for their upload");
    }

    @Test
    void failingUploadsAreDatedByTheirFirstAttempt() {
        tier(0, 99);
        for (int minutes = 30; minutes > 0; minutes--) {
            orders.put(segment(DELETE_SEGMENT_FINISHED, 10_000, Duration.ofMinutes(minutes)));
        }

        assertThat(bothFind(FindingCause.STALLED_UPLOAD).err()).contains("29 segments");
    }

    @Test
    void anUnfinishedRowIsFoundAnywhere() {
        tier(0, 49);
        orders.put(segment(COPY_SEGMENT_STARTED, 5_000, Duration.ofDays(30)));
        tier(50, 99);

        bothFind(FindingCause.DANGLING_COPY);
    }

    @Test
    void failingDeletionsAreFoundWithAllSegmentsThatWaitForThem() {
        tier(1, 99);
        orders.put(segment(DELETE_SEGMENT_STARTED, 0, Duration.ofDays(1)));
        log(3_000, 8_000);

        Result quick = check("--quick").exits(1);

        assertThat(quick.out()).isEqualTo(check().exits(1).out());
        assertThat(quick.err()).contains("58 segments");
    }

    @Test
    void anAbandonedDeletionIsNoStallIfLaterOnesHaveFinished() {
        orders.put(AuditFixture.segment(DELETE_SEGMENT_STARTED, 0, 99, Map.of(1, 0L), Duration.ofHours(2)).toBuilder()
                .brokerId(1)
                .finishedVersion(1)
                .build());
        orders.put(segment(DELETE_SEGMENT_FINISHED, 100, Duration.ofHours(1)).toBuilder()
                .finishedVersion(1)
                .build());
        tier(2, 99);
        log(200, 8_000);

        check().exits(0);
        check("--quick").exits(0);
    }

    @Test
    void aGapAtTheLogStartIsFoundBehindUndeletedSegments() {
        tier(0, 29);
        tier(32, 99);
        log(3_000, 8_000);

        assertThat(check("--quick").exits(1).out()).isEqualTo(check().out()).contains("\nGAP,", ",3000,3199,");
    }

    @Test
    void aGapAtTheEnd() {
        tier(0, 97);
        log(0, 10_000);

        bothFind(FindingCause.GAP);
    }

    @Test
    void recordsThatAreOnlyOnTheLeadersDisk() {
        tier(0, 84);
        tier(86, 99);

        bothFind(FindingCause.ONLY_LOCAL);
    }

    @Test
    void expiredOffsetsAreNoGapAlthoughOnlyAnOmittedRowProvesIt() {
        SegmentRecord expired = AuditFixture.finished(1, 0, 99);
        orders.put(expired);
        tier(1, 49);
        orders.put(expired.toBuilder()
                .state(DELETE_SEGMENT_FINISHED)
                .eventTimestampMs(Shell.NOW.toEpochMilli())
                .finishedVersion(1)
                .build());
        tier(50, 99);

        assertThat(check("--quick").exits(0).err()).containsIgnoringWhitespaces("starts with expired offsets");
    }

    @Test
    void theLeftoversOfADeletedTopicAreFoundAtItsEnds() {
        tier(0, 99);
        shell.brokers.topics.clear();
        shell.brokers.localStarts.clear();
        shell.topic(new UUID(1, 1), "other", -1);
        shell.brokers.logRanges.put(new TopicPartition("other", 0), new LogRange(0, 0, 0));

        assertThat(check().exits(1).err()).contains("100 x LEFTOVER_SEGMENT");
        assertThat(check("--quick").exits(1).err()).contains("8 x LEFTOVER_SEGMENT", "1 partition, 8 segments");
    }

    @Test
    void aTopicWhoseTieringIsOffIsReadOnlyAtItsEnds() {
        tier(0, 99);
        shell.brokers.topics.replaceAll((id, topic) -> MemoryBrokers.tiered("orders", "remote.storage.enable=false"));
        shell.brokers.localStarts.clear();

        assertThat(check().exits(1).err()).contains("100 x LEFTOVER_SEGMENT");
        assertThat(check("--quick").exits(1).err()).contains("8 x LEFTOVER_SEGMENT", "1 partition, 8 segments");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--bucket=./tiered", "--compare", "--verify-keys", "--read-data=1/1"})
    void optionsThatNeedTheBucketAreRefused(String option) {
        assertThat(check("--quick", option).exits(2).err()).contains("--quick");
    }

    @Test
    void theBucketOfTheConfigurationFileIsLeftAlone() throws IOException {
        tier(0, 99);
        shell.configure("bucket=" + directory.resolve("missing"));

        assertThat(check().exit()).isGreaterThan(1);
        check("--quick").exits(0);
    }
}
