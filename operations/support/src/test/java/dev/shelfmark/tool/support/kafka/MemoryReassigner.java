package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MemoryReplicas.Log;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Reassigns as Kafka's controller does. The brokers follow only when somebody waits, one step at a time. */
public final class MemoryReassigner implements Reassigner {

    public final Map<TopicPartition, String> notes = new HashMap<>();

    /** The log that a new replica gets. It catches up unless it is among the {@link #stalling} brokers'. */
    public Function<Replica, Log> joins = replica -> Log.WHOLE;

    public final Set<Integer> stalling = new HashSet<>();

    /** Runs after each change that a client has made. */
    public Runnable onChange = () -> {};

    /** The brokers whose log directories are all cordoned. */
    public final Set<Integer> cordoned = new HashSet<>();

    /**
     * Kafka 3.9 has no eligible leader replicas. Like every release before 4.3, it also finishes a reassignment only
     * when all its replicas are in sync.
     */
    public boolean isKafka39;

    /** The topics whose offsets this login may neither commit nor remove. */
    public final Set<String> unreadable = new HashSet<>();

    /** Whether this login may not describe the group that has the notes. */
    public boolean hidesNotes;

    private final MemoryReplicas replicas;
    private final Map<TopicPartition, Reassignment> running = new HashMap<>();
    private final Set<Replica> removed = new HashSet<>();
    private final Set<Replica> joining = new HashSet<>();
    private final Set<Replica> withoutEpochs = new HashSet<>();

    /** The replicas that were in sync when their broker stopped, and will catch up when it is back. */
    private final Set<Replica> interrupted = new HashSet<>();

    private int ticks;

    MemoryReassigner(MemoryReplicas replicas) {
        this.replicas = replicas;
    }

    public Assignment assignment(TopicPartition partition) {
        return Objects.requireNonNull(
                replicas.atTheController(List.of(partition.topic())).get(partition));
    }

    private boolean isUp(int broker) {
        return replicas.brokers.registered.getOrDefault(broker, false);
    }

    /** Stops a broker, which stays registered. */
    public void stop(int broker) {
        replicas.brokers.registered.put(broker, false);
        replicas.silent.add(broker);
        Map.copyOf(replicas.assigned).forEach((partition, now) -> {
            if (now.inSync().contains(broker)) {
                interrupted.add(new Replica(partition, broker));
                boolean staysInSync = isKafka39 && now.inSync().size() == 1;
                commit(
                        partition,
                        now.replicas(),
                        staysInSync ? now.inSync() : Sets.difference(now.inSync(), Set.of(broker)));
            }
        });
    }

    /** Stops a broker and unregisters it. */
    public void decommission(int broker) {
        stop(broker);
        replicas.brokers.registered.remove(broker);
    }

    public void start(int broker) {
        replicas.brokers.registered.put(broker, true);
        replicas.silent.remove(broker);
        Map.copyOf(replicas.assigned).forEach((partition, now) -> commit(partition, now.replicas(), now.inSync()));
    }

    /** Gives a partition a single replica with a new log, as the deletion and restore of its topic would. */
    public void recreate(TopicPartition partition, int broker) {
        running.remove(partition);
        notes.remove(partition);
        joining.removeIf(replica -> replica.partition().equals(partition));
        interrupted.removeIf(replica -> replica.partition().equals(partition));
        replicas.assign(partition, broker);
    }

    /** Lets the followers that have fallen behind return to the ISR when somebody waits. */
    public void catchUp(TopicPartition partition) {
        Assignment now = assignment(partition);
        without(now.replicas(), now.inSync()).forEach(broker -> interrupted.add(new Replica(partition, broker)));
    }

    /** Lets a follower drop out of sync, as a stalled one does. */
    public void fallBehind(TopicPartition partition, int broker) {
        Assignment now = assignment(partition);
        commit(partition, now.replicas(), Sets.difference(now.inSync(), Set.of(broker)));
    }

