package dev.shelfmark.tool.check.run;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.TopicPattern;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.outcome.Observations;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.check.snapshot.Topics;
import dev.shelfmark.tool.support.cluster.ReplicaState;
import dev.shelfmark.tool.support.cluster.ReplicaSurvey;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Replica;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;

/** Reports the late replicas and unfinished cures of the selected topics. It asks only the brokers, so it works in any state of the catalogue. */
final class ReplicaCheck {

    private final Sources sources;
    private final Map<String, UUID> tiered = new HashMap<>();
    private final ReplicaSurvey survey;

    /** Examines the replicas, and notes the late ones for the next check. */
    private ReplicaCheck(Sources sources, Brokers brokers, Topics topics, Observations observations) {
        this.sources = sources;
        topics.all().forEach((id, topic) -> {
            if (topic.info() != null && topic.info().tiered() && isSelected(id, topic.name())) {
                tiered.put(topic.name(), id);
            }
        });
        this.survey = ReplicaSurvey.of(
                brokers,
                tiered.keySet(),
                partition -> sources.filter().selects(keyOf(partition), partition.topic()),
                observations.earlierLateReplicas());
        observations.putLateReplicas(survey.late());
    }

    /**
     * Reports the late replicas, runs the other checks, and then reports the replicas that could not be examined.
     *
     * @param notes receives the reason if we cannot look for unfinished cures
     * @param others receives the findings about late replicas
     */
    static CheckSummary around(
            Sources sources,
            Topics topics,
            Observations observations,
            Consumer<List<Finding>> found,
            Consumer<String> notes,
            Function<List<Finding>, CheckSummary> others) {
        Brokers brokers = sources.brokers();
        if (brokers == null) {
            return others.apply(List.of());
        }
        ReplicaCheck check = new ReplicaCheck(sources, brokers, topics, observations);
        List<Finding> late = check.survey.late().stream().map(check::finding).toList();
        found.accept(late);
        found.accept(check.unfinishedCures(brokers, notes));
        CheckSummary summary = others.apply(late);
        found.accept(check.unexamined());
        return summary;
    }

    private boolean isSelected(UUID id, String name) {
        String pattern = sources.filter().topic();
        return pattern == null || new TopicPattern(pattern).matches(id, name);
    }

    private PartitionKey keyOf(TopicPartition partition) {
        return new PartitionKey(
                sources.clusterId(), Objects.requireNonNull(tiered.get(partition.topic())), partition.partition());
    }

    private Finding finding(Replica replica) {
        boolean leads = survey.assignment(replica.partition()).leader() == replica.broker();
        ReplicaState state = survey.state(replica);
        return Finding.of(
                leads ? FindingCause.LATE_LEADER : FindingCause.LATE_FOLLOWER,
                Finding.Place.of(keyOf(replica.partition()), replica.partition().topic()),
                "broker " + replica.broker() + " is a late " + (leads ? "leader" : "follower") + ", because "
                        + state.why());
    }

    /**
     * Kafka forgets a removed replica, so only the assignment that the cure has saved shows that a partition is short of one.
     * A partition with a late replica is left out, because that finding already advises the cure.
     */
    private List<Finding> unfinishedCures(Brokers brokers, Consumer<String> notes) {
        Set<TopicPartition> partitions = new HashSet<>(survey.partitions());
        survey.late().forEach(replica -> partitions.remove(replica.partition()));
        if (partitions.isEmpty()) {
            return List.of();
        }
        String skipped = "did not look for an unfinished cure of late replicas";
        // The silent broker may coordinate the cure's group, and we have already waited for it once.
        if (survey.unexamined().stream()
                .anyMatch(replica -> survey.state(replica).cause() == Cause.SILENT)) {
            notes.accept(skipped + ", because a broker does not answer");
            return List.of();
        }
        try {
            partitions.retainAll(brokers.replicas().reassigner().notes().keySet());
        } catch (CommandException e) {
            if (e.exitCode() != ExitCode.KAFKA) {
                throw e;
            }
            // A login that may not describe the group is enough for everything else.
            notes.accept(skipped + ": " + e.getMessage());
            return List.of();
        }
        return partitions.stream()
                .sorted(Comparator.comparing(TopicPartition::topic).thenComparing(TopicPartition::partition))
                .map(partition -> Finding.of(
                        FindingCause.UNFINISHED_CURE,
                        Finding.Place.of(keyOf(partition), partition.topic()),
                        "the cure has not finished, and the partition now has the replicas "
                                + survey.assignment(partition).replicas()))
                .toList();
    }

    /** Leaves out the partitions that the other checks report for their missing leader. */
    private List<Finding> unexamined() {
        Finding.Place cluster = new Finding.Place(sources.clusterId(), "", "", null);
        return survey
                .explainUnexamined(
                        partition -> survey.assignment(partition).leader() >= 0 && !sources.isUnanswered(partition))
                .stream()
                .map(why -> Finding.of(
                        FindingCause.REPLICA_NOT_EXAMINED, cluster, "a replica may be late: did not examine " + why))
                .toList();
    }
}
