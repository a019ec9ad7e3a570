package dev.shelfmark.tool.replicas;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.FetchProbe;
import dev.shelfmark.tool.support.kafka.FetchProbe.Result;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.Replica;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.TopicPartition;

/** Lets a whole leader prove itself by serving the partition's first record, before any other replica is removed. */
final class LeaderProofs {

    /** A new leader needs a moment before it reads from the bucket, and an expiry can overtake a read. */
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** A broker that waits for the bucket would let each of its partitions time out. */
    private static final int MOST_TIMEOUTS = 3;

    private final Brokers brokers;
    private final Set<Replica> proven = new HashSet<>();
    private final Set<TopicPartition> moved = new HashSet<>();
    private final Map<Replica, Deadline> failing = new HashMap<>();
    private final Multiset<Integer> timeouts = HashMultiset.create();

    LeaderProofs(Brokers brokers) {
        this.brokers = brokers;
    }

    boolean isDue(PartitionReplicas partition) {
        CureStep need = partition.need();
        return need != CureStep.ELECTION
                && partition.canLead(partition.leader())
                && (partition.saved().unservedStart() >= 0
                        || (need == CureStep.REMOVAL && !proven.contains(leaderOf(partition))));
    }

    /** Returns why the cure of the partition must stop; empty if the leader has passed, or gets another attempt. */
    Optional<Setback> attempt(PartitionReplicas partition, Consumer<PartitionReplicas> served) {
        long noted = partition.saved().unservedStart();
        if (noted >= 0 && partition.start() > noted) {
            moved.add(partition.name());
            return Optional.of(Setback.movedStart(partition));
        }
        long offset = noted >= 0 ? noted : partition.start();
        if (timeouts.count(partition.leader()) >= MOST_TIMEOUTS) {
            return Optional.of(Setback.notServed(partition, offset, "its reads of other partitions have timed out"));
        }
        FetchProbe answer = brokers.reads().fetch(partition.id(), offset);
        if (answer.result() == Result.SERVED
                || (answer.result() == Result.PASSED && !mayHoldLastCopy(partition, answer))) {
            proven.add(leaderOf(partition));
            timeouts.setCount(partition.leader(), 0);
            served.accept(partition);
            return Optional.empty();
        }
        Deadline patience = Deadline.in(PATIENCE, brokers.replicas().ticker());
        if (!failing.computeIfAbsent(leaderOf(partition), first -> patience).passed()) {
            return Optional.empty();
        }
        timeouts.add(partition.leader(), answer.result() == Result.UNKNOWN ? 1 : 0);
        return Optional.of(
                answer.result() == Result.PASSED
                        ? Setback.passed(partition, offset, answer.firstOffset())
                        : Setback.notServed(partition, offset, answer.detail()));
    }

    /**
     * A leader passes the start of a topic that was once compacted, but also a first segment that is lost. That matters
     * only if a late replica's disk reaches further back than both the answer and the leader's disk.
     */
    private boolean mayHoldLastCopy(PartitionReplicas partition, FetchProbe passed) {
        Set<Replica> asked = new HashSet<>(Set.of(leaderOf(partition)));
        partition.late().forEach(broker -> asked.add(new Replica(partition.name(), broker)));
        Map<Replica, Long> disks = Maps.transformValues(
                brokers.replicas().ask(asked, OffsetKind.LOCAL_START),
                start -> start.map(ListOffsetsResultInfo::offset).orElse(-1L));
        long earliest = Collections.min(disks.values());
        return earliest < 0 || earliest < Math.min(passed.firstOffset(), disks.getOrDefault(leaderOf(partition), -1L));
    }

    /** Whether an attempt has found that the log no longer has the start from before the election. */
    boolean isStartGone(PartitionReplicas partition) {
        return moved.contains(partition.name());
    }

    private static Replica leaderOf(PartitionReplicas partition) {
        return new Replica(partition.name(), partition.leader());
    }
}