    @Override
    public Map<TopicPartition, Reassignment> reassignments() {
        return Map.copyOf(running);
    }

    @Override
    public Map<Integer, Boolean> cordons() {
        return Maps.toMap(
                Sets.filter(replicas.brokers.registered.keySet(), id -> isUp(id) && !replicas.silent.contains(id)),
                cordoned::contains);
    }

    @Override
    public Map<TopicPartition, String> reassign(Map<TopicPartition, List<Integer>> wanted) {
        Map<TopicPartition, String> refusals = new HashMap<>();
        wanted.forEach((partition, target) -> target.stream()
                .filter(broker -> cordoned.contains(broker) || !replicas.brokers.registered.containsKey(broker))
                .findFirst()
                .ifPresentOrElse(
                        broker -> refusals.put(partition, "the assignment includes broker " + broker),
                        () -> begin(partition, target)));
        return refusals;
    }

    /** The replicas that an earlier reassignment adds or removes are replaced only if the new one has some. */
    private void begin(TopicPartition partition, List<Integer> target) {
        Assignment now = assignment(partition);
        Reassignment earlier = running.getOrDefault(partition, Reassignment.NONE);
        Set<Integer> adding = Set.copyOf(Sets.difference(Set.copyOf(target), Set.copyOf(now.replicas())));
        Set<Integer> removing = Set.copyOf(Sets.difference(Set.copyOf(now.replicas()), Set.copyOf(target)));
        for (int broker : adding) {
            // A broker that has not acted on the removal yet keeps its log.
            Replica replica = new Replica(partition, broker);
            if (!removed.remove(replica)) {
                replicas.withoutLog.add(replica);
            }
            joining.add(replica);
        }
        running.put(
                partition,
                new Reassignment(
                        adding.isEmpty() ? earlier.adding() : adding,
                        removing.isEmpty() ? earlier.removing() : removing));
        running.remove(partition, Reassignment.NONE);
        commit(
                partition,
                Stream.concat(target.stream(), removing.stream().sorted()).toList(),
                now.inSync());
        onChange.run();
    }

    @Override
    public Map<TopicPartition, String> cancel(TopicPartition partition) {
        Reassignment cancelled = running.get(partition);
        if (cancelled != null) {
            Assignment now = assignment(partition);
            Set<Integer> inSync = Sets.difference(now.inSync(), cancelled.adding());
            if (inSync.isEmpty()) {
                return Map.of(partition, "it would require an unclean leader election");
            }
            running.remove(partition);
            commit(partition, without(now.replicas(), cancelled.adding()), inSync);
            onChange.run();
        }
        return Map.of();
    }

    private static List<Integer> without(List<Integer> brokers, Set<Integer> unwanted) {
        return brokers.stream().filter(broker -> !unwanted.contains(broker)).toList();
    }

    /** As with any change of a partition, the controller finishes its reassignment if it can, and finds a leader. */
    private void commit(TopicPartition partition, List<Integer> wanted, Set<Integer> wantedInSync) {
        Assignment before = assignment(partition);
        List<Integer> brokers = wanted;
        Set<Integer> inSync = wantedInSync;
        Reassignment reassignment = running.get(partition);
        if (reassignment != null && isFinished(reassignment, brokers, inSync)) {
            running.remove(partition);
            brokers = without(brokers, reassignment.removing());
            inSync = Sets.difference(inSync, reassignment.removing());
        }
        for (int broker : without(before.replicas(), Set.copyOf(brokers))) {
            Replica replica = new Replica(partition, broker);
            removed.add(replica);
            joining.remove(replica);
            interrupted.remove(replica);
        }
        // Kafka does not take a removed replica out of this set.
        Set<Integer> eligible = isKafka39 || inSync.size() >= minInSync(before, partition)
                ? Set.of()
                : Sets.difference(Sets.union(before.eligible(), before.inSync()), inSync);
        Set<Integer> electable = inSync.isEmpty() ? eligible : inSync;
        int leader = Stream.concat(Stream.of(before.leader()).filter(brokers::contains), brokers.stream())
                .filter(broker -> electable.contains(broker) && isUp(broker))
                .findFirst()
                .orElse(-1);
        inSync = leader < 0 ? inSync : Sets.union(inSync, Set.of(leader));
        replicas.assigned.put(
                partition,
                new Assignment(
                        before.topicId(),
                        leader,
                        brokers,
                        Set.copyOf(inSync),
                        Set.copyOf(Sets.difference(eligible, inSync))));
    }

