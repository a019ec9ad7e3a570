package dev.shelfmark.simulation;

import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.SegmentRecord;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicIdPartition;

/**
 * One run of the simulation: some random faults under load, and then calm. {@link TieredReads}, {@link Leadership} and
 * {@link RetentionPass} check the safety of every answer. This class checks liveness:
 *
 * <ul>
 *   <li>Within 90 s every partition is tiered again without an operator, and no replica's disk keeps filling.
 *   <li>Only after a fault that {@link #MAY_NEED_A_REPAIR} a partition may be quarantined instead. One repair ends that.
 * </ul>
 */
final class History {

    private static final Duration HEALING_TIME = Duration.ofSeconds(90);

    /** Followers poll by chance here, and the plugin answers some polls of an idle partition from the last one. */
    private static final Duration DRAINING_TIME = Duration.ofMinutes(10);

    private static final Duration MAX_FAULT_TIME = Duration.ofMinutes(10);

    /** What may happen to a cluster. */
    enum Fault {
        FAILOVER,
        TWO_FAILOVERS,
        FAILOVER_AND_LEADER_MOVE,
        OLD_PRIMARY_RETURNS,
        ANOTHER_STANDBY_IS_PROMOTED,
        SAME_SERVER_GOES_BACK,
        BROKER_IS_CUT_OFF,
        MESSAGES_ARE_LOST,
        DELETED_ROWS_ARE_PURGED,
        LEADER_MOVES,
        TOPIC_IS_CREATED,
        TOPIC_IS_DELETED,
        COPY_OF_A_BROKER_STARTS,
        BROKER_RESTARTS,
        BROKER_IS_KILLED,
        FAILOVER_AND_KILL,
        POWER_FAILS_IN_A_SYNC,
        POWER_FAILS_EVERYWHERE,
        DISK_HANGS,
        DISK_IS_FULL,
        JOURNAL_IS_LOST,
        JOURNAL_IS_SET_BACK,
        DISK_IS_LOST,
        ALL_DISKS_ARE_LOST,
        REPLICA_IS_REASSIGNED,
        UNCLEAN_ELECTION,
        TIERING_IS_TURNED_OFF_AND_ON,
        SEGMENT_IS_LOST,
        ROW_IS_DELETED,
        OPERATOR_REPAIRS
    }

    /** After these a journal may lack what a later loss takes. */
    private static final Set<Fault> MAY_NEED_A_REPAIR = EnumSet.range(Fault.DISK_HANGS, Fault.OPERATOR_REPAIRS);

    /** After these a journal may lack what its broker has acknowledged, and only Kafka's files show that. */
    private static final Set<Fault> OUTDATE_A_JOURNAL = EnumSet.range(Fault.DISK_HANGS, Fault.JOURNAL_IS_SET_BACK);

    /** Kafka's files cannot show what is lost below an offset that was tiered before: see docs/design/failovers.md. */
    private static final Set<Fault> LOWER_OFFSETS = EnumSet.range(Fault.UNCLEAN_ELECTION, Fault.OPERATOR_REPAIRS);

    /** Each history draws its faults from one of these lists. */
    private static final List<List<Fault>> MIXES =
            List.of(allBut(MAY_NEED_A_REPAIR), allBut(OUTDATE_A_JOURNAL), allBut(LOWER_OFFSETS));

    private final EventLoop loop;
    private final Database database;
    private final Cluster cluster;
    private final Operator operator;
    private final Set<Fault> caused = EnumSet.noneOf(Fault.class);
    private long faultsEndAtNanos;
    private boolean neededRepair;

    History(long seed) {
        this.loop = new EventLoop(seed);
        this.database = new Database(loop);
        this.cluster = new Cluster(loop, database);
        this.operator = new Operator(loop, database, cluster);
        database.isBehindPooler = loop.chance(40);
    }

    private static List<Fault> allBut(Set<Fault> excluded) {
        return List.copyOf(EnumSet.complementOf(EnumSet.copyOf(excluded)));
    }

    List<String> notes() {
        return loop.notes();
    }

