package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentRecord.EpochRange;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.cli.console.Formats;
import dev.shelfmark.tool.cluster.Coverage;
import dev.shelfmark.tool.cluster.UploadProgress;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.PartitionLog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds what is wrong among the rows of one partition: in its head, in single rows, and between them. */
final class RowRules {

    /** A counted head skips so many versions, to be above whatever is left of commits whose rows are lost. */
    private static final long VERSION_JUMP = 1_000_000;

    private RowRules() {}

    static List<Finding> evaluate(PartitionSnapshot snapshot) {
        PartitionRows rows = snapshot.rows();
        Finding.Place place = snapshot.place();
        List<Finding> findings = new ArrayList<>();
        rows.unreadable()
                .forEach((id, why) -> findings.add(Finding.of(FindingType.UNREADABLE_ROW, place, why)
                        .segment(id.isEmpty() ? null : id)
                        .withAction(new Finding.DiscardUnreadable())));
        if (findings.isEmpty()) {
            head(rows, place, findings);
        }
        for (SegmentRecord row : rows.live()) {
            // It needs no action: the row also contradicts its objects.
            epochError(row)
                    .ifPresent(why -> findings.add(Finding.of(FindingType.EPOCHS_OUTSIDE_SEGMENT, place, row, why)));
        }
        purgeBacklog(snapshot, findings);
        return findings;
    }

    /** The one definition of a correct head. A highest offset above all segments is normal: it survives them. */
    private static void head(PartitionRows rows, Finding.Place place, List<Finding> findings) {
        PartitionHead head = rows.head();
        long count = rows.live().size();
        long widest = rows.live().stream()
                .mapToLong(row -> row.endOffset() - row.startOffset())
                .max()
                .orElse(0);
        long newest =
                rows.all().stream().mapToLong(SegmentRecord::version).max().orElse(0);
        NavigableMap<Integer, Long> raised = new TreeMap<>();
        for (SegmentRecord row : rows.in(COPY_SEGMENT_FINISHED)) {
            LeaderEpochs epochs = row.leaderEpochs();
            for (int i = 0; i < epochs.size(); i++) {
                long end = epochs.endOffset(i, row.endOffset());
                if (end >= epochs.startOffset(i) && end > head.highestOffsets().getOrDefault(epochs.epoch(i), -1L)) {
                    raised.merge(epochs.epoch(i), end, Math::max);
                }
            }
        }

        String mismatch = rows.headError() != null ? rows.headError() : mismatch(head, count, widest, newest);
        if (mismatch != null) {
            PartitionHead counted = new PartitionHead(
                    Math.max(head.version(), newest) + VERSION_JUMP,
                    place.topic(),
                    count,
                    Math.max(head.maxOffsetSpan(), widest),
                    head.deletion(),
                    raised);
            findings.add(Finding.of(FindingType.HEAD_MISMATCH, place, mismatch)
                    .withAction(new Finding.PutHead(head.version(), counted)));
        }
        if (rows.headError() == null && head.version() > 0) {
            raised.forEach((epoch, end) -> {
                Long kept = head.highestOffsets().get(epoch);
                String detail = (kept == null ? "none" : kept) + " is kept, but a segment holds " + end;
                findings.add(Finding.of(FindingType.HIGHEST_OFFSET_TOO_LOW, place, detail)
                        .offsets(kept, end, epoch)
                        .withAction(new Finding.RaiseHighestOffset(epoch, end)));
            });
        }
    }

    private static @Nullable String mismatch(PartitionHead head, long count, long widest, long newest) {
        if (count != head.liveSegments()) {
            return "the head counts " + head.liveSegments() + " live segments, there are " + count;
        } else if (widest > head.maxOffsetSpan()) {
            return "the head knows a span of " + head.maxOffsetSpan() + " offsets, one segment has " + widest;
        }
        return newest > head.version()
                ? "the head is at version " + head.version() + ", one segment at " + newest
                : null;
    }

    /** The first epoch begins inside the segment if records were deleted. An epoch right after the end is empty. */
    static Optional<String> epochError(SegmentRecord row) {
        LeaderEpochs epochs = row.leaderEpochs();
        for (int i = 0; i < epochs.size(); i++) {
            long start = epochs.startOffset(i);
            String wrong = null;
            if (start < (i == 0 ? row.startOffset() : epochs.startOffset(i - 1))) {
                wrong = i == 0 ? "but the segment at " + row.startOffset() : "before epoch " + epochs.epoch(i - 1);
            } else if (start > row.endOffset() + 1) {
                wrong = "after the segment's end " + row.endOffset();
            }
            if (wrong != null) {
                return Optional.of("epoch " + epochs.epoch(i) + " begins at " + start + ", " + wrong);
            }
        }
        return Optional.empty();
    }

