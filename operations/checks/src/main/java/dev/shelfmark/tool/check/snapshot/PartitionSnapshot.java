package dev.shelfmark.tool.check.snapshot;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;

import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.log.Actor;
import dev.shelfmark.tool.support.log.EarlierLog;
import dev.shelfmark.tool.support.log.ExpiredOffsets;
import dev.shelfmark.tool.support.log.Gap;
import dev.shelfmark.tool.support.log.GapFinder;
import dev.shelfmark.tool.support.log.LeaderLog;
import dev.shelfmark.tool.support.log.LeaderLog.Membership;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * What the catalogue, the brokers and the bucket say about one partition. The rules see nothing else, which makes them
 * easy to test. A snapshot never changes.
 *
 * @param log the leader's offsets and epochs; null if no leader was asked, or has answered
 * @param tiered the offsets that the leader considers tiered, fetched before the rows were read; null if the brokers
 *     were not asked, or do not tier the partition
 * @param onDisk the leader's local log; null if it was not fetched. A check run fetches it only when a finding may
 *     depend on its size
 * @param objects the segments in the bucket; null if no bucket is compared, because none is configured or it may be the
 *     wrong one. They were listed before the rows were read, so only a segment that has a row can be newer than the rows
 * @param mayMissObjects whether the listing may lack segments that have no finished row, so that it cannot prove that a
 *     gap's records are gone. The objects of a finished row are looked up one by one before they count as missing
 * @param mode whether brokers may be writing to the partition
 */
