package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One planted fault of each kind, each in a partition that is healthy otherwise, and health that looks like a fault. */
final class CheckCommandTest {

    private static final Duration MONTH = Duration.ofDays(30);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final Shell shell;
    private int topics;

    CheckCommandTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        shell.registered();
    }

    private AuditFixture healthy() {
        return AuditFixture.of(shell.store(), "topic-" + topics++, 0)
                .put(
                        AuditFixture.segment(DELETE_SEGMENT_FINISHED, 0, 99, Map.of(1, 0L), Duration.ofDays(5)),
                        AuditFixture.segment(DELETE_SEGMENT_STARTED, 100, 199, Map.of(1, 100L), MINUTE),
                        AuditFixture.finished(1, 200, 299),
                        AuditFixture.segment(COPY_SEGMENT_FINISHED, 300, 399, Map.of(1, 300L, 2, 350L, 3, 350L), MONTH),
                        AuditFixture.finished(3, 400, 499),
                        AuditFixture.segment(COPY_SEGMENT_FINISHED, 500, 599, Map.of(3, 500L, 4, 600L), MINUTE),
                        AuditFixture.segment(COPY_SEGMENT_STARTED, 600, 699, Map.of(4, 600L), MINUTE));
    }

    private Result check(String... more) {
        return shell.runConfigured(List.of("check", "--output", "csv"), more);
    }

    private void finds(FindingCause cause, String... facts) {
        Result result = check();
        List<String> lines = result.out().lines().skip(1).toList();
        assertThat(lines)
                .as(result.out())
                .singleElement()
                .asString()
                .startsWith(cause.kind() + ",")
                .contains("," + cause.severity().name().toLowerCase(Locale.ROOT) + ",")
                .contains(facts);
        assertThat(result.err()).contains("1 x " + cause.kind(), cause.kind().advice());
        assertThat(result.exit()).isEqualTo(1);
    }

    @Test
    void nothingIsWrongWithHealthyPartitions() {
        healthy();
        healthy();
        Result result = shell.runConfigured("check").exits(0);
        assertThat(result.out()).isEmpty();
        assertThat(result.err()).contains("no findings: 2 partitions, 8 segments");
    }

    @Test
    void aGapWithinAnEpoch() {
        healthy();
        healthy().put(AuditFixture.finished(4, 600, 699), AuditFixture.finished(4, 800, 899));
        finds(FindingCause.GAP, ",700,799,4,");
    }

    @Test
    void aGapBetweenEpochs() {
        healthy().put(AuditFixture.finished(4, 600, 699), AuditFixture.finished(6, 750, 799));
        finds(FindingCause.GAP, ",700,749,,");
    }

    @Test
    void gapExplainedByWorkInProgressIsNotReported() {
        healthy()
                .put(AuditFixture.finished(4, 600, 699), AuditFixture.finished(4, 800, 899))
                .put(AuditFixture.segment(COPY_SEGMENT_STARTED, 700, 799, Map.of(4, 700L), MINUTE));
        healthy()
                .put(AuditFixture.finished(4, 600, 699), AuditFixture.finished(4, 800, 899))
                .put(AuditFixture.segment(DELETE_SEGMENT_FINISHED, 700, 799, Map.of(4, 700L), MINUTE));
        check().exits(0);
    }

    @Test
    void anOverlapIsHealthy() {
        healthy().put(AuditFixture.finished(4, 600, 699), AuditFixture.finished(4, 650, 749));
        check().exits(0);
    }

    @Test
    void epochsThatDivergedDoNotOverlap() {
        healthy().put(AuditFixture.finished(4, 600, 699), AuditFixture.finished(5, 650, 749));
        check().exits(0);
    }

    @Test
    void anUploadThatNeverEnded() {
        SegmentRecord dangling = AuditFixture.segment(COPY_SEGMENT_STARTED, 600, 699, Map.of(4, 600L), MONTH);
        healthy().put(dangling);
        finds(FindingCause.DANGLING_COPY, TextualId.of(dangling.segmentId()), "by broker 7");
        check("--age", "31d").exits(0);
    }

    @Test
    void aDeletionThatNeverEnded() {
        SegmentRecord dangling = AuditFixture.segment(DELETE_SEGMENT_STARTED, 150, 199, Map.of(1, 150L), MONTH);
        healthy().put(dangling);
        finds(FindingCause.DANGLING_DELETE, TextualId.of(dangling.segmentId()));
    }

    @Test
    void epochsThatDoNotCoverTheSegment() {
        healthy().put(AuditFixture.segment(COPY_SEGMENT_FINISHED, 600, 699, Map.of(4, 600L, 5, 750L), MONTH));
        finds(FindingCause.EPOCHS_OUTSIDE_SEGMENT, "epoch 5 begins at 750", "after the segment's end");
    }

    @Test
    void aHighestOffsetThatIsTooLow() {
        AuditFixture partition = healthy();
        PartitionSummary summary = partition.summary();
        partition.summaryOf(summary.liveSegments(), summary.maxOffsetSpan(), Map.of(3, 555L));
        finds(FindingCause.HIGHEST_OFFSET_TOO_LOW, ",555,599,3,");
    }

    @Test
    void summaryWithAWrongSegmentCountIsFound() {
        AuditFixture partition = healthy();
        PartitionSummary summary = partition.summary();
        partition.summaryOf(summary.liveSegments() + 1, summary.maxOffsetSpan(), Map.of());
        finds(FindingCause.SUMMARY_MISMATCH, "counts 7 live segments, but there are 6");
    }

    @Test
    void summaryWithTooSmallAnOffsetSpanIsFound() {
        AuditFixture partition = healthy();
        PartitionSummary summary = partition.summary();
        partition.summaryOf(summary.liveSegments(), 42, Map.of());
        finds(FindingCause.SUMMARY_MISMATCH, "spans 42 offsets");
    }

    @Test
    void overdueDeletedRowsAreAPurgeBacklog() throws IOException {
        healthy()
                .put(
                        AuditFixture.segment(DELETE_SEGMENT_FINISHED, 0, 9, Map.of(1, 0L), MONTH),
                        AuditFixture.segment(DELETE_SEGMENT_FINISHED, 10, 19, Map.of(1, 10L), MONTH));
        finds(FindingCause.PURGE_BACKLOG, "2 rows");
        shell.configure("rlmm.config.deleted.segments.retention.ms="
                + Duration.ofDays(37).toMillis());
        check().exits(0);
    }

    @Test
    void aTopicThatTheClusterNoLongerHas() {
        AuditFixture.of(shell.store(), "gone", 0).put(AuditFixture.finished(1, 0, 99));
        AuditFixture kept = AuditFixture.of(shell.store(), "kept", 0).put(AuditFixture.finished(1, 0, 99));
        AuditFixture.of(shell.store(), "deleted just now", 0)
                .put(AuditFixture.segment(DELETE_SEGMENT_STARTED, 0, 99, Map.of(1, 0L), MINUTE));
        AuditFixture.of(shell.store(), "deleted well", 0)
                .put(AuditFixture.segment(DELETE_SEGMENT_FINISHED, 0, 99, Map.of(1, 0L), Duration.ofDays(2)));
        assertThat(check("--bootstrap-server", "here:1").exits(4).err())
                .contains(Acls.ADVICE, "has lost its disks")
                .hasLineCount(1);

        shell.topic(kept.key().topicId(), "kept", -1);
        shell.brokers.firstEpoch = 1;
        Result result = check("--bootstrap-server", "here:1");
        assertThat(result.out().lines().skip(1))
                .singleElement()
                .asString()
                .startsWith("LEFTOVER_SEGMENT," + Shell.CLUSTER + ",gone,")
                .contains("shelfmark repair --retire gone");
        check().exits(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 100})
    void topicsThatWereDeletedCompletelyAreOnlyListed(int deletedTopics) {
        AuditFixture kept = AuditFixture.of(shell.store(), "kept", 0).put(AuditFixture.finished(1, 0, 99));
        shell.topic(kept.key().topicId(), "kept", -1);
        shell.brokers.firstEpoch = 1;
        for (int i = 0; i < deletedTopics; i++) {
            AuditFixture.of(shell.store(), "deleted-" + i, 0)
                    .put(AuditFixture.segment(DELETE_SEGMENT_FINISHED, 0, 99, Map.of(1, 0L), MONTH));
        }
        // The list of partitions, and the live and the deleted segments of each partition of the topic that is left.
        shell.failAfter(1 + 2 * MemoryBrokers.LED_PARTITIONS);

        check("--bootstrap-server", "here:1").exits(0);
    }

    @Test
    void tieredOffsetsWithoutRowsAreAGap() {
        AuditFixture topic = AuditFixture.of(shell.store(), "orders", 0).put(AuditFixture.finished(1, 100, 199));
        shell.topic(topic.key().topicId(), "orders", -1);
        shell.logStart("orders", 0, 100, 1);
        shell.localStart(topic.key().topicId(), "orders", 0, 200);
        check("--bootstrap-server", "here:1").exits(0);

        shell.logStart("orders", 0, 50, 1);
        shell.localStart(topic.key().topicId(), "orders", 0, 250);
        UUID unknown = UUID.randomUUID();
        shell.topic(unknown, "lost", -1);
        shell.localStart(unknown, "lost", 3, 10);
        assertThat(check("--bootstrap-server", "here:1").exits(1).out().lines().skip(1))
                .hasSize(3)
                .anyMatch(line -> line.contains("GAP") && line.contains(",orders,") && line.contains(",50,99,"))
                .anyMatch(line -> line.contains(",orders,") && line.contains(",200,249,"))
                .anyMatch(line -> line.contains(",lost,") && line.contains(",3,,0,9,"));
        Integer leader = shell.brokers.leader;
        shell.brokers.leader = null;
        assertThat(check("--bootstrap-server", "here:1", "--only", "GAP")
                        .exits(1)
                        .err())
                .contains("x NOT_EXAMINED", "warning: a partition of lost has no leader")
                .endsWith("\nchecked 1 partition, 1 segment\n");
        shell.brokers.leader = leader;
        assertThat(check("--bootstrap-server", "here:1", "--topic", "or*")
                        .out()
                        .lines()
                        .skip(1))
                .hasSize(2);
    }

    @Test
    void aHiddenTopicIsNotTakenForADeletedOne() {
        AuditFixture.of(shell.store(), "secret", 0).put(AuditFixture.finished(1, 0, 99));
        shell.topic(UUID.randomUUID(), "visible", -1);
        check("--bootstrap-server", "here:1").exits(1);

        shell.brokers.hidden.add("secret");
        Result result = check("--bootstrap-server", "here:1").exits(1);
        assertThat(result.err()).contains("1 x NOT_EXAMINED", "hide topics from this login (secret)", "Describe");
        assertThat(result.out()).doesNotContain(FindingType.LEFTOVER_SEGMENT.name());
        check("--bootstrap-server", "here:1", "--topic", "visible").exits(0);
    }

    @Test
    void aTopicThatIsDeletedDuringTheCheckDoesNotLackALeader() {
        AuditFixture topic = healthy();
        shell.topic(topic.key().topicId(), topic.topic(), -1);
        shell.brokers.unanswered.put(new TopicPartition(topic.topic(), 0), OffsetKind.START);
        check("--bootstrap-server", "here:1").exits(1);

        shell.brokers.onLogRanges = shell.brokers.topics::clear;

        check("--bootstrap-server", "here:1").exits(0);
    }

    @Test
    void duplicateBrokerProcessIsReported() {
        shell.store().initCatalogueId(Shell.CLUSTER, "catalogue");
        shell.store().putRegistration(Shell.CLUSTER, 3, Shell.refusing(Shell.NOW, "another process is running"));
        shell.store().putRegistration(Shell.CLUSTER, 4, Shell.refusing(Shell.NOW.minusSeconds(600), "long ago"));

        finds(FindingCause.PAUSED_BROKER, "paused in a process of broker 3: another process is running");
    }
}
