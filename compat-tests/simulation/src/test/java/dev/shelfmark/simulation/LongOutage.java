package dev.shelfmark.simulation;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * One leader loses the database for longer than its lease, while the rest of the cluster carries on: leaders move, rows
 * are repaired, and the cluster rolls back without that broker. {@link TieredReads} checks that its consumers never get
 * a wrong answer. This class checks that they get an answer at all wherever the leader's memory was whole.
 */
final class LongOutage {

    /** Just over the default lease. */
    static final Duration LEASE = Duration.ofSeconds(306);

    /** What the leader remembers of a partition when the outage begins. */
    private enum Memory {
        IS_WHOLE,
        HAS_A_HOLE,
        IS_BELOW_THE_WATERMARK
    }

    private final EventLoop loop;
    private final Database database;
    private final Cluster cluster;
    private final Operator operator;

    /** The leaderships whose consumers must be served for as long as they last. */
    private final List<Leadership> whole = new ArrayList<>();

    private int servedAfterTheLease;

    LongOutage(EventLoop loop, Database database, Cluster cluster, Operator operator) {
        this.loop = loop;
        this.database = database;
        this.cluster = cluster;
        this.operator = operator;
    }

    /** Returns how often a partition's consumers were served in full after the lease had expired. */
    int servedAfterTheLease() {
        return servedAfterTheLease;
    }

    void run(boolean mayRollBack) {
        if (cluster.partitions().isEmpty()) {
            return;
        }
        Partition partition = loop.oneOf(cluster.partitions());
        Leadership leadership = Objects.requireNonNull(partition.leadership);
        BrokerProcess broker = leadership.broker;
        Runnable repair = () -> {};
        Memory memory = loop.oneOf(List.of(Memory.values()));
        switch (memory) {
            case HAS_A_HOLE -> repair = giveUpASegment(partition, leadership.log);
            case IS_BELOW_THE_WATERMARK -> loseUploadsThatAreStillOnDisk(loop, database, partition);
            case IS_WHOLE -> leaveEarlierHolesBehind();
        }

        boolean rejectsLogin = loop.chance(30);
        loop.note(
                "a long outage of broker " + broker.id + (rejectsLogin ? " begins with a rejected login" : " begins"));
        broker.store.isLoginRejected = rejectsLogin;
        broker.store.isCutOff = !rejectsLogin;
        cluster.isProducing = false;
        consume(broker, LEASE);
        servedAfterTheLease = 0;

        cluster.isProducing = true;
        repair.run();
        consume(broker, loop.seconds(5, 20));
        // A rollback that leaves a broker out also gives up what only that broker's journal could replay.
        boolean rollsBack = mayRollBack && memory != Memory.IS_BELOW_THE_WATERMARK && loop.chance(40);
        if (rollsBack) {
            rollBack(broker);
        }
        for (int left = loop.jitter().nextInt(4); left > 0; left--) {
            disturb(loop.oneOf(cluster.partitions()), broker);
            consume(broker, loop.seconds(0, 20));
        }

        loop.note("the long outage ends");
        whole.clear();
        broker.store.isLoginRejected = false;
        broker.store.isCutOff = false;
        leadership.log.keepsTieredRecords = false;
        consume(broker, Duration.ofSeconds(5));
        if (rollsBack) {
            database.setState(ClusterState.IMPORTING, CatalogueCondition.ORDINARY);
            consume(broker, Duration.ofSeconds(5));
            database.setState(ClusterState.DRAINING_TO_READY, CatalogueCondition.ORDINARY);
            database.setState(ClusterState.READY, CatalogueCondition.ORDINARY);
        }
    }

    private void leaveEarlierHolesBehind() {
        loop.runFor(Duration.ofMinutes(2));
        cluster.partitions().forEach(partition -> whole.add(Objects.requireNonNull(partition.leadership)));
    }

