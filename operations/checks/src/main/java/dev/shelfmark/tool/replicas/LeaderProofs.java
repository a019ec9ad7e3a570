package dev.shelfmark.tool.replicas;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import dev.shelfmark.tool.support.kafka.Reassigner;
import dev.shelfmark.tool.support.kafka.Reassigner.Reading;
import dev.shelfmark.tool.support.kafka.Replica;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Lets a whole leader prove itself by serving the partition's first record, before any other replica is removed. */
final class LeaderProofs {

    /** An expiry can overtake a read, and a broker that lacks the bucket would let each of its partitions time out. */
    private static final int MOST_FAILURES = 3;

    private final Reassigner reassigner;
    private final Partitions partitions;
    private final Set<Replica> proven = new HashSet<>();
    private final List<PartitionReplicas> moved = new ArrayList<>();
    private final Multiset<Replica> refusals = HashMultiset.create();
    private final Multiset<Integer> timeouts = HashMultiset.create();

    LeaderProofs(Reassigner reassigner, Partitions partitions) {
        this.reassigner = reassigner;
        this.partitions = partitions;
    }

    boolean isDue(PartitionReplicas partition) {
        CureStep need = partition.need();
        return need != CureStep.ELECTION
                && partition.canLead(partition.leader())
                && (partition.saved().unservedStart() >= 0
                        || (need == CureStep.REMOVAL && !proven.contains(leaderOf(partition))));
    }

    /** Returns why the cure of the partition must stop; empty if the leader has passed, or gets another attempt. */
    Optional<Setback> attempt(PartitionReplicas partition) {
        long noted = partition.saved().unservedStart();
        if (noted >= 0 && partition.start() > noted) {
            moved.add(partition);
            return Optional.of(Setback.movedStart(partition));
        }
        long offset = noted >= 0 ? noted : partition.start();
        Reading reading = timeouts.count(partition.leader()) < MOST_FAILURES
                ? reassigner.read(partition.name(), offset)
                : Reading.FAILED;
        if (reading == Reading.SERVED) {
            proven.add(leaderOf(partition));
            timeouts.setCount(partition.leader(), 0);
            settle(partition);
            return Optional.empty();
        }
        if (reading == Reading.FAILED) {
            timeouts.add(partition.leader());
        } else if (refusals.add(leaderOf(partition), 1) + 1 < MOST_FAILURES) {
            return Optional.empty();
        }
        return Optional.of(Setback.notServed(partition, offset));
    }

    /** Nothing brings a start back, so once the operator has been told, the next run goes on from the new one. */
    void settleMovedStarts() {
        moved.forEach(this::settle);
    }

    private void settle(PartitionReplicas partition) {
        if (partition.saved().unservedStart() >= 0) {
            partitions.save(Map.of(partition.name(), partition.saved().withUnservedStart(-1)));
        }
    }

    private static Replica leaderOf(PartitionReplicas partition) {
        return new Replica(partition.name(), partition.leader());
    }
}
