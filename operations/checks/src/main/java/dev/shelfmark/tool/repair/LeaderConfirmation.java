package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.cluster.Coverage;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.FetchProbe;
import java.util.List;

/**
 * Asks a leader whether offsets are really lost. The command may have been given a lagging copy of the bucket, whereas
 * the leader reads the bucket that counts.
 *
 * @param trustsBucket whether the operator's word replaces an answer that proves nothing
 */
record LeaderConfirmation(Brokers brokers, boolean trustsBucket) {

    /** Each marker costs a read from the bucket. */
    private static final int MOST_MARKERS = 20;

    /**
     * Returns whether a range counts as lost, or false if the leader serves it. Both ends are tried, because the range
     * may span many segments, and its beginning may just have expired.
     *
     * @param mustAnswer false while the partition's tiered storage is paused, so that the leader fails every remote read
     * @throws CommandException if the leader must answer, but confirms nothing
     */
    boolean isLost(Coverage.Gap gap, boolean mustAnswer) {
        List<FetchProbe> answers =
                List.of(brokers.fetch(gap.partition(), gap.start()), brokers.fetch(gap.partition(), gap.last()));
        if (answers.stream().anyMatch(FetchProbe::isServed)) {
            return false;
        }
        for (FetchProbe answer : answers) {
            if (answer.result() == FetchProbe.Result.UNKNOWN && mustAnswer && !trustsBucket) {
                throw CommandException.refused("the leader has not confirmed the loss of "
                                + gap + ", so nothing was changed. The reason is that "
                                + answer.detail())
                        .withSteps(List.of(
                                "If the leader cannot be asked, " + ClusterIdentity.CHECK_FIRST
                                        + ", and add --trust-bucket.",
                                "Otherwise, remove the cause, and run the same command again."));
            }
        }
        return true;
    }

    /**
     * Returns where the transaction markers begin that directly precede a gap, or else the gap's start. An application
     * that commits the offset after its last record stays in front of such markers, although it has read everything.
     */
    long startOfMarkersBefore(Coverage.Gap gap) {
        long start = gap.start();
        while (start > Math.max(0, gap.start() - MOST_MARKERS)
                && brokers.fetch(gap.partition(), start - 1).result() == FetchProbe.Result.MARKER) {
            start--;
        }
        return start;
    }

    /** Returns the error for a segment that seems to be lost, but that the leader serves. */
    static CommandException stillServed(Coverage.Gap gap) {
        return CommandException.refused("the leader still serves " + gap
                        + ", although this bucket lacks their objects, so nothing was changed")
                .withSteps(List.of(
                        "If the objects were deleted only just now, the storage plugin may have cached them. Copy the"
                                + " records to another topic while you can, and then move the leader.",
                        "Otherwise, run the command again with the bucket and the prefix that the brokers use."));
    }
}