    boolean hasPassedAGap() {
        return cluster.partitions().stream().anyMatch(partition -> partition.passes > 0);
    }

    boolean hasTruncatedAtAStart() {
        return cluster.truncationsAtStart > 0;
    }

    boolean hasRestartedAfterATruncation() {
        return cluster.restartsAfterTruncation > 0;
    }

    boolean neededRepair() {
        return neededRepair;
    }

    /** Throws an {@link AssertionError} if a promise is broken. */
    void run() {
        Cluster.BROKERS.forEach(broker -> cluster.start(broker, Disk.empty()));
        loop.runFor(Duration.ofSeconds(7));
        cluster.createTopic(Cluster.BROKERS);
        cluster.createTopic(Cluster.BROKERS);
        cluster.createTopic(List.of(loop.oneOf(Cluster.BROKERS)));
        loop.runFor(loop.seconds(12, 130));
        List<Fault> faults = loop.oneOf(MIXES);
        for (int left = loop.jitter().nextInt(2, 9); left > 0; left--) {
            Fault fault = loop.oneOf(faults);
            cause(fault);
            caused.add(fault);
            loop.runFor(loop.chance(50) ? loop.seconds(0, 3) : loop.seconds(0, 20));
        }
        awaitEndOfFaults();
        checkHealing();
        // New leaders show what the catalogue has, and not what a cache remembers.
        cluster.partitions().forEach(cluster::moveLeader);
        checkHealing();
    }

    /** Continues a history that has {@linkplain #run run} with a {@link LongOutage}, after which it must heal again. */
    LongOutage continueWithALongOutage() {
        LongOutage outage = new LongOutage(loop, database, cluster, operator);
        // A copy is kept out by its outdated checkpoint, which a rollback and a new cutover would bring up to date.
        outage.run(!caused.contains(Fault.COPY_OF_A_BROKER_STARTS));
        caused.add(Fault.OPERATOR_REPAIRS);
        checkHealing();
        return outage;
    }

    private void cause(Fault fault) {
        switch (fault) {
            case FAILOVER -> soon(this::failOver);
            case TWO_FAILOVERS -> {
                failOver();
                after(loop.seconds(0, 10), () -> soon(this::failOver));
            }
            case FAILOVER_AND_LEADER_MOVE -> {
                failOver();
                withAPartition(cluster::moveLeader);
            }
            case OLD_PRIMARY_RETURNS -> bringOldPrimaryBack();
            case ANOTHER_STANDBY_IS_PROMOTED ->
                withARunningBroker(process -> divert(process, database.promoteAnotherStandby(loop.seconds(0, 5))));
            case SAME_SERVER_GOES_BACK -> soon(() -> database.restore(database.snapshot(lostTime())));
            case BROKER_IS_CUT_OFF -> withARunningBroker(this::cutOff);
            case MESSAGES_ARE_LOST -> loseMessages();
            case DELETED_ROWS_ARE_PURGED -> database.purgeDeletedRows();
            case LEADER_MOVES -> withAPartition(cluster::moveLeader);
            case TOPIC_IS_CREATED -> cluster.createTopic(Cluster.BROKERS);
            case TOPIC_IS_DELETED -> withAPartition(cluster::deleteTopic);
            case COPY_OF_A_BROKER_STARTS -> startCopy();
            case BROKER_RESTARTS -> withARunningBroker(this::restart);
            case BROKER_IS_KILLED -> soon(() -> withARunningBroker(this::kill));
            case FAILOVER_AND_KILL ->
                soon(() -> {
                    withARunningBroker(this::kill);
                    failOver();
                });
            case POWER_FAILS_IN_A_SYNC -> withARunningBroker(this::killInItsNextSync);
            case POWER_FAILS_EVERYWHERE ->
                soon(() -> {
                    cluster.running().forEach(this::kill);
                    failOver();
                });
            case DISK_HANGS -> withARunningBroker(this::hangDisk);
            case DISK_IS_FULL -> withARunningBroker(this::fillDisk);
            case JOURNAL_IS_LOST -> withARunningBroker(process -> replaceJournal(process, Disk.empty()));
            case JOURNAL_IS_SET_BACK -> withARunningBroker(this::setJournalBackLater);
            case DISK_IS_LOST ->
                withARunningBroker(process -> {
                    cluster.kill(process);
                    cluster.loseDisk(process.id);
                    startLater(process.id, Disk.empty());
                });
            case ALL_DISKS_ARE_LOST -> soon(this::loseAllDisks);
            case REPLICA_IS_REASSIGNED ->
                withAPartition(partition -> cluster.reassign(partition, aReplicaOf(partition).broker));
            case UNCLEAN_ELECTION -> withAPartition(this::electUncleanly);
            case TIERING_IS_TURNED_OFF_AND_ON ->
                withAPartition(partition -> {
                    if (cluster.turnTieringOff(partition)) {
                        turnTieringOnSoon(partition);
                    }
                });
            case SEGMENT_IS_LOST -> withAnInnerSegment(this::loseSegment);
            case ROW_IS_DELETED -> withAnInnerSegment(operator::deleteRow);
            case OPERATOR_REPAIRS -> withAPartition(operator::repair);
        }
    }

