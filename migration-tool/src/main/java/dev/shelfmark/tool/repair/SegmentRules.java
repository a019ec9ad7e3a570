package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.cluster.Actor;
import dev.shelfmark.tool.kafka.LogRange;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides what becomes of each segment of one partition, from its row, its objects and the brokers' log. Contacts
 * nobody. The steps build on each other: what is readable, what must come back, which gaps remain, and only then what
 * is left over.
 */
final class SegmentRules {

    /** The order in which uploads ended, as far as their objects show it. */
    private static final Comparator<SegmentRecord> UPLOAD_ORDER = Comparator.comparingLong(
                    SegmentRecord::eventTimestampMs)
            .thenComparingLong(SegmentRecord::startOffset)
            .thenComparingLong(SegmentRecord::endOffset)
            .thenComparing(SegmentRecord::segmentId);

    private final PartitionSnapshot snapshot;
    private final PartitionRows rows;
    private final Topics.TopicExistence existence;
    private final Finding.Place place;
    private final List<Finding> findings = new ArrayList<>();

    /** The segments that can be read once the partition is mended, and their records. */
    private final Map<UUID, SegmentRecord> readable = new LinkedHashMap<>();

    private final RecordSet cover = new RecordSet();
    private boolean mayHaveGaps;

    private SegmentRules(PartitionSnapshot snapshot) {
        this.snapshot = snapshot;
        this.rows = snapshot.rows();
        this.existence = snapshot.topic().existence();
        this.place = snapshot.place();
    }

    static List<Finding> evaluate(PartitionSnapshot snapshot) {
        return new SegmentRules(snapshot).evaluate();
    }

    private List<Finding> evaluate() {
        List<BucketIndex.Segment> objects = ownObjects();
        if (existence == Topics.TopicExistence.DELETED) {
            for (SegmentRecord row : rows.live()) {
                found(FindingType.UNKNOWN_TOPIC, row, "the cluster has no topic of this id", snapshot.retire(row));
            }
        } else {
            rows.in(COPY_SEGMENT_FINISHED).forEach(this::finished);
            if (existence != Topics.TopicExistence.UNKNOWN) {
                bringBack(objects);
            }
            List<SegmentRecord> byOffset = new ArrayList<>(readable.values());
            byOffset.sort(Comparator.comparingLong(SegmentRecord::startOffset));
            mayHaveGaps = findings.addAll(RowRules.gaps(snapshot, byOffset)) || snapshot.localStart() < 0;
            lostEnd();
            if (!snapshot.closed()) {
                dangling(
                        FindingType.DANGLING_COPY,
                        COPY_SEGMENT_STARTED,
                        Set.of(COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED));
                dangling(
                        FindingType.DANGLING_DELETE,
                        DELETE_SEGMENT_STARTED,
                        Set.of(DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED));
            }
        }
        objects.forEach(this::unowned);
        return findings;
    }

    /** The objects that may be added or deleted at all: none if another cluster may own them, or facts are missing. */
    private List<BucketIndex.Segment> ownObjects() {
        Map<UUID, BucketIndex.Segment> objects = snapshot.objects();
        if (objects == null
                || snapshot.topic().shared()
                || existence == Topics.TopicExistence.UNCERTAIN
                || snapshot.isLeaderless()
                || !rows.unreadable().isEmpty()) {
            return List.of();
        }
        return List.copyOf(objects.values());
    }

    private void finished(SegmentRecord row) {
        BucketIndex.Segment objects = snapshot.objectsOf(row);
        String outside = outsideLog(row);
        if (snapshot.closed() && snapshot.isBelowLogStart(row)) {
            // If objects may be left, brokers delete them.
            boolean gone = snapshot.objects() != null && objects == null;
            SegmentState to = gone ? DELETE_SEGMENT_FINISHED : DELETE_SEGMENT_STARTED;
            found(
                    FindingType.EXPIRED_ROW,
                    row,
                    "the log starts at " + snapshot.log().start(),
                    snapshot.move(row, to));
        } else if (snapshot.lost(row) && !snapshot.isInFlight(row)) {
            String detail = objects == null ? "none of its objects is there" : objects.problem();
            found(FindingType.ROW_WITHOUT_OBJECT, row, detail, snapshot.retire(row));
        } else if (outside != null && !snapshot.isInFlight(row)) {
            found(FindingType.ROW_OUTSIDE_LOG, row, outside, snapshot.retire(row));
        } else {
            readable.put(row.segmentId(), row);
            if (!snapshot.lacksObjects(row)
                    && (objects == null || objects.problem().isEmpty())) {
                cover.add(row);
            }
            if (objects != null && objects.complete() && !snapshot.isBelowLogStart(row)) {
                compare(row, objects);
            }
        }
    }

