package dev.shelfmark.tool.migrate;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Undoes an {@code init} that should have been a {@code migrate}, by setting the cluster to {@code importing}.
 *
 * <p>We have to pause the cluster first. A broker that has started with the catalogue may rely on the cluster's old
 * state until its long lease expires, so it could otherwise still commit to the catalogue after the topic has become
 * the source of truth.
 */
final class MistakenInit {

    private MistakenInit() {}

    /**
     * Pauses tiered storage, waits for the brokers, and sets the cluster to importing if the catalogue is still empty.
     * It is safe to repeat this after an interruption.
     */
    static void undo(Migration run) {
        run.state()
                .move(
                        ClusterState.RECOVERING,
                        CatalogueCondition.REGISTERED_AS_NEW,
                        "shelfmark migrate: undoing 'init'");
        List<Integer> active = run.cancellation()
                .poll(Deadline.in(run.options().deadline()), () -> brokersNotYetPaused(run), List::isEmpty);
        if (!active.isEmpty()) {
            throw CommandException.refused("broker " + Obstacles.some(active)
                    + " may still write to the catalogue, so tiered storage remains paused. Start the broker"
                    + " with the plugin, or confirm with --absent that its last process with the plugin has"
                    + " ended. Then run 'shelfmark migrate' again");
        }
        if (!run.registeredByMistake()) {
            throw CommandException.refused(
                    "a broker has written to the catalogue in the meantime, so an import is no longer"
                            + " possible and tiered storage remains paused. To recover, " + run.recovery());
        }
        run.state().move(ClusterState.IMPORTING, "shelfmark migrate");
    }

    /**
     * Returns the brokers that have registered at some point and have not yet acknowledged the pause, except those
     * given with {@code --absent}. Brokers marked as stopped are included, because they may merely be frozen. A broker
     * that registers later is no danger, because it reads the cluster's record again before it uses the catalogue.
     */
    private static List<Integer> brokersNotYetPaused(Migration run) {
        Set<Integer> paused = run.administration().heartbeats(run.clusterId()).stream()
                .filter(beat ->
                        beat.acknowledgedRevision() == run.state().record().revision())
                .map(BrokerHeartbeat::brokerId)
                .collect(Collectors.toSet());
        return run.administration().coordination(run.clusterId()).stream()
                .flatMap(coordination -> coordination.brokers().stream())
                .filter(broker -> broker.registration().state() != BrokerRegistration.State.NONE)
                .map(BrokerRecord::brokerId)
                .filter(id -> !paused.contains(id) && !run.options().absent.contains(id))
                .toList();
    }
}
