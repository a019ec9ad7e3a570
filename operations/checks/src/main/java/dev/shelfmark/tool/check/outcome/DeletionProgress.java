package dev.shelfmark.tool.check.outcome;

import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.Pages;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.log.Actor;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the remote deletions of a partition are stalled.
 *
 * <p>Kafka ends a retention cycle at the first deletion that fails, and tries the same segment again in the next cycle.
 * Each attempt updates the timestamp in the segment's row, so a deletion that has failed for days looks like one that
 * has just begun. Only the partition's history tells them apart. We read the history only if a deletion is in progress
 * and none has finished recently. That is rare in a healthy partition, where a deletion takes only a moment.
 */
final class DeletionProgress {

    /** If no history is available, we assume that an attempt has failed when it is still unfinished after this time. */
    private static final Duration ONE_ATTEMPT = Duration.ofSeconds(5);

    /** Two of Kafka's retention cycles, at their default interval. */
    private static final Duration SILENCE = Duration.ofMinutes(1);

    private final Sources sources;
    private final PartitionKey key;
    private final Collection<SegmentRecord> rows;
    private final @Nullable PartitionLog log;

    /**
     * @param rows the partition's rows in any order, including those of deleted segments
     * @param log null if the brokers were not asked
     */
    DeletionProgress(Sources sources, PartitionKey key, Collection<SegmentRecord> rows, @Nullable PartitionLog log) {
        this.sources = sources;
        this.key = key;
        this.rows = rows;
        this.log = log;
    }

    /**
     * Describes a partition's stalled deletions.
     *
     * @param segment the segment that the leader cannot delete
     * @param since when the first attempt began, or the latest attempt if the history has no record of the first
     * @param detail the facts, without a full stop
     */
    record Stall(SegmentRecord segment, Instant since, String detail) {}

    /**
     * Returns the stall if deletions have made no progress for longer than {@code stalledAfter}; empty otherwise.
     * Without a history, a single failed attempt also counts as a stall, unless a deletion finished within that time.
     */
    Optional<Stall> stall(Instant now, Duration stalledAfter) {
        long dueMs = now.minus(stalledAfter).toEpochMilli();
        // Ignore failed uploads. Kafka deletes them right away, so their deletion does not show that retention works.
        List<SegmentRecord> deleted = rows.stream()
                .filter(row -> row.state() == DELETE_SEGMENT_FINISHED)
                .filter(row -> row.finishedVersion() != 0 || isBelowLogStart(row))
                .toList();
        long lastDeletionMs = deleted.stream()
                .mapToLong(SegmentRecord::eventTimestampMs)
                .max()
                .orElse(-1);
        if (lastDeletionMs > dueMs) {
            return Optional.empty();
        }
        List<SegmentRecord> suspects = rows.stream()
                .filter(row -> row.state() == DELETE_SEGMENT_STARTED && !Actor.isRepair(row.brokerId()))
                .filter(row -> row.eventTimestampMs() > dueMs || hangs(row, lastDeletionMs))
                .toList();
        Map<UUID, Long> firstAttemptsMs = firstAttemptsMs(
                suspects,
                deleted.stream().mapToLong(SegmentRecord::version).max().orElse(0));
        return suspects.stream()
                .flatMap(row -> since(row, firstAttemptsMs.get(row.segmentId()), now, dueMs).stream()
                        .map(since -> new Stall(row, since, describe(row, dueMs))))
                .min(Comparator.comparing(Stall::since));
    }

    /** Whether Kafka's own manager has had to repeat a deletion that is still unfinished, however recently. */
    boolean isFailingOnKafkasManager() {
        TopicCopy copy = sources.copy();
        return copy != null
                && rows.stream()
                        .filter(row -> row.state() == DELETE_SEGMENT_STARTED)
                        .anyMatch(row -> copy.firstDeletionAttemptsMs().getOrDefault(row.segmentId(), Long.MAX_VALUE)
                                < row.eventTimestampMs());
    }