    private void compare(SegmentRecord row, BucketIndex.Segment objects) {
        SegmentRecord described = objects.row(snapshot.now()).orElse(null);
        if (described == null) {
            if (!objects.problem().isEmpty()) {
                found(FindingType.CONTRADICTION, row, objects.problem(), null);
            }
        } else if (agree(row, described) && row.customMetadata() == null && described.customMetadata() != null) {
            SegmentRecord filled =
                    row.toBuilder().customMetadata(described.customMetadata()).build();
            found(FindingType.MISSING_CUSTOM_METADATA, row, "the row has none", new Finding.PutRow(row, filled));
        }
    }

    /** Reports a contradiction. Ignores values that may be missing for harmless reasons. */
    private boolean agree(SegmentRecord row, SegmentRecord described) {
        List<String> differences = new ArrayList<>();
        BiConsumer<String, Function<SegmentRecord, Object>> compare = (what, value) -> {
            if (!value.apply(row).equals(value.apply(described))) {
                differences.add(what + " " + value.apply(row) + " in the catalogue, " + value.apply(described)
                        + " in the bucket");
            }
        };
        compare.accept("start offset", SegmentRecord::startOffset);
        compare.accept("end offset", SegmentRecord::endOffset);
        compare.accept("leader epochs", SegmentRecord::leaderEpochs);
        compare.accept("size", SegmentRecord::sizeInBytes);
        // If no record has a timestamp, brokers use the file's modification time, which the objects do not keep.
        if (described.maxTimestampMs() >= 0) {
            compare.accept("greatest timestamp", SegmentRecord::maxTimestampMs);
        }
        // Older brokers do not report that a segment has no transaction index.
        if (row.txnIndexEmpty()) {
            compare.accept("empty transaction index", SegmentRecord::txnIndexEmpty);
        }
        if (row.customMetadata() != null && described.customMetadata() != null) {
            compare.accept("custom metadata", segment -> Objects.requireNonNull(segment.customMetadata()));
        }
        if (!differences.isEmpty()) {
            found(
                    FindingType.CONTRADICTION,
                    row,
                    String.join("; ", differences),
                    new Finding.PutRow(row, snapshot.retire(described).after()));
        }
        return differences.isEmpty();
    }

    /** Says why brokers would delete a segment, or mistake its records for later ones; null if they would not. */
    private @Nullable String outsideLog(SegmentRecord segment) {
        LogRange log = snapshot.log();
        int lastEpoch = segment.leaderEpochs().lastEpoch();
        if (!snapshot.isBelowLogStart(segment) && lastEpoch < log.leaderEpoch()) {
            return "its last leader epoch is " + lastEpoch + ", and the log begins with " + log.leaderEpoch();
        }
        return segment.endOffset() < log.end()
                ? null
                : "it ends at offset " + segment.endOffset() + ", the log before " + log.end();
    }

    /** Whether a segment with this row, or none, may become readable. What a broker has deleted never does. */
    static boolean isRestorable(@Nullable SegmentRecord row) {
        return row == null
                || row.state() == COPY_SEGMENT_STARTED
                || (row.state() == DELETE_SEGMENT_FINISHED && row.brokerId() == Actor.REPAIR);
    }