    /** Leaves a hole in the leader's memory, at the start, inside or at the end. Returns the repair that fills it. */
    private Runnable giveUpASegment(Partition partition, Replica log) {
        cluster.isProducing = false;
        loop.runFor(Duration.ofSeconds(20));
        List<SegmentRecord> rows = onlyTieredRows(partition, log);
        if (rows.isEmpty()) {
            return () -> {};
        }
        SegmentRecord row = loop.oneOf(List.of(rows.get(0), loop.oneOf(rows), rows.get(rows.size() - 1)));
        loop.note("the segment of " + partition + " from offset " + row.startOffset() + " is given up");
        List<RemoteLogSegmentMetadata> objects = partition.loseObjectsWith(row.startOffset(), log);
        operator.repair(partition);
        loop.runFor(Duration.ofSeconds(15));
        return () -> {
            partition.restoreObjects(objects, log);
            operator.repair(partition);
        };
    }

    private List<SegmentRecord> onlyTieredRows(Partition partition, Replica log) {
        return operator.rows(partition).stream()
                .filter(row -> row.finished()
                        && row.startOffset() >= partition.retainedFrom
                        && row.endOffset() < log.localStart())
                .toList();
    }

    /** Returns when the leader has loaded a state below its watermark, and has yet to replay its journal. */
    static void loseUploadsThatAreStillOnDisk(EventLoop loop, Database database, Partition partition) {
        Leadership leadership = Objects.requireNonNull(partition.leadership);
        leadership.log.keepsTieredRecords = true;
        loop.runFor(Duration.ofSeconds(30));
        database.failOver(Duration.ofSeconds(20), Duration.ZERO);
        for (int step = 0; step < 100 && !isReplayDue(partition, leadership.broker); step++) {
            loop.runFor(Duration.ofMillis(100));
        }
    }

    private static boolean isReplayDue(Partition partition, BrokerProcess broker) {
        return KafkaThread.COPY
                .refusalOf(() -> broker.plugin.listRemoteLogSegments(partition.id))
                .filter(reason -> reason.contains("this broker is replaying them"))
                .isPresent();
    }

    /** The command leaves the broker out, as with {@code --absent}. Kafka's own manager never starts in this model. */
    private void rollBack(BrokerProcess absent) {
        database.setState(ClusterState.READY, CatalogueCondition.PREPARING_ROLLBACK);
        consume(absent, loop.seconds(6, 20));
        database.setState(ClusterState.DRAINING_TO_BRIDGED, CatalogueCondition.ORDINARY);
        database.setState(ClusterState.BRIDGED, CatalogueCondition.ORDINARY);
        consume(absent, loop.seconds(2, 20));
    }

    /** Moves the leader, or retires a segment that the broker still remembers, and that consumers can no longer fetch. */
    private void disturb(Partition partition, BrokerProcess broker) {
        Leadership leadership = Objects.requireNonNull(partition.leadership);
        List<SegmentRecord> rows = onlyTieredRows(partition, leadership.log);
        if (leadership.broker == broker && rows.size() > 6 && loop.chance(40)) {
            partition.loseObjectsWith(rows.get(2).startOffset(), leadership.log);
            operator.repair(partition);
        } else {
            cluster.moveLeader(partition);
        }
    }

    /** Lets time pass, in which consumers try everything on the partitions that the broker leads. */
    private void consume(BrokerProcess broker, Duration duration) {
        for (int step = 0; step < 4; step++) {
            loop.runFor(duration.dividedBy(4));
            cluster.partitions().forEach(partition -> consume(broker, partition));
        }
    }

    private void consume(BrokerProcess broker, Partition partition) {
        Leadership leadership = Objects.requireNonNull(partition.leadership);
        if (leadership.broker != broker) {
            return;
        }
        boolean isServed = new TieredReads(broker, partition, leadership.log).tryEverything(loop);
        if (whole.contains(leadership)) {
            servedAfterTheLease++;
            if (!isServed) {
                broker.violate("refuses a consumer of " + partition + " although its memory is whole");
            }
        }
    }
}
