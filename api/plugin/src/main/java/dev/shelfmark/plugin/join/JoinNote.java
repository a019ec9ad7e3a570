package dev.shelfmark.plugin.join;

import dev.shelfmark.plugin.broker.ReplicaFolder;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;

/**
 * Remembers that a replica began to join from the remote tier. Kafka looks up a segment, truncates the local log to that
 * segment's end, and then writes the earlier leader epochs, which up to 4.4.0 it has yet to read from the bucket. If it skips
 * the last step, the replica is <em>late</em>. Kafka's files alone cannot show that, because a healthy log looks the same after
 * a compaction, or after a kill has set its log start offset back.
 *
 * <table>
 *   <caption>A replica that began to join at offset 500</caption>
 *   <tr><th>the log starts at<th>the epochs start at<th>is the replica held back?
 *   <tr><td>0<td>0<td>no
 *   <tr><td>0<td>15<td>no, because its join has read the epochs. Compaction has removed the first records
 *   <tr><td>0<td>500 or later<td>yes, because its join has left it late
 *   <tr><td>500<td>500<td>no, because the earlier records have expired or been deleted
 * </table>
 *
 * @param offset the lowest offset at which an attempt began. A later attempt must not replace it, because that attempt
 *     may concern the copy in another log directory
 * @param awaitedLocalStart where the latest attempt truncates the log
 * @param endOfAttempt when Kafka's files can be expected to show the latest attempt
 * @param endOfPatience when an unfinished join no longer counts as merely under way
 */
record JoinNote(long offset, long awaitedLocalStart, Deadline endOfAttempt, Deadline endOfPatience) {

    /** Longer than Kafka's pause between two attempts, but short because a kill can make an obsolete note look valid. */
    private static final Duration ATTEMPT = Duration.ofSeconds(2);

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    static JoinNote ofAttempt(long offset, Ticker ticker) {
        return new JoinNote(offset, offset, Deadline.in(ATTEMPT, ticker), Deadline.in(PATIENCE, ticker));
    }

    /** A restart has ended all attempts, so Kafka's files already show the result. */
    static JoinNote ofEarlierProcess(long offset, Ticker ticker) {
        Deadline now = Deadline.in(Duration.ZERO, ticker);
        return new JoinNote(offset, 0, now, now);
    }

    JoinNote followedBy(JoinNote next) {
        return new JoinNote(Math.min(offset, next.offset), next.awaitedLocalStart, next.endOfAttempt, endOfPatience);
    }

    boolean isLate(ReplicaFolder folder) {
        return folder.epochsStart() >= offset && folder.epochsStart() > folder.logStart();
    }

    /** A log that is not late proves nothing before Kafka has truncated it, or while a copy may still replace it. */
    boolean isObsoleteFor(ReplicaFolder folder) {
        return !isLate(folder) && !folder.isFuture() && folder.localStart() >= awaitedLocalStart;
    }
}