    private void soon(Runnable fault) {
        database.afterRequests(loop.jitter().nextInt(12), fault);
    }

    /** Schedules the end of a fault. */
    private void after(Duration delay, Runnable action) {
        faultsEndAtNanos = Math.max(faultsEndAtNanos, loop.nanoTime() + delay.toNanos());
        loop.schedule(delay, action);
    }

    private void awaitEndOfFaults() {
        long limitNanos = loop.nanoTime() + MAX_FAULT_TIME.toNanos();
        do {
            if (loop.nanoTime() > limitNanos) {
                throw new AssertionError("the faults do not end: " + database.coordination());
            }
            database.causePendingFault();
            loop.runFor(Duration.ofNanos(Math.max(0, faultsEndAtNanos - loop.nanoTime()) + 1_000));
            database.causePendingFault();
        } while (faultsEndAtNanos > loop.nanoTime());
        loop.note("the faults have ended");
    }

    private void withAPartition(Consumer<Partition> action) {
        if (!cluster.partitions().isEmpty()) {
            action.accept(loop.oneOf(cluster.partitions()));
        }
    }

    /** Chooses a finished segment that no replica has on its disk any more, and that is not the last one. */
    private void withAnInnerSegment(BiConsumer<Partition, SegmentRecord> action) {
        withAPartition(partition -> {
            long local = partition.replicas.values().stream()
                    .mapToLong(Replica::localStart)
                    .min()
                    .orElseThrow();
            List<SegmentRecord> inner = operator.rows(partition).stream()
                    .filter(row -> row.finished()
                            && row.startOffset() > partition.retainedFrom
                            && row.endOffset() + 10 < local)
                    .toList();
            if (partition.isTiered && !inner.isEmpty() && !DeletionMark.isOn(operator.summary(partition))) {
                action.accept(partition, loop.oneOf(inner));
            }
        });
    }

    private void loseSegment(Partition partition, SegmentRecord row) {
        loop.note("the objects of " + partition + " with offset " + row.startOffset() + " are lost");
        partition.loseObjectsWith(row.startOffset(), Objects.requireNonNull(partition.leadership).log);
        after(loop.seconds(0, 10), () -> {
            if (cluster.partitions().contains(partition) && partition.isTiered) {
                operator.repair(partition);
            }
        });
    }

    private Replica aReplicaOf(Partition partition) {
        return loop.oneOf(List.copyOf(partition.replicas.values()));
    }

    private void withARunningBroker(Consumer<BrokerProcess> action) {
        database.causePendingFault();
        if (!cluster.running().isEmpty()) {
            action.accept(loop.oneOf(cluster.running()));
        }
    }

    private Duration lostTime() {
        return loop.chance(50) ? loop.seconds(0, 3) : loop.seconds(0, 60);
    }

    private void failOver() {
        Duration outage = loop.chance(50) ? Duration.ZERO : loop.seconds(0, 8);
        database.failOver(lostTime(), outage);
        after(outage, () -> {});
    }

