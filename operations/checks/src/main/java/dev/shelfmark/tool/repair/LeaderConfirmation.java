package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.FetchProbe;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.log.Gap;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Asks a leader whether offsets are really lost. The command may have been given a lagging copy of the bucket, whereas
 * the leader reads the bucket that counts.
 */
final class LeaderConfirmation {

    private final Brokers brokers;
    private final boolean trustsBucket;

    /** @param trustsBucket whether the operator's word replaces an answer that proves nothing */
    LeaderConfirmation(Brokers brokers, boolean trustsBucket) {
        this.brokers = brokers;
        this.trustsBucket = trustsBucket;
    }

    /**
     * Returns whether a range counts as lost, or false if the leader serves it. Both ends are tried, because the range
     * may span many segments, and its beginning may just have expired.
     *
     * @param mustAnswer false while the partition's tiered storage is paused, so that the leader fails every remote read
     * @throws CommandException if the leader must answer, but confirms nothing
     */
    boolean isLost(Gap gap, boolean mustAnswer) {
        List<FetchProbe> answers = askForEnds(gap);
        boolean needsProof = mustAnswer && !trustsBucket;
        if (needsProof
                && !servesAny(gap, answers)
                && answers.stream().anyMatch(each -> each.result() == FetchProbe.Result.FAILED)) {
            if (!readsNeighbour(gap)) {
                throw unconfirmed(
                        gap, "the leader has not read a segment next to them either, so its bucket may be down");
            }
            // An outage may have ended just before the neighbour was read.
            answers = askForEnds(gap);
        }
        if (servesAny(gap, answers)) {
            return false;
        }
        for (FetchProbe answer : answers) {
            if (needsProof && answer.result() == FetchProbe.Result.UNKNOWN) {
                throw unconfirmed(gap, answer.detail());
            }
        }
        return true;
    }

    private List<FetchProbe> askForEnds(Gap gap) {
        return List.of(
                brokers.reads().fetch(gap.partition(), gap.start()),
                brokers.reads().fetch(gap.partition(), gap.last()));
    }

    /** A leader that passes the gap returns records too, but only those after it. */
    private static boolean servesAny(Gap gap, List<FetchProbe> answers) {
        return answers.stream().anyMatch(answer -> answer.firstOffset() < gap.end());
    }

    /** Whether the leader can read from its bucket at all. Records from its disk would not show that. */
    private boolean readsNeighbour(Gap gap) {
        TieredOffsets tiered = brokers.tieredOffsets(gap.partition()::equals).get(gap.partition());
        return tiered != null
                && LongStream.of(gap.end(), gap.start() - 1)
                        .filter(offset -> offset >= 0)
                        .anyMatch(offset ->
                                brokers.reads().fetch(gap.partition(), offset).firstOffset() < tiered.localStart());
    }

    private static CommandException unconfirmed(Gap gap, String why) {
        return CommandException.refused("the leader has not confirmed the loss of " + gap
                        + ", so nothing was changed. The reason is that " + why)
                .withSteps(List.of(
                        "If the leader cannot confirm it, " + ClusterIdentity.CHECK_FIRST + ", and add --trust-bucket.",
                        "Otherwise, remove the cause, and run the same command again."));
    }

    /** Returns the error for a segment that seems to be lost, but that the leader serves. */
    static CommandException stillServed(Gap gap) {
        return CommandException.refused("the leader still serves " + gap
                        + ", although this bucket lacks their objects, so nothing was changed")
                .withSteps(List.of(
                        "If the objects were deleted only just now, the storage plugin may have cached them. Copy the"
                                + " records to another topic while you can, and then move the leader.",
                        "Otherwise, run the command again with the bucket and the prefix that the brokers use."));
    }
}
