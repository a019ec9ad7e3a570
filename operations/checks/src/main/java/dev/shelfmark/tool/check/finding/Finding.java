package dev.shelfmark.tool.check.finding;

import com.google.common.collect.Range;
import dev.shelfmark.audit.status.QuarantineStatus;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.tool.storage.bucket.StoredSegment;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.log.Gap;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Something that is wrong with a cluster, a topic, a partition or a segment.
 *
 * @param segmentId in Kafka's textual form; null unless the finding is about one segment
 * @param startOffset the first affected offset, or null
 * @param endOffset the last affected offset, or null
 * @param epoch the affected leader epoch, or null
 * @param since when the problem began, by a broker's or the storage's clock, or null
 * @param detail the facts, without a full stop
 * @param action what repairs the problem; null if no change is known to be safe
 * @param deletableBytes the size of the objects that {@code clean} would delete, either now or once their row has been
 *     retired
 * @param gap the gap that the finding reports; null for other findings
 * @param advice what to do about this finding, in whole sentences; empty if the advice for its kind applies
 */
public record Finding(
        FindingCause cause,
        Place place,
        @Nullable String segmentId,
        @Nullable Long startOffset,
        @Nullable Long endOffset,
        @Nullable Integer epoch,
        @Nullable Instant since,
        String detail,
        @Nullable Action action,
        long deletableBytes,
        @Nullable Gap gap,
        String advice) {

    /** The kind of this finding, which says what the operator must do. */
    public FindingType kind() {
        return cause.kind();
    }

    /**
     * What a finding refers to. For a whole cluster, {@code topic} and {@code topicId} are empty. For a whole cluster
     * or topic, {@code partition} is null.
     */
    public record Place(
            String clusterId,
            String topic,
            String topicId,
            @Nullable Integer partition) {

        public static Place of(PartitionKey key, String topic) {
            return new Place(key.clusterId(), topic, TextualId.of(key.topicId()), key.partition());
        }

        /** The partition's key. Call this only if the place is a partition. */
        public PartitionKey key() {
            return new PartitionKey(clusterId, TextualId.parse(topicId), Objects.requireNonNull(partition));
        }
    }

    /** A change that repairs a finding. */
    public sealed interface Action {}

    /**
     * Writes a segment's row, unless the row has changed since it was read.
     *
     * @param before the row as it was read, or null if there was none
     * @param after the row as it should be, except for its versions
     */
    public record PutRow(@Nullable SegmentRecord before, SegmentRecord after) implements Action {}

    /** Replaces a partition summary, unless its version has changed since the rows were read. */
    public record PutSummary(long expectedVersion, PartitionSummary summary) implements Action {}

    /**
     * Removes a partition's unreadable rows. The next run then reports the rows as missing, so that they can be
     * restored.
     */
    public record DiscardUnreadable() implements Action {}

    /** Raises the highest offset that the summary keeps for a leader epoch. */
    public record RaiseHighestOffset(int epoch, long offset) implements Action {}

    /**
     * Withdraws all highest offsets of a partition that has no live segments.
     *
     * @param offAt a time at which the topic's tiering was off
     */
    public record WithdrawOffsets(Instant offAt) implements Action {}

    /** Deletes a segment's objects. Only {@code clean} does so. */
    public record DeleteObjects(StoredSegment objects) implements Action {}

    /** The operator moves consumer groups past offsets that are known to be lost. No Shelfmark command does this. */
    public record MoveConsumers() implements Action {}

    /** The operator moves the log start offset past offsets that are known to be gone. No Shelfmark command does this. */
    public record MoveLogStart() implements Action {}

    public static Finding of(FindingCause cause, Place place, String detail) {
        return new Finding(cause, place, null, null, null, null, null, detail, null, 0, null, "");
    }

    public static Finding of(FindingCause cause, Place place, SegmentRecord row, String detail) {
        // A row's time is that of its last event, which says nothing about when its objects or its topic were lost.
        boolean beganWithEvent = cause == FindingCause.DANGLING_COPY || cause == FindingCause.DANGLING_DELETE;
        return of(cause, place, detail)
                .withSegment(TextualId.of(row.segmentId()))
                .withOffsets(row.startOffset(), row.endOffset(), null)
                .withSince(beganWithEvent ? Instant.ofEpochMilli(row.eventTimestampMs()) : null);
    }

    /** Returns the finding that reports a gap. Its epoch is that of the first missing record, if that is known. */
    public static Finding of(FindingCause cause, Place place, Gap gap, String detail) {
        Map.Entry<Integer, Long> first = gap.epochs().firstEntry();
        Integer epoch = first != null && first.getValue() == gap.start() ? first.getKey() : null;
        return new Finding(cause, place, null, gap.start(), gap.last(), epoch, null, detail, null, 0, gap, "");
    }

    /** Returns a single finding that covers all of a partition's quarantines. */
    public static Finding ofQuarantines(Place place, List<Quarantine> quarantines) {
        return of(FindingCause.QUARANTINED, place, QuarantineStatus.describe(quarantines));
    }

    /** Returns the affected offsets, with an open end. Call this only if the finding names offsets. */
    public Range<Long> offsets() {
        return Range.closedOpen(Objects.requireNonNull(startOffset), Objects.requireNonNull(endOffset) + 1);
    }

    /** Whether the objects are at fault rather than the row, so that {@code --rewrite} cannot help. */
    public boolean isDamagedDuplicate() {
        return cause == FindingCause.CONTRADICTION && action == null;
    }

    /** Whether the action takes a segment away from consumers. */
    public boolean endsFinishedRow() {
        return action instanceof PutRow put
                && put.before() != null
                && put.before().finished()
                && !put.after().finished();
    }

    public static boolean hasQuarantine(List<Finding> ofPartition) {
        return ofPartition.stream().anyMatch(finding -> finding.cause == FindingCause.QUARANTINED);
    }

    public Finding withSegment(@Nullable String id) {
        return new Finding(
                cause, place, id, startOffset, endOffset, epoch, since, detail, action, deletableBytes, gap, advice);
    }

    public Finding withOffsets(@Nullable Long start, @Nullable Long end, @Nullable Integer ofEpoch) {
        return new Finding(
                cause, place, segmentId, start, end, ofEpoch, since, detail, action, deletableBytes, gap, advice);
    }

    public Finding withSince(@Nullable Instant began) {
        return new Finding(
                cause,
                place,
                segmentId,
                startOffset,
                endOffset,
                epoch,
                began,
                detail,
                action,
                deletableBytes,
                gap,
                advice);
    }

    public Finding withAction(@Nullable Action newAction) {
        return new Finding(
                cause,
                place,
                segmentId,
                startOffset,
                endOffset,
                epoch,
                since,
                detail,
                newAction,
                deletableBytes,
                gap,
                advice);
    }

    public Finding withAdvice(String sentences) {
        return new Finding(
                cause,
                place,
                segmentId,
                startOffset,
                endOffset,
                epoch,
                since,
                detail,
                action,
                deletableBytes,
                gap,
                sentences);
    }

    public Finding withDeletableBytes(long bytes) {
        return new Finding(
                cause, place, segmentId, startOffset, endOffset, epoch, since, detail, action, bytes, gap, advice);
    }

    /** Returns the objects to delete. Call this only if the action is {@link DeleteObjects}. */
    public StoredSegment objects() {
        return ((DeleteObjects) Objects.requireNonNull(action)).objects();
    }

    /** Returns the exception with which a command refuses to continue because of this finding. */
    public CommandException toRefusal(String consequence) {
        String where = place.partition() == null ? "" : " in " + place.topic() + "-" + place.partition();
        return CommandException.refused(kind() + where + ": " + detail + ". " + consequence);
    }

    /** Whether this can be repaired only while the partition is locked, or tiered storage is paused. */
    public boolean needsRecovery() {
        return cause.remedy() == FindingCause.Remedy.RECOVER;
    }

    /** Returns a key by which the same finding can be recognised when the partition is read again. */
    public Object identity() {
        return Arrays.asList(cause, segmentId, startOffset, endOffset, epoch);
    }
}
