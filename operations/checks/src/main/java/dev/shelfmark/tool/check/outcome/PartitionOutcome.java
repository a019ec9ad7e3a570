package dev.shelfmark.tool.check.outcome;

import dev.shelfmark.tool.support.log.UploadProgress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How a tiered partition's uploads and retention were doing when a check looked.
 *
 * @param isCurrent false if the check could not look, in which case the backlogs are those of an earlier check
 * @param deletedStart the log start offset, for as long as its segment has seemed to be deleted already
 * @param withoutEpoch the offsets that are only tiered, for as long as the first of them has had no leader epoch
 */
public record PartitionOutcome(
        String topic,
        boolean isCurrent,
        Uploads uploads,
        Retention retention,
        Backlog deletedStart,
        Backlog withoutEpoch) {

    /**
     * What waits for its upload.
     *
     * @param firstWaiting what a later check needs to prove that {@code segment.ms} has closed a segment
     * @param lag null if a backlog cannot be seen, because the size of the leader's log is unknown
     */
    public record Uploads(
            Backlog backlog,
            UploadProgress.@Nullable FirstWaiting firstWaiting,
            @Nullable Duration lag,
            TimestampLookups lookups) {}

    /**
     * What the remote storage holds, and what waits for its deletion.
     *
     * @param remoteBytes -1 if unknown
     * @param oldestMs the newest timestamp in the oldest readable segment, or -1 if there is no such segment
     */
    public record Retention(Backlog backlog, Duration overdueFor, long remoteBytes, long oldestMs) {}

    /** Returns the outcome of a partition about which nothing is known. */
    static PartitionOutcome unknown(String topic) {
        return new PartitionOutcome(
                topic,
                false,
                new Uploads(Backlog.NONE, null, null, new TimestampLookups()),
                new Retention(Backlog.NONE, Duration.ZERO, -1, -1),
                Backlog.NONE,
                Backlog.NONE);
    }

    /** Keeps the backlogs for a later check, because they do not end when we cannot see them. */
    public PartitionOutcome outdated() {
        return new PartitionOutcome(topic, false, uploads, retention, deletedStart, withoutEpoch);
    }
}