    /** Finds the complete segments of the log that the catalogue does not offer. */
    private void bringBack(List<BucketIndex.Segment> objects) {
        List<SegmentRecord> candidates = objects.stream()
                .flatMap(segment -> segment.row(snapshot.now()).stream())
                .filter(segment -> !snapshot.isBelowLogStart(segment) && outsideLog(segment) == null)
                .sorted(UPLOAD_ORDER)
                .toList();
        long lastUploadMs = readable.values().stream()
                .mapToLong(SegmentRecord::eventTimestampMs)
                .max()
                .orElse(-1);
        long firstOffset = firstOffsetWorthAdding();
        for (SegmentRecord segment : candidates) {
            // Even a duplicate may have a row in a newer catalogue, unless this one has seen later uploads.
            if (!rows.byId().containsKey(segment.segmentId())
                    && segment.endOffset() >= firstOffset
                    && (snapshot.closed() || segment.eventTimestampMs() >= lastUploadMs || !covered(segment))) {
                comesBack(segment);
            }
        }
        // Of several attempts to upload the same records, the last one counts.
        for (int i = candidates.size() - 1; i >= 0; i--) {
            SegmentRecord segment = candidates.get(i);
            SegmentRecord row = rows.byId().get(segment.segmentId());
            if (row != null
                    && isRestorable(row)
                    && !snapshot.isInFlight(row)
                    && !replaced(row, segment)
                    && (!row.state().live() || agree(row, segment))) {
                // A retired row still has the custom metadata that the plugin gave it.
                comesBack(
                        row.customMetadata() == null
                                ? segment
                                : segment.toBuilder()
                                        .customMetadata(row.customMetadata())
                                        .build());
            }
        }
        for (SegmentRecord candidate : candidates) {
            SegmentRecord row = rows.byId().get(candidate.segmentId());
            SegmentRecord back = readable.get(candidate.segmentId());
            if (back != null && isRestorable(row)) {
                String detail = row == null
                        ? "it has no row"
                        : row.state().live() ? "its row is unfinished" : "its row was retired";
                found(FindingType.MISSING_ROW, back, detail, new Finding.PutRow(row, back));
            }
        }
    }

    /** Without brokers, a catalogue in use shows how far retention has come. A closed one may lack its first rows. */
    private long firstOffsetWorthAdding() {
        if (snapshot.closed() || existence == Topics.TopicExistence.PRESENT) {
            return 0;
        }
        List<SegmentRecord> finished = rows.in(COPY_SEGMENT_FINISHED);
        return finished.isEmpty() ? highestOffset() + 1 : finished.get(0).startOffset();
    }

    private long highestOffset() {
        Map.Entry<Integer, Long> ofLastEpoch = rows.head().highestOffsets().lastEntry();
        return ofLastEpoch == null ? -1 : ofLastEpoch.getValue();
    }

    /** Brokers do not upload again what the head counts as tiered. Without its segment it is lost with the local copy. */
    private void lostEnd() {
        long start = readable.values().stream()
                .mapToLong(row -> row.endOffset() + 1)
                .reduce(snapshot.log().start(), Math::max);
        // After an unclean election the head's last epoch may be none of the log's.
        boolean ofThisLog =
                rows.head().highestOffsets().ceilingKey(snapshot.log().leaderEpoch()) != null;
        if (snapshot.tiered() && ofThisLog && snapshot.localStart() <= start && start <= highestOffset()) {
            mayHaveGaps = findings.add(RowRules.gap(FindingType.NOT_COVERED, snapshot, start, highestOffset(), null));
        }
    }

    private void comesBack(SegmentRecord segment) {
        readable.put(segment.segmentId(), segment);
        cover.add(segment);
    }

    private boolean covered(SegmentRecord segment) {
        return cover.covers(segment, snapshot.log().start());
    }

    /**
     * Whether other segments have the records of a row. Without the log start, an unfinished upload also counts as
     * replaced if others had them once: retention may have deleted those.
     */
    private boolean replaced(SegmentRecord row, SegmentRecord described) {
        int lastEpoch = row.leaderEpochs().lastEpoch();
        boolean everFinished = rows.head().highestOffsets().getOrDefault(lastEpoch, -1L) >= row.endOffset();
        return covered(described) || (snapshot.log().start() < 0 && row.finishedVersion() == 0 && everFinished);
    }

