package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.support.console.Formats;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Finds the individual brokers that tier nothing, for {@code check}, {@code explain} and {@code state}. */
public final class BrokerProblems {

    /** How long brokers may take to notice a change of the cluster's record, and to write a heartbeat. */
    private static final Duration TIME_TO_NOTICE = Duration.ofSeconds(15);

    /** How a problem shows. */
    public enum Kind {
        /** The broker, or another process with its id, says why it does not work. */
        PAUSED,
        /** The broker is silent, because it has paused tiered storage, is cut off, or runs another manager. */
        SILENT
    }

    /**
     * Why a broker tiers nothing.
     *
     * @param text a sentence that names the broker, without a full stop
     */
    public record Problem(int brokerId, Kind kind, String text) {}

    private final ClusterRecord cluster;
    private final Map<Integer, BrokerHeartbeat> heartbeats = new TreeMap<>();
    private final Map<Integer, BrokerRegistration.State> registrations = new TreeMap<>();
    private final Instant silentBefore;
    private final boolean hasJustChanged;

    private BrokerProblems(StoreAdministration administration, ClusterRecord cluster, Instant now) {
        this.cluster = cluster;
        administration.heartbeats(cluster.clusterId()).forEach(beat -> heartbeats.put(beat.brokerId(), beat));
        Refusals.readableCoordination(administration, cluster.clusterId()).ifPresent(coordination -> {
            for (BrokerRecord broker : coordination.brokers()) {
                registrations.put(broker.brokerId(), broker.registration().state());
            }
        });
        this.silentBefore = Heartbeats.storeTime(administration, now).minus(Heartbeats.SILENT);
        this.hasJustChanged = Duration.between(cluster.changedAt(), now).abs().compareTo(TIME_TO_NOTICE) < 0;
    }

    /**
     * Returns the refused processes, and then the problems of running brokers. The latter are left out if a refusal of
     * the whole catalogue explains them.
     *
     * @param running the brokers that Kafka shows as running; null if Kafka was not asked. Then every broker counts
     *     that has used the catalogue and has not shut down
     */
    public static List<Problem> read(
            StoreAdministration administration,
            ClusterRecord cluster,
            Refusals refusals,
            @Nullable Set<Integer> running,
            Instant now) {
        List<Problem> problems = new ArrayList<>();
        refusals.ofProcesses().forEach((id, why) -> problems.add(new Problem(id, Kind.PAUSED, why)));
        if (!refusals.isCatalogueRefused()) {
            BrokerProblems brokers = new BrokerProblems(administration, cluster, now);
            for (int id : running == null ? brokers.notStopped() : new TreeSet<>(running)) {
                brokers.problemOf(id).ifPresent(problems::add);
            }
        }
        return problems;
    }

    private Set<Integer> notStopped() {
        Set<Integer> ids = new TreeSet<>(heartbeats.keySet());
        registrations.forEach((id, state) -> {
            if (state == BrokerRegistration.State.RUNNING) {
                ids.add(id);
            } else if (state == BrokerRegistration.State.STOPPED) {
                ids.remove(id);
            }
        });
        return ids;
    }

    private Optional<Problem> problemOf(int id) {
        BrokerHeartbeat beat = heartbeats.get(id);
        if (hasJustChanged && (beat == null || beat.acknowledgedRevision() != cluster.revision())) {
            return Optional.empty();
        }
        return switch (cluster.state()) {
            case READY -> silence(id, beat).or(() -> waiting(beat));
            // A silent broker may rightly run Kafka's own manager.
            case IMPORTING, BRIDGED -> waiting(beat);
            // These states stop all brokers.
            case DRAINING_TO_READY, DRAINING_TO_BRIDGED, RESTORING -> Optional.empty();
        };
    }

    private Optional<Problem> silence(int id, @Nullable BrokerHeartbeat beat) {
        if (beat == null) {
            return problem(id, Kind.SILENT, "has never written a heartbeat");
        }
        if (!isRecent(beat)) {
            return problem(id, Kind.SILENT, "has sent no heartbeat since " + Formats.time(beat.at()));
        }
        if (registrations.get(id) == BrokerRegistration.State.STOPPED
                && waiting(beat).isEmpty()) {
            return problem(id, Kind.SILENT, "is running, but has not used the catalogue since it last shut down");
        }
        return Optional.empty();
    }

    private Optional<Problem> waiting(@Nullable BrokerHeartbeat beat) {
        // A broker that has acknowledged the current revision waits only for its quarantined partitions.
        if (beat == null
                || !isRecent(beat)
                || beat.acknowledgedRevision() == cluster.revision()
                || beat.waitingFor().isEmpty()) {
            return Optional.empty();
        }
        return problem(beat.brokerId(), Kind.PAUSED, "is waiting for " + beat.waitingFor());
    }

    private boolean isRecent(BrokerHeartbeat beat) {
        return beat.at().isAfter(silentBefore);
    }

    private static Optional<Problem> problem(int id, Kind kind, String predicate) {
        return Optional.of(new Problem(id, kind, "broker " + id + " " + predicate));
    }
}
