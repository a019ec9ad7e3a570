package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.retry.Ticker;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.TopicPartition;

/** Asks single replicas about their logs, whether they lead or follow. This needs only Describe on the topics. */
public interface Replicas {

    /**
     * Returns the partitions of these topics. A topic is left out only if the brokers agree that it does not exist.
     *
     * @throws CommandException if they keep disagreeing
     */
    Map<TopicPartition, Assignment> assignments(Collection<String> topics);

    /**
     * Asks each replica for an offset of its own log, with one request for each broker, and returns an entry for each.
     * A broker that has not answered within ten seconds is given up.
     *
     * @param kind {@link OffsetKind#END} gives the end of the log here, and not the high watermark
     */
    Map<Replica, Answer<ListOffsetsResultInfo>> ask(Set<Replica> replicas, OffsetKind kind);

    Reassigner reassigner();

    /** Returns the clock by which callers wait for replicas to change. */
    default Ticker ticker() {
        return Ticker.SYSTEM;
    }
}
