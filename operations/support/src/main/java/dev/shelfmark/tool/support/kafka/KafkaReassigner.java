package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Deadline;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.NoReassignmentInProgressException;
import org.apache.kafka.common.errors.RetriableException;

/** Implements {@link Reassigner} with Kafka's admin client and a consumer. */
final class KafkaReassigner implements Reassigner {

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
    public void reassign(Map<TopicPartition, List<Integer>> replicas) {
        for (List<TopicPartition> batch : Iterables.partition(replicas.keySet(), KafkaClients.PER_REQUEST)) {
            Map<TopicPartition, Optional<NewPartitionReassignment>> targets =
                    Maps.toMap(batch, partition -> Optional.of(new NewPartitionReassignment(replicas.get(partition))));
            admin.alterPartitionReassignments(targets)
                    .values()
                    .forEach((partition, answer) -> kafka.get("reassign " + partition, answer));
        }
    }

    @Override
    public void cancel(TopicPartition partition) {
        kafka.getUnless(
                NoReassignmentInProgressException.class,
                "cancel the reassignment of " + partition,
                admin.alterPartitionReassignments(Map.of(partition, Optional.empty()))
                        .all());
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
                if (!Backoff.sleep(POLLS.limit(attempt))) {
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
    public void putNotes(Map<TopicPartition, String> notes) {
        for (List<TopicPartition> batch : Iterables.partition(notes.keySet(), KafkaClients.PER_REQUEST)) {
            // An offset beyond the end keeps the group from looking like a consumer that has records left to read.
            Map<TopicPartition, OffsetAndMetadata> offsets =
                    Maps.toMap(batch, partition -> new OffsetAndMetadata(Long.MAX_VALUE, notes.get(partition)));
            kafka.get(
                    "commit offsets of the group " + GROUP,
                    admin.alterConsumerGroupOffsets(GROUP, offsets).all());
        }
    }

    @Override
    public void removeNotes(Set<TopicPartition> partitions) {
        for (List<TopicPartition> batch : Iterables.partition(partitions, KafkaClients.PER_REQUEST)) {
            kafka.getUnless(
                    GroupIdNotFoundException.class,
                    "remove offsets of the group " + GROUP,
                    admin.deleteConsumerGroupOffsets(GROUP, Set.copyOf(batch)).all());
        }
    }
}
