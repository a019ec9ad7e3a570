package dev.shelfmark.tool.replicas;

import dev.shelfmark.tool.support.cluster.ReplicaState;
import dev.shelfmark.tool.support.cluster.ReplicaState.Kind;
import dev.shelfmark.tool.support.cluster.ReplicaSurvey;
import dev.shelfmark.tool.support.kafka.Assignment;
import dev.shelfmark.tool.support.kafka.Reassigner.Reassignment;
import dev.shelfmark.tool.support.kafka.Replica;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * One look at a partition, and the rules that decide its next step. A replica is removed only if it is late, a whole one
 * leads, and all that remain are in sync.
 *
 * @param saved the current assignment, if the cure has not changed the partition yet
 * @param running the brokers that run, with the best spare first
 */
record PartitionReplicas(
        TopicPartition name,
        ReplicaSurvey survey,
        Reassignment reassignment,
        SavedAssignment saved,
        long minInSync,
        List<Integer> running) {

    Assignment assignment() {
        return survey.assignment(name);
    }

    List<Integer> replicas() {
        return assignment().replicas();
    }

    int leader() {
        return assignment().leader();
    }

    /** The leader's log start offset, or -1 if it is unknown. */
    long start() {
        return state(leader()).start();
    }

    ReplicaState state(int broker) {
        return survey.state(new Replica(name, broker));
    }

    boolean is(Kind kind, int broker) {
        return state(broker).kind() == kind;
    }

    boolean isInSync(int broker) {
        return assignment().inSync().contains(broker);
    }

    /** An empty replica can be in sync only if the whole log is empty. */
    boolean canLead(int broker) {
        return isInSync(broker) && (is(Kind.WHOLE, broker) || is(Kind.EMPTY, broker));
    }

    List<Integer> replicasThat(Predicate<Integer> test) {
        return replicas().stream().filter(test).toList();
    }

    List<Integer> late() {
        return replicasThat(broker -> is(Kind.LATE, broker));
    }

    /** The replicas that the cure has removed, and not added back yet. */
    List<Integer> removed() {
        return saved.replicas().stream()
                .filter(broker -> !replicas().contains(broker))
                .toList();
    }

    Need need() {
        if (!saved.moved().containsAll(reassignment.adding()) || !saved.moved().containsAll(reassignment.removing())) {
            return isMovingOntoALateReplica() ? Need.CANCELLATION : Need.END_OF_REASSIGNMENT;
        }
        if (isBadlyLed() && reassignment.removing().isEmpty()) {
            return Need.ELECTION;
        }
        if (!reassignment.equals(Reassignment.NONE)) {
            return Need.CATCHING_UP;
        }
        if (!removed().isEmpty()) {
            return running.containsAll(removed()) ? Need.ADDING_BACK : Need.OTHER_REPLICAS;
        }
        return late().isEmpty() ? needWithoutLateReplicas() : needOfLateReplicas();
    }

    /** A late replica that was there before is as dangerous as a new one, if it stays while others go. */
    private boolean isMovingOntoALateReplica() {
        List<Integer> late = late();
        return late.stream().anyMatch(reassignment.adding()::contains)
                || (!reassignment.removing().containsAll(late) && !late.containsAll(reassignment.removing()));
    }

    private boolean isBadlyLed() {
        return (is(Kind.LATE, leader()) || is(Kind.LATE, replicas().get(0)))
                && replicas().stream().anyMatch(this::canLead);
    }

    private Need needWithoutLateReplicas() {
        if (!saved.replicas().stream().allMatch(this::canLead)) {
            return Need.OTHER_REPLICAS;
        }
        return replicas().equals(saved.replicas()) ? Need.NOTHING : Need.ORIGINAL_ORDER;
    }

    private Need needOfLateReplicas() {
        if (hasNoWholeReplica()) {
            boolean hasSpare = replicas().size() > saved.replicas().size();
            return spare().isPresent() && !hasSpare ? Need.ADDITIONAL_REPLICA : Need.GIVING_UP;
        }
        if (!canLead(leader()) || !awaited().isEmpty()) {
            return Need.OTHER_REPLICAS;
        }
        if (!isShortOfReplicas()) {
            return Need.REMOVAL;
        }
        if (spare().isPresent()) {
            return Need.SPARE_REPLICA;
        }
        // Producers lose nothing with a replica that is out of sync.
        return nextToRemove().stream().anyMatch(this::isInSync) ? Need.ANOTHER_BROKER : Need.REMOVAL;
    }

    boolean hasNoWholeReplica() {
        return !late().isEmpty()
                && replicas().stream().noneMatch(broker -> is(Kind.WHOLE, broker) || is(Kind.UNEXAMINED, broker));
    }

    boolean isShortOfReplicas() {
        return replicas().size() - nextToRemove().size()
                < Math.min(minInSync, saved.replicas().size());
    }

    /** Whether fewer than {@code min.insync.replicas} would be in sync without a replica that is in sync now. */
    boolean isNeededByProducers(int broker) {
        return isInSync(broker)
                && assignment().inSync().size()
                        <= Math.min(minInSync, saved.replicas().size());
    }

    /** The replicas that must be examined and in sync before the cure can go on. */
    List<Integer> awaited() {
        return Stream.concat(
                        replicasThat(broker -> !canLead(broker) && !is(Kind.LATE, broker)).stream(),
                        removed().stream().filter(broker -> !running.contains(broker)))
                .toList();
    }

    /** Replicas that are in sync go one at a time, so that new records lack only one copy. */
    List<Integer> nextToRemove() {
        List<Integer> stalled = late().stream().filter(late -> !isInSync(late)).toList();
        return stalled.isEmpty() ? late().stream().limit(1).toList() : stalled;
    }

    Optional<Integer> spare() {
        return running.stream()
                .filter(broker ->
                        !replicas().contains(broker) && !saved.replicas().contains(broker))
                .findFirst();
    }

    /** Returns the replicas with which the next step leaves the partition. */
    List<Integer> target() {
        return switch (need()) {
            // A leader that is whole stays, and the late replicas go last, so that Kafka turns to them last.
            case ELECTION ->
                replicas().stream()
                        .sorted(Comparator.comparing((Integer broker) -> !canLead(broker))
                                .thenComparing(broker -> is(Kind.LATE, broker))
                                .thenComparing(broker -> broker != leader()))
                        .toList();
            case SPARE_REPLICA, ADDITIONAL_REPLICA -> with(spare().stream().toList());
            // One at a time, because the cancellation of a stalled join removes all replicas that are being added.
            case ADDING_BACK -> with(removed().subList(0, 1));
            case REMOVAL -> replicasThat(broker -> !nextToRemove().contains(broker));
            case ORIGINAL_ORDER -> saved.replicas();
            default -> replicas();
        };
    }

    private List<Integer> with(List<Integer> added) {
        return Stream.concat(replicas().stream(), added.stream()).toList();
    }
}
