package dev.shelfmark.tool.mend.rebuild.plan;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.bucket.SegmentDescription;
import dev.shelfmark.tool.bucket.SegmentName;
import dev.shelfmark.tool.kafka.LogRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Decides what to do with each segment found for one partition. Contacts neither the store nor the storage. */
public final class PartitionPlan {

    /** By the time at which the uploads ended, as far as it is known. */
    static final Comparator<PlannedSegment> ORDER = Comparator.<PlannedSegment>comparingLong(
                    planned -> description(planned).eventMs())
            .thenComparingLong(planned -> description(planned).startOffset())
            .thenComparingLong(planned -> description(planned).endOffset())
            .thenComparing(planned -> planned.found().name().segmentId());

    private final KnownTopics topics;
    private final RebuildSettings settings;

    public PartitionPlan(KnownTopics topics, RebuildSettings settings) {
        this.topics = topics;
        this.settings = settings;
    }

    /**
     * Returns the decision on each segment. Those that change the catalogue come last, in the order in which they must
     * be committed.
     *
     * @param key the partition
     * @param found all segments found for the partition
     * @param rows the partition's rows by segment id, including deleted segments
     * @param log where the partition's log begins and ends
     * @param highestOffsets the highest offset ever finished, by leader epoch
     */
    public List<PlannedSegment> of(
            PartitionKey key,
            List<FoundSegment> found,
            Map<UUID, SegmentRecord> rows,
            LogRange log,
            NavigableMap<Integer, Long> highestOffsets) {
        List<PlannedSegment> rest = new ArrayList<>();
        List<PlannedSegment> changes = new ArrayList<>();
        List<PlannedSegment> begun = new ArrayList<>();
        Set<UUID> objectless = new HashSet<>(rows.keySet());
        for (FoundSegment segment : found) {
            objectless.remove(segment.name().segmentId());
            PlannedSegment planned = plan(segment, rows.get(segment.name().segmentId()), log);
            (planned.action() == SegmentAction.ADD ? changes : planned.action() == SegmentAction.FINISH ? begun : rest)
                    .add(planned);
        }
        objectless.forEach(id -> withoutObjects(key, Objects.requireNonNull(rows.get(id)), log, rest));
        finishUncovered(begun, rows, log, highestOffsets, changes, rest);
        changes.sort(ORDER);
        rest.addAll(new OverlapNotes(rows.values(), changes).noted());
        return rest;
    }

    private PlannedSegment plan(FoundSegment found, @Nullable SegmentRecord row, LogRange log) {
        SegmentAction trouble = found.trouble();
        if (topics.ofOthers().contains(found.name().topicId()) && row == null) {
            return new PlannedSegment(found, SegmentAction.OTHER_CLUSTER, SegmentAction.OTHER_CLUSTER.meaning());
        }
        if (row != null && row.state() == SegmentState.COPY_SEGMENT_FINISHED) {
            if (below(log, row.endOffset())) {
                return ofRow(found.name(), row, SegmentAction.DELETE, belowReason(log, row.endOffset()));
            } else if (trouble == SegmentAction.INCOMPLETE) {
                return ofRow(found.name(), row, SegmentAction.LOST, found.reason());
            }
        }
        if (trouble != null) {
            return new PlannedSegment(found, trouble, found.reason());
        }
        SegmentDescription description = Objects.requireNonNull(found.description());
        if (row != null) {
            return known(found, description, row, log);
        }
        if (!topics.known(found.name().topicId()) && !settings.includeUnknownTopics()) {
            return new PlannedSegment(
                    found,
                    SegmentAction.UNKNOWN_TOPIC,
                    topics.askedBrokers()
                            ? "the cluster has no such topic: it was deleted, or is another cluster's"
                            : "the catalogue has no such topic of this cluster, and no broker was asked");
        }
        if (below(log, description.endOffset())) {
            return new PlannedSegment(found, SegmentAction.BELOW_LOG_START, belowReason(log, description.endOffset()));
        }
        return notOfLog(found, description, log)
                .orElseGet(() -> new PlannedSegment(found, SegmentAction.ADD, SegmentAction.ADD.meaning()));
    }

    /**
     * Of segments that brokers would delete, or take for others, because the log does not have their records. After an
     * unclean election these are few. If brokers lost their log directories, they are all segments. If they came back
     * with older ones, they are all that were uploaded since: the cluster gives the same offsets and leader epochs to
     * other records.
     */
    private static Optional<PlannedSegment> notOfLog(FoundSegment found, SegmentDescription description, LogRange log) {
        int last = lastEpoch(description);
        if (log.start() <= description.endOffset() && last < log.leaderEpoch()) {
            return Optional.of(new PlannedSegment(
                    found,
                    SegmentAction.UNREFERENCED,
                    "its last leader epoch is " + last + ", and the log begins with " + log.leaderEpoch()
                            + ": brokers would delete it"));
        }
        return description.endOffset() < log.end()
                ? Optional.empty()
                : Optional.of(new PlannedSegment(
                        found,
                        SegmentAction.ABOVE_LOG_END,
                        "it ends at offset " + description.endOffset() + ", the log before " + log.end()));
    }

