package dev.shelfmark.tool.replicas;

import com.google.common.collect.Sets;
import dev.shelfmark.tool.support.cluster.ReplicaState;
import dev.shelfmark.tool.support.cluster.ReplicaState.Kind;
import dev.shelfmark.tool.support.cluster.ReplicaSurvey;
import dev.shelfmark.tool.support.kafka.Assignment;
import dev.shelfmark.tool.support.kafka.Reassigner.Reassignment;
import dev.shelfmark.tool.support.kafka.Replica;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/**
 * One look at a partition, and the rules that decide its next step. A replica is removed only if it is late, a whole one
 * leads, all that remain are in sync, and it can return without being electable while it is empty.
 *
 * @param saved the current assignment, if the cure has not changed the partition yet
 * @param running the brokers that run and answer, with the best spare first
 */
record PartitionReplicas(
        TopicPartition name,
        ReplicaSurvey survey,
        Reassignment reassignment,
        SavedAssignment saved,
        long minInSync,
        Set<Integer> registered,
        List<Integer> running,
        Set<Integer> cordoned) {

    Assignment assignment() {
        return survey.assignment(name);
    }

    TopicIdPartition id() {
        return new TopicIdPartition(assignment().topicId(), name);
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

    /** Kafka remembers an eligible leader even across its removal, and would take its new, empty log for complete. */
    private boolean isEligible(int broker) {
        return assignment().eligible().contains(broker);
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

    /** The brokers that hold a replica or are to get theirs back, and that pass the test. */
    List<Integer> brokersThat(Predicate<Integer> test) {
        return with(removed()).stream().filter(test).sorted().toList();
    }

    boolean isDown(int broker) {
        return !running.contains(broker);
    }

    CureStep need() {
        CureStep step = needWithoutCordons();
        List<Integer> named = step == CureStep.REMOVAL ? replicas() : target(step);
        return step.reassigns() && named.stream().anyMatch(cordoned::contains) ? CureStep.UNCORDONING : step;
    }

    private CureStep needWithoutCordons() {
        if (isDown(leader())) {
            return CureStep.OTHER_REPLICAS;
        }
        if (!saved.moved().containsAll(reassignment.adding()) || !saved.moved().containsAll(reassignment.removing())) {
            return isMovingOntoALateReplica() ? CureStep.CANCELLATION : waiting(CureStep.END_OF_REASSIGNMENT);
        }
        if (isBadlyLed() && reassignment.removing().isEmpty()) {
            return CureStep.ELECTION;
        }
        if (isMoving()) {
            return waiting(CureStep.CATCHING_UP);
        }
        if (!removed().isEmpty()) {
            return needOfRemovedReplicas();
        }
        return late().isEmpty() ? needWithoutLateReplicas() : needOfLateReplicas();
    }

    /** Waiting is of no use if the reassignment lacks only a broker that is down. */
    private CureStep waiting(CureStep step) {
        boolean isStuck = replicas().stream()
                        .anyMatch(broker ->
                                isDown(broker) && !reassignment.removing().contains(broker))
                && reassignment.adding().stream().allMatch(broker -> isInSync(broker) || isDown(broker));
        return isStuck ? CureStep.OTHER_REPLICAS : step;
    }

    /** Before 4.3, Kafka finishes no reassignment while any replica is out of sync, even if the new ones have joined. */
    private boolean isMoving() {
        boolean hasJoined = reassignment.removing().isEmpty()
                && reassignment.adding().stream().allMatch(this::canLead)
                && !assignment().inSync().containsAll(replicas());
        return !reassignment.equals(Reassignment.NONE) && !hasJoined;
    }

    /**
     * A late replica that was there before is as dangerous as a new one, if it stays while others go. However, a whole
     * leader can spare a broker that is down.
     */
    private boolean isMovingOntoALateReplica() {
        List<Integer> late = late();
        boolean removesWholeOne = reassignment.removing().stream()
                .anyMatch(broker -> !late.contains(broker) && !(isDown(broker) && canLead(leader())));
        // Kafka refuses a cancellation that would leave no replica in sync.
        return !reassignment.adding().containsAll(assignment().inSync())
                && (late.stream().anyMatch(reassignment.adding()::contains)
                        || (removesWholeOne && !reassignment.removing().containsAll(late)));
    }

    private CureStep needOfRemovedReplicas() {
        if (removed().stream().allMatch(this::isDown)) {
            return CureStep.OTHER_REPLICAS;
        }
        // Kafka forgets the eligible leaders as soon as enough replicas are in sync.
        return nextToReturn().isPresent() ? CureStep.ADDING_BACK : borrowing();
    }

    private CureStep borrowing() {
        return spare().isPresent() ? CureStep.SPARE_REPLICA : CureStep.ANOTHER_BROKER;
    }

    private boolean isBadlyLed() {
        return (is(Kind.LATE, leader()) || is(Kind.LATE, replicas().get(0)))
                && replicas().stream().anyMatch(this::canLead);
    }

    private CureStep needWithoutLateReplicas() {
        if (!saved.replicas().stream().allMatch(this::canLead)) {
            return CureStep.OTHER_REPLICAS;
        }
        return replicas().equals(saved.replicas()) ? CureStep.NOTHING : CureStep.ORIGINAL_ORDER;
    }

    private CureStep needOfLateReplicas() {
        if (hasNoWholeReplica()) {
            if (replicas().size() > saved.replicas().size() || otherBrokers().isEmpty()) {
                return CureStep.GIVING_UP;
            }
            return spare().isPresent() ? CureStep.ADDITIONAL_REPLICA : CureStep.ANOTHER_BROKER;
        }
        if (!canLead(leader()) || !awaited().isEmpty()) {
            return CureStep.OTHER_REPLICAS;
        }
        // Without a spare, a replica that cannot be elected may still go, because producers lose nothing with it.
        boolean isElectable = nextToRemove().stream().anyMatch(broker -> isInSync(broker) || isEligible(broker));
        return isShortOfReplicas() && (isElectable || spare().isPresent()) ? borrowing() : CureStep.REMOVAL;
    }

    boolean hasNoWholeReplica() {
        return !late().isEmpty()
                && replicas().stream().noneMatch(broker -> is(Kind.WHOLE, broker) || is(Kind.UNEXAMINED, broker));
    }

    boolean isShortOfReplicas() {
        return replicas().size() - nextToRemove().size()
                < Math.min(minInSync, saved.replicas().size());
    }

    /** Whether the replica is one of the last {@code min.insync.replicas} that have been in sync. */
    boolean isNeededByProducers(int broker) {
        return isEligible(broker)
                || (isInSync(broker)
                        && assignment().inSync().size()
                                <= Math.min(minInSync, saved.replicas().size()));
    }

    /** The replicas that must be examined and in sync before the cure can go on. */
    List<Integer> awaited() {
        return brokersThat(broker ->
                isDown(broker) || (replicas().contains(broker) && !canLead(broker) && !is(Kind.LATE, broker)));
    }

    /** Replicas that are in sync go one at a time, so that new records lack only one copy. */
    List<Integer> nextToRemove() {
        List<Integer> stalled = late().stream().filter(late -> !isInSync(late)).toList();
        return stalled.isEmpty() ? late().stream().limit(1).toList() : stalled;
    }

    /** One at a time, because the cancellation of a stalled join removes all replicas that are being added. */
    Optional<Integer> nextToReturn() {
        return removed().stream()
                .filter(broker -> !isDown(broker) && !isEligible(broker))
                .findFirst();
    }

    Optional<Integer> spare() {
        return candidates().filter(broker -> !saved.replicas().contains(broker)).findFirst();
    }

    /** The brokers that could take a replica, now or once they have been started or uncordoned. */
    List<Integer> otherBrokers() {
        return registered.stream()
                .filter(broker -> !replicas().contains(broker) && !isEligible(broker))
                .sorted()
                .toList();
    }

    private Stream<Integer> candidates() {
        return running.stream()
                .filter(broker -> !replicas().contains(broker) && !cordoned.contains(broker) && !isEligible(broker));
    }

    /**
     * The replicas that we advise if the brokers that are down are gone for good. A stalled replica goes too, because
     * the reassignment would wait for it. New ones must wait until no replica is late, because only then can the
     * operator repeat a reassignment that has stalled.
     */
    List<Integer> withoutDownBrokers() {
        List<Integer> kept = target(CureStep.ELECTION).stream()
                .filter(broker -> !isDown(broker) && (isInSync(broker) || !is(Kind.LATE, broker)))
                .toList();
        // During somebody else's reassignment, the list also holds the replicas that are leaving.
        int wanted = saved.replicas().size()
                - Sets.difference(reassignment.removing(), saved.moved()).size();
        int missing = canLead(leader()) && late().isEmpty() ? Math.max(0, wanted - kept.size()) : 0;
        return Stream.concat(kept.stream(), candidates().limit(missing)).toList();
    }

    /** Returns the replicas with which a step leaves the partition. */
    List<Integer> target(CureStep step) {
        return switch (step) {
            // A leader that is whole stays, and the late replicas go last, so that Kafka turns to them last.
            case ELECTION ->
                replicas().stream()
                        .sorted(Comparator.comparing((Integer broker) -> !canLead(broker))
                                .thenComparing(broker -> is(Kind.LATE, broker))
                                .thenComparing(broker -> broker != leader()))
                        .toList();
            case SPARE_REPLICA, ADDITIONAL_REPLICA -> with(spare().stream().toList());
            case ADDING_BACK -> with(nextToReturn().stream().toList());
            case REMOVAL -> replicasThat(broker -> !nextToRemove().contains(broker));
            case ORIGINAL_ORDER -> saved.replicas();
            default -> replicas();
        };
    }

    private List<Integer> with(List<Integer> added) {
        return Stream.concat(replicas().stream(), added.stream()).toList();
    }
}
