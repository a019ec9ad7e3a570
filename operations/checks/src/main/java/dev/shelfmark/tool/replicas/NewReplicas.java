package dev.shelfmark.tool.replicas;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.tool.support.cluster.ReplicaState.Kind;
import dev.shelfmark.tool.support.cluster.ReplicaSurvey;
import dev.shelfmark.tool.support.kafka.Replica;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Watches the replicas that the cure has added until they are whole, and notices those that stall. */
final class NewReplicas {

    /** A broker starts its replicas one after another, so this time begins anew whenever one of them becomes whole. */
    static final Duration STALL = Duration.ofMinutes(1);

    private record Join(Deadline ordinary, Deadline stalled) {}

    private final Ticker ticker;
    private final Map<Replica, Join> joins = new HashMap<>();
    private final Map<Integer, Deadline> busy = new HashMap<>();

    NewReplicas(Ticker ticker) {
        this.ticker = ticker;
    }

    void watch(Replica replica) {
        joins.putIfAbsent(replica, new Join(Deadline.in(ReplicaSurvey.JOIN_TIME, ticker), Deadline.in(STALL, ticker)));
    }

    /** Takes in a look at a partition, and returns its new replicas that are not whole yet. */
    List<Integer> joining(PartitionReplicas partition) {
        for (int broker : partition.replicas()) {
            Replica replica = new Replica(partition.name(), broker);
            if (partition.is(Kind.WHOLE, broker) || partition.canLead(broker)) {
                if (joins.remove(replica) != null) {
                    busy.put(broker, Deadline.in(STALL, ticker));
                }
            } else if (partition.need() == CureStep.CATCHING_UP
                    && partition.reassignment().adding().contains(broker)) {
                // An earlier run may have added it.
                watch(replica);
            }
        }
        return partition.replicasThat(broker -> joins.containsKey(new Replica(partition.name(), broker)));
    }

    /** Whether a replica that {@link #joining} has returned will not become whole. */
    boolean hasFailed(PartitionReplicas partition, int broker) {
        Join join = joins.get(new Replica(partition.name(), broker));
        // A replica that cannot be examined may have become whole, and may even be the only one.
        if (join == null || partition.is(Kind.UNEXAMINED, broker)) {
            return false;
        }
        if (partition.isInSync(broker) && partition.is(Kind.LATE, broker)) {
            return join.ordinary().passed();
        }
        return join.stalled().passed()
                && busy.getOrDefault(broker, join.stalled()).passed();
    }
}
