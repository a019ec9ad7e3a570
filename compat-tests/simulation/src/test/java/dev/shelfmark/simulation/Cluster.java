package dev.shelfmark.simulation;

import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.plugin.broker.LocalLogs;
import dev.shelfmark.store.PartitionKey;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.jspecify.annotations.Nullable;

/** A model of a Kafka cluster: its controller, its replication, and the schedule of the tasks that call the plugins. */
final class Cluster {

    static final List<Integer> BROKERS = List.of(1, 2, 3);

    /** How long a broker needs to start, before the controller gives it partitions. */
    private static final Duration START = Duration.ofSeconds(6);

    /** A follower that has a leader fetches within this time, and truncates if it has to. */
    private static final Duration FIRST_FETCH = Duration.ofSeconds(9);

    private final EventLoop loop;
    private final Database database;
    private final Map<Integer, BrokerProcess> processes = new TreeMap<>();
    private final Set<BrokerProcess> registered = new HashSet<>();
    private final List<Partition> partitions = new ArrayList<>();
    private int topics;

    /** Whether producers write. Otherwise all partitions are idle. */
    boolean isProducing = true;

    /** How many followers have truncated tiered offsets right after their start, and how many were restarted for that. */
    int truncationsAtStart;

    int restartsAfterTruncation;

    Cluster(EventLoop loop, Database database) {
        this.loop = loop;
        this.database = database;
    }

    BrokerProcess process(int broker) {
        return Objects.requireNonNull(processes.get(broker));
    }

    List<BrokerProcess> running() {
        return processes.values().stream().filter(BrokerProcess::isRunning).toList();
    }

    List<Partition> partitions() {
        return partitions;
    }

    boolean isUp(int broker) {
        return process(broker).isRunning() && registered.contains(process(broker));
    }

    private Stream<Replica> replicasOn(int broker) {
        return partitions.stream()
                .map(partition -> partition.replicas.get(broker))
                .filter(Objects::nonNull);
    }

    void start(int broker, Disk disk) {
        loop.note("broker " + broker + " starts");
        replicasOn(broker).forEach(replica -> {
            replica.logStart = replica.savedLogStart;
            replica.highestTiered = -1;
        });
        BrokerProcess process = new BrokerProcess(broker, disk, new Folders(broker), database, loop);
        processes.put(broker, process);
        loop.schedule(START, () -> {
            if (process.isRunning()) {
                registered.add(process);
                followAtFirst(process);
                electWhereNeeded();
            }
        });
    }

    /** A broker starts as the follower of all its partitions, and Kafka polls for them before they have fetched. */
    private void followAtFirst(BrokerProcess process) {
        List<Partition> followed = partitions.stream()
                .filter(partition -> partition.isTiered && partition.replicas.containsKey(process.id))
                .toList();
        process.plugin.onPartitionLeadershipChanges(
                Set.of(), followed.stream().map(partition -> partition.id).collect(Collectors.toSet()));
        for (Partition partition : followed) {
            Replica follower = partition.replica(process.id);
            follower.startEndsAtNanos = loop.nanoTime() + FIRST_FETCH.toNanos();
            loop.schedule(Duration.ZERO, () -> {
                if (partitions.contains(partition) && partition.replicas.containsValue(follower)) {
                    runFollowersTasks(partition, follower);
                }
            });
        }
    }

    /** What the plugin reads from a broker's log directories. */
    private final class Folders implements LocalLogs {
        private final int broker;

        Folders(int broker) {
            this.broker = broker;
        }

        @Override
        public EpochOffset lastRemoteOffset(String topic, PartitionKey key) throws IOException {
            return replica(key).lastRemoteOffset();
        }

        @Override
        public Set<Path> folders(String topic, PartitionKey key) {
            return Set.of();
        }

        @Override
        public Optional<Set<String>> folderNames() {
            return Optional.of(partitions.stream()
                    .filter(partition -> partition.replicas.containsKey(broker) && partition.replica(broker).logEnd > 0)
                    .map(partition -> partition.id.topicPartition().toString())
                    .collect(Collectors.toSet()));
        }

        @Override
        public LogStart logStart(String topic, PartitionKey key) throws IOException {
            return replica(key).logStartOnDisk();
        }

