package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.retry.Ticker;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/** Asks single replicas about their logs, whether they lead or follow. This needs only Describe on the topics. */
public interface Replicas {

    /** Returns the partitions of those of the topics that exist. */
    Map<TopicPartition, Assignment> assignments(Collection<String> topics);

    /**
     * Asks each replica for an offset of its own log, with one request for each broker, and returns an entry for each.
     * A broker that has not answered within ten seconds is given up.
     *
     * @param kind {@link OffsetKind#END} gives the end of the log here, and not the high watermark
     */
    Map<Replica, Answer> ask(Set<Replica> replicas, OffsetKind kind);

    Reassigner reassigner();

    /** Returns the clock by which callers wait for replicas to change. */
    default Ticker ticker() {
        return Ticker.SYSTEM;
    }

    /**
     * What a replica has said about an offset.
     *
     * @param leaderEpoch -1 if the replica knows no epoch for the offset
     * @param whyUnknown a clause that can follow "because", or empty if the replica has answered
     */
    record Answer(long offset, int leaderEpoch, String whyUnknown) {

        /** How the reason ends if the broker has answered that it does not hold the partition. */
        public static final String NO_LOG = " has no log of the partition";

        public static Answer of(long offset, int leaderEpoch) {
            return new Answer(offset, leaderEpoch, "");
        }

        public static Answer unknown(String why) {
            return new Answer(-1, -1, why);
        }

        public boolean hasNoLog() {
            return whyUnknown.endsWith(NO_LOG);
        }

        public boolean isKnown() {
            return whyUnknown.isEmpty();
        }
    }
}
