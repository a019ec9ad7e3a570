package dev.shelfmark.tool;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A partition that a test fills as brokers would, or with what no broker would write.
 *
 * @param store where
 * @param key which partition
 * @param topic its topic's name
 */
public record AuditFixture(CatalogueStore store, PartitionKey key, String topic) {

    private static final AtomicLong IDS = new AtomicLong(1);

    public static AuditFixture of(CatalogueStore store, String topic, int partition) {
        return new AuditFixture(
                store,
                new PartitionKey(
                        Shell.CLUSTER,
                        UUID.nameUUIDFromBytes(topic.getBytes(java.nio.charset.StandardCharsets.UTF_8)),
                        partition),
                topic);
    }

    /** A segment of one epoch, finished a month ago by the shell's clock. */
    public static SegmentRecord finished(int epoch, long start, long end) {
        return segment(SegmentState.COPY_SEGMENT_FINISHED, start, end, Map.of(epoch, start), Duration.ofDays(30));
    }

    public static SegmentRecord segment(
            SegmentState state, long start, long end, Map<Integer, Long> epochs, Duration changedAgo) {
        Instant changed = Shell.NOW.minus(changedAgo);
        return SegmentRecord.builder(
                        new UUID(0, IDS.getAndIncrement()), start, end, LeaderEpochs.of(new TreeMap<>(epochs)))
                .state(state)
                .maxTimestampMs(changed.minusSeconds(60).toEpochMilli())
                .sizeInBytes(64 * 1024 * 1024)
                .txnIndexEmpty(true)
                .brokerId(7)
                .eventTimestampMs(changed.toEpochMilli())
                .build();
    }

    /** The row with which {@code repair} records that these offsets of one epoch were given up. */
    public static SegmentRecord givenUp(int epoch, long start, long end) {
        return segment(SegmentState.DELETE_SEGMENT_FINISHED, start, end, Map.of(epoch, start), Duration.ofDays(30))
                .toBuilder()
                .brokerId(SegmentRecord.GIVEN_UP_GAP)
                .build();
    }

    /** Writes records, each with a version of its own, and a summary that is true of them. */
    public AuditFixture put(SegmentRecord... segments) {
        for (SegmentRecord segment : segments) {
            put(segment);
        }
        return this;
    }

    private void put(SegmentRecord segment) {
        PartitionSummary summary = summary();
        long version = summary.version() + 1;
        boolean finished = segment.state() == SegmentState.COPY_SEGMENT_FINISHED;
        NavigableMap<Integer, Long> raised = new TreeMap<>();
        for (int i = 0; finished && i < segment.leaderEpochs().size(); i++) {
            int epoch = segment.leaderEpochs().epoch(i);
            long end = segment.leaderEpochs().endOffset(i, segment.endOffset());
            raised.put(epoch, Math.max(end, summary.highestOffsets().getOrDefault(epoch, -1L)));
        }
        boolean known = isLive(segment.segmentId());
        long live = summary.liveSegments() + (segment.state().live() ? 1 : 0) - (known ? 1 : 0);
        long span = Math.max(summary.maxOffsetSpan(), segment.endOffset() - segment.startOffset());
        commit(
                new PartitionSummary(version, topic, live, span, PartitionDeletion.NONE, raised),
                copy(segment, segment.state(), version));
    }

    /** The same segment in another state; one that comes to be finished is so from this version on. */
    public static SegmentRecord copy(SegmentRecord segment, SegmentState state, long version) {
        return segment.toBuilder()
                .state(state)
                .version(version)
                .finishedVersion(state == SegmentState.COPY_SEGMENT_FINISHED ? version : segment.finishedVersion())
                .build();
    }

    private boolean isLive(UUID id) {
        boolean[] live = new boolean[1];
        store.read(
                key,
                new Selection.ById(java.util.Set.of(id)),
                segment -> live[0] = segment.state().live());
        return live[0];
    }

    public PartitionSummary summary() {
        return store.read(key, new Selection.SummaryOnly(), unused -> {});
    }

    /** Sets the deletion mark, as a broker does that dies before it has written any row. */
    public void markForDeletion(Instant when) {
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        PartitionUpdate update = new PartitionUpdate(
                store.read(key, new Selection.All(), row -> rows.put(row.segmentId(), row)), rows::get);
        update.apply(topic, new MetadataEvent.MarkSegments(List.copyOf(rows.keySet()), when.toEpochMilli()));
        store.commit(key, update.commit().orElseThrow());
    }

    /** Writes a summary that need not be true of the segments. */
    public void summaryOf(long live, long span, Map<Integer, Long> highest) {
        commit(new PartitionSummary(
                summary().version() + 1, topic, live, span, PartitionDeletion.NONE, new TreeMap<>(highest)));
    }

    /** Writes exactly this, whatever it breaks. */
    public void commit(PartitionSummary summary, SegmentRecord... segments) {
        CommitResult result =
                store.commit(key, new PartitionCommit(summary().version(), summary, List.of(segments), List.of()));
        if (!(result instanceof CommitResult.Committed)) {
            throw new AssertionError(result);
        }
    }
}
