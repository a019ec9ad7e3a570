package dev.shelfmark.compat.broker;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.remote.StoragePoint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.TopicPartitionReplica;

/** Begins joins of a topic's first partition on a broker that cannot read that topic's epochs from the bucket. */
public record StalledJoins(Broker broker) {

    public void reassign(TieredTopic topic, Integer... replicas) {
        var move = Map.of(topic.partition(0), Optional.of(new NewPartitionReassignment(List.of(replicas))));
        stall(
                topic,
                () -> Kafka.answer(
                        topic.cluster()
                                .admin()
                                .alterPartitionReassignments(move)
                                .all(),
                        "reassigning"));
    }

    /** Returns the folder that the replica will have after the move. */
    public Path moveToTheOtherDisk(TieredTopic topic) {
        String folder = topic.partition(0).toString();
        Path disk = broker.logDirectories().stream()
                .filter(directory -> !Files.exists(directory.resolve(folder)))
                .findFirst()
                .orElseThrow();
        var move = Map.of(new TopicPartitionReplica(topic.name(), 0, broker.id()), disk.toString());
        stall(
                topic,
                () -> Kafka.answer(
                        topic.cluster().admin().alterReplicaLogDirs(move).all(), "moving a log"));
        return disk.resolve(folder);
    }

    private void stall(TieredTopic topic, Runnable join) {
        // A join also fails for other reasons, such as a plugin that has not reached its database yet.
        String error = "RemoteStorageException: cannot read " + topic.name() + "-" + topic.id() + "/0/";
        int earlier = broker.logLines(error).size();
        broker.storage().of(topic.name()).failAt(StoragePoint.BEFORE_INDEX_READ);
        join.run();
        eventually("the join to stall", () -> assertThat(broker.logLines(error)).hasSizeGreaterThan(earlier + 1));
    }

    public void correctAccess(TieredTopic topic) {
        broker.storage().of(topic.name()).release(StoragePoint.BEFORE_INDEX_READ);
    }

    public Path notes() {
        return broker.data().resolve("shelfmark-joins");
    }
}
