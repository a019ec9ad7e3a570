package dev.shelfmark.simulation;

import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.JournalMark;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicIdPartition;

/**
 * One run of the simulation: some random faults under load, and then calm. {@link Leadership} checks the safety of every
 * answer. This class checks liveness:
 *
 * <ul>
 *   <li>If no broker has ended or missed a round, all partitions work again within 30 s, without an operator.
 *   <li>Otherwise those do that only a surviving broker has led, and one repair brings back the rest. If a broker has
 *       ended, that may take 60 s.
 * </ul>
 */
final class History {

    private static final Duration HEALING_TIME = Duration.ofSeconds(30);

    /**
     * If a failover has lost a restart, the waits add up: the new process asks for the old one, and then brokers wait in
     * vain for the old one's commits.
     */
    private static final Duration HEALING_TIME_AFTER_RESTART = Duration.ofSeconds(60);

    private static final Duration MAX_FAULT_TIME = Duration.ofMinutes(10);

    /** What may happen to a cluster. */
    enum Fault {
        FAILOVER,
        TWO_FAILOVERS,
        FAILOVER_AND_LEADER_MOVE,
        OLD_PRIMARY_RETURNS,
        ANOTHER_STANDBY_IS_PROMOTED,
        SNAPSHOT_IS_RESTORED,
        BROKER_IS_CUT_OFF,
        MESSAGES_ARE_LOST,
        LEADER_MOVES,
        TOPIC_IS_CREATED,
        TOPIC_IS_DELETED,
        COPY_OF_A_BROKER_STARTS,
        BROKER_RESTARTS,
        BROKER_IS_KILLED,
        FAILOVER_AND_KILL,
        DISK_IS_LOST
    }

    private static final List<Fault> ALL_FAULTS = List.of(Fault.values());
    private static final List<Fault> WHILE_BROKERS_LIVE =
            List.copyOf(EnumSet.range(Fault.FAILOVER, Fault.COPY_OF_A_BROKER_STARTS));

    private final EventLoop loop;
    private final Database database;
    private final Cluster cluster;
    private final Set<Integer> ended = new TreeSet<>();

    /** The brokers that could not always reach the primary while it was up. */
    private final Set<Integer> disturbed = new TreeSet<>();

    private final Set<Partition> createdAfterFailover = new HashSet<>();
    private int lostDisks;
    private boolean hasCopy;
    private long faultsEndAtNanos;
    private boolean neededRepair;

    History(long seed) {
        this.loop = new EventLoop(seed);
        this.database = new Database(loop, loop.chance(10));
        this.cluster = new Cluster(loop, database);
    }