    /** The old primary still takes writes, and some brokers stay with it or go back to it. */
    private void bringOldPrimaryBack() {
        failOver();
        loop.runFor(loop.chance(50) ? Duration.ZERO : loop.seconds(0, 15));
        Server old = database.oldPrimary();
        for (BrokerProcess process : cluster.running()) {
            if (old != null && loop.chance(70)) {
                divert(process, old);
            }
        }
    }

    private void divert(BrokerProcess process, Server server) {
        loop.note("broker " + process.id + " reaches the second primary " + server.identity.id());
        process.store.detour = server;
        after(loop.seconds(1, 30), () -> {
            loop.note("broker " + process.id + " no longer reaches a second primary");
            process.store.detour = null;
        });
    }

    private void cutOff(BrokerProcess process) {
        loop.note("broker " + process.id + " cannot reach the database");
        process.store.isCutOff = true;
        after(loop.seconds(1, 40), () -> {
            loop.note("broker " + process.id + " reaches the database again");
            process.store.isCutOff = false;
        });
    }

    private void loseMessages() {
        Duration duration = loop.seconds(1, 20);
        database.loseMessagesFor(duration);
        after(duration, () -> {});
    }

    /** A staging cluster starts from a copy of a broker's disks, and runs until the history ends. */
    private void startCopy() {
        if (caused.contains(Fault.COPY_OF_A_BROKER_STARTS)
                || cluster.partitions().isEmpty()) {
            return;
        }
        awaitEndOfFaults();
        BrokerProcess original = loop.oneOf(cluster.running());
        Disk disk = original.disk.copy();
        loop.runFor(loop.seconds(15, 25));
        loop.note("a copy of broker " + original.id + " starts");
        BrokerProcess process = new BrokerProcess(original.id, disk, database, loop);
        TopicIdPartition partition = cluster.partitions().get(0).id;
        process.plugin.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        loop.runFor(Duration.ofSeconds(15));
        checkThatCopyStaysOut(process, partition);
    }

    private void checkThatCopyStaysOut(BrokerProcess process, TopicIdPartition partition) {
        if (process.plugin.isReady(partition)) {
            loop.violate("a copy of broker " + process.id + " is ready");
        }
        loop.schedule(Duration.ofSeconds(3), () -> checkThatCopyStaysOut(process, partition));
    }

    private void restart(BrokerProcess process) {
        cluster.stop(process);
        startLater(process.id, process.disk);
    }

    private void kill(BrokerProcess process) {
        cluster.kill(process);
        startLater(process.id, process.disk);
    }

    private void loseAllDisks() {
        for (BrokerProcess process : cluster.running()) {
            cluster.kill(process);
            startLater(process.id, Disk.empty());
        }
        loop.note("all logs start again");
        cluster.partitions().forEach(partition -> partition.startAgain(loop.chance(30)));
    }

    private void killInItsNextSync(BrokerProcess process) {
        process.disk.powerFailure = () -> {
            if (process.isRunning()) {
                kill(process);
            }
            failOver();
        };
        after(Duration.ofSeconds(10), () -> process.disk.powerFailure = null);
    }

    private void hangDisk(BrokerProcess process) {
        loop.note("the disk of broker " + process.id + " hangs");
        Duration duration = loop.seconds(5, 40);
        process.disk.hangsUntilNanos = loop.nanoTime() + duration.toNanos();
        after(duration, () -> {});
        perhapsFailPowerWithin(duration);
    }

    private void fillDisk(BrokerProcess process) {
        loop.note("the disk of broker " + process.id + " is full");
        Duration duration = loop.seconds(5, 40);
        process.disk.isFull = true;
        after(duration, () -> process.disk.isFull = false);
        perhapsFailPowerWithin(duration);
    }

    private void perhapsFailPowerWithin(Duration duration) {
        if (loop.chance(50)) {
            after(loop.seconds(0, duration.toMillis() / 1000.0 + 10), () -> cause(Fault.POWER_FAILS_EVERYWHERE));
        }
    }

