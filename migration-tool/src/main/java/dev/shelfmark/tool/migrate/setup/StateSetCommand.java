package dev.shelfmark.tool.migrate.setup;

import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cluster.Coverage;
import dev.shelfmark.tool.support.cluster.Expiry;
import dev.shelfmark.tool.support.cluster.Refusals;
import dev.shelfmark.tool.support.cluster.SharedTopics;
import dev.shelfmark.tool.support.cluster.StateMeaning;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code shelfmark state set}: changes a cluster's state. */
@Command(
        name = "set",
        description = {
            "Changes a cluster's state. Brokers notice within seconds.",
            "  restoring  brokers are closed, for a recovery or a move",
            "  ready      from restoring: brokers use the catalogue",
            "  importing  from restoring, for a cluster that was not cut over yet",
            "Only 'shelfmark migrate' and 'shelfmark rollback' make other changes.",
            "A change that can lose data or stop tiering is refused without --yes; the message names the risk."
        },
        footer = {
            "",
            "Example: close the catalogue to brokers while a backup is restored into it",
            "  shelfmark state set MkU3OEVBNTcwNTJENDM2Qg restoring --yes \\",
            "      --note 'restoring the backup of 3 May'"
        })
public final class StateSetCommand extends ToolCommand {

    @Parameters(index = "0", paramLabel = "CLUSTER", description = "The cluster's id.")
    private String clusterId = "";

    @Parameters(index = "1", paramLabel = "STATE", description = "One of the states above, in any case.")
    private ClusterState next = ClusterState.IMPORTING;

    @Option(names = "--note", required = true, paramLabel = "TEXT", description = "Why; kept with the state.")
    private String note = "";

    @Option(names = "--yes", description = "Confirm a dangerous change.")
    private boolean yes;

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Option(
            names = "--no-broker-check",
            description = "Do not ask the file's brokers. You confirm that the catalogue has every segment.")
    private boolean noBrokerCheck;

    @Option(
            names = "--yes-lose-history-of",
            paramLabel = "CLUSTER",
            description = "Confirm by the cluster's id that the records that the catalogue lacks are lost.")
    private @Nullable String loseHistoryOf;

    @Override
    protected void run() {
        ClusterRecord current = target().clusters().get(clusterId);
        if (current.state() == next) {
            out().println("cluster " + clusterId + " is already " + StateMeaning.name(next) + "; nothing was changed");
            return;
        }
        requireSafe(current);
        target().clusters().move(current, next, note);
        boolean refused = Refusals.read(
                        target().administration(), clusterId, context().now())
                .isCatalogueRefused();
        out().println("cluster " + clusterId + " is " + StateMeaning.name(next) + ": "
                + (refused ? "brokers stay closed while one refuses the catalogue" : StateMeaning.forBrokers(next)));
    }

    private void requireSafe(ClusterRecord current) {
        String change = StateMeaning.name(current.state()) + " to " + StateMeaning.name(next);
        boolean reopens = current.state() == ClusterState.RESTORING
                && (next == ClusterState.READY || next == ClusterState.IMPORTING);
        // All other changes belong to a migration, and go with the cutover marker.
        if (!reopens && next != ClusterState.RESTORING) {
            throw CommandException.refused("from " + change
                    + " is not done by hand, because brokers would lose segments; run 'shelfmark migrate' or"
                    + " 'shelfmark rollback', which also continue a run that was interrupted");
        }
        if (!yes && (reopens || current.state() == ClusterState.READY)) {
            throw CommandException.refused("from " + change + " is dangerous: " + risk() + "; add --yes to do it");
        }
        if (next == ClusterState.READY) {
            if (current.condition() == CatalogueCondition.REPAIR_UNFINISHED) {
                throw CommandException.refused(
                        "'shelfmark repair' has not finished"
                                + ", so brokers would lose what the catalogue still lacks; run it again (docs/guides/restore.md)");
            }
            SharedTopics.requireNone(target().store().listing(), clusterId, Set.of());
            requireComplete();
        } else if (next == ClusterState.IMPORTING) {
            requireUnusedCatalogue();
        }
    }

    /** Brokers would follow the state to a topic that may lack their commits, and may have no cutover marker. A broker registers before its first commit. */
    private void requireUnusedCatalogue() {
        boolean isUsed = target().administration().coordination(clusterId).stream()
                .flatMap(coordination -> coordination.brokers().stream())
                .anyMatch(broker -> broker.registration().state() != BrokerRegistration.State.NONE);
        if (isUsed && !clusterId.equals(loseHistoryOf)) {
            throw CommandException.refused(
                    "brokers have used this catalogue, and Kafka's topic may lack their changes. Make the"
                            + " cluster ready and run 'shelfmark rollback'. If it was rolled back since, confirm with"
                            + " --yes-lose-history-of " + clusterId + ". Nothing was changed");
        }
    }

    private String risk() {
        return switch (next) {
            case READY ->
                "brokers use the catalogue at once. What it lacks is lost: they raise log start offsets "
                        + "permanently and delete segments. Only do it when the catalogue has every segment";
            case IMPORTING ->
                "brokers return to Kafka's topic as it is, which lacks what was written to the catalogue;"
                        + " 'shelfmark rollback' loses nothing";
            default ->
                "within seconds brokers stop copying and deleting segments, and consumers that read tiered data"
                        + " wait, until the cluster is ready again";
        };
    }

    /** Brokers take what the catalogue lacks as deleted. */
    private void requireComplete() {
        if (noBrokerCheck) {
            brokers.ignoreFile();
        }
        try (Brokers cluster = brokers.connect(context(), clusterId)) {
            if (cluster == null && !noBrokerCheck) {
                throw CommandException.usage("brokers lose what the catalogue lacks; give --bootstrap-server, so that"
                        + " the command can compare them, or --no-broker-check if no broker runs");
            }
            List<Coverage.Gap> gaps = cluster == null
                    ? List.of()
                    : Expiry.leaveOut(
                            Coverage.gaps(cluster, target().store()),
                            cluster,
                            target().listing(),
                            context().now());
            if (!gaps.isEmpty() && !clusterId.equals(loseHistoryOf)) {
                throw CommandException.refused("the catalogue has no segment for records that brokers count as tiered: "
                        + Coverage.describe(gaps)
                        + ". They would be lost. Bring them in with 'shelfmark"
                        + " repair' (docs/guides/restore.md), or give them up with --yes-lose-history-of " + clusterId
                        + ". Nothing was changed");
            }
        }
    }
}
