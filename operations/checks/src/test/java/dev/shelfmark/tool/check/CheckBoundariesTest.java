package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Where health ends and an anomaly begins: the last offset, the last minute, the one condition that makes the difference. */
final class CheckBoundariesTest {

    private static final Duration MONTH = Duration.ofDays(30);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final Shell shell;
    private final AuditFixture orders;

    CheckBoundariesTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        shell.registered();
        orders = AuditFixture.of(shell.store(), "orders", 0);
    }

    private List<String> check(String... more) {
        Result result = shell.runConfigured(List.of("check", "--output", "csv"), more);
        List<String> rows = result.out().lines().skip(1).toList();
        assertThat(result.exit()).as(result.err()).isEqualTo(rows.isEmpty() ? 0 : 1);
        return rows;
    }

    private List<String> kinds(String... more) {
        return check(more).stream()
                .map(row -> row.substring(0, row.indexOf(',')))
                .toList();
    }

    private static SegmentRecord upload(long start, long end, Duration ago) {
        return AuditFixture.segment(COPY_SEGMENT_STARTED, start, end, Map.of(1, start), ago);
    }

    private static SegmentRecord deleted(long start, long end, Duration ago) {
        return AuditFixture.segment(DELETE_SEGMENT_FINISHED, start, end, Map.of(1, start), ago);
    }

    private static SegmentRecord finished(long start, long end, Duration ago) {
        return AuditFixture.segment(COPY_SEGMENT_FINISHED, start, end, Map.of(1, start), ago);
    }

    @Test
    void aGapOfOneOffset() {
        orders.put(AuditFixture.finished(1, 0, 9), AuditFixture.finished(1, 11, 19));
        assertThat(check()).singleElement().asString().startsWith("GAP,").contains(",10,10,1,");
    }

    @Test
    void aGapIsNotExplainedByWhatWasDeletedLongAgo() {
        orders.put(
                deleted(10, 19, Duration.ofDays(5)), AuditFixture.finished(1, 0, 9), AuditFixture.finished(1, 20, 29));
        assertThat(kinds()).containsExactly("GAP");
    }

    @Test
    void aGapIsNotExplainedByAnUploadThatBeganLongAgo() {
        orders.put(upload(10, 19, MONTH), AuditFixture.finished(1, 0, 9), AuditFixture.finished(1, 20, 29));
        assertThat(kinds()).containsExactlyInAnyOrder("GAP", "INCOMPLETE_ROW");
    }

    @Test
    void workInProgressExplainsAGapThatItOverlaps() {
        orders.put(
                AuditFixture.finished(1, 0, 9),
                AuditFixture.finished(1, 20, 29),
                upload(0, 9, MINUTE),
                deleted(20, 29, MINUTE));
        assertThat(kinds()).as("beside it").containsExactly("GAP");
        orders.put(upload(19, 25, MINUTE));
        assertThat(kinds()).as("by its last offset").isEmpty();
    }

    @Test
    void workInProgressExplainsAGapThatBeginsAtItsLastOffset() {
        orders.put(AuditFixture.finished(1, 0, 9), AuditFixture.finished(1, 20, 29), deleted(5, 10, MINUTE));
        assertThat(kinds()).isEmpty();
    }

    @Test
    void segmentInDeletionDoesNotFillAGap() {
        orders.put(
                AuditFixture.finished(1, 0, 9),
                AuditFixture.segment(DELETE_SEGMENT_STARTED, 10, 19, Map.of(1, 10L), MONTH),
                AuditFixture.finished(1, 20, 29));
        assertThat(kinds()).containsExactlyInAnyOrder("GAP", "INCOMPLETE_ROW");
    }

    @Test
    void aSegmentWithinAnotherMakesNoGap() {
        orders.put(finished(10, 19, MINUTE), AuditFixture.finished(1, 0, 29), AuditFixture.finished(1, 30, 39));
        assertThat(kinds()).isEmpty();
    }

    @Test
    void topicsOfOtherClustersAreIgnored() {
        shell.brokers.firstEpoch = 1;
        shell.topic(orders.key().topicId(), "orders", -1);
        orders.put(AuditFixture.finished(1, 0, 9));
        shell.cluster(new ClusterRecord("other", ClusterState.READY, 1, Shell.NOW, "bob", ""));
        new AuditFixture(shell.store(), new PartitionKey("other", UUID.randomUUID(), 0), "elsewhere")
                .put(AuditFixture.finished(1, 0, 9));
        assertThat(kinds("--bootstrap-server", "here:1")).isEmpty();
    }

    @Test
    void aPartitionWithNothingReadableHasNoLogStart() {
        orders.put(upload(0, 9, MONTH), upload(10, 19, MONTH));
        assertThat(kinds()).containsExactly("STALLED_UPLOAD");
    }

    @Test
    void epochsThatBeginElsewhereThanTheSegment() {
        orders.put(
                AuditFixture.segment(COPY_SEGMENT_FINISHED, 0, 9, Map.of(1, 1L), MONTH),
                AuditFixture.segment(COPY_SEGMENT_FINISHED, 10, 19, Map.of(1, 15L), MONTH));
        assertThat(kinds()).as("after records were deleted").isEmpty();
        orders.put(AuditFixture.segment(COPY_SEGMENT_FINISHED, 20, 29, Map.of(2, 19L), MONTH));
        assertThat(kinds()).containsExactly("DAMAGED_ROW");
    }

    @Test
    void epochsOutOfOrderAreFound() {
        orders.put(AuditFixture.segment(COPY_SEGMENT_FINISHED, 0, 9, Map.of(1, 0L, 2, 6L, 3, 4L), MONTH));
        assertThat(kinds()).contains("DAMAGED_ROW");
    }

    @Test
    void aHighestOffsetThatIsMissingOrLowerByOne() {
        commit(1, 1, Map.of(), at(1, AuditFixture.finished(1, 0, 9)));
        assertThat(check())
                .singleElement()
                .asString()
                .startsWith("INCOMPLETE_ROW,")
                .contains("offset is none");
        commit(2, 1, Map.of(1, 8L));
        assertThat(check())
                .singleElement()
                .asString()
                .startsWith("INCOMPLETE_ROW,")
                .contains("offset is 8");
        commit(3, 1, Map.of(1, 9L));
        assertThat(kinds()).isEmpty();
    }

    @Test
    void summaryWithTooLowASegmentCountIsFound() {
        commit(2, 1, Map.of(1, 19L), at(1, AuditFixture.finished(1, 0, 9)), at(2, AuditFixture.finished(1, 10, 19)));
        assertThat(check()).singleElement().asString().startsWith("OUTDATED_ROWS,");
    }

    @Test
    void aSummaryThatIsOlderThanASegment() {
        commit(1, 1, Map.of(1, 9L), at(2, AuditFixture.finished(1, 0, 9)));
        assertThat(check())
                .singleElement()
                .asString()
                .startsWith("OUTDATED_ROWS,")
                .contains("version 1, but one segment is at version 2");
    }

    @Test
    void aSummaryThatIsOlderThanADeletedSegment() {
        commit(1, 0, Map.of(1, 9L), at(2, deleted(0, 9, MINUTE)));
        assertThat(check())
                .singleElement()
                .asString()
                .startsWith("OUTDATED_ROWS,")
                .contains("version 1, but one segment is at version 2");
    }

    @Test
    void aTopicThatWasDeletedJustNow() {
        shell.topic(UUID.randomUUID(), "another", -1);
        orders.put(AuditFixture.finished(1, 10, 19), deleted(0, 9, MINUTE));
        assertThat(kinds("--bootstrap-server", "here:1"))
                .as("its deletion continues")
                .isEmpty();
    }

    private static SegmentRecord at(long version, SegmentRecord segment) {
        return segment.toBuilder()
                .txnIndexEmpty(true)
                .customMetadata(null)
                .version(version)
                .finishedVersion(version)
                .build();
    }

    private void commit(long version, long live, Map<Integer, Long> highest, SegmentRecord... segments) {
        orders.commit(
                new PartitionSummary(version, "orders", live, 9, PartitionDeletion.NONE, new TreeMap<>(highest)),
                segments);
    }
}
