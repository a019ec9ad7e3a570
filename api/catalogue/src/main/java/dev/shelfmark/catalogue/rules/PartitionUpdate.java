package dev.shelfmark.catalogue.rules;

import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.MetadataEvent.DeletePartition;
import dev.shelfmark.catalogue.rules.MetadataEvent.MarkSegments;
import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.catalogue.rules.SegmentLifecycle.Decision;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StateChangeReason;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies a sequence of events to a partition at one version, and builds the commit. Each change gets a version of its
 * own, so that the order in which segments finished survives a group commit. Not thread-safe.
 */
public final class PartitionUpdate {

    private final PartitionSummary base;
    private final Function<UUID, @Nullable SegmentRecord> stored;
    private final Map<UUID, SegmentRecord> changed = new LinkedHashMap<>();
    private final RaisedOffsets raised;
    private final List<WriteOutcome> outcomes = new ArrayList<>();
    private final List<StateChange> changes = new ArrayList<>();
    private final List<SegmentRecord> finishedUploads = new ArrayList<>();
    private final List<SegmentRecord> partitionDeletions = new ArrayList<>();
    private String topicName;
    private long version;
    private long liveSegments;
    private long maxOffsetSpan;
    private PartitionDeletion deletion;

    /**
     * Starts from a partition's current state.
     *
     * @param summary the summary, with all highest offsets
     * @param stored returns a segment's record at the summary's version, or null. It may return null for a deleted segment
     *     whose record the store still has; if the events add that segment again, the store rejects the commit
     */
    public PartitionUpdate(PartitionSummary summary, Function<UUID, @Nullable SegmentRecord> stored) {
        this.base = summary;
        this.raised = new RaisedOffsets(summary);
        this.stored = stored;
        this.topicName = summary.topicName();
        this.version = summary.version();
        this.liveSegments = summary.liveSegments();
        this.maxOffsetSpan = summary.maxOffsetSpan();
        this.deletion = summary.deletion();
    }

    /** Applies an event on top of the earlier ones, and returns its outcome. */
    public WriteOutcome apply(String topic, MetadataEvent event) {
        long before = version;
        WriteOutcome outcome;
        if (deletion == PartitionDeletion.ALL_SEGMENTS_IN_DELETION && isUpload(event)) {
            outcome = new WriteOutcome.Refused(
                    false,
                    "all segments are being deleted, so the partition accepts no upload until the deletion is recorded");
        } else if (event instanceof MarkSegments mark) {
            outcome = mark(mark);
        } else if (event instanceof AddSegment add) {
            outcome = add(add);
        } else if (event instanceof UpdateSegment update) {
            outcome = update(update);
        } else {
            outcome = delete((DeletePartition) event);
        }
        if (version > before) {
            topicName = topic;
        }
        outcomes.add(outcome);
        return outcome;
    }

    private static boolean isUpload(MetadataEvent event) {
        return event instanceof AddSegment
                || (event instanceof UpdateSegment update && !update.state().inDeletion());
    }

    private WriteOutcome mark(MarkSegments event) {
        List<SegmentRecord> named = event.segmentIds().stream()
                .map(this::current)
                .filter(Objects::nonNull)
                .filter(segment -> segment.state().live())
                .toList();
        if (deletion != PartitionDeletion.NONE || named.isEmpty() || named.size() != liveSegments) {
            return new WriteOutcome.Refused(
                    false, "the partition has changed since Kafka listed its segments, so one mark cannot cover them");
        }
        named.forEach(segment -> partitionDeletions.add(
                segment.toBuilder().state(SegmentState.DELETE_SEGMENT_STARTED).build()));
        deletion = PartitionDeletion.ALL_SEGMENTS_IN_DELETION;
        endTiering(event.eventTimestampMs());
        return new WriteOutcome.Done(true);
    }

    /** Removes the mark. Only {@link DeletionMark#lift} calls this, once it has rewritten all records. */
    void removeDeletionMark() {
        deletion = PartitionDeletion.NONE;
        version++;
    }

    private WriteOutcome update(UpdateSegment event) {
        if (deletion == PartitionDeletion.ALL_SEGMENTS_IN_DELETION
                && event.state() == SegmentState.DELETE_SEGMENT_FINISHED) {
            // The mark was written instead of this segment's DELETE_SEGMENT_STARTED update, so the record may still
            // lack that state.
            SegmentRecord segment = current(event.segmentId());
            if (segment != null && !segment.state().inDeletion()) {
                put(
                        DeletionMark.covered(segment, version).toBuilder()
                                .brokerId(event.brokerId())
                                .version(version + 1)
                                .build(),
                        event.reason());
            }
        }
        WriteOutcome outcome =
                put(SegmentLifecycle.decide(current(event.segmentId()), event, version + 1), event.reason());
        if (outcome instanceof WriteOutcome.Done) {
            noteDone(event);
        }
        return outcome;
    }

    private void noteDone(UpdateSegment update) {
        SegmentRecord segment = Objects.requireNonNull(current(update.segmentId()));
        if (segment.finished()) {
            finishedUploads.add(segment);
        } else if (update.reason() == StateChangeReason.TOPIC_DELETION) {
            partitionDeletions.add(segment);
        }
    }

    private WriteOutcome add(AddSegment add) {
        if (deletion == PartitionDeletion.DELETE_PARTITION_FINISHED) {
            return new WriteOutcome.Refused(false, "the partition is deleted, so it accepts no more segments");
        }
        return put(SegmentLifecycle.decide(current(add.segment().segmentId()), add, version + 1), null);
    }

