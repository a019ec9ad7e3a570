package dev.shelfmark.compat.broker.assumptions;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static dev.shelfmark.compat.versions.NotTested.prepare;
import static dev.shelfmark.compat.versions.NotTested.prepared;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.StalledJoins;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.assumptions.Call.Kind;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.plugin.broker.LogDirectories;
import dev.shelfmark.plugin.broker.ReplicaFolder;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.Replica;
import dev.shelfmark.tool.support.kafka.Replicas;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.junit.jupiter.api.Test;

/**
 * How Kafka starts a replica from the remote tier, and what a leader does whose start has stalled. Up to 4.4.0, Kafka
 * truncates the replica's log before it reads from the bucket. With the fix for KAFKA-17249, a failed read leaves the log
 * untouched. Both are safe, and we tell them apart by the files, because a vendor may add the fix to any version.
 */
abstract class JoinScenarios extends KafkaScenarios {

    JoinScenarios(ClusterUnderTest shared) {
        super(shared);
    }

    @Test
    void startsAfterTheSegmentThatItLooksUp() {
        TieredTopic topic = tiered("stalled", 1);
        long next = topic.offsets(0).localStart();
        StalledJoins joins = new StalledJoins(broker(2));

        prepare("stall a join", () -> joins.reassign(topic, 1, 2));

        assertThat(joins.notes()).content().as("the notes of joins").contains("stalled 0 " + next);
        eventually(
                "a log that is untouched, or has no epochs and starts after that segment",
                () -> assertThat(folders(topic, broker(2).data()))
                        .singleElement()
                        .isIn(new ReplicaFolder(0, 0, 0, false), new ReplicaFolder(0, next, next, false)));

        joins.correctAccess(topic);

        eventually(
                "the epochs from the bucket",
                () -> assertThat(folders(topic, broker(2).data()))
                        .containsExactly(new ReplicaFolder(0, 0, next, false)));
        prepare("let a replica catch up", () -> topic.awaitInSync(0, Set.of(1, 2)));
        elect(2, topic);
        assertIsNotHeldBack(topic);
    }

    @Test
    void letsAFollowerSayWhereItsEpochsBegin() throws IOException {
        TieredTopic topic = tiered("asked", 1);
        deleteRecordsBefore(100, topic);
        Replica follower = new Replica(topic.partition(0), 2);
        StalledJoins joins = new StalledJoins(broker(2));
        prepare("stall a join", () -> joins.reassign(topic, 1, 2));
        KafkaConnection connection = new KafkaConnection(shared.cluster().bootstrapServers(), new Properties());

        try (Brokers brokers = new KafkaBrokers(connection, notice -> {})) {
            Replicas replicas = brokers.replicas();
            replicas.assignments(List.of(topic.name()));
            eventually(
                    "a stalled follower to name its start without an epoch",
                    () -> assertThat(ask(replicas, follower, OffsetKind.START))
                            .extracting(ListOffsetsResultInfo::offset, ListOffsetsResultInfo::leaderEpoch)
                            .containsExactly(100L, Optional.empty()));
            assertThat(ask(replicas, follower, OffsetKind.END).offset())
                    .as("the end of the stalled follower's own log")
                    .isEqualTo(folders(topic, broker(2).data()).get(0).localStart());

            joins.correctAccess(topic);

            eventually(
                    "a whole follower to name the epoch",
                    () -> assertThat(ask(replicas, follower, OffsetKind.START))
                            .extracting(ListOffsetsResultInfo::offset, ListOffsetsResultInfo::leaderEpoch)
                            .containsExactly(100L, Optional.of(0)));
        }
    }

    private static ListOffsetsResultInfo ask(Replicas replicas, Replica replica, OffsetKind kind) {
        var answer = Objects.requireNonNull(replicas.ask(Set.of(replica), kind).get(replica));
        assertThat(answer.unknown()).isEmpty();
        return answer.known().orElseThrow();
    }

    @Test
    void keepsTheStartWhileALateLeaderWaits() throws IOException {
        TieredTopic topic = tiered("late", 1);
        deleteRecordsBefore(100, topic);
        StalledJoins joins = new StalledJoins(broker(2));
        prepare("stall a join", () -> joins.reassign(topic, 1, 2));
        stop(broker(2));
        assertThat(folders(topic, broker(2).data()))
                .extracting(ReplicaFolder::logStart)
                .as("the stalled replica's entry in log-start-offset-checkpoint")
                .containsExactly(100L);
        joins.correctAccess(topic);
        shared.withAllBrokers();
        prepare("let a replica catch up", () -> topic.awaitInSync(0, Set.of(1, 2)));

        for (int leader : List.of(2, 1, 2)) {
            elect(leader, topic);
        }

        assertKeepsItsStart(topic, 100);
    }

    /** A leader whose empty log has been replaced has no epoch to list, so only isReady can hold it back. */
    @Test
    void buildsAMovedLogInAFutureFolder() throws IOException {
        TieredTopic topic = tiered("moving", 2);
        prepare("tier all records", () -> {
            topic.configure("local.retention.ms", "1000");
            topic.await(0, "tiered although it is idle", now -> now.localStart() == now.end());
        });
        Broker broker = broker(2);
        stop(broker);
        Path disk = formattedLike(broker.data());
        broker.configure("log.dirs", broker.data() + "," + disk);
        try {
            shared.withAllBrokers();
            StalledJoins joins = new StalledJoins(broker);
            Path moved = prepared("stall a move", () -> joins.moveToTheOtherDisk(topic));

            ReplicaFolder untouched = new ReplicaFolder(0, 0, 0, true);
            eventually(
                    "a folder that ends in -future",
                    () -> assertThat(folders(topic, disk))
                            .singleElement()
                            .isIn(untouched, new ReplicaFolder(0, RECORDS, RECORDS, true)));

            // A truncated copy must keep its end, or Kafka would start it again instead of finishing the move.
            if (folders(topic, disk).contains(untouched)) {
                assertThat(joins.notes()).content().as("the notes of joins").contains("moving 0 " + RECORDS);
                assertIsNotHeldBack(topic);
            }
            if (!shared.kafka().isBefore("4.0")) {
                stop(broker);
                joins.correctAccess(topic);
                shared.withAllBrokers();
                prepare(
                        "finish the move",
                        () -> eventually("its folder", () -> assertThat(moved).exists()));
                assertKeepsItsStart(topic, 0);
            }
        } finally {
            broker.configure("log.dirs", broker.data().toString());
            stop(broker);
        }
    }

    private static void assertIsNotHeldBack(TieredTopic topic) {
        long end = topic.offsets(0).end();
        write(topic, 100);
        topic.await(0, "tiered further by a whole leader whose join was noted", now -> now.latestTiered() >= end);
    }

    /** A Kafka that finishes a stalled join passes too, because its copy task then finds the true start. */
    private void assertKeepsItsStart(TieredTopic topic, long start) {
        long earlier = copyTasksCalls(topic);
        prepare(
                "run the copy task",
                () -> eventually(
                        "its calls", () -> assertThat(copyTasksCalls(topic)).isGreaterThan(earlier + 5)));
        assertThat(topic.offsets(0).start())
                .as("a late leader's log start offset")
                .isEqualTo(start);
    }

    private long copyTasksCalls(TieredTopic topic) {
        return calls(topic).of(broker(2), Kind.values()).stream()
                .filter(call -> call.threadKind() == BrokerThread.COPY)
                .count();
    }

    private static List<ReplicaFolder> folders(TieredTopic topic, Path logDirectory) throws IOException {
        return new LogDirectories(logDirectory, 2).replicaFolders(topic.name(), keyOf(topic));
    }
}