        private Replica replica(PartitionKey key) throws IOException {
            return partitions.stream()
                    .filter(partition -> partition.key().equals(key) && partition.replicas.containsKey(broker))
                    .map(partition -> partition.replica(broker))
                    .findFirst()
                    .orElseThrow(() -> new IOException("its folder is gone"));
        }
    }

    void kill(BrokerProcess process) {
        loop.note("broker " + process.id + " is killed");
        process.kill();
        loop.schedule(loop.seconds(0, 9), this::electWhereNeeded);
    }

    /** A controlled shutdown moves the leaders first. */
    void stop(BrokerProcess process) {
        loop.note("broker " + process.id + " stops");
        registered.remove(process);
        electWhereNeeded();
        replicasOn(process.id).forEach(replica -> replica.savedLogStart = replica.logStart);
        process.stop();
    }

    /** Its replicas must catch up before they can lead again. A partition without another one in sync is lost. */
    void loseDisk(int broker) {
        loop.note("broker " + broker + " loses its disk");
        partitions.forEach(partition -> partition.replicas.computeIfPresent(broker, (id, old) -> new Replica(id)));
        partitions.removeIf(partition -> partition.inSync().isEmpty());
    }

    /** Moves a follower's replica away, and gives it an empty one again. */
    void reassign(Partition partition, int broker) {
        Leadership leadership = leadershipOf(partition);
        if (leadership != null && leadership.broker.id != broker && isUp(broker) && partition.isTiered) {
            loop.note("broker " + broker + " gets a new replica of " + partition);
            process(broker).plugin.onStopPartitions(Set.of(partition.id));
            partition.replicas.put(broker, new Replica(broker));
            process(broker).plugin.onPartitionLeadershipChanges(Set.of(), Set.of(partition.id));
        }
    }

    void createTopic(List<Integer> replicas) {
        topics++;
        Partition partition = new Partition(new TopicIdPartition(new Uuid(7, topics), 0, "topic-" + topics), replicas);
        List<Integer> up = replicas.stream().filter(this::isUp).toList();
        if (up.isEmpty()) {
            return;
        }
        partitions.add(partition);
        elect(partition, loop.oneOf(up));
        loop.schedule(loop.seconds(0, 1), () -> runAgainAndAgain(partition));
    }

    void deleteTopic(Partition partition) {
        if (leadershipOf(partition) != null && partition.isTiered) {
            loop.note(partition + " is deleted");
            partitions.remove(partition);
            deleteAllSegments(partition);
        }
    }

    /** With {@code remote.log.delete.on.disable}, the log then starts at its first local record. Returns false without a leader. */
    boolean turnTieringOff(Partition partition) {
        if (leadershipOf(partition) == null || !partition.isTiered) {
            return false;
        }
        loop.note("the tiering of " + partition + " is turned off");
        partition.isTiered = false;
        partition
                .replicas
                .values()
                .forEach(replica -> partition.retainedFrom = Math.max(partition.retainedFrom, replica.localStart()));
        for (Replica replica : partition.replicas.values()) {
            long start = Math.min(partition.retainedFrom, replica.logEnd);
            if (isUp(replica.broker)) {
                replica.raiseLogStart(start);
            }
            replica.logStart = start;
            replica.savedLogStart = replica.logStart;
            // Kafka keeps this offset here too. Forgetting it stands for the guide's steps for turning tiering on
            // again.
            replica.highestTiered = -1;
        }
        deleteAllSegments(partition);
        return true;
    }

    private void deleteAllSegments(Partition partition) {
        partition.isBeingDeleted = true;
        Leadership leadership = Objects.requireNonNull(partition.leadership);
        leadership.cancelTasks();
        Runnable stop = () -> {
            partition.replicas.keySet().stream()
                    .filter(this::isUp)
                    .forEach(broker -> process(broker).plugin.onStopPartitions(Set.of(partition.id)));
            partition.isBeingDeleted = false;
        };
        if (!KafkaThread.METADATA.run(loop, () -> leadership.deleteAll(stop))) {
            stop.run();
        }
    }

    /** Kafka starts the tasks of all replicas at once. */
    void turnTieringOn(Partition partition) {
        loop.note("the tiering of " + partition + " is turned on");
        partition.isTiered = true;
        Leadership leadership = Objects.requireNonNull(partition.leadership);
        elect(partition, leadership.broker.id);
        runLeadersTasks(partition);
        partition.replicas.values().forEach(replica -> runFollowersTasks(partition, replica));
    }