    private WriteOutcome delete(DeletePartition event) {
        PartitionDeletion target = event.state();
        if (!SegmentLifecycle.isValidTransition(deletion, target)) {
            return new WriteOutcome.Refused(
                    false, "the partition's deletion cannot go from " + deletion + " to " + target);
        }
        boolean change = deletion != target;
        if (change) {
            version++;
            changes.add(
                    new StateChange.OfPartition(version, deletion, target, event.brokerId(), event.eventTimestampMs()));
            deletion = target;
        }
        return new WriteOutcome.Done(change);
    }

    private WriteOutcome put(Decision decision, @Nullable StateChangeReason reason) {
        decision.next().ifPresent(next -> put(next, reason));
        return decision.outcome();
    }

    private void put(SegmentRecord next, @Nullable StateChangeReason reason) {
        SegmentRecord before = current(next.segmentId());
        liveSegments += (next.state().live() ? 1 : 0)
                - (before != null && before.state().live() ? 1 : 0);
        if (liveSegments == 0 && deletion == PartitionDeletion.ALL_SEGMENTS_IN_DELETION) {
            deletion = PartitionDeletion.NONE;
        }
        maxOffsetSpan = Math.max(maxOffsetSpan, next.endOffset() - next.startOffset());
        version++;
        changed.put(next.segmentId(), next);
        changes.add(new StateChange.OfSegment(
                version,
                next.segmentId(),
                before == null ? null : before.state(),
                next.state(),
                next.brokerId(),
                next.eventTimestampMs(),
                reason));
        if (next.state() == SegmentState.COPY_SEGMENT_FINISHED) {
            raised.raiseTo(next);
        }
    }

    /**
     * Withdraws the highest offsets if the last change deleted the last live segment because the topic's tiering ended.
     * If tiering is turned on again later, the leader will then upload everything that it still has on disk. A deletion
     * mark would already have withdrawn the offsets. Call this after the last event.
     */
    public void withdrawOffsetsIfTieringEnded() {
        if (liveSegments == 0
                && !DeletionMark.isOn(base)
                && !changes.isEmpty()
                && changes.get(changes.size() - 1) instanceof StateChange.OfSegment last
                && last.reason() == StateChangeReason.TOPIC_DELETION) {
            endTiering(last.eventTimestampMs());
        }
    }

    private void endTiering(long timestampMs) {
        // Round up, so that the generation is later than an upload in the same second.
        withdrawOffsets(
                Generations.begin(version, Instant.ofEpochMilli(timestampMs).plusSeconds(1)));
    }

    /** Withdraws the highest offsets, and makes the version jump to the start of a new generation. */
    public void withdrawOffsets(long firstVersion) {
        raised.withdrawAll();
        version = firstVersion;
    }

    /**
     * Raises the highest offsets directly, without a segment, for example during a replay. Offsets that are already
     * higher are left alone.
     */
    public void raiseHighestOffsets(String topic, Map<Integer, Long> offsetsByEpoch) {
        offsetsByEpoch.forEach((epoch, offset) -> {
            if (raised.raise(epoch, offset)) {
                version++;
                topicName = topic;
            }
        });
    }

    /**
     * Hands over the record that the events produced for a segment, so that later events start from the stored records
     * again. The summary keeps its version, count and highest offsets. This is for a bulk load, which keeps the records
     * itself and writes them with {@link #summary}. Do not {@link #commit} afterwards.
     *
     * @return the dropped record, or null if no event changed the segment
     */
    public @Nullable SegmentRecord forget(UUID segmentId) {
        return changed.remove(segmentId);
    }

    public @Nullable SegmentRecord current(UUID segmentId) {
        SegmentRecord overlay = changed.get(segmentId);
        return overlay != null ? overlay : stored.apply(segmentId);
    }

    public PartitionSummary base() {
        return base;
    }

    /** Returns the segments that the events reported as finished, in order, even if a report was a repeat. */
    public List<SegmentRecord> finishedUploads() {
        return List.copyOf(finishedUploads);
    }

    /**
     * Returns the segments whose deletion the events began or finished as part of deleting the whole partition, even if
     * an update was a repeat.
     */
    public List<SegmentRecord> partitionDeletions() {
        return List.copyOf(partitionDeletions);
    }

    /** Returns the outcomes of the events so far, in order. */
    public List<WriteOutcome> outcomes() {
        return List.copyOf(outcomes);
    }

    /** Returns the latest record of each changed segment, in the order in which the segments first changed. */
    public List<SegmentRecord> segments() {
        return List.copyOf(changed.values());
    }

    /** Returns the summary after the events, with all highest offsets. */
    public PartitionSummary summary() {
        NavigableMap<Integer, Long> all = new TreeMap<>(base.storedOffsets());
        all.putAll(raised.byEpoch());
        return summary(all);
    }

    /**
     * Whether this update was applied, judging by {@code later}, an update that started from a newer read. A commit is
     * atomic, so it is enough to find one record exactly as this update would have written it. An update without
     * segments can only have advanced the partition's deletion. It counts as applied if the deletion has reached the
     * same state, whichever broker brought it there.
     */
    public boolean isFoundBy(PartitionUpdate later) {
        if (later.base.version() < version) {
            return false;
        }
        return changed.isEmpty()
                ? later.base.deletion() == deletion
                : changed.values().stream()
                        .anyMatch(segment -> segment.equals(later.stored.apply(segment.segmentId())));
    }

    public boolean changesSomething() {
        return version > base.version();
    }

    /** Returns the commit, or empty if nothing changes. */
    public Optional<PartitionCommit> commit() {
        return changesSomething()
                ? Optional.of(new PartitionCommit(base.lastCommit(), summary(raised.byEpoch()), segments(), changes))
                : Optional.empty();
    }

    private PartitionSummary summary(NavigableMap<Integer, Long> highestOffsets) {
        return new PartitionSummary(version, topicName, liveSegments, maxOffsetSpan, deletion, highestOffsets);
    }
}