    /**
     * Finds uploads or deletions that never ended. A broker works on the segments of a partition one after another, so
     * it has given one up if it no longer leads, or has gone on to a later one.
     *
     * @param later the states of rows which show that a broker has gone on
     */
    private void dangling(FindingType kind, SegmentState state, Set<SegmentState> later) {
        Map<Integer, Long> lastByBroker = rows.all().stream()
                .filter(row -> later.contains(row.state()))
                .collect(Collectors.toMap(SegmentRecord::brokerId, SegmentRecord::version, Math::max));
        Integer leader = snapshot.topic().leaders().get(snapshot.key().partition());
        for (SegmentRecord row : rows.in(state)) {
            if (snapshot.isRecent(row.eventTimestampMs()) || readable.containsKey(row.segmentId())) {
                continue;
            }
            String begun = "begun by broker " + row.brokerId();
            if (leader == null) {
                found(kind, row, begun + "; no leader is known, so it may go on (--bootstrap-server asks)", null);
            } else if (leader != row.brokerId()) {
                found(kind, row, begun + "; broker " + leader + " leads now", snapshot.retire(row));
            } else if (lastByBroker.getOrDefault(leader, -1L) > row.version()) {
                found(kind, row, begun + ", which has gone on to a later one", snapshot.retire(row));
            } else {
                found(kind, row, begun + ", which leads and has begun no later one: see its log", null);
            }
        }
    }

    /** Decides which of the {@link #ownObjects} may be deleted. What follows in {@code clean} can only spare some. */
    private void unowned(BucketIndex.Segment objects) {
        SegmentRecord row = rows.byId().get(objects.id());
        if (readable.containsKey(objects.id()) || (row != null && (row.state().live() || snapshot.isInFlight(row)))) {
            return;
        }
        SegmentRecord described = objects.row(snapshot.now()).orElse(null);
        // Version 0.1.0 put rows without a size in the place of unreadable ones. Their offsets mean nothing.
        SegmentRecord segment = described == null && row != null && row.sizeInBytes() > 0 ? row : described;
        String outside = described == null ? null : outsideLog(described);
        if (existence == Topics.TopicExistence.UNKNOWN) {
            deletable(FindingType.OBJECT_OF_UNKNOWN_TOPIC, objects, "its topic is not known to be this cluster's");
        } else if (existence == Topics.TopicExistence.DELETED && row == null) {
            deletable(
                    FindingType.OBJECT_OF_UNKNOWN_TOPIC,
                    objects,
                    "its topic is deleted here, but a copy of the cluster may have uploaded it");
        } else if (existence == Topics.TopicExistence.DELETED) {
            deletable(FindingType.ORPHAN, objects, "its topic is deleted");
        } else if (!isRestorable(row)) {
            deletable(FindingType.ORPHAN, objects, "a broker has reported its deletion");
        } else if (segment != null && snapshot.isBelowLogStart(segment)) {
            deletable(
                    FindingType.ORPHAN,
                    objects,
                    "it ends below the log start " + snapshot.log().start());
        } else if (outside != null) {
            deletable(FindingType.OUTSIDE_LOG, objects, outside);
        } else if (segment != null && covered(segment)) {
            deletable(FindingType.ORPHAN, objects, "other segments have all its records");
        } else if (!objects.complete() && !mayHaveGaps && (row == null || row.finishedVersion() == 0)) {
            deletable(FindingType.ORPHAN, objects, "an upload or deletion did not end; " + objects.problem());
        } else if (described == null) {
            deletable(FindingType.UNREADABLE_SEGMENT, objects, objects.problem());
        }
    }

    /** Young objects are never deleted. They are reported only where records are at stake. */
    private void deletable(FindingType kind, BucketIndex.Segment objects, String why) {
        boolean isRecent = snapshot.isRecent(objects.stored().writtenMs());
        if (!isRecent || kind != FindingType.ORPHAN) {
            String detail = why + (isRecent ? "; younger than --age" : "") + ": " + objects.firstKey();
            findings.add(Finding.of(kind, place, detail)
                    .segment(TextualId.of(objects.id()))
                    .since(Instant.ofEpochMilli(objects.stored().writtenMs()))
                    .withAction(isRecent ? null : new Finding.DeleteObjects(objects.stored())));
        }
    }

    private void found(FindingType kind, SegmentRecord row, String detail, Finding.@Nullable Action action) {
        findings.add(Finding.of(kind, place, row, detail).withAction(action));
    }
}
