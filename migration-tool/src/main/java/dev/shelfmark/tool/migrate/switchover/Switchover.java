package dev.shelfmark.tool.migrate.switchover;

import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.migrate.preflight.Preflight;
import dev.shelfmark.tool.migrate.preflight.TopicManagers;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.StateChanges;
import dev.shelfmark.tool.migrate.shared.Cancellation;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Moves the brokers from one source of truth to the other, in four steps. First the cluster <em>drains</em>, which
 * means that brokers finish their metadata writes and hold back new ones. We then copy the last changes to the new
 * source of truth, write or delete the cutover marker, and finally change the cluster's state.
 *
 * <p>If a step fails before the marker has changed, the cluster returns to its previous state. After that point, the
 * cluster keeps draining until the command is run again, so that brokers never write to the topic while it is marked as
 * outdated, or to the catalogue once the marker is gone.
 */
public final class Switchover {
    private static final Duration FOR_HEARTBEATS = Duration.ofSeconds(5);

    private static final Duration FOR_AN_ANSWER = Duration.ofDays(1);

    private final Migration run;
    private final Route route;
    private final BrokerAcknowledgements brokers;
    private final RollingRestart restart;

    /** The direction of a switchover: the three states in order, and the command and verb to use in messages. */
    public record Route(ClusterState from, ClusterState draining, ClusterState to, String command, String step) {
        public static final Route TO_THE_CATALOGUE = new Route(
                ClusterState.IMPORTING,
                ClusterState.DRAINING_TO_READY,
                ClusterState.READY,
                "shelfmark migrate",
                "cut over");
        public static final Route TO_THE_TOPIC = new Route(
                ClusterState.READY,
                ClusterState.DRAINING_TO_BRIDGED,
                ClusterState.BRIDGED,
                "shelfmark rollback",
                "roll back");
    }

    /** The part of a switchover that differs between a migration and a rollback. */
    public interface Work {
        /**
         * Copies the latest changes to the new source of truth while brokers are still writing, to keep the pause
         * short.
         */
        void catchUp();

        /** Leaves the topic and the catalogue in a safe state when the operator decides not to switch yet. */
        void postpone();

        /** Copies the remaining changes once brokers have stopped writing, and verifies the result. */
        void finish();

        /** Writes or deletes the cutover marker. */
        void commit();

        /** Whether the marker is certainly unchanged, so that the cluster may return to its previous state. */
        boolean reversible();
    }

    /** @param replicas decides whether the operator may be advised to restart a broker */
    public Switchover(Migration run, Route route, ReplicaGuard replicas) {
        this.run = run;
        this.route = route;
        this.brokers = new BrokerAcknowledgements(run, route);
        this.restart = new RollingRestart(run, replicas);
    }

    /**
     * Waits until every broker has acknowledged the cluster's record, and so holds the short lease, which ensures that
     * it notices a drain within seconds. At this stage, an expired lease is no substitute for an acknowledgement.
     * Returns whether we had to wait for any broker.
     *
     * @throws CommandException before a rollback, as soon as a broker cannot start Kafka's own manager
     */
    public boolean awaitBrokers() {
        Deadline timeout = Deadline.in(run.options().wait);
        List<String> told = List.of();
        for (List<String> objections = objections(); !objections.isEmpty(); objections = objections()) {
            if (route.to() == ClusterState.BRIDGED) {
                new TopicManagers(run).requireStartable();
            }
            if (!objections.equals(told)) {
                objections.forEach(run.progress()::line);
                told = objections;
            }
            if (timeout.passed()) {
                throw CommandException.refused("not every broker is ready to " + route.step()
                        + ", so the cluster is still " + StateMeaning.name(route.from()) + "; run '" + route.command()
                        + "' again to continue");
            }
        }
        return !told.isEmpty();
    }

    /**
     * Returns lines that describe what the command is waiting for, after giving each broker a few seconds to write a
     * new heartbeat. A temporary failure is treated as one more reason to wait, because brokers are being restarted.
     */
    private List<String> objections() {
        Deadline deadline = Deadline.in(FOR_HEARTBEATS);
        try {
            brokers.poll();
            run.cancellation().pause(Cancellation.POLL);
            Map<Integer, String> objections = run.cancellation()
                    .poll(
                            deadline,
                            () -> {
                                run.state().requireUnchangedRecord();
                                return brokers.objections(run.state().record());
                            },
                            Map::isEmpty);
            // A copy's command may have begun while the original was down, and the original's brokers would now agree.
            if (objections.isEmpty()) {
                run.identity().requireNoSecondCluster(run.now());
                return List.of();
            }
            // A restarting broker can look like a second cluster, so here a sign is only a reason to wait.
            Optional<Obstacle> secondCluster = Preflight.secondCluster(run);
            if (secondCluster.isPresent()) {
                return List.of("waiting: " + secondCluster.get().text());
            }
            return route.to() == ClusterState.BRIDGED
                    ? objections.values().stream()
                            .map(objection -> "waiting: " + objection)
                            .toList()
                    : restart.describe(objections);
        } catch (StoreException | CommandException e) {
            if (!CommandException.isRetriable(e)) {
                throw e;
            }
            run.cancellation().pause(Cancellation.POLL);
            return List.of("waiting: " + e.getMessage() + brokers.silentBrokers());
        }
    }

