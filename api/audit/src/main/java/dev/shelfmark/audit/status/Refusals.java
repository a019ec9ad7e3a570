package dev.shelfmark.audit.status;

import dev.shelfmark.audit.status.Problem.Kind;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The reasons for which brokers refuse a whole catalogue. The cluster's record does not show a refusal: the record may
 * still say "ready".
 *
 * <p>A process that only claims to be a broker, such as a staging copy, refuses the catalogue in the same words. Kafka or
 * the real broker can expose it. Until then its refusal counts, and only the advice depends on how it looks.
 */
public final class Refusals {

    /** How long a working broker may take to mark a refusal under its id as coming from an unregistered process. */
    private static final Duration TIME_TO_IDENTIFY = Duration.ofSeconds(15);

    private final ClusterStatus status;
    private final List<Problem> certain = new ArrayList<>();

    /** The refusals that look as if they came from a process of another cluster. */
    private final List<Problem> doubtful = new ArrayList<>();

    private final List<Problem> ofProcesses = new ArrayList<>();

    /** The brokers that have paused tiered storage in the whole cluster, by reason. Usually all of them give the same one. */
    private final Map<String, List<String>> pauses = new LinkedHashMap<>();

    /** The processes that refuse the catalogue without pausing the other brokers, by reason. */
    private final Map<String, List<String>> refusingProcesses = new LinkedHashMap<>();

    private final Set<String> seenIds = new TreeSet<>();
    private boolean mayBeFromUnregisteredProcess;
    private boolean hasDuplicateBroker;

    Refusals(ClusterStatus status) {
        this.status = status;
        // Brokers pause if they cannot parse the coordination state, which may have demanded a pause or a quarantine.
        status.whyCoordinationIsUnreadable()
                .ifPresent(why -> refuse("tiered storage is paused on all brokers, because " + why));
        status.coordination().ifPresent(this::addAll);
    }

    private void refuse(String text) {
        certain.add(Problem.of(Kind.REFUSED, text, NextSteps.AFTER_REFUSAL));
    }

    private void addAll(CoordinationState coordination) {
        coordination.brokers().forEach(broker -> addPause(coordination, broker));
        coordination
                .brokers()
                .forEach(broker -> noticeOf(broker).ifPresent(notice -> addNotice(coordination, broker, notice)));
        pauses.forEach((reason, ids) -> refuse("tiered storage is paused on all brokers, because "
                + (ids.size() == 1
                        ? "broker " + ids.get(0) + " reports: "
                        : "brokers " + String.join(", ", ids) + " report: ")
                + reason));
        refusingProcesses.keySet().removeAll(pauses.keySet());
        refusingProcesses.forEach((reason, processes) -> refuse(String.join(", ", processes)
                + (processes.size() == 1 ? " refuses" : " refuse") + " the catalogue: " + reason));
        if (!certain.isEmpty()) {
            // A real refusal may explain these too, so they must not get a different next step.
            doubtful.forEach(problem -> refuse(problem.text()));
            doubtful.clear();
        }
    }

    private Optional<ProcessRefusal> noticeOf(BrokerRecord broker) {
        return broker.registration().refusedBecause().filter(notice -> notice.isCurrent(status.storeTime()));
    }

    private void addPause(CoordinationState coordination, BrokerRecord broker) {
        // A recovery that was stopped may have changed the id since, and the broker still expects what it has seen.
        broker.status().pausedBecause().ifPresent(pause -> seenIds.addAll(pause.seenIds()));
        coordination
                .statusOf(broker.brokerId())
                .pausedBecause()
                .ifPresent(pause -> pauses.computeIfAbsent(pause.reason(), unused -> new ArrayList<>())
                        .add(Integer.toString(broker.brokerId())));
    }

