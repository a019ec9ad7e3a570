package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;

/** Implements {@link Reassigner} with Kafka's admin client and a consumer. */
final class KafkaReassigner implements Reassigner {

    private static final int ONE_BROKER_TIMEOUT_MS = 5_000;
    private static final Duration READ_LIMIT = Duration.ofSeconds(30);
    private static final Duration POLL = Duration.ofMillis(50);

    /** A consumer repeats a failed fetch at once, and the leader logs each failure, so we poll less and less often. */
    private static final Backoff POLLS = new Backoff(Duration.ofMillis(1), Duration.ofSeconds(1));

    /** Without a rack, the leader itself answers. */
    private static final Map<String, Object> FROM_THE_LEADER =
            Map.of("client.rack", "", "isolation.level", "read_uncommitted", "max.poll.records", 1);

    private final KafkaConnection connection;
    private final KafkaClients kafka;
    private final Admin admin;

    KafkaReassigner(KafkaConnection connection, KafkaClients kafka) {
        this.connection = connection;
        this.kafka = kafka;
        this.admin = kafka.admin();
    }

    @Override
    public Map<TopicPartition, Reassignment> reassignments() {
        return Maps.transformValues(
                kafka.get(
                        "list the reassignments",
                        admin.listPartitionReassignments().reassignments()),
                each -> new Reassignment(Set.copyOf(each.addingReplicas()), Set.copyOf(each.removingReplicas())));
    }

    @Override
    public Map<Integer, Boolean> cordons() {
        List<Integer> running = kafka
                .get("list the brokers", admin.describeCluster().nodes())
                .stream()
                .map(Node::id)
                .toList();
        Map<Integer, Boolean> cordons = new HashMap<>();
        admin.describeLogDirs(running, new DescribeLogDirsOptions().timeoutMs(ONE_BROKER_TIMEOUT_MS))
                .descriptions()
                .forEach((broker, answer) -> kafka.getUnless(
                                RetriableException.class, "describe log directories", answer)
                        .ifPresent(directories -> cordons.put(
                                broker,
                                directories.values().stream()
                                        .allMatch(each -> each.isCordoned() || each.error() != null))));
        return cordons;
    }

    @Override
    public Map<TopicPartition, String> reassign(Map<TopicPartition, List<Integer>> replicas) {
        return change(
                "reassign partitions",
                replicas.keySet(),
                batch -> admin.alterPartitionReassignments(Maps.toMap(
                                batch, partition -> Optional.of(new NewPartitionReassignment(replicas.get(partition)))))
                        .values()::get);
    }

    @Override
    public Map<TopicPartition, String> cancel(TopicPartition partition) {
        return change(
                "cancel a reassignment",
                Set.of(partition),
                batch -> admin.alterPartitionReassignments(Map.of(partition, Optional.empty()))
                        .values()::get);
    }

    @Override
    public void electPreferredLeaders(Set<TopicPartition> partitions) {
        String action = "elect preferred leaders";
        for (List<TopicPartition> batch : Iterables.partition(partitions, KafkaClients.PER_REQUEST)) {
            kafka
                    .get(
                            action,
                            admin.electLeaders(ElectionType.PREFERRED, Set.copyOf(batch))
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
    public Reading read(TopicPartition partition, long offset) {
        Deadline deadline = Deadline.in(READ_LIMIT);
        try (KafkaConsumer<byte[], byte[]> consumer = connection.consumer(FROM_THE_LEADER)) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, offset);
            for (int attempt = 1; !deadline.passed(); attempt++) {
                // The markers of transactions only move the position.
                if (!consumer.poll(POLL).isEmpty() || consumer.position(partition) > offset) {
                    return Reading.SERVED;
                }
                if (!Ticker.SYSTEM.sleep(POLLS.limit(attempt))) {
                    break;
                }
            }
            return Reading.FAILED;
        } catch (OffsetOutOfRangeException e) {
            return Reading.OUT_OF_RANGE;
        } catch (KafkaException e) {
            throw kafka.translate("read " + partition, e);
        }
    }

    @Override
    public Map<TopicPartition, String> notes() {
        Map<TopicPartition, String> notes = new HashMap<>();
        kafka.getUnless(
                        GroupIdNotFoundException.class,
                        "fetch the offsets of the group " + GROUP,
                        admin.listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata())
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
                batch -> admin.alterConsumerGroupOffsets(
                                GROUP,
                                Maps.toMap(
                                        batch,
                                        partition -> new OffsetAndMetadata(Long.MAX_VALUE, notes.get(partition))))
                        ::partitionResult);
    }

    @Override
    public void removeNotes(Set<TopicPartition> partitions) {
        change(
                "remove offsets of the group " + GROUP,
                partitions,
                batch -> admin.deleteConsumerGroupOffsets(GROUP, batch)::partitionResult);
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