    private static void purgeBacklog(PartitionSnapshot snapshot, List<Finding> findings) {
        long dueMs = snapshot.now().minus(snapshot.options().purgeAfter).toEpochMilli();
        LongSummaryStatistics due = snapshot.rows().in(DELETE_SEGMENT_FINISHED).stream()
                .mapToLong(SegmentRecord::eventTimestampMs)
                .filter(deletedMs -> deletedMs < dueMs)
                .summaryStatistics();
        if (due.getCount() > 0) {
            String detail = "not purged: " + Formats.count(due.getCount(), "record") + " of deleted segments";
            findings.add(Finding.of(FindingType.PURGE_BACKLOG, snapshot.place(), detail)
                    .since(Instant.ofEpochMilli(due.getMin())));
        }
    }

    /** Puts one finding for stalled uploads in the place of those for the unfinished rows that they have left. */
    static void addStall(
            PartitionSnapshot snapshot, @Nullable PartitionLog log, @Nullable Brokers brokers, List<Finding> findings) {
        if (!snapshot.topic().existence().exists() || findings.stream().anyMatch(Finding::needsRecovery)) {
            return;
        }
        UploadProgress uploads = new UploadProgress(snapshot.rows().head(), log);
        snapshot.rows().all().forEach(uploads::add);
        uploads.stall(snapshot.now(), snapshot.options().stalledAfter, brokers).ifPresent(stall -> {
            Set<String> attempts = snapshot.rows().in(SegmentState.COPY_SEGMENT_STARTED).stream()
                    .filter(uploads::awaited)
                    .map(row -> TextualId.of(row.segmentId()))
                    .collect(Collectors.toSet());
            String left = attempts.size() > 1 ? "; " + Formats.count(attempts.size()) + " attempts are unfinished" : "";
            findings.removeIf(
                    finding -> finding.kind() == FindingType.DANGLING_COPY && attempts.contains(finding.segmentId()));
            findings.add(Finding.of(
                            FindingType.STALLED_UPLOAD, snapshot.place(), stall.detail() + left + ". " + stall.advice())
                    .since(stall.since()));
        });
    }

    /**
     * Finds offsets that consumers cannot read. A leader epoch continues where its last segment ended; its first segment
     * continues where a lower epoch ended. A gap that a broker is working on is none.
     *
     * @param readable the segments that can be read once the partition is mended, by start offset
     */
    static List<Finding> gaps(PartitionSnapshot snapshot, List<SegmentRecord> readable) {
        List<SegmentRecord> isInFlight = snapshot.rows().all().stream()
                .filter(row -> row.state() != COPY_SEGMENT_FINISHED && snapshot.isInFlight(row))
                .toList();
        List<Finding> gaps = new ArrayList<>();
        NavigableMap<Integer, Long> ends = new TreeMap<>();
        for (SegmentRecord segment : readable) {
            for (EpochRange range : segment.epochRanges()) {
                long start = Math.max(snapshot.log().start(), continuation(ends, range));
                // The first epoch begins inside its segment if records were deleted before the upload.
                long end =
                        (range.epoch() == segment.leaderEpochs().epoch(0) ? segment.startOffset() : range.start()) - 1;
                if (start <= end
                        && isInFlight.stream().noneMatch(row -> row.startOffset() <= end && start <= row.endOffset())) {
                    gaps.add(gap(FindingType.GAP, snapshot, start, end, range.epoch()));
                }
                ends.merge(range.epoch(), range.end(), Math::max);
            }
        }
        if (snapshot.log().start() >= 0) {
            Set<Long> named = gaps.stream().map(Finding::startOffset).collect(Collectors.toSet());
            Coverage.gaps(snapshot.partition(), snapshot.log().start(), snapshot.localStart(), readable).stream()
                    .filter(gap -> !named.contains(gap.start()))
                    .forEach(gap -> gaps.add(gap(
                            gap.atAnEnd() ? FindingType.NOT_COVERED : FindingType.GAP,
                            snapshot,
                            gap.start(),
                            gap.end(),
                            null)));
        }
        return gaps;
    }

    /** The offset at which a range should begin, given where each epoch has ended so far. The first may begin anywhere. */
    private static long continuation(NavigableMap<Integer, Long> ends, EpochRange range) {
        Long own = ends.get(range.epoch());
        if (own != null) {
            return own + 1;
        }
        return ends.headMap(range.epoch()).values().stream()
                .mapToLong(end -> end + 1)
                .max()
                .orElse(Long.MAX_VALUE);
    }

    static Finding gap(FindingType kind, PartitionSnapshot snapshot, long start, long end, @Nullable Integer epoch) {
        return Finding.of(kind, snapshot.place(), "no readable segment holds offsets " + start + " to " + end)
                .offsets(start, end, epoch);
    }
}