    /** Returns null if the leader is down. */
    @Nullable
    Leadership leadershipOf(Partition partition) {
        Leadership leadership = partition.leadership;
        return leadership != null && leadership.broker.isRunning() && registered.contains(leadership.broker)
                ? leadership
                : null;
    }

    void moveLeader(Partition partition) {
        List<Replica> candidates = partition.inSync().stream()
                .filter(replica -> isUp(replica.broker))
                .toList();
        if (!candidates.isEmpty()) {
            elect(partition, loop.oneOf(candidates).broker);
        }
    }

    /** Lets a replica lead that lacks records. Kafka cannot go on if all of its records have expired. */
    void electUncleanly(Partition partition, int broker) {
        Replica replica = partition.replica(broker);
        if (isUp(broker)
                && partition.isTiered
                && replica.divergenceFrom(leaderLog(partition)) > partition.retainedFrom) {
            loop.note("an unclean election ends " + partition + " at offset " + replica.logEnd);
            partition.replicas.values().forEach(other -> other.isInSync = other == replica);
            elect(partition, broker);
        }
    }

    private static Replica leaderLog(Partition partition) {
        return Objects.requireNonNull(partition.leadership).log;
    }

    /** The leader takes records that nobody fetches, and another replica takes over without them. Returns the old leader. */
    Replica deposeWithUnreplicatedRecords(Partition partition) {
        Replica old = leaderLog(partition);
        if (partition.inSync().stream().anyMatch(replica -> replica != old && isUp(replica.broker))) {
            loop.note("broker " + old.broker + " loses the lead of " + partition + " with unreplicated records");
            old.epochs.putIfAbsent(partition.leaderEpoch, old.logEnd);
            for (int segment = 0; segment < 5; segment++) {
                old.logEnd += 4;
                old.segments.add(old.logEnd);
            }
            old.isInSync = false;
            moveLeader(partition);
        }
        return old;
    }

    private void electWhereNeeded() {
        partitions.stream()
                .filter(partition -> leadershipOf(partition) == null)
                .toList()
                .forEach(this::moveLeader);
    }

    void elect(Partition partition, int leader) {
        loop.note("broker " + leader + " leads " + partition);
        if (partition.leadership != null) {
            partition.leadership.cancelTasks();
        }
        partition.leadership = new Leadership(process(leader), partition, loop);
        partition.leaderEpoch++;
        partition.replica(leader).startEndsAtNanos = Long.MIN_VALUE;
        if (!partition.isTiered) {
            return;
        }
        for (int broker : partition.replicas.keySet()) {
            if (broker == leader) {
                process(broker).plugin.onPartitionLeadershipChanges(Set.of(partition.id), Set.of());
            } else if (isUp(broker)) {
                process(broker).plugin.onPartitionLeadershipChanges(Set.of(), Set.of(partition.id));
            }
        }
        // Kafka starts a new leader's tasks at once.
        loop.schedule(Duration.ZERO, () -> runLeadersTasks(partition));
    }

    private void runAgainAndAgain(Partition partition) {
        if (partitions.contains(partition)) {
            replicate(partition);
            runLeadersTasks(partition);
            runFollowersTasks(partition, loop.oneOf(List.copyOf(partition.replicas.values())));
            loop.schedule(loop.seconds(1, 8), () -> runAgainAndAgain(partition));
        }
    }

    /** Producers write, and followers fetch. Each replica rolls its segments at offsets of its own. */
    private void replicate(Partition partition) {
        Leadership leadership = leadershipOf(partition);
        if (leadership == null) {
            return;
        }
        Replica leader = leadership.log;
        if (isProducing) {
            leader.epochs.putIfAbsent(partition.leaderEpoch, leader.logEnd);
            leader.logEnd += loop.jitter().nextInt(2, 5);
        }
        for (Replica replica : List.copyOf(partition.replicas.values())) {
            if (replica != leader) {
                replica.isInSync = false;
                if (isUp(replica.broker) && !replica.isLagging) {
                    KafkaThread.FETCHER.run(loop, () -> fetch(partition, replica, leader));
                }
            }
            if (replica.isInSync && loop.chance(75)) {
                replica.segments.add(replica.logEnd);
            }
            if (isUp(replica.broker) && loop.chance(7)) {
                replica.savedLogStart = replica.logStart;
            }
        }
    }

