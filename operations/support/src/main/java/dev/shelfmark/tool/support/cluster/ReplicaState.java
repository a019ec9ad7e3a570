package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.tool.support.kafka.Replicas.Answer;

/**
 * Whether a replica of a tiered partition could lead without losing records.
 *
 * @param start the replica's own log start offset, or -1 if it is unknown
 * @param why a clause that can follow "because", for a replica that is late or was not examined
 */
public record ReplicaState(Kind kind, long start, String why) {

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
    static ReplicaState of(Answer end, Answer start, Answer leader) {
        if (!start.isKnown() || !leader.isKnown()) {
            return new ReplicaState(Kind.UNEXAMINED, start.offset(), (start.isKnown() ? leader : start).whyUnknown());
        }
        if (start.offset() > leader.offset()) {
            return new ReplicaState(
                    Kind.LATE,
                    start.offset(),
                    "its log starts at offset " + start.offset() + ", but its leader's at " + leader.offset());
        }
        if (start.leaderEpoch() >= 0) {
            return new ReplicaState(Kind.WHOLE, start.offset(), "");
        }
        if (!end.isKnown()) {
            return new ReplicaState(Kind.UNEXAMINED, start.offset(), end.whyUnknown());
        }
        return end.offset() <= leader.offset()
                ? new ReplicaState(Kind.EMPTY, start.offset(), "")
                : new ReplicaState(
                        Kind.LATE,
                        start.offset(),
                        "it knows no leader epoch for the log start offset " + start.offset());
    }
}