    /**
     * Performs the switchover once the operator has confirmed it. Returns false, without switching, if the operator has
     * asked only for the preparation.
     */
    public boolean moveWhenAllowed(Work work) {
        long accepted = run.acceptedLoss().count();
        String notYet = "the cluster is still " + StateMeaning.name(route.from()) + "; to " + route.step() + ", run "
                + (route.to() == ClusterState.BRIDGED ? "'shelfmark clean' to delete any orphans, and then '" : "'")
                + route.command() + (accepted == 0 ? "" : " --accept-missing-offsets " + accepted) + " --yes'";
        if (run.options().prepareOnly) {
            work.postpone();
            run.progress().next("every broker is ready, and " + notYet);
            return false;
        }
        if (!run.options().yes) {
            run.progress()
                    .line("Every broker is ready. Uploads and remote deletions will pause for a few seconds, while"
                            + " producers and consumers continue.");
            run.progress().line("Type 'yes' to " + route.step() + " now, or anything else to stop:");
            String answer = run.context()
                    .keyboard()
                    .flatMap(keyboard -> keyboard.readLine(FOR_AN_ANSWER, run.cancellation()::stopped))
                    .orElse("");
            if (!answer.strip().equalsIgnoreCase("yes")) {
                work.postpone();
                throw CommandException.refused("not confirmed, so " + notYet);
            }
            // The operator may have taken hours to answer, so check the brokers and catch up again.
            awaitBrokers();
            work.catchUp();
        }
        move(work);
        return true;
    }

    /** Performs the switchover. The cluster may already be draining, if an earlier run was interrupted. */
    public void move(Work work) {
        run.topic().requireUsable();
        boolean isResumed = run.state().record().state() == route.draining();
        // Uploads pause even if the answer to this write never arrives.
        long began = System.nanoTime();
        Deadline deadline = run.cancellation().endIn(run.options().deadline());
        run.state().move(route.draining(), route.command());
        ClusterRecord drained = run.state().record();
        run.progress()
                .line(StateMeaning.name(route.draining())
                        + ": uploads and remote deletions pause now. The command will give up if this takes more than "
                        + run.options().deadline().toSeconds() + " s");
        try {
            brokers.await(drained, deadline);
            run.progress().line("all brokers have stopped writing metadata");
            work.finish();
            // A broker may have joined meanwhile, or may have restarted without the plugin, so every broker must write
            // another heartbeat.
            brokers.await(drained, deadline);
            run.cancellation().check();
            // Start a new deadline, because giving up from here on would pause uploads even longer.
            run.cancellation().endIn(run.options().deadline());
            work.commit();
            run.state().move(route.to(), route.command());
        } catch (RuntimeException e) {
            throw givenUp(work, e);
        }
        run.progress()
                .line(String.format(
                        Locale.ROOT,
                        "%s: uploads were paused for %.1f s%s",
                        StateMeaning.name(route.to()),
                        (System.nanoTime() - began) / 1e9,
                        isResumed ? " of this run, and since an earlier run began the pause" : ""));
    }

    /**
     * Like {@link #confirm}, but for a switchover that an earlier run performed. Only heartbeats written from now on
     * count.
     */
    public void confirmAgain() {
        brokers.poll();
        confirm();
    }

    /** Fails unless every running broker uses the source of truth to which this run has moved the cluster. */
    public void confirm() {
        String state = StateChanges.describe(run.state().record());
        String source = route.to() == ClusterState.READY ? "the catalogue" : "Kafka's own manager";
        try {
            // Allow twice the deadline, because its default is one minute, and in a ready cluster a broker writes only
            // one heartbeat a minute.
            brokers.awaitServing(
                    run.state().record(),
                    run.cancellation().endIn(run.options().deadline().multipliedBy(2)));
        } catch (CommandException e) {
            throw CommandException.as(
                    e,
                    refusal()
                            .orElse(
                                    state + ", but not every broker uses " + source + ": " + e.getMessage()
                                            + ". Check its settings and its log (docs/guides/migration.md#the-cutover-marker)"));
        }
        run.progress().line(state + "; every running broker uses " + source);
        for (int broker : brokers.notRunning()) {
            run.progress()
                    .warning(
                            "broker " + broker
                                    + " is down or frozen, so it could not confirm the change. Only start it again with the plugin");
        }
    }

    /**
     * Returns why the brokers refuse the whole catalogue, as they may after a failover, or empty if they do not. A
     * refusal explains the missing acknowledgements, and running this command again would not help.
     */
    private Optional<String> refusal() {
        try {
            return run.readStatus().refusals().problemsOfCatalogue().stream()
                    .findFirst()
                    .map(refusal -> refusal.text() + ". Next, " + refusal.next());
        } catch (StoreException alsoFailing) {
            // The failure that is being reported matters more.
            return Optional.empty();
        }
    }

    private CommandException givenUp(Work work, RuntimeException failure) {
        boolean fault = ExitCode.of(failure) == ExitCode.INTERNAL;
        Optional<String> refusal = fault ? Optional.empty() : refusal();
        String reason = fault
                ? "internal error: " + failure
                : refusal.orElseGet(() -> failure.getMessage()
                        + brokers.silentBrokers()
                        + run.cancellation().adviceOn(failure));
        String previous = StateMeaning.name(route.from());
        String nextStep = refusal.isPresent()
                ? ""
                : ". Uploads remain paused as long as 'shelfmark state' shows " + StateMeaning.name(route.draining())
                        + ", so run '" + route.command() + "' again";
        try {
            if (!work.reversible()) {
                return CommandException.as(failure, reason + nextStep);
            }
            // A failover may already have returned the cluster to its previous state.
            if (!run.state().stored().equals(Optional.of(route.from()))) {
                run.state().move(route.from(), "gave up: " + reason);
            }
        } catch (RuntimeException e) {
            return CommandException.as(
                    e,
                    "gave up (" + reason + "), but returning to " + previous + " failed: " + e.getMessage() + nextStep);
        }
        return CommandException.as(
                failure,
                "did not " + route.step() + ", so the cluster is back in its earlier state (" + previous + "): "
                        + reason);
    }
}
