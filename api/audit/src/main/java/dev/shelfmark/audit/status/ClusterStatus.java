package dev.shelfmark.audit.status;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the store says about a cluster at one moment: its record, the coordination state and the heartbeats, together with
 * Kafka's list of brokers if Kafka was asked. Immutable, so whoever waits for a change must read a new status.
 */
public final class ClusterStatus {

    /** Brokers write a heartbeat every minute. After this long without one, a broker no longer uses the catalogue. */
    public static final Duration SILENCE = Duration.ofMinutes(5);

    /** How long a broker that Kafka does not know counts as a sign of another cluster. */
    private static final Duration RECENT = Duration.ofHours(1);

    /** Whether a broker uses the catalogue, as far as the store can tell. */
    public enum Liveness {
        RUNNING,
        /** It has no recent heartbeat, but has not recorded a shutdown either. */
        SILENT,
        STOPPED
    }

    /** A part of the status, or why it cannot be parsed. Damage must not stop the commands that report or repair it. */
    private record Part<T>(T value, StoreException.@Nullable Corrupt damage) {

        static <T> Part<T> read(Supplier<T> reader, T ifDamaged) {
            try {
                return new Part<>(reader.get(), null);
            } catch (StoreException.Corrupt e) {
                return new Part<>(ifDamaged, e);
            }
        }

        Optional<String> whyUnreadable() {
            return Optional.ofNullable(damage).map(StoreException::getMessage);
        }
    }

    /** What the store has said. Brokers date what they write by {@code storeTime}, and commands by {@code now}. */
    private record Stored(
            Optional<ClusterRecord> record,
            Part<Optional<CoordinationState>> coordination,
            Part<List<BrokerHeartbeat>> heartbeats,
            boolean readOnly,
            Instant now,
            Instant storeTime) {}

    private final String clusterId;
    private final Stored stored;
    private final @Nullable Map<Integer, Boolean> kafkaBrokers;

    private ClusterStatus(String clusterId, Stored stored, @Nullable Map<Integer, Boolean> kafkaBrokers) {
        this.clusterId = clusterId;
        this.stored = stored;
        this.kafkaBrokers = kafkaBrokers;
    }

    /** Reads a cluster's status without asking Kafka, so any process may be the broker that it claims to be. */
    public static ClusterStatus read(StoreAdministration store, String clusterId, Instant now) {
        // The record comes first, because reading it tells the store how far its clock is from ours.
        Optional<ClusterRecord> record = store.cluster(clusterId);
        Stored stored = new Stored(
                record,
                Part.read(() -> store.coordination(clusterId), Optional.empty()),
                Part.read(() -> store.heartbeats(clusterId), List.of()),
                store.isReadOnly(),
                now,
                now.plus(store.clockOffset()));
        return new ClusterStatus(clusterId, stored, null);
    }

    /** Reads the status of each registered cluster. */
    public static List<ClusterStatus> readAll(StoreAdministration store, Instant now) {
        return store.clusters().stream()
                .map(cluster -> read(store, cluster.clusterId(), now))
                .toList();
    }

    /** Returns this status together with the brokers that Kafka knows, each with whether it is active. */
    public ClusterStatus withKafkaBrokers(Map<Integer, Boolean> brokers) {
        return new ClusterStatus(clusterId, stored, Map.copyOf(brokers));
    }

    public String clusterId() {
        return clusterId;
    }

    /** The cluster's record; empty if the cluster is not registered. */
    public Optional<ClusterRecord> record() {
        return stored.record();
    }

    /** The cluster's state. An unregistered cluster counts as recovering, because brokers are paused in both cases. */
    public ClusterState state() {
        return record().map(ClusterRecord::state).orElse(ClusterState.RECOVERING);
    }

    /** Returns everything that is wrong with the cluster and its brokers, except for its {@link #quarantines}. */
    public List<Problem> problems() {
        return new ProblemRules(this).all();
    }

    /**
     * Returns the problems because of which the catalogue may lack rows of some partitions.
     *
     * @param selected chooses the partitions, as for {@link QuarantineStatus#problem}
     */
    public List<Problem> whyRowsMayBeMissing(CatalogueListing listing, BiPredicate<PartitionKey, String> selected) {
        return Stream.concat(problems().stream(), quarantines().problem(listing, selected).stream())
                .filter(problem -> problem.kind().mayLackRows())
                .toList();
    }