    private void setJournalBackLater(BrokerProcess process) {
        Disk older = process.disk.copy();
        after(loop.seconds(5, 40), () -> {
            database.causePendingFault();
            if (process.isRunning()) {
                replaceJournal(process, older);
            }
        });
    }

    private void replaceJournal(BrokerProcess process, Disk other) {
        kill(process);
        loop.note("the journal of broker " + process.id + " is replaced");
        process.disk.takeJournalOf(other);
        if (loop.chance(70)) {
            failOver();
        }
    }

    private void startLater(int broker, Disk disk) {
        Duration down = loop.seconds(1, 35);
        after(down, () -> {
            disk.powerFailure = null;
            cluster.start(broker, disk);
        });
        // It has started once it has proved that its predecessor is gone.
        after(down.plusSeconds(12), () -> {});
    }

    /**
     * The new leader lacks records. It may also have some that the others lack, so that an earlier epoch returns. The old
     * leader may be down meanwhile, and then truncates when it returns.
     */
    private void electUncleanly(Partition partition) {
        Replica replica = loop.chance(50) ? aReplicaOf(partition) : cluster.deposeWithUnreplicatedRecords(partition);
        replica.isLagging = true;
        after(loop.seconds(3, 30), () -> {
            replica.isLagging = false;
            if (cluster.partitions().contains(partition) && partition.replicas.containsValue(replica)) {
                Leadership old = cluster.leadershipOf(partition);
                if (old != null && old.log != replica && loop.chance(50)) {
                    restart(old.broker);
                }
                cluster.electUncleanly(partition, replica.broker);
                if (loop.chance(50)) {
                    after(loop.seconds(0, 15), () -> cause(Fault.FAILOVER_AND_LEADER_MOVE));
                }
            }
        });
    }

    /** Brokers may be down or cut off meanwhile. The operator first repairs rows that are left without a deletion mark. */
    private void turnTieringOnSoon(Partition partition) {
        after(loop.seconds(1, 15), () -> {
            database.causePendingFault();

            if (!cluster.partitions().contains(partition)) {
                return;
            }
            if (partition.isBeingDeleted || cluster.leadershipOf(partition) == null) {
                turnTieringOnSoon(partition);
                return;
            }
            if (operator.summary(partition).liveSegments() > 0 && !DeletionMark.isOn(operator.summary(partition))) {
                operator.repair(partition);
            }
            cluster.turnTieringOn(partition);
        });
    }

    private void checkHealing() {
        List<Partition> stalled = stalledPartitions();
        if (stalled.isEmpty()) {
            return;
        }
        if (Collections.disjoint(caused, MAY_NEED_A_REPAIR)) {
            throw new AssertionError(stalled + " have not healed by themselves: " + database.coordination());
        }
        neededRepair = true;
        operator.repairQuarantinedPartitions();
        stalled = stalledPartitions();
        if (!stalled.isEmpty()) {
            throw new AssertionError(stalled + " still wait after a repair: " + database.coordination());
        }
    }

    /** Runs until every partition has tiered what it has now, and every replica has dropped it. Returns those that do not. */
    private List<Partition> stalledPartitions() {
        Map<Partition, Long> ends = new LinkedHashMap<>();
        cluster.partitions()
                .forEach(partition -> ends.put(partition, partition.inSync().get(0).logEnd));
        List<Partition> stalled =
                runUntil(HEALING_TIME, partition -> partition.highestAcknowledged >= ends.getOrDefault(partition, 0L));
        return !stalled.isEmpty()
                ? stalled
                : runUntil(
                        DRAINING_TIME,
                        partition -> partition.replicas.values().stream()
                                .allMatch(replica ->
                                        replica.isInSync && replica.localStart() >= ends.getOrDefault(partition, 0L)));
    }

    /** Returns the partitions for which a condition does not hold in time. */
    private List<Partition> runUntil(Duration limit, Predicate<Partition> condition) {
        Deadline deadline = Deadline.in(limit, loop);
        while (!deadline.passed() && !cluster.partitions().stream().allMatch(condition)) {
            loop.runFor(Duration.ofSeconds(2));
        }
        return cluster.partitions().stream().filter(condition.negate()).toList();
    }
}
