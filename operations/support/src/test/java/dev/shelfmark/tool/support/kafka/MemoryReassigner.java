package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Sets;
import dev.shelfmark.tool.support.kafka.MemoryReplicas.Log;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Reassigns as Kafka's controller does. The brokers follow only when somebody waits, one step at a time. */
public final class MemoryReassigner implements Reassigner {

    public final Map<TopicPartition, String> notes = new HashMap<>();

    /** The log that a new replica gets. It catches up unless it is among the {@link #stalling} brokers'. */
    public Function<Replica, Log> joins = replica -> Log.WHOLE;

    public final Set<Integer> stalling = new HashSet<>();

    public BiFunction<TopicPartition, Long, Reading> reads = (partition, offset) -> Reading.SERVED;

    /** Runs after each change that a client has made. */
    public Runnable onChange = () -> {};

    private final MemoryReplicas replicas;
    private final Map<TopicPartition, Reassignment> running = new HashMap<>();
    private final Map<TopicPartition, List<Integer>> targets = new HashMap<>();
    private final Set<Replica> removed = new HashSet<>();

    private final Set<Replica> joining = new HashSet<>();
    private int ticks;

    MemoryReassigner(MemoryReplicas replicas) {
        this.replicas = replicas;
    }

    public Assignment assignment(TopicPartition partition) {
        return Objects.requireNonNull(
                replicas.assignments(List.of(partition.topic())).get(partition));
    }

    @Override
    public Map<TopicPartition, Reassignment> reassignments() {
        return Map.copyOf(running);
    }

    @Override
    public void reassign(Map<TopicPartition, List<Integer>> wanted) {
        wanted.forEach((partition, target) -> {
            Assignment now = assignment(partition);
            Set<Integer> adding = new HashSet<>(
                    running.getOrDefault(partition, Reassignment.NONE).adding());
            for (int broker : Sets.difference(Set.copyOf(target), Set.copyOf(now.replicas()))) {
                adding.add(broker);
                // A broker that has not acted on the removal yet keeps its log.
                Replica replica = new Replica(partition, broker);
                if (!removed.remove(replica)) {
                    replicas.withoutLog.add(replica);
                }
            }
            Set<Integer> removing = Set.copyOf(Sets.difference(Set.copyOf(now.replicas()), Set.copyOf(target)));
            running.put(partition, new Reassignment(Set.copyOf(adding), removing));
            targets.put(partition, target);
            replicas.assign(
                    partition,
                    now.leader(),
                    Stream.concat(target.stream(), removing.stream()).toList(),
                    now.inSync());
            finishIfCaughtUp(partition);
            onChange.run();
        });
    }

    @Override
    public void cancel(TopicPartition partition) {
        Reassignment cancelled = running.get(partition);
        if (cancelled != null) {
            running.put(partition, new Reassignment(Set.of(), cancelled.adding()));
            targets.put(
                    partition,
                    assignment(partition).replicas().stream()
                            .filter(broker -> !cancelled.adding().contains(broker))
                            .toList());
            finishIfCaughtUp(partition);
            onChange.run();
        }
    }

    private void finishIfCaughtUp(TopicPartition partition) {
        Assignment now = assignment(partition);
        Reassignment reassignment = Objects.requireNonNull(running.get(partition));
        if (now.inSync().containsAll(reassignment.adding())) {
            List<Integer> target = Objects.requireNonNull(targets.remove(partition));
            Set<Integer> inSync = Set.copyOf(Sets.intersection(now.inSync(), Set.copyOf(target)));
            int leader = target.contains(now.leader())
                    ? now.leader()
                    : target.stream().filter(inSync::contains).findFirst().orElse(-1);
            replicas.assign(partition, leader, target, inSync);
            reassignment.removing().forEach(broker -> removed.add(new Replica(partition, broker)));
            running.remove(partition);
        }
    }

    /** Lets the brokers take their next step. */
    void advance() {
        if (++ticks % 3 == 0) {
            replicas.withoutLog.addAll(removed);
            removed.clear();
        }
        for (TopicPartition partition : new ArrayList<>(running.keySet())) {
            Assignment now = assignment(partition);
            Set<Integer> inSync = new HashSet<>(now.inSync());
            for (int broker : Objects.requireNonNull(running.get(partition)).adding()) {
                Replica replica = new Replica(partition, broker);
                if (replicas.withoutLog.remove(replica)) {
                    replicas.logs.put(replica, Log.LATE);
                    joining.add(replica);
                } else if (!stalling.contains(broker)) {
                    if (joining.remove(replica)) {
                        replicas.logs.put(replica, joins.apply(replica));
                    }
                    inSync.add(broker);
                }
            }
            replicas.assign(partition, now.leader(), now.replicas(), inSync);
            finishIfCaughtUp(partition);
        }
    }

    @Override
    public void electPreferredLeaders(Set<TopicPartition> partitions) {
        for (TopicPartition partition : partitions) {
            Assignment now = assignment(partition);
            if (now.inSync().contains(now.replicas().get(0))) {
                replicas.assign(partition, now.replicas().get(0), now.replicas(), now.inSync());
            }
            onChange.run();
        }
    }

    @Override
    public Reading read(TopicPartition partition, long offset) {
        return reads.apply(partition, offset);
    }

    @Override
    public Map<TopicPartition, String> notes() {
        return Map.copyOf(notes);
    }

    @Override
    public void putNotes(Map<TopicPartition, String> more) {
        more.forEach((partition, note) -> {
            notes.put(partition, note);
            onChange.run();
        });
    }

    @Override
    public void removeNotes(Set<TopicPartition> partitions) {
        partitions.forEach(partition -> {
            notes.remove(partition);
            onChange.run();
        });
    }
}
