package dev.shelfmark.audit.status;

import dev.shelfmark.audit.status.ClusterStatus.Liveness;
import dev.shelfmark.audit.status.Problem.Kind;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Safeguard;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Turns a status into its problems, with those that stop the whole cluster first. */
final class ProblemRules {

    /** How long brokers may take to notice a change of the cluster's record, and to write a heartbeat. */
    private static final Duration TIME_TO_NOTICE = Duration.ofSeconds(15);

    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss 'UTC'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    private final ClusterStatus status;

    ProblemRules(ClusterStatus status) {
        this.status = status;
    }

    List<Problem> all() {
        Refusals refusals = status.refusals();
        List<Problem> problems = new ArrayList<>(refusals.problemsOfCatalogue());
        ofState(refusals).ifPresent(problems::add);
        if (status.isReadOnly()) {
            problems.add(Problem.of(
                    Kind.READ_ONLY,
                    "the database is read-only, so brokers cannot use it. If it is a former primary, its rows are out of date",
                    NextSteps.FOR_READ_ONLY_DATABASE));
        }
        problems.addAll(refusals.problemsOfProcesses());
        Optional<String> whyUnknown = status.whyHeartbeatsAreUnknown();
        if (whyUnknown.isPresent()) {
            problems.add(
                    Problem.of(Kind.NOT_EXAMINED, "the brokers were not examined, because " + whyUnknown.get(), ""));
            return problems;
        }
        // Either of these explains why brokers are silent or wait.
        if (!refusals.stopsBrokers() && !status.isReadOnly()) {
            status.record().ifPresent(cluster -> problems.addAll(ofBrokers(cluster)));
        }
        for (Safeguard safeguard : Safeguard.values()) {
            problems.addAll(ofSafeguard(safeguard));
        }
        status.foreignBrokers()
                .forEach(id -> problems.add(Problem.of(
                        Kind.FOREIGN_BROKER,
                        "broker " + id + " is not registered with this Kafka cluster, and has no replica in it",
                        NextSteps.FOR_FOREIGN_BROKER)));
        return problems;
    }

    private Optional<Problem> ofState(Refusals refusals) {
        ClusterRecord cluster = status.record().orElse(null);
        if (cluster == null) {
            return Optional.of(
                    Problem.of(Kind.UNREGISTERED, "the cluster is not registered", NextSteps.FOR_UNREGISTERED_CLUSTER));
        }
        if (cluster.condition() == CatalogueCondition.RESTORE_UNFINISHED) {
            return Optional.of(new Problem(
                    Kind.UNFINISHED_RESTORE,
                    "the cluster is recovering, because its restore has not been finished",
                    NextSteps.FOR_UNFINISHED_RESTORE,
                    null,
                    cluster.changedAt()));
        }
        // A refused catalogue may be an old backup, so the usual step for its state could be wrong.
        String next = refusals.stopsBrokers()
                ? NextSteps.AFTER_REFUSAL
                : StateMeaning.nextStep(cluster).orElse("");
        BiFunction<Kind, String, Optional<Problem>> problem =
                (kind, text) -> Optional.of(new Problem(kind, text, next, null, cluster.changedAt()));
        if (cluster.preparingRollback()) {
            return problem.apply(
                    Kind.PREPARING_ROLLBACK,
                    "a rollback is being prepared by " + cluster.changedBy()
                            + ", so brokers can only tolerate a database outage of a few seconds");
        }
        if (cluster.state().draining()) {
            return problem.apply(
                    Kind.DRAINING, "the cluster is " + StateMeaning.name(cluster.state()) + ", so uploads pause");
        }
        if (cluster.state() == ClusterState.RECOVERING) {
            return problem.apply(
                    Kind.RECOVERING,
                    "the cluster was set to recovering by " + cluster.changedBy()
                            + (cluster.note().isEmpty()
                                    ? ""
                                    : ": " + cluster.note().replaceAll("\\s+", " ")));
        }
        return Optional.empty();
    }

    private List<Problem> ofBrokers(ClusterRecord cluster) {
        Map<Integer, BrokerHeartbeat> beats = new HashMap<>();
        status.heartbeats().forEach(beat -> beats.put(beat.brokerId(), beat));
        return status.activeInKafka().orElseGet(this::notStopped).stream()
                .flatMap(id -> ofBroker(cluster, id, beats.get(id)).stream())
                .toList();
    }

