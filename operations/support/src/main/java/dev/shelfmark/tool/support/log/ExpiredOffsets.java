package dev.shelfmark.tool.support.log;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether missing offsets at the start of a log have expired or were lost. Kafka only checkpoints log start
 * offsets once a minute. After a broker is killed, its log may therefore start at offsets that retention has already
 * deleted, until the leader has consulted the catalogue.
 *
 * <p>Offsets before the first readable segment count as expired if a broker has deleted them because of retention, or
 * if the topic's retention would delete them now. This conclusion only decides what is reported. We do not delete
 * objects until the log start offset has passed them too.
 *
 * @param onDisk the leader's local log, or null if it is unknown, in which case size-based retention is not considered
 */
public record ExpiredOffsets(
        TopicInfo topic, LeaderLog log, @Nullable PartitionLog onDisk, Instant now) {

    /**
     * Returns the first offset between the log start and {@code localStart} that is not known to have expired.
     *
     * @param rows all rows of the partition, including deleted ones
     * @param readable the segments that consumers can read, with or without a row
     * @param localStart an offset at or before the first one on the leader's disk
     */
    public long firstRetained(Collection<SegmentRecord> rows, Collection<SegmentRecord> readable, long localStart) {
        long limit = Math.min(localStart, firstOffsetOf(readable));
        if (limit <= log.start()) {
            return log.start();
        }
        Predicate<SegmentRecord> isInLog = isInLog(rows, readable);
        if (isFullWith(readable.stream().filter(isInLog).toList())) {
            return limit;
        }
        // Ignore failed uploads, whose deletion says nothing about retention.
        List<SegmentRecord> uploaded = rows.stream()
                .filter(isInLog.and(row -> row.finishedVersion() != 0))
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                .toList();
        return Math.min(limit, afterOldSegments(afterDeletedSegments(uploaded), uploaded));
    }

    private long firstOffsetOf(Collection<SegmentRecord> segments) {
        return segments.stream()
                .filter(segment -> segment.endOffset() >= log.start())
                .mapToLong(SegmentRecord::startOffset)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** A leader has forgotten the epochs of the offsets that it has deleted, so for those we have to go by the rows. */
    private Predicate<SegmentRecord> isInLog(Collection<SegmentRecord> rows, Collection<SegmentRecord> more) {
        Predicate<SegmentRecord> seemsAbandoned =
                LeaderLog.seemsAbandoned(Stream.concat(rows.stream(), more.stream()), Map.of());
        return row -> switch (log.membershipOf(row)) {
            case EXPIRED, WHOLE -> log.contains(row) || !seemsAbandoned.test(row);
            case CUT, ABANDONED, AHEAD -> false;
        };
    }

    /** Whether the log reaches {@code retention.bytes}, so that retention would delete everything before its start. */
    public boolean isFull(Collection<SegmentRecord> rows, Collection<SegmentRecord> readable) {
        return isFullWith(readable.stream().filter(isInLog(rows, readable)).toList());
    }

    /** Whether a broker has at least begun to delete a segment whose upload had finished. */
    public static boolean isDeletedByBroker(SegmentRecord row) {
        return row.finishedVersion() != 0 && row.state().inDeletion() && row.brokerId() != Actor.REPAIR;
    }

    /** Whether these segments and the local log reach {@code retention.bytes}. Kafka then deletes all before them. */
    private boolean isFullWith(List<SegmentRecord> readable) {
        if (onDisk == null || onDisk.bytes().isEmpty()) {
            return false;
        }
        // This verdict explains a loss away, so we count no segment that the disk has in part.
        List<SegmentRecord> remoteOnly = readable.stream()
                .filter(segment -> segment.endOffset() < onDisk.localStart())
                .toList();
        return RetentionLimits.of(topic)
                .isReachedBy(CountedLog.withPlugin(
                                remoteOnly, log.start(), onDisk.bytes().getAsLong())
                        .bytes());
    }

    /**
     * Returns the first offset after the segments that retention has deleted. We can rely on the rows, because Kafka
     * moves the log start offset before it reports a deletion. However, a deletion only counts if it left a finished
     * segment in place, because turning tiering off deletes all segments without expiring any local records.
     */
    private long afterDeletedSegments(List<SegmentRecord> uploaded) {
        List<SegmentRecord> finished = uploaded.stream()
                .filter(row -> row.state() == COPY_SEGMENT_FINISHED)
                .toList();
        long oldestVersion = finished.stream()
                .mapToLong(SegmentRecord::finishedVersion)
                .min()
                .orElse(Long.MAX_VALUE);
        long firstFinished = firstOffsetOf(finished);
        long next = log.start();
        for (SegmentRecord row : uploaded) {
            // Retention deletes a log from its start, so a deletion after a finished segment has another cause.
            if (isDeletedByBroker(row) && row.version() > oldestVersion && row.startOffset() < firstFinished) {
                next = Math.max(next, row.endOffset() + 1);
            }
        }
        // Stop at the first finished row, because the leader treats it as the log start and sends consumers there.
        return Math.max(log.start(), Math.min(next, firstFinished));
    }

    /**
     * Returns the offset after the consecutive segments, starting at {@code from}, that are older than {@code
     * retention.ms}.
     */
    private long afterOldSegments(long from, List<SegmentRecord> uploaded) {
        long next = from;
        for (SegmentRecord row : uploaded) {
            if (RetentionLimits.of(topic).hasExpired(row.maxTimestampMs(), now) && row.startOffset() <= next) {
                next = Math.max(next, row.endOffset() + 1);
            }
        }
        return next;
    }
}
