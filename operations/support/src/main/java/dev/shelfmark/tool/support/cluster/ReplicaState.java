package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Unknown;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.jspecify.annotations.Nullable;

/**
 * Whether a replica of a tiered partition could lead without losing records.
 *
 * @param start the replica's own log start offset, or -1 if it is unknown
 * @param why a clause that can follow "because", for a replica that is late or was not examined
 * @param cause why the replica or its leader has not answered, or null if both have
 */
public record ReplicaState(
        Kind kind, long start, String why, @Nullable Cause cause) {

    /** The possible states. */
    public enum Kind {
        /** It has a leader epoch for its log start offset, and starts no later than its leader. */
        WHOLE,
        /** It has no epoch because it holds no record: the log is new, has expired, or has not begun to join. */
        EMPTY,
        /** As the leader, it could not serve the partition's first records, and Kafka would delete them. */
        LATE,
        /** It or its leader has not answered, so it may be late. */
        UNEXAMINED
    }

    /**
     * Judges a replica by three answers, which must have been given in this order. Otherwise, records that arrive or
     * expire in between would make a healthy replica look late.
     *
     * @param end the end of the replica's log, which matters only if it has no epoch at its start
     * @param start the replica's log start offset
     * @param leader the leader's log start offset
     */
    static ReplicaState of(
            Answer<ListOffsetsResultInfo> end,
            Answer<ListOffsetsResultInfo> start,
            Answer<ListOffsetsResultInfo> leader) {
        Answer<ReplicaState> state = start.flatMap(own -> leader.flatMap(leaders -> judge(end, own, leaders.offset())));
        return state.known()
                .orElseGet(() -> unexamined(
                        start.map(ListOffsetsResultInfo::offset).orElse(-1L),
                        state.unknown().orElseThrow()));
    }

    private static Answer<ReplicaState> judge(
            Answer<ListOffsetsResultInfo> end, ListOffsetsResultInfo start, long leadersStart) {
        long own = start.offset();
        if (own > leadersStart) {
            String why = "its log starts at offset " + own + ", but its leader's at " + leadersStart;
            return Answer.of(new ReplicaState(Kind.LATE, own, why, null));
        }
        if (start.leaderEpoch().isPresent()) {
            return Answer.of(new ReplicaState(Kind.WHOLE, own, "", null));
        }
        return end.map(last -> last.offset() <= leadersStart
                ? new ReplicaState(Kind.EMPTY, own, "", null)
                : new ReplicaState(Kind.LATE, own, "it knows no leader epoch for the log start offset " + own, null));
    }

    static ReplicaState unexamined(long start, Unknown unknown) {
        return new ReplicaState(Kind.UNEXAMINED, start, unknown.why(), unknown.cause());
    }
}