    List<String> notes() {
        return loop.notes();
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
        loop.runFor(loop.seconds(12, 25));

        List<Fault> faults = loop.chance(50) ? WHILE_BROKERS_LIVE : ALL_FAULTS;
        for (int left = loop.jitter().nextInt(2, 7); left > 0; left--) {
            cause(loop.oneOf(faults));
            loop.runFor(loop.chance(50) ? loop.seconds(0, 3) : loop.seconds(0, 20));
        }
        awaitEndOfFaults();

        checkHealing();
        checkThatTieringContinues();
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
                moveALeader();
            }
            case OLD_PRIMARY_RETURNS -> bringOldPrimaryBack();
            case ANOTHER_STANDBY_IS_PROMOTED -> promoteAnotherStandby();
            case SNAPSHOT_IS_RESTORED -> restoreSnapshot();
            case BROKER_IS_CUT_OFF -> cutOff();
            case MESSAGES_ARE_LOST -> {
                Duration duration = loop.seconds(1, 20);
                database.loseMessagesFor(duration);
                disturbed.addAll(Cluster.BROKERS);
                after(duration, () -> {});
            }
            case LEADER_MOVES -> moveALeader();
            case TOPIC_IS_CREATED -> createATopic();
            case TOPIC_IS_DELETED -> {
                if (cluster.partitions().size() > 1) {
                    cluster.deleteTopic(loop.oneOf(cluster.partitions()));
                }
            }
            case COPY_OF_A_BROKER_STARTS -> startCopy();
            case BROKER_RESTARTS ->
                withARunningBroker(process -> {
                    cluster.stop(process);
                    startLater(process.id, process.disk);
                });
            case BROKER_IS_KILLED -> soon(this::killABroker);
            case FAILOVER_AND_KILL ->
                soon(() -> {
                    killABroker();
                    failOver();
                });
            case DISK_IS_LOST -> loseADisk();
        }
    }

    /** One broker keeps its disk. Without any checkpoint, nobody can notice a rollback of the same server. */
    private void loseADisk() {
        if (lostDisks == Cluster.BROKERS.size() - 1) {
            return;
        }
        withARunningBroker(process -> {
            lostDisks++;
            cluster.kill(process);
            cluster.loseDisk(process.id);
            after(loop.seconds(1, 35), () -> startWithNewDisk(process.id));
        });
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
                throw new AssertionError("the faults do not end: " + database.progress());
            }
            database.causePendingFault();
            loop.runFor(Duration.ofNanos(Math.max(0, faultsEndAtNanos - loop.nanoTime()) + 1_000));
            database.causePendingFault();
        } while (faultsEndAtNanos > loop.nanoTime());
        loop.note("the faults have ended");
    }

    private void failOver() {
        Duration outage = loop.chance(50) ? Duration.ZERO : loop.seconds(0, 8);
        database.failOver(loop.chance(50) ? loop.seconds(0, 3) : loop.seconds(0, 40), outage);
        after(outage, () -> {});
    }

    private void createATopic() {
        int before = cluster.partitions().size();
        cluster.createTopic(Cluster.BROKERS);
        if (database.hasFailedOver() && cluster.partitions().size() > before) {
            createdAfterFailover.add(cluster.partitions().get(before));
        }
    }

    private void moveALeader() {
        if (!cluster.partitions().isEmpty()) {
            cluster.moveLeader(loop.oneOf(cluster.partitions()));
        }
    }

    /** Brokers that have never left an old primary cannot notice anything, so only the others are led back to it. */
    private void bringOldPrimaryBack() {
        failOver();
        loop.runFor(loop.seconds(0, 15));
        Server old = database.oldPrimary();
        for (BrokerProcess process : cluster.running()) {
            if (old != null && process.store.hasReached(database.primary()) && loop.chance(70)) {
                loop.note("broker " + process.id + " reaches the old primary");
                process.store.detour = old;
                disturbed.add(process.id);
                after(loop.seconds(1, 30), () -> {
                    loop.note("broker " + process.id + " no longer reaches the old primary");
                    process.store.detour = null;
                });
            }
        }
    }

    /** One broker reaches a second primary, while the others stay. It must not work there alone. */
    private void promoteAnotherStandby() {
        awaitEndOfFaults();
        if (database.primary().identity.synchronous() || !ended.isEmpty()) {
            return;
        }
        BrokerProcess process = loop.oneOf(cluster.running());
        loop.note("broker " + process.id + " reaches a second primary");
        process.store.detour = database.promoteAnotherStandby(loop.seconds(0, 5));
        disturbed.add(process.id);
        loop.runFor(loop.seconds(7, 30));
        if (cluster.partitions().stream().anyMatch(partition -> process.plugin.isReady(partition.id))) {
            loop.violate("broker " + process.id + " works alone on a second primary");
        }
        process.store.detour = null;
    }

    /**
     * On the same server only a lower counter shows a rollback, and only the next poll sees it. So this happens in a calm
     * moment, and only if a counter is lost that every broker has seen.
     */
    private void restoreSnapshot() {
        awaitEndOfFaults();
        loop.runFor(HEALING_TIME);
        Server snapshot = database.snapshot(loop.seconds(12, 25));
        CatalogueProgress restored = snapshot.progress(Database.CLUSTER).orElseThrow();
        CatalogueProgress seenByAll = database.snapshot(Duration.ofSeconds(6))
                .progress(Database.CLUSTER)
                .orElseThrow();
        boolean everyLeaderLosesACount = cluster.partitions().stream()
                .map(partition -> partition.leadership)
                .allMatch(leadership -> leadership != null
                        && restored.broker(leadership.broker.id).counter()
                                < seenByAll.broker(leadership.broker.id).counter());
        if (ended.isEmpty() && everyLeaderLosesACount) {
            database.restore(snapshot);
            loop.runFor(Duration.ofSeconds(6));
        }
    }

    private void cutOff() {
        List<BrokerProcess> running = cluster.running();
        if (!running.isEmpty()) {
            BrokerProcess process = loop.oneOf(running);
            loop.note("broker " + process.id + " cannot reach the database");
            process.store.isCutOff = true;
            disturbed.add(process.id);
            after(loop.seconds(1, 40), () -> {
                loop.note("broker " + process.id + " reaches the database again");
                process.store.isCutOff = false;
            });
        }
    }

    /** A staging cluster starts from a copy of a broker's disks, and runs until the history ends. */
    private void startCopy() {
        if (hasCopy || cluster.partitions().isEmpty()) {
            return;
        }
        awaitEndOfFaults();
        BrokerProcess original = loop.oneOf(cluster.running());
        Disk disk = original.disk.copy();
        loop.runFor(loop.seconds(15, 25));
        if (database.progress().isHealing()) {
            // A copy without a checkpoint would wait for the repair before it asks for the original.
            return;
        }
        loop.note("a copy of broker " + original.id + " starts");
        BrokerProcess process = new BrokerProcess(original.id, disk, database, loop);
        TopicIdPartition partition = cluster.partitions().get(0).id;
        process.plugin.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        hasCopy = true;
        loop.runFor(Duration.ofSeconds(15));
        checkThatCopyStaysOut(process, partition);
    }

    private void checkThatCopyStaysOut(BrokerProcess process, TopicIdPartition partition) {
        if (process.plugin.isReady(partition)) {
            loop.violate("a copy of broker " + process.id + " is ready");
        }
        loop.schedule(Duration.ofSeconds(3), () -> checkThatCopyStaysOut(process, partition));
    }

    private void killABroker() {
        withARunningBroker(process -> {
            cluster.kill(process);
            startLater(process.id, process.disk);
        });
    }

    private void withARunningBroker(Consumer<BrokerProcess> ending) {
        database.causePendingFault();
        List<BrokerProcess> running = cluster.running();
        if (!running.isEmpty()) {
            BrokerProcess process = loop.oneOf(running);
            ended.add(process.id);
            ending.accept(process);
        }
    }

    private void startLater(int broker, Disk disk) {
        Duration down = loop.seconds(1, 35);
        after(down, () -> cluster.start(broker, disk));
        // It has started once it has proved that its predecessor is gone.
        after(down.plusSeconds(12), () -> {});
    }

    private void startWithNewDisk(int broker) {
        if (isOldPrimaryAhead() || hasLostEveryMark()) {
            after(Duration.ofSeconds(7), () -> startWithNewDisk(broker));
        } else {
            cluster.start(broker, Disk.empty());
            after(Duration.ofSeconds(12), () -> {});
        }
    }

    /** In a cluster's first seconds, a failover can leave a database that looks as if no broker had ever used it. */
    private boolean hasLostEveryMark() {
        return database.hasFailedOver()
                && database.progress().statuses().values().stream()
                        .allMatch(status -> status.mark().equals(JournalMark.NONE)
                                && status.report().round() == 0);
    }

    /**
     * Whether all brokers have left the new primary, and healed the old one. Nothing in the new one shows that, so a broker
     * without a checkpoint must not be the first to return to it.
     */
    private boolean isOldPrimaryAhead() {
        Server old = database.oldPrimary();
        return old != null
                && old.progress(Database.CLUSTER).orElseThrow().statuses().values().stream()
                        .map(BrokerStatus::report)
                        .anyMatch(report -> report.concluded()
                                && report.round() > database.progress().latestRound());
    }

    private void checkHealing() {
        loop.runFor(ended.isEmpty() ? HEALING_TIME : HEALING_TIME_AFTER_RESTART);
        if (waitingPartitions().isEmpty()) {
            return;
        }
        for (Partition partition : waitingPartitions()) {
            if (mustHealByItself(partition)) {
                throw new AssertionError(partition + " has not healed by itself: " + database.progress());
            }
        }
        neededRepair = true;
        new Operator(loop, database, cluster).repair();
        loop.runFor(Duration.ofSeconds(15));
        if (!waitingPartitions().isEmpty()) {
            throw new AssertionError(waitingPartitions() + " still wait after a repair: " + database.progress());
        }
    }

    private boolean mustHealByItself(Partition partition) {
        CatalogueProgress progress = database.progress();
        if (Operator.isRefused(progress)) {
            return ended.isEmpty();
        }
        if (ended.isEmpty() && (disturbed.isEmpty() || progress.doubt().round() == 0)) {
            return true;
        }
        if (createdAfterFailover.contains(partition) && waitsForAnEarlierDoubt(partition, progress)) {
            return false;
        }
        int leader = partition.leaders.iterator().next();
        return partition.leaders.size() == 1 && !ended.contains(leader);
    }

    /** Who was missing in an earlier round is not kept, so a leader that came later cannot rule its doubt out. */
    private static boolean waitsForAnEarlierDoubt(Partition partition, CatalogueProgress progress) {
        Quarantine latest = Quarantine.unproved(progress.doubt());
        return progress.statuses().values().stream()
                .flatMap(status -> status.quarantine().partitions().stream())
                .filter(named -> named.topicName().equals(partition.id.topic()))
                .map(QuarantinedPartition::quarantine)
                .anyMatch(reason -> reason.cause() == Quarantine.Cause.UNPROVED && !reason.equals(latest));
    }

    private List<Partition> waitingPartitions() {
        List<Partition> waiting = new ArrayList<>();
        for (Partition partition : cluster.partitions()) {
            if (!partition.replicas.stream()
                    .allMatch(broker -> cluster.process(broker).plugin.isReady(partition.id))) {
                waiting.add(partition);
            }
        }
        return waiting;
    }

    /** New leaders show what the catalogue has, and not what a cache remembers. */
    private void checkThatTieringContinues() {
        Map<Partition, Leadership> leaderships = new HashMap<>();
        for (Partition partition : cluster.partitions()) {
            cluster.moveLeader(partition);
            leaderships.put(partition, partition.leadership);
        }
        loop.runFor(Duration.ofSeconds(9));
        for (Partition partition : cluster.partitions()) {
            Leadership leadership = leaderships.get(partition);
            if (leadership == null || leadership.uploads() == 0) {
                throw new AssertionError(partition + " uploads nothing: " + database.progress());
            }
        }
    }
}
