package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;

/** Implements {@link Reassigner} with Kafka's admin client. */
final class KafkaReassigner implements Reassigner {

    private final KafkaClients kafka;

    KafkaReassigner(KafkaClients kafka) {
        this.kafka = kafka;
    }

    @Override
    public Map<TopicPartition, Reassignment> reassignments() {
        return Maps.transformValues(
                kafka.get(
                        "list the reassignments",
                        kafka.admin().listPartitionReassignments().reassignments()),
                each -> new Reassignment(Set.copyOf(each.addingReplicas()), Set.copyOf(each.removingReplicas())));
    }

    /** The admin client would also fetch the size of every replica in the cluster, and a cure asks once a second. */
    @Override
    public Map<Integer, Boolean> cordons() {
        var withoutPartitions = new DescribeLogDirsRequest.Builder(new DescribeLogDirsRequestData());
        Map<Integer, Answer<AbstractResponse>> answers = kafka.direct.send(
                Maps.toMap(kafka.runningBrokers(), broker -> withoutPartitions), kafka.requestTimeout());
        Map<Integer, Boolean> cordons = new HashMap<>();
        Answer.onlyKnown(answers)
                .forEach((broker, response) -> cordons.put(broker, isCordoned((DescribeLogDirsResponse) response)));
        return cordons;
    }

    private boolean isCordoned(DescribeLogDirsResponse response) {
        Errors error = Errors.forCode(response.data().errorCode());
        if (error != Errors.NONE) {
            throw kafka.translate("describe log directories", error.exception());
        }
        return response.data().results().stream()
                .allMatch(directory -> directory.isCordoned() || directory.errorCode() != Errors.NONE.code());
    }

    @Override
    public Map<TopicPartition, String> reassign(Map<TopicPartition, List<Integer>> replicas) {
        return change(
                "reassign partitions",
                replicas.keySet(),
                batch -> kafka.admin()
                        .alterPartitionReassignments(Maps.toMap(
                                batch, partition -> Optional.of(new NewPartitionReassignment(replicas.get(partition)))))
                        .values()::get);
    }

    @Override
    public Map<TopicPartition, String> cancel(TopicPartition partition) {
        return change(
                "cancel a reassignment",
                Set.of(partition),
                batch -> kafka.admin()
                        .alterPartitionReassignments(Map.of(partition, Optional.empty()))
                        .values()::get);
    }

    @Override
    public void electPreferredLeaders(Set<TopicPartition> partitions) {
        String action = "elect preferred leaders";
        for (List<TopicPartition> batch : Iterables.partition(partitions, KafkaClients.PER_REQUEST)) {
            kafka
                    .get(
                            action,
                            kafka.admin()
                                    .electLeaders(ElectionType.PREFERRED, Set.copyOf(batch))
                                    .partitions())
                    .values()
                    .stream()
                    .flatMap(Optional::stream)
                    // These say that the replica already leads, or is not in sync. The caller sees which.
                    .filter(failure -> !(failure instanceof RetriableException))
                    .findFirst()
                    .ifPresent(failure -> {
                        throw kafka.translate(action, failure);
                    });
        }
    }

    @Override
    public Map<TopicPartition, String> notes() {
        // Looking for the group's coordinator would create a missing topic, and wait in vain for a missing leader.
        OffsetsTopic topic = OffsetsTopic.describe(kafka, OffsetsTopic.NAME);
        if (!topic.isHidden() && topic.partitions().isEmpty()) {
            return Map.of();
        }
        String action = "fetch the offsets of the group " + GROUP;
        if (!topic.led().containsAll(topic.partitionOf(GROUP))) {
            throw CommandException.kafka(
                    "cannot " + action + ", because " + topic.partitionOf(GROUP).get(0) + " has no leader", null);
        }
        Map<TopicPartition, String> notes = new HashMap<>();
        kafka.getUnless(
                        GroupIdNotFoundException.class,
                        action,
                        kafka.admin().listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata())
                .ifPresent(offsets -> Maps.filterValues(offsets, Objects::nonNull)
                        .forEach((partition, offset) -> notes.put(partition, offset.metadata())));
        return notes;
    }

    @Override
    public Map<TopicPartition, String> putNotes(Map<TopicPartition, String> notes) {
        // An offset beyond the end keeps the group from looking like a consumer that has records left to read.
        return change(
                "commit offsets of the group " + GROUP,
                notes.keySet(),
                batch -> kafka.admin()
                                .alterConsumerGroupOffsets(
                                        GROUP,
                                        Maps.toMap(
                                                batch,
                                                partition ->
                                                        new OffsetAndMetadata(Long.MAX_VALUE, notes.get(partition))))
                        ::partitionResult);
    }

    @Override
    public Map<TopicPartition, String> removeNotes(Set<TopicPartition> partitions) {
        return change(
                "remove offsets of the group " + GROUP,
                partitions,
                batch -> kafka.admin().deleteConsumerGroupOffsets(GROUP, batch)::partitionResult);
    }

    /** A request about several partitions, which returns the answer for each. */
    private interface Request extends Function<Set<TopicPartition>, Function<TopicPartition, Future<Void>>> {}

    /** Returns the refusals that concern a single partition or topic, and throws any other failure. */
    private Map<TopicPartition, String> change(String action, Set<TopicPartition> partitions, Request request) {
        Map<TopicPartition, String> refusals = new HashMap<>();
        for (List<TopicPartition> batch : Iterables.partition(partitions, KafkaClients.PER_REQUEST)) {
            Function<TopicPartition, Future<Void>> answers = request.apply(Set.copyOf(batch));
            for (TopicPartition partition : batch) {
                kafka.failureOf(action, answers.apply(partition)).ifPresent(failure -> {
                    switch (Errors.forException(failure)) {
                        case NO_REASSIGNMENT_IN_PROGRESS,
                                GROUP_ID_NOT_FOUND -> {} // Nothing is left to cancel or remove.
                        case INVALID_REPLICA_ASSIGNMENT, UNKNOWN_TOPIC_OR_PARTITION, TOPIC_AUTHORIZATION_FAILED ->
                            refusals.put(
                                    partition, kafka.translate(action, failure).getMessage());
                        default -> throw kafka.translate(action, failure);
                    }
                });
            }
        }
        return refusals;
    }
}