    public Refusals refusals() {
        return new Refusals(this);
    }

    public QuarantineStatus quarantines() {
        return new QuarantineStatus(this);
    }

    /**
     * Returns the last heartbeat of each broker, by broker id.
     *
     * @throws StoreException.Corrupt if they cannot be parsed, so that a caller does not conclude that no broker runs
     */
    public List<BrokerHeartbeat> heartbeats() {
        StoreException.Corrupt damage = stored.heartbeats().damage();
        if (damage != null) {
            throw damage;
        }
        return stored.heartbeats().value();
    }

    /** Returns why {@link #heartbeats} fails; empty if it does not. */
    public Optional<String> whyHeartbeatsAreUnknown() {
        return stored.heartbeats().whyUnreadable();
    }

    /** Returns the {@link #heartbeats} of the brokers that are {@link Liveness#RUNNING}. */
    public List<BrokerHeartbeat> runningBrokers() {
        return heartbeats().stream()
                .filter(beat -> liveness(beat) == Liveness.RUNNING)
                .toList();
    }

    /**
     * Judges a broker by its last heartbeat. A broker does not register while it is on the bridge or waits to be admitted,
     * so a registration that says "stopped" may then be that of an earlier process.
     */
    public Liveness liveness(BrokerHeartbeat last) {
        boolean mayBeUnregistered = last.mode() == BrokerHeartbeat.Mode.BRIDGE
                || (last.acknowledged() == null && !last.waitingFor().isEmpty());
        if (isRecent(last) && (mayBeUnregistered || !hasShutDown(last.brokerId()))) {
            return Liveness.RUNNING;
        }
        return hasShutDown(last.brokerId()) ? Liveness.STOPPED : Liveness.SILENT;
    }

    /** Whether a heartbeat was written within this time. */
    public boolean isWithin(Duration age, BrokerHeartbeat beat) {
        return beat.at().plus(age).isAfter(storeTime());
    }

    boolean isRecent(BrokerHeartbeat beat) {
        return isWithin(SILENCE, beat);
    }

    /**
     * Returns the brokers that have used the catalogue within an hour, but that Kafka does not know. They belong to another
     * cluster with the same id, whose topics look as if they had been deleted. A broker that has shut down does not count,
     * because a scale-down leaves such brokers. Empty if Kafka was not asked.
     */
    public List<Integer> foreignBrokers() {
        return stored.heartbeats().value().stream()
                .filter(beat -> isWithin(RECENT, beat))
                .map(BrokerHeartbeat::brokerId)
                .filter(id -> kafkaBrokers != null && !kafkaBrokers.containsKey(id) && !hasShutDown(id))
                .toList();
    }

    private boolean hasShutDown(int brokerId) {
        return coordination()
                .filter(state -> state.broker(brokerId).registration().state() == BrokerRegistration.State.STOPPED)
                .isPresent();
    }

    /** Whether Kafka or the heartbeats show that a broker is down, or cut off from either of them. */
    boolean isAbsent(int brokerId) {
        return activeInKafka().filter(active -> !active.contains(brokerId)).isPresent()
                || stored.heartbeats().value().stream()
                        .anyMatch(beat -> beat.brokerId() == brokerId && !isRecent(beat));
    }

    /** The brokers that Kafka shows as active; empty if Kafka was not asked. */
    Optional<Set<Integer>> activeInKafka() {
        return Optional.ofNullable(kafkaBrokers)
                .map(brokers -> brokers.entrySet().stream()
                        .filter(Map.Entry::getValue)
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toCollection(TreeSet::new)));
    }

    /** The coordination state; empty also if it cannot be parsed, which counts as a refusal. */
    public Optional<CoordinationState> coordination() {
        return stored.coordination().value();
    }

    Optional<String> whyCoordinationIsUnreadable() {
        return stored.coordination().whyUnreadable();
    }

    boolean isReadOnly() {
        return stored.readOnly();
    }

    Instant now() {
        return stored.now();
    }

    /** The time of this status by the store's clock, by which brokers date their heartbeats and notices. */
    public Instant storeTime() {
        return stored.storeTime();
    }
}