    private void addNotice(CoordinationState coordination, BrokerRecord broker, ProcessRefusal notice) {
        Refusal refusal = notice.refusal();
        int id = broker.brokerId();
        boolean blamesCatalogue = refusal.kind().blamesCatalogue();
        if (blamesCatalogue && !refusal.catalogueId().equals(coordination.catalogueId())) {
            // The refusal is about an earlier catalogue id, which a recovery has replaced.
            return;
        }
        hasDuplicateBroker |=
                refusal.kind() == Refusal.Kind.DUPLICATE_BROKER || refusal.kind() == Refusal.Kind.FOREIGN_PROCESS;
        if (refusal.kind() == Refusal.Kind.FOREIGN_PROCESS || (blamesCatalogue && isInactiveInKafka(id))) {
            String text = "the process " + notice.process() + " is not this cluster's broker " + id
                    + ", so tiered storage is paused only in that process. It reports: " + refusal.reason();
            ofProcesses.add(new Problem(Kind.PAUSED_BROKER, text, NextSteps.FOR_OTHER_PROCESS, id, null));
        } else if (blamesCatalogue) {
            addRefusal(coordination, broker, notice);
        } else {
            String text = "tiered storage is paused in a process of broker " + id + ": " + refusal.reason();
            ofProcesses.add(new Problem(Kind.PAUSED_BROKER, text, NextSteps.FOR_BROKER, id, null));
        }
    }

    private void addRefusal(CoordinationState coordination, BrokerRecord broker, ProcessRefusal notice) {
        String reason = notice.refusal().reason();
        seenIds.addAll(notice.refusal().seenIds());
        mayBeFromUnregisteredProcess |= awaitsOtherProcess(broker.registration(), notice);
        if (status.activeInKafka().isEmpty()
                && broker.registration().state() == BrokerRegistration.State.NONE
                && hasWorkingBroker(coordination)) {
            String text =
                    "the process " + notice.process() + " refuses the catalogue, which it has never used as broker "
                            + broker.brokerId() + ", while other brokers work with it. It reports: " + reason;
            doubtful.add(Problem.of(Kind.REFUSED, text, NextSteps.FOR_LIKELY_OTHER_PROCESS));
        } else {
            refusingProcesses
                    .computeIfAbsent(reason, unused -> new ArrayList<>())
                    .add("broker " + broker.brokerId() + " (" + notice.process() + ")");
        }
    }

    /** A broker whose plugin stays paused still serves its local logs, so Kafka does not fence it. */
    private boolean isInactiveInKafka(int brokerId) {
        return status.activeInKafka()
                .filter(active -> !active.contains(brokerId))
                .isPresent();
    }

    private boolean hasWorkingBroker(CoordinationState coordination) {
        return status.state() == ClusterState.READY
                && status.whyHeartbeatsAreUnknown().isEmpty()
                && status.runningBrokers().stream()
                        .map(beat -> coordination.broker(beat.brokerId()))
                        .anyMatch(broker -> broker.registration().isRunning()
                                && noticeOf(broker).isEmpty());
    }

    private boolean awaitsOtherProcess(BrokerRegistration registration, ProcessRefusal notice) {
        return registration.isRunning()
                && !registration.process().equals(notice.process())
                && notice.at().plus(TIME_TO_IDENTIFY).isAfter(status.storeTime());
    }

    /** Returns a problem for each reason for which brokers refuse the catalogue. */
    public List<Problem> problemsOfCatalogue() {
        return Stream.concat(certain.stream(), doubtful.stream()).toList();
    }

    /** Whether any process that may be a broker refuses the catalogue. */
    public boolean isCatalogueRefused() {
        return !problemsOfCatalogue().isEmpty();
    }

    /** Whether a refusal explains why brokers do not work, because it does not look like that of an unrelated process. */
    public boolean stopsBrokers() {
        return !certain.isEmpty();
    }

    /** Returns a problem for each process that stays paused through no fault of the catalogue. */
    List<Problem> problemsOfProcesses() {
        return List.copyOf(ofProcesses);
    }

    /** Whether a process was refused because another one is running as the same broker. */
    public boolean hasDuplicateBroker() {
        return hasDuplicateBroker;
    }

    /** Returns the catalogues that the refusing brokers have worked with, and that a recovered one must replace. */
    public Set<String> seenIds() {
        return Set.copyOf(seenIds);
    }

    /** Whether a refusal is so new that it may still turn out to come from an unregistered process. */
    public boolean mayBeFromUnregisteredProcess() {
        return mayBeFromUnregisteredProcess;
    }
}
