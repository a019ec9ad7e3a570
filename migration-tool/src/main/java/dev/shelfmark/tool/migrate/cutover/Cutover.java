package dev.shelfmark.tool.migrate.cutover;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.Brokers;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * Moves a cluster from one source of truth to the other. Preparation runs while brokers write. Then the cluster drains,
 * the new source of truth is completed while writes wait, and the state changes. On a failure or after the deadline the
 * cluster returns to its previous state. If a run is killed, the next one continues from the state that it left.
 */
public final class Cutover {

    private static final Duration FOR_HEARTBEATS = Duration.ofSeconds(5);
    private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);

    private final Route route;
    private final ClusterStateChange cluster;
    private final BrokerAcknowledgements brokers;
    private final Brokers kafka;
    private final Work work;
    private final Duration limit;
    private final Consumer<String> lines;

    /**
     * The states that the cluster passes through.
     *
     * @param command the command's name, for messages
     */
    public record Route(ClusterState from, ClusterState draining, ClusterState to, String command) {

        public static final Route TO_THE_CATALOGUE =
                new Route(ClusterState.IMPORTING, ClusterState.DRAINING_TO_READY, ClusterState.READY, "cutover");
        public static final Route BACK_TO_THE_TOPIC =
                new Route(ClusterState.READY, ClusterState.DRAINING_TO_BRIDGED, ClusterState.BRIDGED, "rollback");
    }

    /** Makes the new source of truth complete. */
    public interface Work {

        /** Brings it up to date and checks it while the old one still changes. May take as long as it needs. */
        void prepare();

        /** Adds the last changes of the old one, which no longer changes, and checks it. */
        void finish(Deadline deadline);
    }

    /**
     * Creates a run.
     *
     * @param limit how long writes may wait
     * @param lines receives a message about each step
     */
    public Cutover(
            Route route,
            ClusterStateChange cluster,
            BrokerAcknowledgements brokers,
            Brokers kafka,
            Work work,
            Duration limit,
            Consumer<String> lines) {
        this.route = route;
        this.cluster = cluster;
        this.brokers = brokers;
        this.kafka = kafka;
        this.work = work;
        this.limit = limit;
        this.lines = lines;
    }

    /** Moves the cluster, or continues where an earlier run ended. */
    public void run() {
        ClusterRecord record = cluster.current();
        if (record.state() == route.to()) {
            lines.accept("cluster " + record.clusterId() + " is " + name(route.to()) + " since " + record.changedAt()
                    + ", by " + record.changedBy());
            brokers.poll();
        } else {
            record = changeOver(record);
        }
        try {
            brokers.awaitServing(record, begun());
            lines.accept("every broker acts on it");
        } catch (ToolFailure e) {
            lines.accept("done, but not every broker has acted on it yet: " + e.getMessage());
        }
    }

    /**
     * Starts the time for which writes, or brokers' acknowledgements, may be waited for. Limits calls to Kafka to the
     * same time.
     */
    private Deadline begun() {
        Deadline deadline = Deadline.in(limit);
        kafka.endBy(deadline);
        return deadline;
    }

    private ClusterRecord changeOver(ClusterRecord found) {
        ClusterRecord drained;
        if (found.state() == route.draining()) {
            lines.accept("an earlier run ended while the cluster was " + name(route.draining()) + " (revision "
                    + found.revision() + ", since " + found.changedAt() + ", by " + found.changedBy()
                    + "): continuing it");
            drained = found;
        } else {
            drained = prepared(found);
        }
        long began = System.nanoTime();
        ClusterRecord done;
        try {
            Deadline deadline = begun();
            brokers.await(drained, deadline);
            lines.accept("every broker has acknowledged it; no broker writes");
            work.finish(deadline);
            // A broker may have joined meanwhile, or may have restarted without bridge mode. So each must write another
            // heartbeat.
            brokers.poll();
            brokers.awaitStill(drained, deadline);
            if (deadline.passed()) {
                throw ToolFailure.refused(
                        "the deadline of " + limit.toSeconds() + " s passed before everything was done");
            }
            done = cluster.move(drained, route.to(), "shelfmark " + route.command());
        } catch (RuntimeException e) {
            throw givenUp(drained, e);
        }
        lines.accept(String.format(
                Locale.ROOT,
                "%s (revision %d): writes waited for %.1f s",
                name(route.to()),
                done.revision(),
                (System.nanoTime() - began) / 1e9));
        return done;
    }

    private ClusterRecord prepared(ClusterRecord found) {
        if (found.state() != route.from()) {
            throw ToolFailure.refused("cluster " + found.clusterId() + " is " + name(found.state()) + " since "
                    + found.changedAt() + ", by " + found.changedBy() + "; 'shelfmark " + route.command()
                    + "' is for one that is " + name(route.from()));
        }
        // Cheap checks first, because the preparation may take hours.
        cluster.ensureMayMove(found);
        brokers.poll();
        requireBrokers(found, "nothing was changed");
        brokers.poll();
        work.prepare();
        requireBrokers(found, "the cluster is still " + name(route.from()));
        lines.accept("every broker is in bridge mode");
        ClusterRecord drained = cluster.move(found, route.draining(), "shelfmark " + route.command());
        lines.accept(name(route.draining()) + " (revision " + drained.revision() + "): writes wait, for "
                + limit.toSeconds() + " s at most");
        return drained;
    }

    private void requireBrokers(ClusterRecord found, String what) {
        List<String> objections = objections(found);
        if (objections.isEmpty()) {
            return;
        }
        // If someone else has changed the record, the brokers acted on that change. Report it instead of the
        // objections.
        cluster.ensureStill(found);
        String refused = "not " + name(route.to()) + " yet, and " + what + ": ";
        if (objections.size() == 1) {
            throw ToolFailure.refused(refused + objections.get(0));
        }
        objections.forEach(objection -> lines.accept("refused  " + objection));
        throw ToolFailure.refused(refused + "see the " + objections.size() + " reasons above");
    }

    private List<String> objections(ClusterRecord found) {
        Deadline deadline = Deadline.in(FOR_HEARTBEATS);
        List<String> objections = brokers.objections(found);
        while (!objections.isEmpty() && !deadline.passed()) {
            Pause.of(LOOK_AGAIN);
            objections = brokers.objections(found);
        }
        return objections;
    }

    private ToolFailure givenUp(ClusterRecord drained, RuntimeException failure) {
        boolean fault = ExitCode.of(failure) == ExitCode.INTERNAL;
        String reason = fault ? "internal error: " + failure : String.valueOf(failure.getMessage());
        try {
            ClusterRecord back = cluster.move(drained, route.from(), "given up: " + reason);
            lines.accept(name(route.from()) + " again (revision " + back.revision() + ")");
        } catch (RuntimeException e) {
            return ToolFailure.as(
                    e,
                    "given up (" + reason + "), but returning to " + name(route.from()) + " failed: "
                            + e.getMessage() + ". While 'shelfmark state' shows " + name(route.draining())
                            + ", writes wait and then fail: run 'shelfmark " + route.command() + "' again");
        }
        return ToolFailure.as(failure, "given up; the cluster is " + name(route.from()) + " again: " + reason);
    }

    private static String name(ClusterState state) {
        return state.name().toLowerCase(Locale.ROOT);
    }
}