    private boolean below(LogRange log, long endOffset) {
        return log.start() > endOffset && !settings.includeBelowLogStart();
    }

    private static String belowReason(LogRange log, long endOffset) {
        return "it ends at offset " + endOffset + ", the log starts at " + log.start();
    }

    /**
     * Of a row none of whose objects was found. An older catalogue has those that retention has deleted since. Brokers would count their bytes towards
     * retention.bytes and, as they lie below the log start offset, delete as many of segments that should stay.
     */
    private void withoutObjects(PartitionKey key, SegmentRecord row, LogRange log, List<PlannedSegment> planned) {
        if (row.state() != SegmentState.COPY_SEGMENT_FINISHED) {
            return;
        }
        SegmentName name = new SegmentName(key.topicId(), key.partition(), row.segmentId());
        if (below(log, row.endOffset())) {
            planned.add(ofRow(name, row, SegmentAction.RETIRE, belowReason(log, row.endOffset())));
        } else if (topics.known(key.topicId())) {
            planned.add(ofRow(name, row, SegmentAction.LOST, "none of its objects was found"));
        }
    }

    private static PlannedSegment ofRow(SegmentName name, SegmentRecord row, SegmentAction action, String reason) {
        return new PlannedSegment(FoundSegment.described(name, SegmentDescription.of(row)), action, reason);
    }

    private PlannedSegment known(FoundSegment found, SegmentDescription description, SegmentRecord row, LogRange log) {
        String differences = RowComparison.differences(row, description);
        if (!differences.isEmpty()) {
            return new PlannedSegment(found, SegmentAction.CONTRADICTS, differences);
        }
        Optional<PlannedSegment> notOfLog = notOfLog(found, description, log);
        if (notOfLog.isPresent() && !deleted(row)) {
            return notOfLog.get();
        }
        if (row.state() == SegmentState.COPY_SEGMENT_STARTED && !below(log, row.endOffset())) {
            return new PlannedSegment(found, SegmentAction.FINISH, SegmentAction.FINISH.meaning());
        }
        return new PlannedSegment(found, SegmentAction.KEEP, "the catalogue has it as " + row.state());
    }

    /**
     * Finishes started uploads, except those that were superseded: their broker gave them up, and nothing reads them.
     * What superseded them may have been deleted since, but retention deletes only below the log start offset.
     */
    private void finishUncovered(
            List<PlannedSegment> begun,
            Map<UUID, SegmentRecord> rows,
            LogRange log,
            NavigableMap<Integer, Long> highestOffsets,
            List<PlannedSegment> changes,
            List<PlannedSegment> rest) {
        boolean deletedCount = log.start() < 0;
        long needed = settings.includeBelowLogStart() ? -1 : log.start();
        Set<UUID> lost = new HashSet<>();
        rest.stream()
                .filter(planned -> planned.action() == SegmentAction.LOST)
                .forEach(planned -> lost.add(planned.found().name().segmentId()));
        RecordCover cover = new RecordCover();
        rows.values().stream()
                .filter(row -> !lost.contains(row.segmentId()))
                .filter(row -> deletedCount || row.state() == SegmentState.COPY_SEGMENT_FINISHED)
                .forEach(cover::add);
        changes.forEach(added ->
                cover.add(description(added).leaderEpochs(), description(added).endOffset()));
        begun.sort(ORDER.reversed());
        for (PlannedSegment segment : begun) {
            SegmentDescription description = description(segment);
            if (cover.covers(description.leaderEpochs(), description.endOffset(), needed)
                    || (deletedCount && everFinished(description, highestOffsets))) {
                rest.add(segment.turned(
                        SegmentAction.KEEP,
                        "the catalogue has it as COPY_SEGMENT_STARTED, and other segments have or had its records"));
            } else {
                changes.add(segment);
                cover.add(description.leaderEpochs(), description.endOffset());
            }
        }
    }

    /** Whether a finished segment once had the last offset. That segment's row may be purged. */
    private static boolean everFinished(SegmentDescription segment, NavigableMap<Integer, Long> highestOffsets) {
        return highestOffsets.getOrDefault(lastEpoch(segment), -1L) >= segment.endOffset();
    }

    private static int lastEpoch(SegmentDescription segment) {
        return segment.leaderEpochs().epoch(segment.leaderEpochs().size() - 1);
    }

    private static boolean deleted(SegmentRecord row) {
        return row.state() == SegmentState.DELETE_SEGMENT_STARTED
                || row.state() == SegmentState.DELETE_SEGMENT_FINISHED;
    }

    public static SegmentDescription description(PlannedSegment planned) {
        return Objects.requireNonNull(planned.found().description());
    }
}
