package dev.shelfmark.tool.support.cluster;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.cluster.ReplicaState.Kind;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Assignment;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.Replica;
import dev.shelfmark.tool.support.kafka.Replicas;
import dev.shelfmark.tool.support.kafka.Unknown;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the late replicas of tiered topics by asking every replica where its log starts. This needs neither the plugin
 * nor a database. If all replicas are whole, it takes one request for each broker.
 */
public final class ReplicaSurvey {

    /** An ordinary join looks late until it has read its epochs from the bucket, so a suspect gets this long. */
    public static final Duration JOIN_TIME = Duration.ofSeconds(10);

    private static final Duration PAUSE = Duration.ofSeconds(1);
    private static final Answer<ListOffsetsResultInfo> NOT_ASKED =
            new Unknown(Cause.FAILED, "its log has changed while it was examined").answer();

    private final Map<TopicPartition, Assignment> assignments = new HashMap<>();
    private final Map<Replica, ReplicaState> states = new HashMap<>();

    private ReplicaSurvey() {}

    /**
     * Examines the wanted partitions of these topics, and waits up to {@link #JOIN_TIME} if a replica looks late.
     *
     * @param known replicas that an earlier survey has found late. We do not wait for them again, and they stay late
     *     until an answer proves otherwise
     */
    public static ReplicaSurvey of(
            Brokers brokers, Collection<String> topics, Predicate<TopicPartition> wanted, Set<Replica> known) {
        ReplicaSurvey survey = new ReplicaSurvey();
        if (!topics.isEmpty()) {
            Replicas replicas = brokers.replicas();
            survey.look(replicas, topics, wanted);
            survey.awaitJoins(replicas, known);
            known.forEach(replica -> survey.states.computeIfPresent(replica, (same, state) -> stillLate(state)));
        }
        return survey;
    }

    /** Examines these partitions at once, so a replica that is joining can look late. */
    public static ReplicaSurvey withoutWaiting(Replicas replicas, Set<TopicPartition> partitions) {
        ReplicaSurvey survey = new ReplicaSurvey();
        survey.look(
                replicas,
                partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet()),
                partitions::contains);
        return survey;
    }

    private static ReplicaState stillLate(ReplicaState state) {
        return state.kind() == Kind.UNEXAMINED
                ? new ReplicaState(
                        Kind.LATE,
                        state.start(),
                        "it was late when it last answered, and " + state.why(),
                        state.cause())
                : state;
    }

    /** A replica that turns late during the wait is joining right now, so its first state stands. */
    private void awaitJoins(Replicas replicas, Set<Replica> known) {
        Set<Replica> suspects = new HashSet<>(unsettled());
        suspects.removeAll(known);
        Deadline.in(JOIN_TIME, replicas.ticker()).await(() -> {
            if (!suspects.isEmpty() && replicas.ticker().sleep(PAUSE)) {
                ReplicaSurvey again = withoutWaiting(replicas, partitionsOf(suspects));
                for (Replica suspect : suspects) {
                    states.compute(suspect, (same, earlier) -> again.states.get(suspect));
                }
                suspects.retainAll(again.unsettled());
            }
            return suspects.isEmpty();
        });
    }

    /** A broker also needs a moment to create the log of a new topic or replica, and to remove that of a deleted one. */
    private Set<Replica> unsettled() {
        return Maps.filterValues(states, state -> state.kind() == Kind.LATE || state.cause() == Cause.NO_LOG)
                .keySet();
    }

    private void look(Replicas replicas, Collection<String> topics, Predicate<TopicPartition> wanted) {
        assignments.putAll(Maps.filterKeys(replicas.assignments(topics), wanted::test));
        Set<Replica> all = new HashSet<>();
        assignments.forEach((partition, assignment) ->
                assignment.replicas().forEach(broker -> all.add(new Replica(partition, broker))));

        // A log start offset only rises, so a replica that is whole by answers in any order is whole.
        Map<Replica, Answer<ListOffsetsResultInfo>> starts = new HashMap<>(replicas.ask(all, OffsetKind.START));
        all.forEach(replica -> states.put(replica, judge(replica, NOT_ASKED, starts)));

        Set<Replica> doubtful = Set.copyOf(Sets.filter(
                all,
                replica -> state(replica).kind() != Kind.WHOLE
                        && starts.getOrDefault(replica, NOT_ASKED).known().isPresent()
                        && leadersStart(replica, starts).known().isPresent()));
        Set<Replica> leaders = doubtful.stream().map(this::leaderOf).collect(Collectors.toSet());
        var ends = replicas.ask(doubtful, OffsetKind.END);
        starts.putAll(replicas.ask(Sets.difference(doubtful, leaders), OffsetKind.START));
        starts.putAll(replicas.ask(leaders, OffsetKind.START));
        doubtful.forEach(replica -> states.put(replica, judge(replica, ends.getOrDefault(replica, NOT_ASKED), starts)));
    }

    private ReplicaState judge(
            Replica replica, Answer<ListOffsetsResultInfo> end, Map<Replica, Answer<ListOffsetsResultInfo>> starts) {
        return ReplicaState.of(end, starts.getOrDefault(replica, NOT_ASKED), leadersStart(replica, starts));
    }

    private Answer<ListOffsetsResultInfo> leadersStart(
            Replica replica, Map<Replica, Answer<ListOffsetsResultInfo>> starts) {
        return starts.getOrDefault(leaderOf(replica), Unknown.LEADERLESS.answer());
    }

    private Replica leaderOf(Replica replica) {
        return new Replica(replica.partition(), assignment(replica.partition()).leader());
    }

    private static Set<TopicPartition> partitionsOf(Collection<Replica> replicas) {
        return replicas.stream().map(Replica::partition).collect(Collectors.toSet());
    }

    /** Returns the partitions that the survey has covered. */
    public Set<TopicPartition> partitions() {
        return Set.copyOf(assignments.keySet());
    }

    /** Returns the brokers that held one of the {@link #partitions} when the survey began. */
    public Assignment assignment(TopicPartition partition) {
        return Objects.requireNonNull(assignments.get(partition));
    }

    /** Returns a replica's state. A replica that the survey has not met counts as not examined. */
    public ReplicaState state(Replica replica) {
        ReplicaState state = states.get(replica);
        return state == null
                ? ReplicaState.unexamined(-1, new Unknown(Cause.NO_LOG, "it has just been reassigned"))
                : state;
    }

    /** Returns the late replicas, in order. */
    public List<Replica> late() {
        return having(Kind.LATE);
    }

    /** Returns the replicas that may be late, because they or their leaders have not answered. */
    public List<Replica> unexamined() {
        return having(Kind.UNEXAMINED);
    }

    private List<Replica> having(Kind kind) {
        return states.keySet().stream()
                .filter(replica -> state(replica).kind() == kind)
                .sorted()
                .toList();
    }

    /**
     * Names the wanted partitions' unexamined replicas, with one text for each cause, as in "orders-0 on broker 4, orders-3 on
     * broker 4, because broker 4 is down".
     */
    public List<String> explainUnexamined(Predicate<TopicPartition> wanted) {
        return unexamined().stream()
                .filter(replica -> wanted.test(replica.partition()))
                .collect(Collectors.groupingBy(replica -> state(replica).why(), TreeMap::new, Collectors.toList()))
                .entrySet()
                .stream()
                .map(cause -> Formats.some(cause.getValue(), 3) + ", because " + cause.getKey())
                .toList();
    }
}