    /** Without Kafka's word, every broker is expected to run that has used the catalogue and has not shut down. */
    private Set<Integer> notStopped() {
        Set<Integer> ids = new TreeSet<>();
        status.heartbeats().stream()
                .filter(beat -> status.liveness(beat) != Liveness.STOPPED)
                .forEach(beat -> ids.add(beat.brokerId()));
        status.coordination().stream()
                .flatMap(coordination -> coordination.brokers().stream())
                .filter(broker -> broker.registration().isRunning())
                .forEach(broker -> ids.add(broker.brokerId()));
        return ids;
    }

    private Optional<Problem> ofBroker(ClusterRecord cluster, int id, @Nullable BrokerHeartbeat beat) {
        boolean hasAcknowledged = beat != null && beat.acknowledgedRevision() == cluster.revision();
        if (!hasAcknowledged
                && Duration.between(cluster.changedAt(), status.now()).abs().compareTo(TIME_TO_NOTICE) < 0) {
            return Optional.empty();
        }
        // A broker that has acknowledged the current revision waits only for its quarantined partitions.
        Optional<Problem> waiting = Optional.ofNullable(beat)
                .filter(last -> !hasAcknowledged
                        && status.isRecent(last)
                        && !last.waitingFor().isEmpty())
                .map(last -> ofBroker(Kind.PAUSED_BROKER, id, "is waiting for " + last.waitingFor()));
        return switch (cluster.state()) {
            case READY -> waiting.or(() -> whySilent(beat).map(why -> ofBroker(Kind.SILENT_BROKER, id, why)));
            // A silent broker may rightly run Kafka's own manager.
            case IMPORTING, BRIDGED -> waiting;
            // These states stop all brokers.
            case DRAINING_TO_READY, DRAINING_TO_BRIDGED, RECOVERING -> Optional.empty();
        };
    }

    private Optional<String> whySilent(@Nullable BrokerHeartbeat beat) {
        if (beat == null) {
            return Optional.of("has never written a heartbeat");
        }
        if (status.liveness(beat) == Liveness.RUNNING) {
            return Optional.empty();
        }
        return Optional.of(
                status.isRecent(beat)
                        ? "is running, but has not used the catalogue since it last shut down"
                        : "has sent no heartbeat since " + TIME.format(beat.at()));
    }

    private static Problem ofBroker(Kind kind, int id, String predicate) {
        return new Problem(kind, "broker " + id + " " + predicate, NextSteps.FOR_BROKER, id, null);
    }

    /** Returns one problem for each reason for which a safeguard is off. The brokers' reasons include the cure. */
    private List<Problem> ofSafeguard(Safeguard safeguard) {
        Map<String, List<String>> brokersByReason = new LinkedHashMap<>();
        for (BrokerHeartbeat beat : status.runningBrokers()) {
            String reason = beat.safeguardsOff().get(safeguard);
            if (reason != null) {
                brokersByReason
                        .computeIfAbsent(reason, unused -> new ArrayList<>())
                        .add(Integer.toString(beat.brokerId()));
            }
        }
        List<Problem> problems = new ArrayList<>();
        brokersByReason.forEach((reason, ids) -> problems.add(Problem.of(
                kindOf(safeguard),
                (ids.size() == 1 ? "broker " : "brokers ") + String.join(", ", ids) + ": " + reason,
                "")));
        return problems;
    }

    private static Kind kindOf(Safeguard safeguard) {
        return switch (safeguard) {
            case JOURNAL, CHECKPOINT, LEADER_EPOCHS -> Kind.UNPROTECTED_BROKER;
            case LOG_COMPARISON, THREAD_NAMES, RETENTION, DURABLE_COMMITS, STATEMENT_TIMEOUT, JOIN_NOTES, UNKNOWN ->
                Kind.DEGRADED_BROKER;
            case PERSISTENT_STATE, TESTED_KAFKA, LEAST_PRIVILEGE, RETENTION_PROTECTION, CONTROLLER_CONTACT -> Kind.NOTE;
        };
    }
}