    /** If neither its own disk nor the leader's has what a follower needs next, it starts over behind a tiered segment. */
    private void fetch(Partition partition, Replica follower, Replica leader) throws RemoteStorageException {
        long common = follower.divergenceFrom(leader);
        boolean hasDiverged = common < follower.logEnd;
        long firstLocal = Math.max(leader.localStart(), leader.logStart);
        if (common >= firstLocal && common >= follower.localStart()) {
            follower.truncateTo(common);
        } else if (firstLocal == leader.logStart) {
            follower.restartAt(firstLocal, leader);
        } else {
            BrokerProcess process = process(follower.broker);
            Optional<RemoteLogSegmentMetadata> before = partition.isTiered && process.plugin.isReady(partition.id)
                    ? process.plugin.remoteLogSegmentMetadata(
                            partition.id, leader.epochAt(firstLocal - 1), firstLocal - 1)
                    : Optional.empty();
            if (before.isEmpty() || !process.isRunning()) {
                return;
            }
            // A segment of a lost lineage is only good as far as the leader's log agrees with it.
            follower.restartAt(leader.hasRecordsOf(before.get()) ? before.get().endOffset() + 1 : firstLocal, leader);
        }
        long cut = follower.logEnd;
        follower.epochs.putAll(leader.epochs);
        follower.logEnd = leader.logEnd;
        follower.raiseLogStart(leader.logStart);
        follower.isInSync = true;
        if (hasDiverged) {
            onTruncation(partition, follower, cut);
        }
    }

    /**
     * A replica that has truncated below its highest tiered offset would delete new records before their upload. The plugin
     * must spare a follower that has just started. Any other replica needs a restart, with either manager.
     */
    private void onTruncation(Partition partition, Replica follower, long cut) {
        BrokerProcess process = process(follower.broker);
        boolean hasJustStarted = loop.nanoTime() < follower.startEndsAtNanos;
        if (follower.highestTiered < cut) {
            boolean wasTiered = partition.bucket.values().stream().anyMatch(object -> object.endOffset() >= cut);
            truncationsAtStart += hasJustStarted && wasTiered ? 1 : 0;
        } else if (hasJustStarted) {
            process.violate("was told that " + partition + " is tiered up to offset " + follower.highestTiered
                    + " before it had truncated to " + cut);
        } else if (process.isRunning()) {
            loop.note("broker " + process.id + " has truncated tiered offsets of " + partition);
            restartsAfterTruncation++;
            stop(process);
            start(process.id, process.disk);
        }
    }

    private void runLeadersTasks(Partition partition) {
        Leadership leadership = leadershipOf(partition);
        if (leadership != null && partition.isTiered && partitions.contains(partition)) {
            KafkaThread.COPY.run(loop, leadership::copy);
            KafkaThread.RETENTION.run(loop, leadership::applyRetention);
            consume(partition, leadership.log);
        }
    }

    private void runFollowersTasks(Partition partition, Replica follower) {
        BrokerProcess process = process(follower.broker);
        boolean isLeader = partition.leadership != null && partition.leadership.broker == process;
        if (isLeader || !isUp(follower.broker) || !partition.isTiered) {
            return;
        }
        if (process.plugin.isReady(partition.id)) {
            KafkaThread.FOLLOWER.run(loop, () -> {
                long highest = follower.askForHighestTiered(process.plugin, partition.id);
                if (process.isRunning()) {
                    partition.onTold(follower, highest);
                }
            });
        }
        if (follower.isInSync) {
            consume(partition, follower);
        }
    }

    /** Consumers do not ask whether the plugin is ready. */
    private void consume(Partition partition, Replica replica) {
        TieredReads reads = new TieredReads(process(replica.broker), partition, replica);
        KafkaThread.READER.run(loop, reads::readTieredRecords);
        KafkaThread.READER.run(
                loop,
                () -> reads.findAbortedTransaction(
                        replica.localStart() - loop.jitter().nextInt(20)));
    }
}
