package dev.shelfmark.tool.support.cluster;

import com.google.common.base.Joiner;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The reasons for which brokers refuse a whole catalogue. The cluster's record does not show a refusal: the record may
 * still say "ready". The sentences have no full stop.
 */
public final class Refusals {

    /** The only step that ends a refusal of the catalogue. */
    public static final String NEXT_STEP =
            "make sure that this is the right database, and then run 'shelfmark repair' with the"
                    + " brokers and the bucket";

    /** How long a working broker may take to mark a refusal under its id as coming from an unregistered process. */
    private static final Duration TIME_TO_IDENTIFY = Duration.ofSeconds(15);

    private static final String RESTORE = "docs/guides/restore.md";

    private final List<String> ofCatalogue = new ArrayList<>();

    /** The brokers that have paused tiered storage in the whole cluster, by reason. Usually all of them give the same one. */
    private final Map<String, List<Integer>> pauses = new LinkedHashMap<>();

    /** The processes that refuse the catalogue without pausing the other brokers, by reason. */
    private final Map<String, List<String>> refusingProcesses = new LinkedHashMap<>();

    private final Map<Integer, String> ofProcesses = new TreeMap<>();
    private final Set<String> seenIds = new TreeSet<>();
    private boolean mayBeFromUnregisteredProcess;

    private Refusals() {}

    /** Reads the refusals without asking Kafka, so any process may be the broker that it claims to be. */
    public static Refusals read(StoreAdministration administration, String clusterId, Instant now) {
        return read(administration, clusterId, now, null);
    }

    /**
     * Reads the refusals.
     *
     * @param brokers tell which processes cannot be brokers of the cluster; null if they cannot be asked
     */
    public static Refusals read(
            StoreAdministration administration, String clusterId, Instant now, @Nullable Brokers brokers) {
        Refusals refusals = new Refusals();
        try {
            administration
                    .coordination(clusterId)
                    .ifPresent(coordination ->
                            refusals.addAll(coordination, Heartbeats.storeTime(administration, now), brokers));
        } catch (StoreException.Corrupt e) {
            // Brokers pause if they cannot parse the coordination state, which may have demanded a pause or a
            // quarantine.
            refusals.ofCatalogue.add("tiered storage is paused on all brokers, because " + e.getMessage());
        }
        return refusals;
    }

    /** Reads a cluster's coordination state; empty also if that cannot be parsed, which {@link #read} takes for a refusal. */
    static Optional<CoordinationState> readableCoordination(StoreAdministration administration, String clusterId) {
        try {
            return administration.coordination(clusterId);
        } catch (StoreException.Corrupt e) {
            return Optional.empty();
        }
    }

    private void addAll(CoordinationState coordination, Instant now, @Nullable Brokers brokers) {
        for (BrokerRecord broker : coordination.brokers()) {
            addPause(coordination, broker);
            broker.registration()
                    .refusedBecause()
                    .filter(notice -> notice.isCurrent(now))
                    .ifPresent(notice -> addNotice(coordination, broker, notice, now, brokers));
        }
        pauses.forEach((reason, ids) -> ofCatalogue.add("tiered storage is paused on all brokers, because "
                + (ids.size() == 1
                        ? "broker " + ids.get(0) + " reports: "
                        : "brokers " + Joiner.on(", ").join(ids) + " report: ")
                + reason));
        refusingProcesses.keySet().removeAll(pauses.keySet());
        refusingProcesses.forEach((reason, processes) -> ofCatalogue.add(String.join(", ", processes)
                + (processes.size() == 1 ? " refuses" : " refuse") + " the catalogue: " + reason));
    }

    private void addPause(CoordinationState coordination, BrokerRecord broker) {
        // A recovery that was stopped may have changed the id since, and the broker still expects what it has seen.
        broker.status().pausedBecause().ifPresent(pause -> seenIds.addAll(pause.seenIds()));
        coordination
                .statusOf(broker.brokerId())
                .pausedBecause()
                .ifPresent(pause -> pauses.computeIfAbsent(pause.reason(), unused -> new ArrayList<>())
                        .add(broker.brokerId()));
    }

    private void addNotice(
            CoordinationState coordination,
            BrokerRecord broker,
            ProcessRefusal notice,
            Instant now,
            @Nullable Brokers brokers) {
        Refusal refusal = notice.refusal();
        int id = broker.brokerId();
        boolean blamesCatalogue = refusal.kind().blamesCatalogue();
        if (blamesCatalogue && !refusal.catalogueId().equals(coordination.catalogueId())) {
            // The refusal is about an earlier catalogue id, which a recovery has replaced.
            return;
        }
        if (refusal.kind() == Refusal.Kind.STRANGER || (blamesCatalogue && !isActive(id, brokers))) {
            ofProcesses.put(
                    id,
                    "the process " + notice.process() + " is not this cluster's broker " + id
                            + ", so tiered storage is paused only in that process. Give it its own database. It reports: "
                            + refusal.reason());
        } else if (blamesCatalogue) {
            refusingProcesses
                    .computeIfAbsent(refusal.reason(), unused -> new ArrayList<>())
                    .add("broker " + id + " (" + notice.process() + ")");
            seenIds.addAll(refusal.seenIds());
            mayBeFromUnregisteredProcess |= awaitsOtherProcess(broker.registration(), notice, now);
        } else {
            ofProcesses.put(id, "tiered storage is paused in a process of broker " + id + ": " + refusal.reason());
        }
    }

    /** A broker whose plugin stays paused still serves its local logs, so Kafka does not fence it. */
    private static boolean isActive(int brokerId, @Nullable Brokers brokers) {
        return brokers == null || brokers.registeredBrokers().getOrDefault(brokerId, false);
    }

    private static boolean awaitsOtherProcess(BrokerRegistration registration, ProcessRefusal notice, Instant now) {
        return registration.isRunning()
                && !registration.process().equals(notice.process())
                && notice.at().plus(TIME_TO_IDENTIFY).isAfter(now);
    }

    /** Returns a sentence for each reason for which brokers refuse the catalogue. Only a recovery ends that. */
    public List<String> ofCatalogue() {
        return List.copyOf(ofCatalogue);
    }

    /** Whether any broker refuses the catalogue. */
    public boolean isCatalogueRefused() {
        return !ofCatalogue.isEmpty();
    }

    /** Returns a sentence for each process that stays paused through no fault of the catalogue, by broker id. */
    Map<Integer, String> ofProcesses() {
        return Collections.unmodifiableMap(ofProcesses);
    }

    /** Returns the catalogues that the refusing brokers have worked with, and that a recovered one must replace. */
    public Set<String> seenIds() {
        return Set.copyOf(seenIds);
    }

    /** Whether a refusal is so new that it may still turn out to come from an unregistered process. */
    public boolean mayBeFromUnregisteredProcess() {
        return mayBeFromUnregisteredProcess;
    }

    /** Prints a warning for each refusal of a whole catalogue. */
    public static void warn(StoreAdministration administration, Instant now, Messages err) {
        try {
            for (ClusterRecord cluster : administration.clusters()) {
                for (String refusal :
                        read(administration, cluster.clusterId(), now).ofCatalogue()) {
                    err.warning(cluster.clusterId() + ": " + refusal
                            + (refusal.contains(RESTORE) ? "" : ". Follow " + RESTORE));
                }
            }
        } catch (StoreException.Corrupt e) {
            // A damaged row of one cluster must not keep an operator from pausing another cluster.
            err.warning("could not find out whether brokers refuse the catalogue: " + e.getMessage());
        }
    }
}