public record PartitionSnapshot(
        PartitionKey key,
        KnownTopic topic,
        PartitionRows rows,
        @Nullable LeaderLog log,
        @Nullable Answer<TieredOffsets> tiered,
        @Nullable PartitionLog onDisk,
        @Nullable Map<UUID, SegmentObjects> objects,
        boolean mayMissObjects,
        CatalogueMode mode,
        Instant now,
        CheckOptions options) {

    public PartitionSnapshot withRows(PartitionRows newRows) {
        return new PartitionSnapshot(
                key, topic, newRows, log, tiered, onDisk, objects, mayMissObjects, mode, now, options);
    }

    public PartitionSnapshot withTopic(KnownTopic newTopic) {
        return new PartitionSnapshot(
                key, newTopic, rows, log, tiered, onDisk, objects, mayMissObjects, mode, now, options);
    }

    public PartitionSnapshot withLog(@Nullable LeaderLog newLog, @Nullable PartitionLog local) {
        return new PartitionSnapshot(
                key, topic, rows, newLog, tiered, local, objects, mayMissObjects, mode, now, options);
    }

    public PartitionSnapshot withObjects(Map<UUID, SegmentObjects> found) {
        return new PartitionSnapshot(key, topic, rows, log, tiered, onDisk, found, mayMissObjects, mode, now, options);
    }

    public PartitionSnapshot withMayMissObjects(boolean mayMiss) {
        return new PartitionSnapshot(key, topic, rows, log, tiered, onDisk, objects, mayMiss, mode, now, options);
    }

    /**
     * Returns the gaps that these segments leave, including those whose offsets have expired.
     *
     * @param readable ordered by start offset
     */
    public List<Gap> gapsLeftBy(List<SegmentRecord> readable) {
        GapFinder finder = new GapFinder(
                partition(),
                rows.all().stream()
                        .filter(row -> !row.finished() && isInFlight(row))
                        .toList());
        TieredOffsets offsets = leaderOffsets();
        return log == null || offsets == null
                ? finder.betweenRows(readable)
                : finder.inLog(log, offsets, rows.summary().highestOffsets(), readable);
    }

    /**
     * Returns the first offset that should still be readable. That is later than the log start offset if the first
     * segments are missing only because they have expired.
     */
    public long firstRetained(SegmentCoverage coverage) {
        TopicInfo info = topic.info();
        TieredOffsets offsets = leaderOffsets();
        if (info == null || log == null || offsets == null) {
            return goneBefore();
        }
        // The coverage keeps a lost segment that is too recent to judge. If the leader has dropped its local copy
        // since, its size must not count towards retention.bytes, where it would excuse an earlier loss.
        List<SegmentRecord> readable = coverage.segments().stream()
                .filter(segment -> !lacksObjects(segment))
                .toList();
        return new ExpiredOffsets(info, log, onDisk, now).firstRetained(rows.all(), readable, offsets.localStart());
    }

    /**
     * Returns the start of the first segment whose upload the leader has missed, or {@link Long#MAX_VALUE}. The plugin
     * holds retention back from there on, until the leader has uploaded those records itself.
     */
    public long unacknowledgedFrom() {
        TieredOffsets offsets = leaderOffsets();
        long firstUntiered = offsets == null || offsets.latestTiered() < 0 ? Long.MAX_VALUE : offsets.end();
        return rows.in(COPY_SEGMENT_FINISHED).stream()
                .filter(row ->
                        row.endOffset() >= firstUntiered && whyOutsideLog(row).isEmpty())
                .mapToLong(SegmentRecord::startOffset)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    /** Returns the segments from before the log started again, if a leader has answered and there are any. */
    public Optional<EarlierLog> earlierLog() {
        return log == null ? Optional.empty() : EarlierLog.among(rows.all(), log);
    }

    /** Whether a segment is of an earlier log, or was abandoned in an epoch that the leader has forgotten since. */
    public boolean isOlderThanLeadersEpochs(SegmentRecord row) {
        return log != null && EarlierLog.mayHave(log).test(row);
    }

    /** Returns what the leader's uploads and retention work with. */
    public PartitionSnapshot withoutOlderEpochs() {
        Predicate<SegmentRecord> isOlder = log == null ? row -> false : EarlierLog.mayHave(log);
        return rows.all().stream().anyMatch(isOlder) ? withRows(rows.without(isOlder)) : this;
    }

    public boolean isPaused() {
        return mode == CatalogueMode.PAUSED;
    }

    public TopicIdPartition partition() {
        return new TopicIdPartition(KafkaMapping.uuid(key.topicId()), key.partition(), topic.name());
    }

    public Finding.Place place() {
        return Finding.Place.of(key, topic.name());
    }

    /** Whether a timestamp (in epoch milliseconds) is within {@code --age} of now, or in the future. */
    public boolean isRecent(long timeMs) {
        return timeMs >= now.minus(options.age).toEpochMilli();
    }

    /** Whether the deletion of a finished segment has begun or ended within {@code --age}. */
    public boolean hasRecentDeletion() {
        return rows.all().stream()
                .anyMatch(row ->
                        row.state().inDeletion() && row.finishedVersion() != 0 && isRecent(row.eventTimestampMs()));
    }

    /** Whether a broker may still be working on a segment. */
    public boolean isInFlight(SegmentRecord row) {
        return !isPaused() && !Actor.isRepair(row.brokerId()) && isRecent(row.eventTimestampMs());
    }

    /** Returns the offset below which the log is known to have no records, which is 0 unless a leader has answered. */
    public long goneBefore() {
        return log == null ? 0 : log.start();
    }

    public boolean isBelowLogStart(SegmentRecord row) {
        return row.endOffset() < goneBefore();
    }

    /** Returns how much of a segment belongs to the leader's log. Without a leader, we assume that all of it does. */
    public Membership membershipOf(SegmentRecord segment) {
        return log == null ? Membership.WHOLE : log.membershipOf(segment);
    }

    /**
     * Returns why a segment cannot be part of the brokers' current log; empty if it can. Brokers would either ignore
     * such a segment, or confuse its records with newer records at the same offsets.
     */
    public Optional<String> whyOutsideLog(SegmentRecord segment) {
        if (log == null) {
            return Optional.empty();
        }
        return switch (log.membershipOf(segment)) {
            case EXPIRED, WHOLE -> Optional.empty();
            case CUT -> isNeeded(segment, log) ? Optional.empty() : Optional.of(log.whyNotWhole(segment));
            case ABANDONED, AHEAD -> Optional.of(log.whyNotWhole(segment));
        };
    }

    /**
     * Whether brokers need a segment that an unclean election has cut. For example, if a segment has offsets 200 to 299
     * and its epoch now ends at 250, they still read 200 to 249 through its finished row. Without such a row, the segment
     * is needed only if it fills a gap, because a read from it may run on into the abandoned records.
     */
    private boolean isNeeded(SegmentRecord cut, LeaderLog ofLeader) {
        SegmentRecord row = rows.find(cut.segmentId());
        if ((row != null && row.finished()) || leaderOffsets() == null) {
            return true;
        }
        RangeSet<Long> held =
                TreeRangeSet.create(ofLeader.offsetsIn(cut).stream().toList());
        return gapsLeftBy(rows.in(COPY_SEGMENT_FINISHED).stream()
                        .filter(this::hasIntactObjects)
                        .toList())
                .stream()
                .anyMatch(gap -> held.intersects(gap.offsets()));
    }

    /** Whether new records have taken the offsets of a segment outside the log, so that it is too late to bring it back. */
    public boolean isOvertaken(SegmentRecord segment) {
        return log != null && log.membershipOf(segment) != Membership.AHEAD && segment.endOffset() < log.end();
    }

    /**
     * Like {@link #isOvertaken}, for objects without a live row. If they are older than the whole log, they may belong to
     * other disks, unless the log was tiered since it began.
     */
    public boolean isSuperseded(SegmentRecord segment) {
        int firstEpoch = log == null ? 0 : log.firstEpoch().orElse(0);
        return isOvertaken(segment)
                && (segment.leaderEpochs().lastEpoch() >= firstEpoch
                        || rows.summary().highestOffsets().ceilingKey(firstEpoch) != null);
    }

    /**
     * Returns the segments in the bucket for which we can safely decide whether to rebuild their rows or delete their
     * objects. The list is empty if another cluster may own them, or if we lack information that the decision needs.
     */
    public List<SegmentObjects> decidableObjects() {
        return objects != null && areObjectsDecidable() ? List.copyOf(objects.values()) : List.of();
    }

    /** Whether a bucket was listed, and enough is known to rebuild the partition's rows or delete its objects. */
    public boolean areObjectsDecidable() {
        return objects != null
                && !topic.shared()
                && topic.existence() != TopicExistence.UNCERTAIN
                && !topic.existence().isRecentlyDeleted()
                && !isLeaderless()
                && rows.unreadable().isEmpty();
    }

    public Finding finding(FindingCause cause, SegmentRecord row, String detail) {
        return Finding.of(cause, place(), row, detail);
    }

    /** Creates a finding about a row whose objects {@code clean} deletes once the row is retired. */
    public Finding leftover(FindingCause cause, SegmentRecord row, String detail) {
        SegmentObjects found = objectsOf(row);
        return finding(cause, row, found == null ? detail : detail + ": " + found.firstKey())
                .withDeletableBytes(storedBytes(row));
    }

    /** The size of a row's objects; 0 if it has none, or if no bucket is configured. */
    public long storedBytes(SegmentRecord row) {
        SegmentObjects found = objectsOf(row);
        return found == null ? 0 : found.stored().size();
    }

    @Nullable
    public SegmentObjects objectsOf(SegmentRecord row) {
        return objects == null ? null : objects.get(row.segmentId());
    }

    public boolean hasObjects() {
        return objects != null && !objects.isEmpty();
    }

    /** Whether the bucket is known to lack some objects of a segment. */
    boolean lacksObjects(SegmentRecord row) {
        SegmentObjects found = objectsOf(row);
        return objects != null && (found == null || !found.complete());
    }

    /** Whether the bucket is known to lack all objects of a segment. */
    public boolean hasNoObjects(SegmentRecord row) {
        return objects != null && objectsOf(row) == null;
    }

    /** Whether the bucket has the records that a row claims, as far as its objects were read. */
    public boolean hasIntactObjects(SegmentRecord row) {
        SegmentObjects found = objectsOf(row);
        return found != null
                && found.complete()
                && !found.hasProblem()
                && found.row(now).orElse(row).epochRanges().equals(row.epochRanges());
    }

    /**
     * Whether a segment that consumers can still ask for is missing some of its objects. That is a loss unless the segment
     * ends before the {@linkplain #firstRetained first retained offset}.
     */
    public boolean isLost(SegmentRecord row) {
        return row.state() == COPY_SEGMENT_FINISHED
                && !topic.existence().isDeleted()
                && !isTieringOff()
                && lacksObjects(row)
                && !isBelowLogStart(row)
                && (topic.existence().exists() || !isInFlight(row));
    }

    public List<SegmentRecord> lostRows() {
        return rows.all().stream().filter(this::isLost).toList();
    }

    /** Returns the tiered offsets if the leader has reported both them and its {@link #log}, and otherwise null. */
    public @Nullable TieredOffsets leaderOffsets() {
        return log == null || tiered == null ? null : tiered.known().orElse(null);
    }

    /** Whether the leader of a tiered partition was asked for its tiered offsets in vain. */
    public boolean lacksTieredOffsets() {
        return tiered != null && tiered.known().isEmpty();
    }

    /**
     * Whether the topic exists and is not tiered. Kafka allows tiering to be turned off only if all remote segments are
     * deleted too.
     */
    public boolean isTieringOff() {
        return topic.info() != null && topic.info().isTieringOff();
    }

    public boolean isLeaderless() {
        return topic.existence() == TopicExistence.PRESENT && !isTieringOff() && log == null;
    }

    /**
     * Whether a command that only reads must leave the partition's segments alone, because its offsets are unknown. For
     * example, without the log start offset, the objects of an expired segment would seem to be lost.
     */
    public boolean isLeftOut() {
        return options.onlyReads() && topic.existence() == TopicExistence.PRESENT && log == null;
    }

    /**
     * The action that retires a row without deleting its objects, and records {@code repair} instead of a broker as the
     * author of the change.
     */
    public Finding.PutRow retirementOf(SegmentRecord row) {
        SegmentRecord after = row.toBuilder()
                .state(DELETE_SEGMENT_FINISHED)
                .brokerId(row.state() == SegmentState.DELETE_SEGMENT_STARTED ? Actor.REPAIR_OF_DELETION : Actor.REPAIR)
                .eventTimestampMs(now.toEpochMilli())
                .build();
        return new Finding.PutRow(row, after);
    }
}
