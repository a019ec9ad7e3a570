package dev.shelfmark.tool.replicas;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.cluster.ReplicaSurvey;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.kafka.Assignment;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Reassigner;
import dev.shelfmark.tool.support.kafka.Reassigner.Reassignment;
import dev.shelfmark.tool.support.kafka.Replica;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** Looks at the selected partitions, and keeps their saved assignments in step with those in the cluster. */
final class Partitions {

    private final Brokers brokers;
    private final Reassigner reassigner;
    private final Map<String, TopicInfo> topics;
    private final Messages messages;
    private final Map<TopicPartition, SavedAssignment> saved = new HashMap<>();
    private final Set<TopicPartition> outdated = new HashSet<>();

    /** The brokers of the late replicas. Such a broker is the worst spare, because it may still lack the bucket. */
    private final Multiset<Integer> suspects = HashMultiset.create();

    /** The list that we have last asked for, and until when a broker may still show an earlier one. */
    private record Request(List<Integer> replicas, Deadline shownBy) {}

    private final Map<TopicPartition, Request> requests = new HashMap<>();
    private int surveyed;

    Partitions(Brokers brokers, Map<String, TopicInfo> topics, Messages messages) {
        this.brokers = brokers;
        this.reassigner = brokers.replicas().reassigner();
        this.topics = topics;
        this.messages = messages;
    }

    /** Reads what an earlier cure has left unfinished. */
    void loadSaved(Predicate<TopicPartition> wanted) {
        Maps.filterKeys(reassigner.notes(), wanted::test)
                .forEach((partition, note) -> saved.put(partition, SavedAssignment.parse(partition, note)));
    }

    /** Returns the partitions with a late or unexamined replica or an unfinished cure, after waiting for ordinary joins. */
    List<PartitionReplicas> survey(Predicate<TopicPartition> wanted) {
        Set<String> names =
                new HashSet<>(Maps.filterValues(topics, TopicInfo::tiered).keySet());
        saved.keySet().forEach(partition -> names.add(partition.topic()));
        ReplicaSurvey survey = ReplicaSurvey.of(brokers, names, wanted, Set.of());
        surveyed = survey.partitions().size();
        Set<TopicPartition> affected = new HashSet<>(saved.keySet());
        for (Replica replica : survey.late()) {
            affected.add(replica.partition());
            suspects.add(replica.broker());
        }
        survey.unexamined().forEach(replica -> affected.add(replica.partition()));
        return describe(survey, affected);
    }

    /** Looks again at those of the partitions that still exist. */
    List<PartitionReplicas> glance(Set<TopicPartition> partitions) {
        return describe(ReplicaSurvey.withoutWaiting(brokers.replicas(), partitions), partitions);
    }

    private List<PartitionReplicas> describe(ReplicaSurvey survey, Set<TopicPartition> partitions) {
        if (partitions.isEmpty()) {
            return List.of();
        }
        Map<TopicPartition, Reassignment> reassignments = reassigner.reassignments();
        Map<Integer, Boolean> cordons = reassigner.cordons();
        Set<Integer> registered = Set.copyOf(brokers.registeredBrokers().keySet());
        Set<Integer> cordoned =
                Maps.filterValues(cordons, isCordoned -> isCordoned).keySet();
        return survey.partitions().stream()
                .filter(partitions::contains)
                .sorted(Comparator.comparing(TopicPartition::topic).thenComparing(TopicPartition::partition))
                .map(name -> new PartitionReplicas(
                        name,
                        survey,
                        reassignments.getOrDefault(name, Reassignment.NONE),
                        savedOrCurrent(name, survey.assignment(name)),
                        Objects.requireNonNull(topics.get(name.topic())).minInSyncReplicas(),
                        registered,
                        bestSpareFirst(cordons.keySet(), name),
                        cordoned))
                .toList();
    }

    /** Partitions begin with different brokers, so that no single one has to copy them all. */
    private List<Integer> bestSpareFirst(Set<Integer> running, TopicPartition partition) {
        return running.stream()
                .sorted(Comparator.comparing((Integer broker) -> suspects.count(broker))
                        .thenComparing(broker -> Math.floorMod(broker + partition.partition(), running.size()))
                        .thenComparing(Comparator.naturalOrder()))
                .toList();
    }

    private SavedAssignment savedOrCurrent(TopicPartition partition, Assignment now) {
        SavedAssignment earlier = saved.get(partition);
        if (earlier != null && earlier.explains(now)) {
            return earlier;
        }
        if (earlier != null && outdated.add(partition)) {
            messages.warning("somebody has reassigned " + partition + " during its cure, so it keeps the replicas "
                    + now.replicas() + " instead of " + earlier.replicas());
        }
        return SavedAssignment.of(now);
    }

    /** How many partitions the survey has examined. */
    int surveyed() {
        return surveyed;
    }

    /** Kafka counts an offset's retention from its last commit, so each attempt at a cure commits them again. */
    Map<TopicPartition, String> renewSaved() {
        return reassigner.putNotes(Maps.transformValues(saved, SavedAssignment::note));
    }

    /** Call this before the changes that the entries describe, and skip those for which it returns Kafka's refusal. */
    Map<TopicPartition, String> save(Map<TopicPartition, SavedAssignment> entries) {
        Map<TopicPartition, SavedAssignment> changed = Map.copyOf(
                Maps.filterEntries(entries, entry -> !entry.getValue().equals(saved.get(entry.getKey()))));
        Map<TopicPartition, String> refusals =
                reassigner.putNotes(Maps.transformValues(changed, SavedAssignment::note));
        saved.putAll(Maps.filterKeys(changed, partition -> !refusals.containsKey(partition)));
        return refusals;
    }

    Map<TopicPartition, String> reassign(Map<TopicPartition, List<Integer>> targets) {
        Map<TopicPartition, String> refusals = reassigner.reassign(targets);
        Deadline shownBy =
                Deadline.in(ReplicaSurvey.JOIN_TIME, brokers.replicas().ticker());
        targets.forEach((partition, target) -> requests.put(partition, new Request(target, shownBy)));
        return refusals;
    }

    /** Any broker may answer a look, and a step that is based on a list from before our last change would undo it. */
    boolean isCurrent(PartitionReplicas look) {
        Request last = requests.get(look.name());
        return last == null || last.shownBy().passed() || last.replicas().equals(look.replicas());
    }

    Map<TopicPartition, String> forget(Collection<TopicPartition> partitions) {
        Set<TopicPartition> stored =
                partitions.stream().filter(saved::containsKey).collect(Collectors.toSet());
        Map<TopicPartition, String> refusals = reassigner.removeNotes(stored);
        saved.keySet().removeIf(partition -> stored.contains(partition) && !refusals.containsKey(partition));
        return refusals;
    }
}