    /** Whether Kafka's own manager has recorded nothing about the partition lately. */
    boolean isSilentOnKafkasManager(Instant now) {
        long sinceMs = now.minus(SILENCE).toEpochMilli();
        return !sources.hasDatabase() && rows.stream().allMatch(row -> row.eventTimestampMs() < sinceMs);
    }

    /**
     * Whether the leader is still stuck in an old attempt. If it is not, the attempt was abandoned and blocks nothing.
     */
    private boolean hangs(SegmentRecord row, long lastDeletionMs) {
        return log != null
                && log.leader() == row.brokerId()
                && isBelowLogStart(row)
                && row.eventTimestampMs() > lastDeletionMs;
    }

    private boolean isBelowLogStart(SegmentRecord row) {
        return log != null && row.endOffset() < log.start();
    }

    private Optional<Instant> since(SegmentRecord row, @Nullable Long firstAttemptMs, Instant now, long dueMs) {
        long lastAttemptMs = row.eventTimestampMs();
        long sinceMs = Objects.requireNonNullElse(firstAttemptMs, lastAttemptMs);
        boolean failedWithoutHistory = firstAttemptMs == null
                && row.finishedVersion() != 0
                && lastAttemptMs < now.minus(ONE_ATTEMPT).toEpochMilli()
                && isStillInDeletion(row);
        return sinceMs <= dueMs || failedWithoutHistory ? Optional.of(Instant.ofEpochMilli(sinceMs)) : Optional.empty();
    }

    private boolean isStillInDeletion(SegmentRecord row) {
        List<SegmentRecord> current = new ArrayList<>();
        sources.listing().read(key, new Selection.ById(Set.of(row.segmentId())), current::add);
        return current.stream().anyMatch(again -> again.state() == DELETE_SEGMENT_STARTED);
    }

    /**
     * Returns the time of the first attempt to delete each segment, in milliseconds since 1970, if it was recorded. A
     * stall can only begin after the last finished deletion, so we skip the history before {@code lastDeletionVersion}.
     */
    private Map<UUID, Long> firstAttemptsMs(List<SegmentRecord> segments, long lastDeletionVersion) {
        Set<UUID> wanted = segments.stream().map(SegmentRecord::segmentId).collect(Collectors.toSet());
        if (wanted.isEmpty()) {
            return Map.of();
        }
        TopicCopy copy = sources.copy();
        if (copy != null) {
            return copy.firstDeletionAttemptsMs();
        }
        Map<UUID, Long> first = new HashMap<>();
        CatalogueListing listing = sources.listing();
        String start = listing.historyPosition(lastDeletionVersion);
        Pages<RecordedChange> history =
                Pages.of(after -> listing.history(key, after == null ? start : after, CatalogueListing.MAX_PAGE));
        // An unreadable entry can only make a deletion look more recent than it is.
        for (RecordedChange entry : history.onUnreadable(skipped -> {})) {
            if (entry.change() instanceof StateChange.OfSegment change
                    && change.to() == DELETE_SEGMENT_STARTED
                    && wanted.contains(change.segmentId())) {
                first.putIfAbsent(change.segmentId(), change.eventTimestampMs());
                if (first.size() == wanted.size()) {
                    break;
                }
            }
        }
        return first;
    }

    private String describe(SegmentRecord row, long dueMs) {
        String deletion = "the deletion of offsets " + row.startOffset() + " to " + row.endOffset()
                + (row.eventTimestampMs() > dueMs ? " keeps failing" : " is hanging") + " on broker " + row.brokerId();
        if (log == null) {
            return deletion;
        }
        List<SegmentRecord> expired = rows.stream()
                .filter(other -> other.state().live() && isBelowLogStart(other))
                .toList();
        String waiting = expired.isEmpty()
                ? ""
                : ". That holds up the deletion of " + Formats.count(expired.size(), "segment")
                        + " below the log start offset " + log.start();
        boolean deletesTooMuch =
                !sources.hasDatabase() && log.topic().retentionBytes() >= 0 && row.eventTimestampMs() > dueMs;
        String danger = deletesTooMuch
                ? ". DANGER: whenever the partition is above its retention.bytes, Kafka now advances the log start offset in every cycle, until no tiered record is left"
                : "";
        return deletion + waiting + danger;
    }
}