    private boolean isFinished(Reassignment reassignment, List<Integer> brokers, Set<Integer> inSync) {
        Set<Integer> remaining = Sets.difference(inSync, reassignment.removing());
        boolean awaitsAll = isKafka39
                || reassignment.adding().size() < reassignment.removing().size();
        return !remaining.isEmpty()
                && (isKafka39 || remaining.containsAll(reassignment.adding()))
                && (!awaitsAll || remaining.containsAll(without(brokers, reassignment.removing())));
    }

    /** The controller limits the setting by the number of replicas of the topic's first partition. */
    private long minInSync(Assignment assignment, TopicPartition partition) {
        return Math.min(
                Objects.requireNonNull(replicas.brokers.topics.get(assignment.topicId()))
                        .minInSyncReplicas(),
                assignment(new TopicPartition(partition.topic(), 0)).replicas().size());
    }

    /** Lets the brokers take their next step. */
    void advance() {
        if (++ticks % 3 == 0) {
            Set<Replica> noticed = Set.copyOf(Sets.filter(removed, replica -> isUp(replica.broker())));
            replicas.withoutLog.addAll(noticed);
            removed.removeAll(noticed);
        }
        for (Replica replica : new TreeSet<>(Sets.union(joining, interrupted))) {
            Assignment now = replicas.atTheController(
                            List.of(replica.partition().topic()))
                    .get(replica.partition());
            if (now == null || now.leader() < 0 || !isUp(replica.broker())) {
                continue;
            }
            if (replicas.withoutLog.remove(replica)) {
                replicas.logs.put(replica, Log.LATE);
                withoutEpochs.add(replica);
            } else if (interrupted.remove(replica) || !stalling.contains(replica.broker())) {
                if (withoutEpochs.remove(replica)) {
                    replicas.logs.put(replica, joins.apply(replica));
                }
                joining.remove(replica);
                commit(replica.partition(), now.replicas(), Sets.union(now.inSync(), Set.of(replica.broker())));
            }
        }
    }

    @Override
    public void electPreferredLeaders(Set<TopicPartition> partitions) {
        for (TopicPartition partition : partitions) {
            Assignment now = assignment(partition);
            int preferred = now.replicas().get(0);
            if (now.inSync().contains(preferred) && isUp(preferred)) {
                replicas.assigned.put(
                        partition,
                        new Assignment(now.topicId(), preferred, now.replicas(), now.inSync(), now.eligible()));
            }
            onChange.run();
        }
    }

    @Override
    public Map<TopicPartition, String> notes() {
        if (hidesNotes) {
            throw CommandException.kafka("not authorized to describe the group " + GROUP, null);
        }
        return Map.copyOf(notes);
    }

    @Override
    public Map<TopicPartition, String> putNotes(Map<TopicPartition, String> more) {
        Map<TopicPartition, String> refusals = new HashMap<>();
        more.forEach((partition, note) -> {
            if (unreadable.contains(partition.topic())) {
                refusals.put(partition, "not authorized");
            } else {
                notes.put(partition, note);
                onChange.run();
            }
        });
        return refusals;
    }

    @Override
    public Map<TopicPartition, String> removeNotes(Set<TopicPartition> partitions) {
        Map<TopicPartition, String> refusals = new HashMap<>();
        for (TopicPartition partition : partitions) {
            if (unreadable.contains(partition.topic())) {
                refusals.put(partition, "not authorized");
            } else {
                notes.remove(partition);
                onChange.run();
            }
        }
        return refusals;
    }
}
