package dev.shelfmark.tool.check.rules;

import com.google.common.base.Suppliers;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentCoverage;
import dev.shelfmark.tool.check.snapshot.SegmentObjects;
import dev.shelfmark.tool.check.snapshot.TopicExistence;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.log.Actor;
import dev.shelfmark.tool.support.log.ExpiredOffsets;
import dev.shelfmark.tool.support.log.Gap;
import dev.shelfmark.tool.support.log.LeaderLog;
import dev.shelfmark.tool.support.log.RecordSet;
import dev.shelfmark.tool.support.log.RetentionLimits;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which objects may be deleted. The later steps of {@code clean} can spare objects, but never add any.
 *
 * <p>Objects count as an {@link FindingCause#ORPHAN} only if we have evidence that their records are not wanted. Neither
 * the log start offset nor a single row is enough, because Kafka moves that offset past segments that its manager has
 * forgotten, and a row may be wrong. Objects
 * that may be the last copy of their records get a different cause, and are deleted only if the operator explicitly
 * asks for that kind of finding.
 */
public final class OrphanRules {

    private final PartitionSnapshot snapshot;
    private final SegmentCoverage coverage;
    private final RecordSet intactRecords;
    private final List<Gap> gaps;

    // These go through all rows or objects, and most partitions never need them.
    private final Supplier<Boolean> isFull = Suppliers.memoize(this::isFull);
    private final Supplier<NavigableMap<Long, Long>> recordedDeletions = Suppliers.memoize(this::recordedDeletions);
    private final Supplier<Boolean> hasPossibleLastCopy = Suppliers.memoize(this::hasPossibleLastCopy);

    private OrphanRules(PartitionSnapshot snapshot, SegmentCoverage coverage, List<Gap> gaps) {
        this.snapshot = snapshot;
        this.coverage = coverage;
        this.intactRecords = coverage.intactRecords();
        this.gaps = gaps;
    }

    /**
     * Classifies the objects that no row needs, and returns at most one finding per segment.
     *
     * @param coverage the segments that can be read once the partition is repaired
     * @param gaps the offsets that cannot be read even after the repair
     */
    static List<Finding> evaluate(PartitionSnapshot snapshot, SegmentCoverage coverage, List<Gap> gaps) {
        if (!snapshot.hasObjects()) {
            return List.of();
        }
        OrphanRules rules = new OrphanRules(snapshot, coverage, gaps);
        return snapshot.decidableObjects().stream()
                .filter(objects -> !rules.isNeeded(objects))
                .flatMap(objects -> rules.classify(objects).stream())
                .toList();
    }

    /** Whether a segment has a live row, is about to get one, or was recently changed by a broker. */
    private boolean isNeeded(SegmentObjects objects) {
        if (coverage.contains(objects.id())) {
            return true;
        }
        SegmentRecord row = snapshot.rows().find(objects.id());
        return row != null && (row.state().live() || snapshot.isInFlight(row));
    }

    private Optional<Finding> classify(SegmentObjects objects) {
        SegmentRecord row = snapshot.rows().find(objects.id());
        if (wasUndeleted(objects, row) && snapshot.topic().existence() != TopicExistence.UNCERTAIN) {
            return possibleLastCopy(
                    FindingCause.UNDELETED_SEGMENT, objects, "a broker has reported the segment as deleted");
        }
        if (snapshot.isTieringOff()) {
            return classifyLeftover(objects, row, "its topic is not tiered");
        }
        return switch (snapshot.topic().existence()) {
            case PRESENT, ASSUMED -> classifyInExistingTopic(objects, row);
            case DELETED -> classifyLeftover(objects, row, "it may be the last copy of a topic that no longer exists");
            case UNKNOWN ->
                possibleLastCopy(
                        FindingCause.OBJECT_OF_UNKNOWN_TOPIC,
                        objects,
                        "its topic is not known to belong to this cluster");
            case UNCERTAIN, RECENTLY_DELETED, DELETION_ABANDONED -> Optional.empty();
        };
    }

    /**
     * Whether somebody has restored the objects of a deleted segment. We can tell because a broker reports a deletion
     * only once the objects are gone. Restored objects keep their old date, so {@code --age} does not protect them.
     */
    private static boolean wasUndeleted(@Nullable SegmentObjects objects, @Nullable SegmentRecord row) {
        boolean deletedByBroker =
                row != null && row.state() == SegmentState.DELETE_SEGMENT_FINISHED && !Actor.isRepair(row.brokerId());
        return deletedByBroker && wasEverFinished(row) && objects != null && objects.complete();
    }

    /**
     * Classifies the objects of a topic that was deleted or is no longer tiered. Only a row proves that this cluster
     * uploaded them.
     */
    private Optional<Finding> classifyLeftover(SegmentObjects objects, @Nullable SegmentRecord row, String why) {
        if (row == null) {
            return possibleLastCopy(
                    FindingCause.OBJECT_OF_UNKNOWN_TOPIC,
                    objects,
                    why + " here, but a clone of the cluster may have uploaded it");
        }
        return orphan(objects, why);
    }

    /**
     * Classifies the objects of an existing topic. The order of the conditions matters, because the first match wins.
     */
    private Optional<Finding> classifyInExistingTopic(SegmentObjects objects, @Nullable SegmentRecord row) {
        Optional<SegmentRecord> described = objects.row(snapshot.now());
        Optional<SegmentRecord> segment = described.or(() -> Optional.ofNullable(row));
        boolean isDeleted = !MissingRowRules.isRebuildable(row);

        Optional<String> outsideLog = described.flatMap(snapshot::whyOutsideLog);
        if (outsideLog.isPresent()) {
            return classifyOutsideLog(described.orElseThrow(), objects, row, outsideLog.get());
        }
        Optional<String> unwanted = segment.flatMap(known -> whyUnwanted(known, objects, isDeleted));
        if (unwanted.isPresent()) {
            return orphan(objects, unwanted.get());
        }
        if (looksLikeFailedUpload(objects, row)
                && (isLogProvedComplete()
                        || segment.filter(snapshot::isBelowLogStart).isPresent())) {
            return orphan(objects, "an upload or deletion did not finish; " + objects.problem());
        }
        if (segment.isEmpty() || (described.isEmpty() && !isDeleted)) {
            return classifyUnreadable(objects);
        }
        if (!isDeleted && snapshot.log() == null) {
            // Without the log start offset, we cannot tell an expired segment from one that has lost its row.
            return Optional.empty();
        }
        return lastCopyOf(segment.get(), objects);
    }

    private Optional<Finding> classifyOutsideLog(
            SegmentRecord segment, SegmentObjects objects, @Nullable SegmentRecord row, String why) {
        if (beginsWithForgottenRecords(segment, objects)) {
            return lastCopyOf(segment, objects);
        }
        // An earlier log has had its alert by the time that the operator gives it up. An unfinished upload is
        // different, because any repair retires that without being asked.
        boolean isGivenUp = row != null && wasEverFinished(row) && Actor.hasRetired(row);
        boolean isSettled = snapshot.isSuperseded(segment) || (isGivenUp && snapshot.isOlderThanLeadersEpochs(segment));
        return possibleLastCopy(isSettled ? FindingCause.ABANDONED_OBJECTS : FindingCause.OUTSIDE_LOG, objects, why);
    }

    private boolean beginsWithForgottenRecords(SegmentRecord segment, SegmentObjects objects) {
        long firstWanted = Math.max(segment.startOffset(), firstWantedOffset(segment, objects));
        return firstWanted < snapshot.goneBefore();
    }

    /** Returns the evidence that none of a segment's records depends on its objects; empty if there is none. */
    private Optional<String> whyUnwanted(SegmentRecord segment, SegmentObjects objects, boolean isDeleted) {
        long firstWanted = firstWantedOffset(segment, objects);
        if (segment.endOffset() < firstWanted) {
            return Optional.of(
                    "the segment has expired, and ends before the log start offset " + snapshot.goneBefore());
        }
        if (intactRecords.covers(segment, firstWanted)) {
            return Optional.of("other segments contain all of its records");
        }
        return isDeleted && !mayFillAGap(segment)
                ? Optional.of("a broker has reported the segment as deleted")
                : Optional.empty();
    }

    /**
     * Returns the offset below which a segment's records are known to have expired. That is the log start offset if
     * retention would delete the segment. Otherwise, only the offsets up to a recorded deletion count, and only if
     * the objects existed by then: turning tiering off deletes segments whose records are uploaded again later.
     */
    private long firstWantedOffset(SegmentRecord segment, SegmentObjects objects) {
        TopicInfo topic = snapshot.topic().info();
        boolean hasExpired = topic != null
                && (RetentionLimits.of(topic).hasExpired(segment.maxTimestampMs(), snapshot.now()) || isFull.get());
        if (hasExpired) {
            return snapshot.goneBefore();
        }
        Map.Entry<Long, Long> deleted =
                recordedDeletions.get().ceilingEntry(objects.stored().writtenMs());
        return Math.min(snapshot.goneBefore(), deleted == null ? 0 : deleted.getValue());
    }

    private boolean isFull() {
        TopicInfo topic = Objects.requireNonNull(snapshot.topic().info());
        LeaderLog log = snapshot.log();
        return log != null
                && new ExpiredOffsets(topic, log, snapshot.onDisk(), snapshot.now())
                        .isFull(snapshot.rows().all(), coverage.segments());
    }

    /**
     * Maps times to the offset after the last segment that a broker has deleted from the start of the log, then or later.
     * Kafka deletes a log from its beginning, so all earlier records were meant to go too. The deletion of a failed upload
     * says nothing about its records, because they are uploaded again. Nor does a deletion whose objects all exist, because
     * either its row is wrong, or somebody wants the records back.
     */
    private NavigableMap<Long, Long> recordedDeletions() {
        NavigableMap<Long, Long> deletions = new TreeMap<>();
        snapshot.rows().all().stream()
                .filter(row -> row.state().inDeletion() && row.brokerId() != Actor.REPAIR && wasEverFinished(row))
                .filter(snapshot::isBelowLogStart)
                .filter(row -> !wasUndeleted(snapshot.objectsOf(row), row))
                .forEach(row -> deletions.merge(row.eventTimestampMs(), row.endOffset() + 1, Math::max));
        long highest = 0;
        for (Map.Entry<Long, Long> deletion : deletions.descendingMap().entrySet()) {
            highest = Math.max(highest, deletion.getValue());
            deletion.setValue(highest);
        }
        return deletions;
    }

    /**
     * Whether a segment that is no duplicate may have records that the remote storage should hold. Records after the last
     * tiered offset are still on the leader's disk, and will be uploaded.
     */
    private boolean mayFillAGap(SegmentRecord segment) {
        if (snapshot.log() == null) {
            return gaps.stream()
                    .anyMatch(gap -> segment.startOffset() < gap.end() && gap.start() <= segment.endOffset());
        }
        TieredOffsets tiered = snapshot.leaderOffsets();
        long firstUntiered = Math.max(snapshot.goneBefore(), snapshot.rows().highestOffset() + 1);
        return snapshot.lacksTieredOffsets()
                || segment.startOffset() < Math.max(firstUntiered, tiered == null ? 0 : tiered.end());
    }

    private Optional<Finding> lastCopyOf(SegmentRecord segment, SegmentObjects objects) {
        String why = segment.startOffset() < snapshot.goneBefore()
                ? "the segment begins before the log start offset "
                        + snapshot.goneBefore()
                        + ", but retention would have kept its records, and nobody has recorded their deletion"
                : "the segment's row says that it was deleted, but no other segment has all of its records";
        return possibleLastCopy(FindingCause.POSSIBLE_LAST_COPY, objects, why)
                .map(finding -> finding.withOffsets(segment.startOffset(), segment.endOffset(), null));
    }

    /**
     * Classifies objects that cannot be read. If we can ask the brokers, any lost records show up separately as a gap.
     * A recovery without brokers has only the objects to go by: if all of them exist, the upload was completed and its
     * records are now lost, whereas an incomplete set may just be left over from an interrupted upload.
     */
    private Optional<Finding> classifyUnreadable(SegmentObjects objects) {
        boolean isRecoveryWithoutBrokers =
                snapshot.isPaused() && snapshot.topic().existence() == TopicExistence.ASSUMED;
        if (isRecoveryWithoutBrokers && objects.complete()) {
            return Optional.of(finding(FindingCause.UNRECOVERED_SEGMENT, objects, objects.problem()));
        }
        return possibleLastCopy(FindingCause.UNREADABLE_SEGMENT, objects, objects.problem());
    }

    private static boolean looksLikeFailedUpload(SegmentObjects objects, @Nullable SegmentRecord row) {
        return !objects.complete() && !wasEverFinished(row);
    }

    private static boolean wasEverFinished(@Nullable SegmentRecord row) {
        return row != null && row.finishedVersion() != 0;
    }

    /**
     * Whether we know that no records are missing from the partition. If so, an incomplete segment cannot be the last
     * copy of any record, even if its offsets are unknown.
     */
    private boolean isLogProvedComplete() {
        return gaps.isEmpty()
                && coverage.isIntact()
                && snapshot.log() != null
                && !snapshot.lacksTieredOffsets()
                && !hasPossibleLastCopy.get();
    }

    /** Forgotten segments leave no gap once the log start offset has moved past them, and some may have lost an object. */
    private boolean hasPossibleLastCopy() {
        return snapshot.decidableObjects().stream()
                .filter(objects -> !isNeeded(objects))
                .filter(objects ->
                        !looksLikeFailedUpload(objects, snapshot.rows().find(objects.id())))
                .flatMap(objects -> classify(objects).stream())
                .anyMatch(finding -> finding.cause() == FindingCause.POSSIBLE_LAST_COPY);
    }

    /** Reports objects as an orphan, unless they were written within {@code --age}. */
    private Optional<Finding> orphan(SegmentObjects objects, String why) {
        if (isRecent(objects) && !isRetiredCopy(snapshot.rows().find(objects.id()))) {
            return Optional.empty();
        }
        return Optional.of(deletion(FindingCause.ORPHAN, objects, why));
    }

    /** No broker works on a finished copy that a command has retired, and after a rollback it is too late to delete it. */
    private boolean isRetiredCopy(@Nullable SegmentRecord row) {
        return row != null
                && row.brokerId() == Actor.REPAIR
                && wasEverFinished(row)
                && intactRecords.covers(row, snapshot.goneBefore());
    }

    /**
     * Reports objects that may be the last copy of their records. Recent objects are reported too, but never deleted.
     */
    private Optional<Finding> possibleLastCopy(FindingCause cause, SegmentObjects objects, String why) {
        if (isRecent(objects)) {
            return Optional.of(finding(cause, objects, why + "; more recent than --age"));
        }
        return Optional.of(deletion(cause, objects, why));
    }

    private Finding deletion(FindingCause cause, SegmentObjects objects, String why) {
        return finding(cause, objects, why)
                .withAction(new Finding.DeleteObjects(objects.stored()))
                .withDeletableBytes(objects.stored().size());
    }

    private boolean isRecent(SegmentObjects objects) {
        return snapshot.isRecent(objects.stored().writtenMs());
    }

    private Finding finding(FindingCause cause, SegmentObjects objects, String why) {
        return Finding.of(cause, snapshot.place(), why + ": " + objects.firstKey())
                .withSegment(TextualId.of(objects.id()))
                .withSince(Instant.ofEpochMilli(objects.stored().writtenMs()));
    }
}
